// Authenticates an HTTP request and checks its permissions.
#pragma once

#include "base/translatable.h"
#include "http/call.h"

#define LOGIN_LOOKS_ALIKE                                                                                    \
    TRANSLATABLE("the login mixes letters of several scripts or contains look-alike characters, and could "  \
                 "imitate another login; only admins can assign it")

// --- authentication ---------------------------------------------------------------------------------------
// Unless stated otherwise, these functions return false after they have sent an error response.
bool credentials_read(struct call *call);
// If the value of Authorization has this scheme, removes the scheme and returns true. Never sends a response.
bool credentials_take_scheme(struct str *value, const char *scheme);
// Decodes what follows the scheme Basic. Returns false if it is malformed. Never sends a response.
bool credentials_read_basic(struct credentials *credentials, struct str encoded);
// Returns whether a WebSocket handshake offers a subprotocol that starts with `prefix`, and sets the rest of it.
bool credentials_find_subprotocol(const struct call *call, const char *prefix, struct str *rest);
// Verifies an admin token, records it in the call, and calls permit_scopes.
bool credentials_admin(struct call *call);
// Records in the call that it has the token of the control socket. Never sends a response.
void credentials_local(struct call *call);
// Returns false if the Bearer token is not in this node's database. Never sends a response.
bool credentials_is_admin(struct call *call);
// Calls principal_restrict for a user who has just been authenticated. Never sends a response.
void credentials_restrict(struct call *call);
// Calls principal_check with a current snapshot of the worker's database. Never sends a response.
int credentials_check(struct http_worker *worker, const struct principal *principal, struct account *account,
                      struct err *err);
// Checks that the request's credentials have not been revoked since they were verified. Advances
// call->principal.as_of to the current revision.
bool credentials_hold(struct call *call);
// Computes the namespace that keeps one client's idempotency keys apart from those of other clients. It is a
// digest of the claimed login, the token or, without credentials, the client address.
void credentials_scope(const struct call *call, struct secret_digest *scope);

// --- permissions (permissions.c) ---------------------------------------------------------------------------
// Checks that the client may use the route. Returns false after it has sent an error response.
bool permit_call(struct call *call);
// Checks that the option self_service lets users make this change to their own account. Returns false after it has
// sent an error response.
bool permit_self_service(struct call *call);
// Records in the write which credentials authorized it, so that they are checked again when it is applied.
void credentials_record(const struct call *call, struct change *change);
// Refuses an admin token whose scopes do not cover the request. Returns false after it has sent an error response.
bool permit_scopes(struct call *call);
// Returns whether this kind of client may look up users (option `directory`).
bool permit_readers(const struct http_settings *settings, enum asker asker, bool admin);
// Returns whether the client may look up any user. A guest never may.
bool call_sees_directory(const struct call *call);
// Returns 1 if the client may look up any user or knows this one (store_knows), 0 if not, or -1.
int call_knows(const struct call *call, const struct uuid *user, struct err *err);
bool call_is_guests(const struct call *call);
bool call_refuse_guest(struct call *call); // Responds with 403, and returns false.
// Returns whether the request's session lacks the second factor that the server requires of every user.
bool call_lacks_required_factor(const struct call *call);
bool call_refuse_without_factor(struct call *call); // Responds with 403, and returns false.
// Returns whether this kind of client may subscribe to messages (option `anonymous`).
bool permit_listeners(const struct http_settings *settings, enum asker asker);
// Returns whether the request comes from an admin account, or from an admin token without scopes.
bool call_is_admins(const struct call *call);
// Returns whether the client may see the private fields of `account`, which only that user and admins may.
bool permit_private(const struct call *call, const struct uuid *account);
// Returns whether the request has only a cookie from a sign-in more than ten minutes ago.
bool call_has_old_cookie(const struct call *call);
// Refuses such a cookie. Returns false after it has sent an error response.
bool permit_recent(struct call *call);
// Like permit_recent. If users change their own account and it has a second factor, they must also have used it.
bool permit_credential_change(struct call *call);
// Returns 1 and fills `account` if `text` is the verified e-mail address of the authenticated user. Returns 0 if it is not,
// or -1 with `err`.
int call_find_by_own_address(const struct call *call, struct str text, struct account *account,
                             struct err *err);
