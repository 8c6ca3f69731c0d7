// Prepares the database change that an HTTP request proposes.
#pragma once

#include "http/call.h"
#include "http/steps.h"

#define EDIT_PASSWORD_MAX 1024u // bytes

// Reads the Idempotency-Key, which is empty if absent. Returns false after it has sent an error response.
bool edit_key(struct call *call, struct str *key);
// Allocates call->edit and reads the Idempotency-Key. Returns false after it has sent an error response.
bool edit_new(struct call *call, enum change_kind kind);
// Makes a SESSION_END also sign the user out of the selected applications. The change gets that flag only if the
// user has such sessions.
void edit_log_out(struct call *call, struct logout_selection selection);
// Stores a digest of the request, without its password, to detect an idempotency key that is reused for a
// different request. `has` is a bit mask of the fields in the body.
void edit_fingerprint(struct call *call, unsigned has);
// Stores a keyed digest of the password `secret`, using a new random key, and marks the pending write as
// needing an argon2id hash.
void edit_secret(struct edit *edit, struct str secret);
// Validates the `password` field of a body and calls edit_secret. Returns false after it has sent an error
// response.
bool edit_password(struct call *call, struct str secret);
// On a private server, refuses a guessable password that users choose for themselves. It runs once the account is
// known, and before a one-time code or an attempt is spent.
step_function step_check_password;
void edit_free(struct edit *edit);

// Makes the change connect its account to the subject in edit->value, or disconnect it if that is empty.
void edit_set_subject(struct edit *edit);

// Completes the change from the database, before each attempt to propose it. It works like a step. If it sets
// edit->unchanged, the change must not be proposed.
enum step_result edit_settle(struct call *call);
// Returns true if the change was refused for a version that the client did not ask for, and must be proposed again.
bool edit_retries(struct edit *edit);
