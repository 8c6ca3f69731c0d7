// Turns a proof into a session. See proof_sign_in.h.
#include "http/signin/proof_sign_in.h"

#include "auth/blocked.h"
#include "base/translatable.h"
#include "http/call_answer.h"
#include "http/factors/challenges.h"
#include "http/factors/second_factor.h"
#include "http/server_private.h"
#include "http/signin/cookie.h"
#include "http/signin/credentials.h"
#include "http/signin/sessions.h"
#include "store/directory/subjects.h"
#include "store/signin/grants.h"
#include "upstream/options.h"

#include <stdlib.h>

// --- reading the proof -------------------------------------------------------------------------------------

bool proof_keep(struct call *call, struct str text) {
    struct edit *edit = call->edit;
    edit->proof = calloc(1, sizeof *edit->proof);
    if (edit->proof != NULL && buf_append_str(&edit->value, text) == 0) return true;
    return call_refuse(call, PROBLEM_BUSY, "the server is out of memory; try again later", NULL);
}

bool proof_sign_in_read(struct call *call, struct str proof, const struct value *link, bool connects) {
    struct str secret = value_text(link);
    if (link != NULL && connects)
        return call_refuse(call, PROBLEM_FIELD, "send either link or connect, not both", "connect");
    if (connects && !call_cookie(call, &secret)) return false;
    if (link != NULL || connects) {
        call->credentials.kind = connects ? CREDENTIALS_COOKIE : CREDENTIALS_LINK;
        token_digest(secret, &call->credentials.token);
    }
    if (!proof_keep(call, proof)) return false;
    parser_forget(call->worker->parser);
    return true;
}

static enum step_result refuse(struct call *call, const char *detail) {
    const struct upstream_proof *proof = call->edit->proof;
    proof_refuse(call, PROBLEM_CREDENTIALS_WRONG, detail, "proof",
                 proof->email[0] != '\0' ? proof->email : proof->subject);
    return STEP_OVER;
}

enum step_result step_has_proof(struct call *call) {
    return call->edit->proof != NULL ? STEP_JUMP : STEP_DONE;
}

enum step_result step_open_proof(struct call *call) {
    struct edit *edit = call->edit;
    struct err err;
    if (!proof_open(call, buf_str(&edit->value), edit->proof)) return STEP_OVER;
    int used = store_was_used(worker_store(call->worker), &edit->proof->once, &err);
    if (used < 0) return step_fail(call, &err);
    return used == 1 ? refuse(call, PROOF_START_AGAIN) : STEP_DONE;
}

// --- opening the session -----------------------------------------------------------------------------------

static enum step_result step_find_subject(struct call *call) {
    struct err err;
    int found = store_find_subject(worker_store(call->worker), str_of(upstream_options()->issuer),
                                   str_of(call->edit->proof->subject), &call->account, &err);
    if (found < 0) return step_fail(call, &err);
    if (found == 0)
        return refuse(call, TRANSLATABLE("you have no account here yet; sign up, or ask an admin"));
    if (account_is_blocked(&call->account))
        return refuse(call, TRANSLATABLE("your account is disabled; ask an admin"));
    call->asker = ASKER_ACCOUNT;
    call->principal = principal_of_account(PRINCIPAL_SESSION, &call->account, call->worker->held_clock);
    return upstream_options()->second_factor ? STEP_DONE : STEP_JUMP;
}

static enum step_result step_spend_proof(struct call *call) {
    struct change_extension *extension = &call->edit->proposal.change.extension;
    extension->by_provider = true;
    extension->proof = call->edit->proof->once;
    if (upstream_options()->second_factor) call->principal.factors |= FACTOR_PROVIDER;
    return STEP_DONE;
}

static const struct step session_steps[] = {STEP(step_spend_proof), STEP_GOTO(new_session_steps)};
static const struct step code_steps[] = {STEP(step_code), STEP_GOTO(session_steps)};

bool proof_sign_in_refuses(struct call *call, enum outcome outcome) {
    if (!call->edit->proposal.change.extension.by_provider) return false;
    if (outcome != OUTCOME_TAKEN && outcome != OUTCOME_CREDENTIAL && outcome != OUTCOME_ABSENT) return false;
    (void)refuse(call, PROOF_START_AGAIN);
    return true;
}

// --- connecting --------------------------------------------------------------------------------------------

void proof_connect(struct call *call) {
    struct change_extension *extension = &call->edit->proposal.change.extension;
    extension->sets_subject = true;
    extension->issuer = str_of(upstream_options()->issuer);
    extension->subject = str_of(call->edit->proof->subject);
}

// Jumps if the session has already presented the authenticator app's code.
static enum step_result step_find_owner(struct call *call) {
    bool found;
    enum step_result result = sessions_find(call, SESSION_BROWSER, &found);
    if (result != STEP_DONE) return result;
    if (!found)
        return step_refuse(call, PROBLEM_CREDENTIALS_MISSING,
                           TRANSLATABLE("sign in to the account that you want to connect"), "connect");
    call->target = call->account.uuid;
    if (!permit_credential_change(call)) return STEP_OVER;
    call->principal.factors &= FACTORS_CODE; // Connecting removes the passkeys.
    return call->principal.factors != 0 ? STEP_JUMP : STEP_DONE;
}

static enum step_result step_prepare_connection(struct call *call) {
    struct change *change = &call->edit->proposal.change;
    change->kind = CHANGE_MODIFY;
    change->sets = CHANGE_SETS_SECRET;
    change->uuid = call->account.uuid;
    proof_connect(call);
    return STEP_DONE;
}

static const struct step connect_steps[] = {
    STEP(step_prepare_connection),
    STEP(step_propose),
    STEP_OR(step_password_set, write_result_steps),
    STEP_GOTO(session_steps),
};

static const struct step owner_steps[] = {STEP_OR(step_find_owner, connect_steps), STEP(step_code),
                                          STEP_GOTO(connect_steps)};
static const struct step link_steps[] = {STEP(step_find_link), STEP(step_code), STEP_GOTO(connect_steps)};

static enum step_result step_has_cookie(struct call *call) {
    return call->credentials.kind == CREDENTIALS_COOKIE ? STEP_JUMP : STEP_DONE;
}

const struct step proof_sign_in_steps[] = {
    STEP(step_current_keys),
    STEP(step_open_proof),
    STEP_OR(step_has_link, link_steps),
    STEP_OR(step_has_cookie, owner_steps),
    STEP_OR(step_find_subject, code_steps),
    STEP_GOTO(session_steps),
};
