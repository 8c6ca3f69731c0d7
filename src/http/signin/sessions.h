// Browser sessions and their cookies.
#pragma once

#include "http/call.h"

// Gets the session cookie, whose name includes the port of the request. *value is empty if there is no such
// cookie. Returns false after it has sent an error response.
bool call_cookie(struct call *call, struct str *value);
// CSRF check: returns true if the browser's headers show that the request comes from this server's own
// origin. Otherwise it sends 403 and returns false.
bool guard_cookie(struct call *call);
// Whether the cookie of a GET must be ignored, because a page of another origin made the request.
bool cookie_is_foreign(const struct call *call);
// Checks the Origin of a WebSocket handshake, whatever its credentials. Returns false after it has sent 403.
bool guard_page(struct call *call);
// Looks up the session or reset link in call->credentials.token. If it exists and has the given kind, this
// sets *found and authenticates the request as its user. The caller is a step, and passes on any result other
// than STEP_DONE.
enum step_result sessions_find(struct call *call, enum session_kind kind, bool *found);
// Returns whether the request signs in or out, which this server can handle locally while the database is not
// writable.
bool sessions_may_be_held(const struct call *call);
// Sends the response after a database write that creates or ends a session. Returns false without responding
// if the write does not concern a session or was rejected.
bool sessions_changed(struct call *call, enum outcome outcome);
