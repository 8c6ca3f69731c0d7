// Posts or follows over HTTP, because the TCP protocol does not accept access tokens, libherald has no threads, and a
// reverse proxy does not forward the stream port.
// It reports libherald's events, so that `post` and `follow` work the same with either transport (call.h).
//
//   http_session_publish ──► POST /v1/activities, with a key ──► HERALD_STORED or HERALD_LEFT_OUT
//   HERALD_ACTIVITY, ... ◄── Server-Sent Events ◄── GET /v1/activities, from the last cursor
//
// A session either posts or follows. It sends one message at a time, which keeps the messages in order.
#pragma once

#include "cli/args.h"
#include "herald.h"

#include <poll.h>

struct http_session;

// `since` is NULL for a session that posts. Otherwise it is a cursor, a time, or "" for new messages only. With
// `once`, retries have a time limit even without --timeout. Prints the cause, sets *outcome and returns NULL on
// failure.
struct http_session *http_session_open(struct args *args, const char *since, bool once, enum exits *outcome);
void http_session_close(struct http_session *session); // accepts NULL

// The event's strings live until the next call. Returns false if no event is waiting.
bool http_session_next(struct http_session *session, struct herald_event *event);
// Works like poll(), and meanwhile runs the session. It may return early.
int http_session_poll(struct http_session *session, struct pollfd *waits, size_t count, int timeout_ms);

// Copies the message. Returns -1 and sets `err` if it is invalid, and -2 while the previous message is unanswered.
int http_session_publish(struct http_session *session, struct str activity, struct err *err);
struct str http_session_reply_fields(const struct http_session *session); // from thread_prepare_reply
size_t http_session_unsent(const struct http_session *session);           // in bytes
// HERALD_ENDED follows, after the outcome of an unanswered message.
void http_session_leave(struct http_session *session);
// Prints the cause and the remedy after HERALD_ENDED with HERALD_REFUSED or HERALD_UNREACHABLE.
enum exits http_session_explain(const struct http_session *session);
