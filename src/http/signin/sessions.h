// Browser sessions.
#pragma once

#include "base/translatable.h"
#include "http/steps.h"

// Looks up the session or reset link in call->credentials.token. If it exists and has the given kind, this
// sets *found and authenticates the request as its user. The caller is a step, and passes on any result other
// than STEP_DONE. A session that lacks a required second factor counts only on a route with `without_factor`.
enum step_result sessions_find(struct call *call, enum session_kind kind, bool *found);
// Checks a write that changes a session lifetime, and passes any other. Returns false after it has sent an error
// response.
bool sessions_permit_setting(struct call *call);
// Returns whether the request signs in or out, which this server can handle locally while the database is not
// writable.
bool sessions_may_be_held(const struct call *call);

// These parts of POST /v1/sessions also serve proof_sign_in.c.
step_function step_has_link;     // Jumps if the body has a password link.
step_function step_find_link;    // Authenticates the request as that link's user.
step_function step_password_set; // Jumps if the write has failed, and otherwise clears it.
extern const struct step new_session_steps[];

enum session_ending {
    ENDING_FAILED,
    ENDING_DONE,
    ENDING_PENDING, // Only this server's memory has the sign-out, so the response must not acknowledge it.
};
#define SIGN_OUT_IS_PENDING                                                                                  \
    TRANSLATABLE(                                                                                            \
        "You are signed out in this browser, but the server could not save that yet. You may still be "      \
        "signed in to applications. To be sure, check your sessions on your account page later.")
// Handles the outcome of a write that ends a session. Unless that has failed, it starts a new response that
// deletes the cookie where necessary. It never sends the response.
enum session_ending sessions_ended(struct call *call, enum outcome outcome);
// Sends the response after a database write that creates or ends a session. Returns false without responding
// if the write does not concern a session or was rejected.
bool sessions_changed(struct call *call, enum outcome outcome);

// --- password_links.c --------------------------------------------------------------------------------------
// Like sessions_changed, for the write that creates a link.
bool link_changed(struct call *call, enum outcome outcome);

#define LINK_ADDRESS_SIZE 300
// Returns the URL with which a link starts: the option `address`, or else a URL from the Host header in `storage`.
const char *sessions_link_address(const struct call *call, char storage[LINK_ADDRESS_SIZE]);
