// Encrypts and decrypts challenges and proofs. See proof.h.
#include "http/upstream/proof.h"

#include "auth/audit.h"
#include "auth/keyring.h"
#include "auth/rate_table.h"
#include "base/clock.h"
#include "http/call_answer.h"
#include "http/call_read.h"
#include "http/oauth/provider.h"
#include "http/server_private.h"
#include "http/step_refusals.h"
#include "store/signin/grants.h"
#include "wire/coder.h"

#include <assert.h>
#include <stdio.h>

#define PURPOSE_SIZE (32 + sizeof(struct upstream_options))
#define PLAIN_SIZE   1024

// A spent challenge gives no further proof, and no earlier proof outlasts the record of the spending.
static_assert(CHALLENGE_LASTS_MS <= SINGLE_USE_MS && PROOF_LASTS_MS < SINGLE_USE_MS,
              "a single-use ID must be remembered for as long as it can be presented");

static void code_challenge(struct coder *coder, struct upstream_challenge *challenge) {
    code_uuid(coder, &challenge->once);
    challenge->at_ms = (int64_t)code_natural(coder, (uint64_t)challenge->at_ms, 8);
    CODE_TEXT(coder, challenge->state, 1);
    CODE_TEXT(coder, challenge->nonce, 1);
    CODE_TEXT(coder, challenge->verifier, 1);
}

static void code_proof(struct coder *coder, struct upstream_proof *proof) {
    code_uuid(coder, &proof->once);
    proof->at_ms = (int64_t)code_natural(coder, (uint64_t)proof->at_ms, 8);
    CODE_TEXT(coder, proof->subject, 1);
    CODE_TEXT(coder, proof->name, 0);
    CODE_TEXT(coder, proof->email, 0);
    proof->email_verified = code_flag(coder, proof->email_verified);
}

// The purpose is authenticated. It has the options that give a subject its meaning.
static void name_purpose(const char *kind, char purpose[PURPOSE_SIZE]) {
    const struct upstream_options *options = upstream_options();
    (void)snprintf(purpose, PURPOSE_SIZE, "upstream %s\n%s\n%s\n%s", kind, options->issuer, options->subject,
                   options->require);
}

// Encrypts what the coder has written, and wipes it.
static int seal(const struct call *call, const char *kind, const struct coder *coder, struct buf *out) {
    char purpose[PURPOSE_SIZE];
    int rc = coder->status;
    name_purpose(kind, purpose);
    if (rc == 0)
        rc = keyring_seal(call->worker->provider->keys, purpose, buf_str(coder->out), clock_wall_ms(), out);
    buf_wipe(coder->out);
    return rc;
}

// Returns a decoder, which has already failed if the text does not decrypt.
static struct coder unseal(const struct call *call, const char *kind, struct str text,
                           char plain[PLAIN_SIZE]) {
    char purpose[PURPOSE_SIZE];
    size_t len = 0;
    name_purpose(kind, purpose);
    if (keyring_unseal(call->worker->provider->keys, purpose, text, clock_wall_ms(), plain, PLAIN_SIZE,
                       &len) == NULL)
        return (struct coder){.status = -1};
    return (struct coder){.left = {plain, len}};
}

int proof_seal_challenge(const struct call *call, struct upstream_challenge challenge, struct buf *out) {
    struct coder coder = {.out = &(struct buf){0}};
    code_challenge(&coder, &challenge);
    secret_wipe(&challenge, sizeof challenge);
    return seal(call, "challenge", &coder, out);
}

int proof_seal(const struct call *call, struct upstream_proof proof, struct buf *out) {
    struct coder coder = {.out = &(struct buf){0}};
    code_proof(&coder, &proof);
    return seal(call, "proof", &coder, out);
}

bool proof_open_challenge(const struct call *call, struct str text, struct upstream_challenge *challenge) {
    char plain[PLAIN_SIZE];
    struct coder coder = unseal(call, "challenge", text, plain);
    *challenge = (struct upstream_challenge){0};
    code_challenge(&coder, challenge);
    secret_wipe(plain, sizeof plain);
    return coder.status == 0 && clock_wall_ms() < challenge->at_ms + CHALLENGE_LASTS_MS;
}

bool proof_open(struct call *call, struct str text, struct upstream_proof *proof) {
    char plain[PLAIN_SIZE];
    struct coder coder = unseal(call, "proof", text, plain);
    *proof = (struct upstream_proof){0};
    code_proof(&coder, proof);
    if (coder.status == 0 && clock_wall_ms() < proof->at_ms + PROOF_LASTS_MS) return true;
    if (proof_count_attempt(call))
        proof_refuse(call, PROBLEM_CREDENTIALS_WRONG, PROOF_START_AGAIN, "proof", NULL);
    return false;
}

// --- failures ---------------------------------------------------------------------------------------------

bool proof_count_attempt(struct call *call) {
    struct uuid id = call_rate_id(call, (struct uuid){0});
    uint64_t wait_ms = rate_table_take(call->worker->server->proof_failures, &id, clock_monotonic_ms());
    return wait_ms == 0 || call_refuse_wait(call, PROBLEM_WAIT, REFUSAL_LOGIN_RATE, wait_ms);
}

void proof_refund_attempt(const struct call *call) {
    struct uuid id = call_rate_id(call, (struct uuid){0});
    rate_table_refund(call->worker->server->proof_failures, &id);
}

void proof_refuse(struct call *call, enum problem problem, const char *detail, const char *field,
                  const char *user) {
    struct audit what = {.details = {L_STR("method", "provider"), L_STR("reason", detail)}};
    if (user != NULL) what.details[2] = L_STR("provider_user", user);
    audit_from(AUDIT_login_failed, &call->conn->from, what);
    call_problem(call, problem, detail, field);
}
