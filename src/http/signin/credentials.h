// Authenticates an HTTP request and checks its permissions.
#pragma once

#include "http/call.h"

// --- who asks (credentials.c). False: has answered
bool credentials_read(struct call *call);
bool credentials_admin(struct call *call);    // BEARER: whose token it is
bool credentials_is_admin(struct call *call); // whether that is known here; answers nothing
// Are they still who they were at call->as_of? Then it becomes the clock of now.
bool credentials_hold(struct call *call);
// Digests of who asks, as they say, for idempotency keys.
void credentials_scope(const struct call *call, struct secret_digest *scope);

// --- who may (credentials.c)
bool permit_address(const struct call *call, const struct account *account); // may they see created_from?
bool permit_call(struct call *call);                                         // false: has answered
bool permit_readers(const struct http_settings *settings, enum asker asker, bool admin); // may they look up?
bool permit_listeners(const struct http_settings *settings, enum asker asker);           // may they hear?
bool call_is_admins(const struct call *call); // by a token, or a person
// May they see what is told to the account itself and to admins?
bool permit_private(const struct call *call, const struct uuid *account);
