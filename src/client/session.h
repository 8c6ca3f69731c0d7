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
#include "client/conn.h"
#include "client/events.h"
#include "client/finder.h"
#include "client/outbox.h"
#include "client/plan.h"
#include "client/resume_point.h"
#include "wire/message.h"

#include <stdbool.h>
#include <stdint.h>

#define SESSION_INPUT (64u * 1024) // bytes of one read

struct herald {
    int epoll;
    struct plan plan;
    struct client_conn conns[PLAN_SLOTS];
    struct trust *trust;   // NULL: no TLS
    struct finder *finder; // NULL until a name has to be looked up
    struct parser *parser;
    struct outbox outbox;
    struct resume_point tally; // of what was heard and missed
    struct events events;
    struct buf text;   // scratch: an activity's
    char *input;       // SESSION_INPUT bytes
    char *user;        // as it was given
    char *secret;      // NULL: anonymous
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
