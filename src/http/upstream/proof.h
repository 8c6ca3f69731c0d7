// Challenges and proofs of a sign-in through the upstream provider. Both are encrypted and not stored, so any node can
// finish what another node began. They open only on a server with the same provider.
//
//   POST /v1/challenges ──► the provider ──► ADDRESS/signin ──► POST /v1/proofs ──► POST /v1/sessions
//        a challenge                         a code and state       a proof
#pragma once

#include "base/secret.h"
#include "http/call.h"
#include "upstream/responses.h"

#define UPSTREAM_CALLBACK  "/signin"
#define CHALLENGE_LASTS_MS 600000
#define PROOF_LASTS_MS     300000

#define PROOF_FAILURES_MAX       60u // for one client address
#define PROOF_FAILURES_WINDOW_MS 60000u

#define PROOF_START_AGAIN                                                                                    \
    TRANSLATABLE("this sign-in has expired, has been used, or began in another browser; start again")

struct upstream_challenge {
    struct uuid once;
    int64_t at_ms;
    char state[SECRET_TOKEN_SIZE], nonce[SECRET_TOKEN_SIZE];
    char verifier[2 * SECRET_DIGEST_SIZE + 1]; // for PKCE
};

// States that the provider has confirmed a user who has the required claim.
struct upstream_proof {
    struct uuid once; // the challenge's single-use ID, which the session must spend
    int64_t at_ms;
    char subject[CHANGE_SUBJECT_MAX + 1];
    char name[CHANGE_NAME_MAX + 1];   // one line, or empty
    char email[CHANGE_EMAIL_MAX + 1]; // a valid address, or empty
    bool email_verified;
};

// Decrypts a proof. Call it after step_current_keys. If the proof is wrong or has expired, this audits login_failed,
// responds with 401 or 429, and returns false. It does not check whether `once` has been spent.
bool proof_open(struct call *call, struct str text, struct upstream_proof *proof);

// --- for this folder ---------------------------------------------------------------------------------------
// These two need step_encryption_key. They append to `out`, and return -1 if out of memory.
int proof_seal(const struct call *call, struct upstream_proof proof, struct buf *out);
int proof_seal_challenge(const struct call *call, struct upstream_challenge challenge, struct buf *out);
// Returns false if the challenge is wrong or has expired.
bool proof_open_challenge(const struct call *call, struct str text, struct upstream_challenge *challenge);

// Counts an attempt of the client's address. Returns false after it has responded with 429.
bool proof_count_attempt(struct call *call);
// Takes that attempt back, because it has succeeded or its failure is not the client's fault.
void proof_refund_attempt(const struct call *call);
// Audits login_failed, and responds. `user` names the account at the provider, or is NULL.
void proof_refuse(struct call *call, enum problem problem, const char *detail, const char *field,
                  const char *user);
