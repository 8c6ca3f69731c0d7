// A session: the plan, and the rim that carries it out. What herald.c offers to programs is built on this.
//
//             ┌────────────────────────── plan ◄─────────────── answers, refusals ──┐
//             ▼ dial, say, hang up                                                  │
//   name ──► finder ──► conns[slot] ──► framer ──► parser ──┬──► plan_message ──────┘
//                          ▲                                └──► activities ──► events ──► herald_next
//   herald_publish, herald_publish_to ──► outbox
//
// Bounded: `events` by EVENTS_MOST and EVENTS_BYTES (then nothing is read), `outbox` by max_unsent, each
// connection by max_message and one read.
#pragma once

#include "base/err.h"
#include "base/uuid.h"
#include "client/conn.h"
#include "client/events.h"
#include "client/finder.h"
#include "client/outbox.h"
#include "client/plan.h"
#include "client/receipts.h"
#include "client/resume_point.h"
#include "wire/message.h"

#include <stdbool.h>
#include <stdint.h>

#define SESSION_INPUT (64u * 1024) // bytes of one read

struct herald {
    int epoll;
    struct plan plan;
    struct client_conn conns[PLAN_SLOTS];
    struct trust *trust;   // NULL: HERALD_TLS_OFF
    struct finder *finder; // NULL until a name has to be looked up
    struct parser *parser;
    struct outbox outbox;
    struct receipts receipts;
    struct resume_point tally; // of what was heard and missed
    struct events events;
    struct buf text;                 // scratch: an activity's
    char *input;                     // SESSION_INPUT bytes
    char *user;                      // as it was given
    char *secret;                    // NULL: anonymous
    char *room;                      // the name in options.to or options.with, or NULL
    char room_uuid[UUID_TEXT_SIZE];  // that room's UUID; empty until its first message
    bool direct, all_rooms, updates; // from the options
    bool server_stores;              // The current server honours idempotency keys.
    bool has_edited; // The session has sent an edit or a read marker, which the server may refuse.
    bool reports_files;
    size_t event_size; // of the struct herald_event that the program has
    uint32_t connect_timeout_ms, max_message;
    uint64_t look_ms; // when it is seen whether the server has acknowledged what was published; 0: it has
    bool leaves_out;  // HERALD_LEFT_OUT
    bool ended_apart; // it ended outside of a step: there is an event that nothing wakes the program for
    bool backlog;     // lines may wait in the framer of the chosen connection
    bool no_memory;   // the end has come, and there may be no room to say so
    bool told;        // ... it was said
    struct err error; // of the last call that failed
};

extern const struct plan_ops session_plan_ops; // context: the struct herald

void session_step(struct herald *session);
void session_arm(struct herald *session); // epoll watches for what is wanted now
int session_timeout(const struct herald *session);
// Bytes of a server, as if they had been read from slot: what session_step does with them.
void session_take(struct herald *session, unsigned slot, struct str input);
// Queues an event with the message's activity, under the name `name`.
void session_tell_activity(struct herald *session, const struct message *message,
                           const struct message_run *name, struct herald_event event);

// --- session_rooms.c -------------------------------------------------------------------------------------

void session_tell(struct herald *session, const struct herald_event *event);
// Copies the room, the author and the ID of a room message to the event.
void session_describe_room(struct herald *session, const struct message *message, struct herald_event *event);
// Call this after each login. It appends the unacknowledged keyed messages of earlier connections to `out`.
void session_resend(struct herald *session, struct buf *out);
// Queues HERALD_LEFT_OUT. This invalidates the message that the parser holds.
void session_tell_left_out(struct herald *session, struct outbox_line line, struct str words,
                           struct str code);
// Handles a refusal that keeps the connection open. Returns false if it refers to nothing that was sent.
bool session_take_refused(struct herald *session, const struct message *message);
// Handles an acknowledgement, an edit, a read marker or a change of rooms, and ignores other notices.
void session_take_room_notice(struct herald *session, const struct message *message);
// Queues the event of a message, with the message's files if the program wants them. Returns -1 if out of memory.
int session_add_message(struct herald *session, const struct message *message, struct herald_event event,
                        struct str user);
