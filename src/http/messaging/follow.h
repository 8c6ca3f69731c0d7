// Following: an answer without an end, as Server-Sent Events: the change log (changes.c), or activities (activities.c).
//
// A follower is a cursor, not a queue: it is given more when its socket has taken what it was given last.
#pragma once

#include "cluster/log/propose.h"
#include "http/call.h"

#include <stdbool.h>
#include <stdint.h>

#define FOLLOW_HEARTBEAT_MS    15000u
#define FOLLOW_ACCOUNT_CHANGED "your account or token was changed or removed; sign in again"

struct follow {
    struct conn *conn;
    const struct route *route;
    struct subscriber *listen; // of activities
    struct websocket *socket;  // over which they go; NULL: it is an answer
    uint64_t clock;            // of the change log: all up to it has been sent
    uint64_t epoch;            // of it
    uint64_t spoke_ms;         // when something was sent last
    uint64_t heartbeat_ms;     // The client asked for visible heartbeats at this interval, or it is 0.
    enum asker asker;
    bool admin;             // a person who is one, or a token
    bool awaits_revocation; // Delivery is paused until follow_told learns whom a revocation concerns.
    struct principal principal;
    struct uuid limited_room; // the room of a token that is limited to rooms, or nil
    uint64_t looked_ms;       // The principal was last checked at this time.
    int64_t extends_ms;       // See extension_note_stream.
    int64_t active_day;       // The stream was last noted as a use of its account on this day.
    uint64_t probed_ms;       // The socket was last checked for a dead peer at this time.
    struct follow *prev, *next;
    struct follow **slot, *slot_prev, *slot_next; // its place in the worker's timer wheel
};

// What says where to begin, and where it says so (NULL: nowhere). False: has answered.
bool follow_since(struct call *call, struct str *since, const char **field);
// A new one, of who asks: conn->follow. NULL: has answered.
struct follow *follow_begin(struct call *call);
// Answers 200; what follows is sent as it comes. False: only the head was asked for.
bool follow_answer(struct call *call);
// Not just now: answers so that a browser comes again. After any other answer it would never ask again.
void follow_later(struct call *call, const char *why);

bool follow_pump(struct conn *conn);          // writes more of what there is; false: there is nothing
void follow_end(struct conn *conn);           // forgets; fine when it follows nothing
void follow_tick(struct http_worker *worker); // heartbeats; who has signed out goes
void follow_told(struct http_worker *worker, const struct ended *ended); // there are changes
void follow_reload(struct http_worker *worker); // there are other settings: who may not follow any more goes
void follow_stop(struct http_worker *worker);   // the stream is about to be closed

// --- what is followed: each writes more of it
bool changes_pump(struct conn *conn);
bool activities_pump(struct conn *conn);

// Begins to hear activities as the parameters say. NULL: has answered.
struct follow *activities_follow(struct call *call, subscriber_write *write);
