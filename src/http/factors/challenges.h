// Challenges for passkeys and for setting up an authenticator app. A challenge is encrypted and not stored, so
// issuing one writes nothing, and every node can check it.
#pragma once

#include "auth/otp.h"
#include "auth/webauthn.h"
#include "http/call.h"

enum challenge_kind { CHALLENGE_SIGN_IN, CHALLENGE_PASSKEY, CHALLENGE_TOTP };

struct challenge {
    struct uuid once;             // random
    uint8_t seed[TOTP_SEED_SIZE]; // random; only CHALLENGE_TOTP uses it
};

extern const struct step challenge_steps[]; // POST /v1/challenges

// Like step_session, but first waits until this node has caught up. A challenge is bound to the account's
// credential version, which another node may have just raised while the session stays valid.
step_function step_current_session;

// Waits until this node has caught up, and loads the keys. The functions below that check a challenge need them.
step_function step_current_keys;

// Decrypts a challenge. Returns false if it has expired or is of another kind. Unless it is for signing in, it
// must have been issued to call->account with its current password.
bool challenge_open(struct call *call, enum challenge_kind kind, struct str text,
                    struct challenge *challenge);

// These two functions return false after they have sent an error response.
bool passkey_party(struct call *call, struct webauthn_party *party);
bool passkey_read(struct call *call, const struct value *field, enum webauthn_ceremony ceremony,
                  struct webauthn_response *response);
// Calls webauthn_check and challenge_open. Returns the reason for a refusal, or NULL. Reuses the worker's parser.
const char *passkey_check(struct call *call, const struct webauthn_response *response,
                          const struct webauthn_party *party, struct challenge *challenge);
