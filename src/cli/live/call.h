// A session of libherald, and what else a command waits for beside it: input, output, signals. With an access
// token, with --thread, or if a URL leads to no usable stream port, an HTTP session (http_session.h) takes its place.
//
//   argv ─► args_parse ─► commands[] ─► call_open: the secret, herald_open
//                                           │
//        ┌── call_wait: poll(session, signals, input, output) ─► herald_step ◄─┐
//        ▼                                                                     │
//   call_next ─► events: printed, shown ─► feed_give: herald_publish ──────────┘
//        └─► HERALD_ENDED ─► call_outcome ─► exit status
//
// `post` ends its input with herald_logout: LOGOUT follows what is unsent, and the server's close after it is the
// receipt. `follow` writes no faster than it is read: while that is full, events stay with the library,
// which then does not read from the server. `chat` has libedit ask for each key and does all else while it waits.
#pragma once

#include "cli/connect/route.h"
#include "cli/live/room.h"
#include "cli/say.h"
#include "herald.h"

#include <stdbool.h>
#include <stdint.h>

// Bytes of publications on their way. What is sent is kept until it is heard back, so that it is known what a server has
// refused.
#define CALL_FLIGHT (16u << 20)

struct live_call {
    herald *session; // NULL if `http` is set
    struct http_session *http;
    struct err refusal; // why call_publish has failed
    bool replays;       // --since or --cursor-file has chosen where to start
    const struct args *args;
    bool registers;
    struct herald_event first;        // call_open has taken this event from the session,
    bool has_first;                   // and call_next has yet to return it.
    struct room_watch room;           // with its `args`: that one alone is heard
    int signals;                      // descriptor
    bool logged_in;                   // at some time
    bool advised;                     // call_advice has returned its text.
    bool leaving;                     // call_leave
    uint64_t patience_ms;             // of call_leave
    uint64_t leave_by_ms;             // clock_monotonic_ms; 0: when the server lets us
    char server[ARGS_SERVER_MAX + 8]; // that it is, or was last, logged in at
    uint32_t latency_ms;
    bool silent;         // the caller draws the terminal, and tells of HERALD_MET itself
    uint64_t missed;     // activities of a HERALD_MISSED of which more is to come
    bool missed_unknown; // there are others that nobody has counted
    char missed_text[40];
    struct buf reworded; // the text of the last HERALD_LOST or HERALD_ENDED
    // --cursor-file.
    struct buf cursor;    // to be written, with a newline
    uint64_t write_at_ms; // 0: it is written
    bool not_kept;        // it could not be: the session is left, and `trouble` says why
    bool placeless;       // the server tells none, and it was said
    struct err trouble;
};

struct call_plan {
    bool registers; // the user is registered first
    bool once;      // the session ends with its first connection
    bool hears;     // what was said while away, too
    bool terminal;  // signals of the terminal are waited for, too: SIGWINCH, SIGTSTP, SIGCONT
};

// The secret of the arguments is asked for, made (to register) or looked up among the saved ones if it is needed.
// False: it was said what is wrong; *outcome.
bool call_open(struct live_call *call, struct args *args, const struct call_plan *plan, enum exits *outcome);
// Opens a second session of `herald chat` for the room of `args`, with the transport and the credentials of `other`.
// It never prompts. Returns false after it has printed the cause.
bool call_open_beside(struct live_call *call, struct args *args, const struct live_call *other);
void call_close(struct live_call *call);
// Gets the user's password ahead of call_open. Prints the cause unless it returns EXIT_DONE.
enum exits call_find_password(struct args *args);

// Publishes a JSON object to the room of the arguments, or publicly. Returns -1 with the cause in call->refusal, and
// -2 if the caller should wait and try again.
int call_publish(struct live_call *call, struct str activity);
// Replaces one of the user's messages, or deletes it if `activity` is empty. HERALD_EDITED, HERALD_GONE or HERALD_KEPT
// follows. Returns nonzero with the cause in call->refusal.
int call_change(struct live_call *call, const char *origin, uint64_t number, struct str activity);
// Moves the read marker of the session's room, which has this UUID. Returns nonzero if the caller should try again.
int call_mark_read(struct live_call *call, const char *room_uuid, uint64_t id);
struct room_api *call_api_open(const struct live_call *call, unsigned limit_ms); // See room_api_for.
struct str call_reply_fields(const struct live_call *call); // for note_add_fields; empty without --thread
size_t call_unsent(const struct live_call *call);           // in bytes

// Returns advice for a HERALD_LOST event whose cause waiting may never remove, but only once. Otherwise returns NULL.
const char *call_advice(struct live_call *call, const struct herald_event *lost);

// The next event, after having kept the account of it. While the first servers cannot be reached, and no
// --timeout asks for patience, HERALD_LOST becomes HERALD_ENDED. What is missed of several servers comes as one
// HERALD_MISSED; text: "3", "3 or more" or "perhaps some".
bool call_next(struct live_call *call, struct herald_event *event);

// What is ready.
#define CALL_INPUT  1u
#define CALL_OUTPUT 2u
#define CALL_BROKEN 4u // nobody reads the output any more
#define CALL_SIGNAL 8u // signals_take(call->signals)

struct call_wait {
    int input, output; // -1: none
    bool writes;       // output is waited for
    int most_ms;       // -1: as long as it takes
};
unsigned call_wait(struct live_call *call, const struct call_wait *wait); // steps the session, too

// --cursor-file: all before this cursor was shown. It is written within a second.
void call_shown(struct live_call *call, const char *cursor);

// Ends in good order; after `patience_ms` (0: never) without an end, call_next ends it.
void call_leave(struct live_call *call, uint64_t patience_ms);

// At the end of the command: the last of them is kept. What the command has come to then; it is said why, if that is worse.
enum exits call_keep(struct live_call *call, enum exits outcome);

// Says how it ended, if not well, and what can be done about it.
enum exits call_outcome(const struct live_call *call, const struct herald_event *ended);
