// Browser sessions and their cookies.
#pragma once

#include "http/call.h"

// --- signed in by a web page (sessions.c)
// The cookie that is named after the port that was asked; empty: there is none. False: has answered.
bool call_cookie(struct call *call, struct str *value);
// Does the browser say that it was a page of this server? False: has answered.
bool guard_cookie(struct call *call);
// Whether the cookie of a GET must be ignored, because a page of another origin made the request.
bool cookie_is_foreign(const struct call *call);
bool guard_page(struct call *call); // likewise of a WebSocket, whoever it lets in
// Is it still one? Nobody tells when a session ends: what stays open by one asks every SESSION_LOOK_MS.
#define SESSION_LOOK_MS 5000u
bool session_lasts(struct http_worker *worker, const struct secret_digest *secret);
// Does this server do it alone where the roll cannot be written: signing in, and out?
bool sessions_may_be_held(const struct call *call);
// Answers what became of a change of sessions. False: it is another one, or it was refused.
bool sessions_changed(struct call *call, enum outcome outcome);
// Of edit->all: the change becomes the end of another one. False: there are no more.
bool sessions_next(struct call *call);
// A password was set by a link: the change becomes that its owner signs in.
void sessions_enter(struct call *call);
