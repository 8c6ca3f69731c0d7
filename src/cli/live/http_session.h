// Sends and receives messages over HTTP, because the TCP protocol does not accept access tokens, libherald has no
// threads, and a reverse proxy does not forward the stream port. The session reports libherald's events, so that the
// commands work the same with either transport (call.h).
//
//   HERALD_ACTIVITY, ... ◄── Server-Sent Events ◄── GET /v1/activities, from the last cursor
//   http_session_publish ──► queue ──► POST /v1/activities, with a key ──► HERALD_STORED or HERALD_LEFT_OUT
//   http_session_change ───► queue ──► PUT or DELETE /v1/activities/ID ──► HERALD_KEPT, if it is refused
//   http_session_mark_read ──────────► PUT /v1/read
//
// The queue sends one request at a time, which keeps the messages in order. A WebSocket would avoid the round trip for
// each message, but it would need a second client with its own failover, trust in keys, and credentials.
#pragma once

#include "cli/connect/api.h"
#include "herald.h"

#include <poll.h>

struct http_session;

struct http_session_options {
    size_t queue_max; // bytes that may wait behind an unanswered request
    bool once;        // Retries have a time limit even without --timeout.
    // A session whose credentials are used instead of signing in, or NULL. Two sessions can share them at a time.
    struct http_session *beside;
};

// Prints the cause, sets *outcome and returns NULL on failure.
struct http_session *http_session_open(struct args *args, const struct http_session_options *options,
                                       enum exits *outcome);
void http_session_close(struct http_session *session);                  // accepts NULL
const struct api *http_session_api(const struct http_session *session); // Returns NULL for NULL.

// Starts the subscription. `since` is a cursor, a time, or "" for new messages only. `rooms` is the value of that
// parameter, or NULL for the room of the arguments.
void http_session_subscribe(struct http_session *session, const char *since, const char *rooms);
// The event's strings live until the next call. Returns false if no event is waiting.
bool http_session_next(struct http_session *session, struct herald_event *event);
// Works like poll(), and meanwhile runs the session. It may return early.
int http_session_poll(struct http_session *session, struct pollfd *waits, size_t count, int timeout_ms);

// Copies the message. Returns -1 and sets `err` if it cannot be sent, and -2 while the queue is full.
int http_session_publish(struct http_session *session, struct str activity, struct err *err);
// Replaces the message with this ID, or deletes it if `activity` is empty. Returns as http_session_publish does.
int http_session_change(struct http_session *session, const char *origin, uint64_t number,
                        struct str activity, struct err *err);
void http_session_mark_read(struct http_session *session, uint64_t id);   // in the room of the arguments
struct str http_session_reply_fields(const struct http_session *session); // from thread_prepare_reply
size_t http_session_unsent(const struct http_session *session);           // in bytes
// HERALD_ENDED follows when the queue and the read marker are sent, and a subscriber has received its own messages.
void http_session_leave(struct http_session *session);
// Prints the cause and the remedy after HERALD_ENDED with HERALD_REFUSED or HERALD_UNREACHABLE.
enum exits http_session_explain(const struct http_session *session);
