// The steps from an authorization code to a grant. The token endpoint shares most with the callback of a protected
// site. They work on the state in endpoint.h.
//
//   redeem_open ──► step_redeem_expiry ──► redeem_prepare ──► step_propose ──► step_redeem_outcome ──► step_load_grant
//                           └───────────────► redeem_reuse_steps ◄─────────────────────┘
#pragma once

#include "http/steps.h"
#include "oauth/authorization.h"

// Refuses a code or a refresh token, with invalid_grant or, at the callback of a protected site, with 403.
enum step_result redeem_refuse(struct call *call, const char *description);
// Decrypts form.code into `code` and `token`. The keys must be loaded. The caller checks what the code is bound to.
bool redeem_open(struct call *call, const char *purpose);
// Prepares the write that adds the code's grant. Returns false after it has sent an error response.
bool redeem_prepare(struct call *call, unsigned scopes, int64_t lasts_ms);

// Refuses an expired code. Jumps if that code has been redeemed, so that a late replay also ends the grant.
step_function step_redeem_expiry;
step_function step_redeem_outcome; // Checks the write. Jumps if the code has been redeemed before.
// Checks the grant in token.contents.source, and everything that it depends on, and loads it.
step_function step_load_grant;
step_function step_audit_grant;

// Ends the grant of a code or refresh token that was used twice, and refuses the request.
extern const struct step redeem_reuse_steps[];

// Decides what the state's `token`, a refresh token, does with the state's `grant`.
enum oauth_refresh redeem_decide_refresh(const struct call *call);
