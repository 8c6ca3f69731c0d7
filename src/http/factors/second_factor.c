// Verifies codes and passkeys at sign-in. See second_factor.h.
#include "http/factors/second_factor.h"

#include "auth/blocked.h"
#include "auth/otp.h"
#include "auth/rate_table.h"
#include "base/clock.h"
#include "base/translatable.h"
#include "http/call_answer.h"
#include "http/call_audit.h"
#include "http/directory/edit.h"
#include "http/factors/challenges.h"
#include "http/server_private.h"
#include "store/signin/grants.h"
#include "store/signin/user_credentials.h"

#include <stdlib.h>

#define WRONG_CODES_MAX       5
#define WRONG_CODES_WINDOW_MS UINT64_C(3600000)

struct presented {
    struct otp_code code;
    bool has_passkey;
    struct webauthn_response passkey;
    struct uuid passkey_owner, challenge; // step_passkey sets them.
    // While call->edit removes a recovery code, these hold the write that follows and the ID of the code.
    struct edit *postponed;
    struct uuid recovery_code;
};

int second_factors_init(struct second_factors *state) {
    state->wrong_codes = rate_table_open(WRONG_CODES_MAX, WRONG_CODES_WINDOW_MS);
    state->used = rate_table_open(1, SINGLE_USE_MS);
    return state->wrong_codes != NULL && state->used != NULL ? 0 : -1;
}

void second_factors_fini(struct second_factors *state) {
    rate_table_close(state->wrong_codes);
    rate_table_close(state->used);
}

static void free_presented(void *kept) {
    struct presented *presented = kept;
    if (presented->postponed != NULL) edit_free(presented->postponed);
    webauthn_response_fini(&presented->passkey);
    secret_wipe(presented, sizeof *presented);
    free(presented);
}

bool second_factor_read(struct call *call, const struct value *code, const struct value *passkey) {
    struct presented *presented = calloc(1, sizeof *presented);
    if (presented == NULL)
        return call_refuse(call, PROBLEM_BUSY, "the server is out of memory; try again later", NULL);
    call->kept = presented;
    call->forget = free_presented;
    presented->code = otp_code_parse(value_text(code));
    presented->has_passkey = passkey != NULL;
    return passkey == NULL || passkey_read(call, passkey, WEBAUTHN_GET, &presented->passkey);
}

// --- results ----------------------------------------------------------------------------------------------

static enum step_result refuse(struct call *call, const char *detail) {
    const char *field = ((const struct presented *)call->kept)->has_passkey ? "passkey" : "code";
    audit_from(AUDIT_login_failed, &call->conn->from,
               (struct audit){.login = str_of(call->account.login),
                              .details = {L_STR("factor", field),
                                          L_STR("reason", account_is_blocked(&call->account)
                                                              ? TRANSLATABLE("the user is disabled")
                                                              : detail)}});
    return step_refuse(call, PROBLEM_CREDENTIALS_WRONG, detail, field);
}

void second_factor_refuse_reuse(struct call *call) {
    const struct presented *presented = call->kept;
    (void)refuse(call, presented->has_passkey
                           ? TRANSLATABLE("this challenge has been used; try the passkey again")
                       : presented->code.kind == OTP_TOTP
                           ? TRANSLATABLE("this code has been used; wait for the next one")
                           : TRANSLATABLE("this recovery code has been used; enter another one"));
}

// Records a verified factor in the request and in its pending write. `once` may be NULL.
static enum step_result accept_factor(struct call *call, unsigned factor, const struct uuid *once) {
    struct signin_fields *signin = &call->edit->proposal.change.signin;
    struct err err;
    if (once != NULL) {
        int used = store_was_used(worker_store(call->worker), once, &err);
        if (used < 0) return step_fail(call, &err);
        if (used == 1 ||
            rate_table_take(call->worker->server->second_factors.used, once, clock_monotonic_ms()) > 0) {
            second_factor_refuse_reuse(call);
            return STEP_OVER;
        }
        signin->once = *once;
    }
    signin->factors = (uint8_t)factor;
    call->principal.factors = factor;
    return STEP_DONE;
}

// --- passkeys ---------------------------------------------------------------------------------------------

enum step_result step_has_passkey(struct call *call) {
    return ((const struct presented *)call->kept)->has_passkey ? STEP_JUMP : STEP_DONE;
}

enum step_result step_passkey(struct call *call) {
    struct presented *presented = call->kept;
    const struct webauthn_response *response = &presented->passkey;
    struct signin_fields *signin = &call->edit->proposal.change.signin;
    struct stored_credential passkey;
    struct secret_digest lookup;
    struct challenge challenge;
    struct webauthn_party party;
    struct err err;
    enum step_result result = step_current_keys(call);
    if (result != STEP_DONE) return result;
    if (!passkey_party(call, &party)) return STEP_OVER;
    const char *refusal = passkey_check(call, response, &party, &challenge);
    if (refusal != NULL) return refuse(call, refusal);
    struct store *store = worker_store(call->worker);
    secret_sha256(buf_str(&response->id), &lookup);
    int found = store_find_credential(store, CREDENTIAL_PASSKEY, &lookup, &passkey, &err);
    if (found == 1) found = store_find_uuid(store, &passkey.account, &call->account, NULL, &err);
    if (found < 0) return step_fail(call, &err);
    if (found == 0 || account_is_blocked(&call->account) ||
        !webauthn_verify(response, (struct str){(const char *)passkey.data, passkey.data_len},
                         &passkey.account))
        return refuse(call,
                      TRANSLATABLE("this passkey is unknown or was removed; sign in with your password"));
    signin->passkey = passkey.id;
    signin->with_password = call->credentials.kind == CREDENTIALS_BASIC;
    if (passkey.suspended && !signin->with_password)
        return step_refuse(
            call, PROBLEM_PASSWORD_REQUIRED,
            TRANSLATABLE(
                "a password reset has suspended this passkey; use it once together with the new password"),
            "password");
    call->credentials.login = str_of(call->account.login);
    presented->passkey_owner = passkey.account;
    presented->challenge = challenge.once;
    return STEP_DONE;
}

enum step_result step_accept_passkey(struct call *call) {
    const struct presented *presented = call->kept;
    // The login may have passed to another account while the password was being verified.
    if (!uuid_equal(&call->account.uuid, &presented->passkey_owner))
        return refuse(call,
                      TRANSLATABLE("the account was renamed during the request; try the passkey again"));
    call->asker = ASKER_ACCOUNT;
    call->principal = principal_of_account(PRINCIPAL_SESSION, &call->account, call->worker->held_clock);
    return accept_factor(call, FACTOR_PASSKEY, &presented->challenge);
}

// --- recovery codes ---------------------------------------------------------------------------------------

static enum step_result refuse_recovery_code(struct call *call) {
    return step_refuse(call, PROBLEM_STORAGE,
                       TRANSLATABLE("recovery codes do not work while the database is not writable; use your "
                                    "authenticator app, or try again later"),
                       "code");
}

// Removing the code is a write of its own, which succeeds only once.
static enum step_result spend_recovery_code(struct call *call) {
    struct presented *presented = call->kept;
    if (presented->postponed == NULL) {
        if (steps_lack_quorum(call)) return refuse_recovery_code(call);
        presented->postponed = call->edit;
        call->edit = NULL;
        if (!edit_new(call, CHANGE_CREDENTIAL_REMOVE)) return STEP_OVER;
        struct change *change = &call->edit->proposal.change;
        change->request.key[0] = '\0';
        change->value =
            (struct str){(const char *)&presented->recovery_code, sizeof presented->recovery_code};
    }
    enum step_result result = step_propose(call);
    if (result != STEP_DONE) return result;
    enum outcome outcome = call->edit->proposal.answer.outcome;
    edit_free(call->edit);
    call->edit = presented->postponed;
    presented->postponed = NULL;
    if (outcome == OUTCOME_FAILED || outcome == OUTCOME_UNKNOWN) return refuse_recovery_code(call);
    if (outcome != OUTCOME_DONE) {
        second_factor_refuse_reuse(call);
        return STEP_OVER;
    }
    call_audit(call, AUDIT_recovery_code_used,
               (struct audit){.login = str_of(call->account.login), .uuid = &call->account.uuid});
    return accept_factor(call, FACTOR_RECOVERY_CODE, NULL);
}

// Returns 1 and sets *id if the code is an unused recovery code of the user, 0 if not, and -1 on error.
static int find_recovery_code(struct call *call, const struct otp_code *code, struct uuid *id,
                              struct err *err) {
    struct stored_credential stored;
    struct secret_digest digest;
    recovery_code_digest(&call->account.uuid, code, &digest);
    int found =
        store_find_credential(worker_store(call->worker), CREDENTIAL_RECOVERY_CODE, &digest, &stored, err);
    if (found != 1) return found;
    *id = stored.id;
    return uuid_equal(&stored.account, &call->account.uuid);
}

// --- codes ------------------------------------------------------------------------------------------------

static enum step_result check_code(struct call *call, const struct stored_credential *totp) {
    struct rate_table *wrong_codes = call->worker->server->second_factors.wrong_codes;
    struct presented *presented = call->kept;
    const struct otp_code *code = &presented->code;
    struct uuid once;
    struct err err;
    if (code->kind == OTP_ABSENT)
        return step_refuse(call, PROBLEM_CODE_REQUIRED,
                           TRANSLATABLE("enter the code from your authenticator app, or a recovery code"),
                           "code");
    uint64_t wait_ms = rate_table_take(wrong_codes, &totp->id, clock_monotonic_ms());
    if (wait_ms > 0)
        return step_refuse_wait(call, PROBLEM_WAIT,
                                TRANSLATABLE("the limit is five wrong codes an hour; try again later, use a "
                                             "passkey, or ask an admin to reset your second factors"),
                                wait_ms);
    int right = code->kind == OTP_RECOVERY
                    ? find_recovery_code(call, code, &presented->recovery_code, &err)
                    : totp_verify((struct str){(const char *)totp->data, totp->data_len}, &call->account.uuid,
                                  code, clock_wall_ms(), &once);
    if (right == 0)
        return refuse(call, TRANSLATABLE("the code is wrong or has expired; enter the current code"));
    rate_table_refund(wrong_codes, &totp->id);
    if (right < 0) return step_fail(call, &err);
    return code->kind == OTP_RECOVERY ? spend_recovery_code(call) : accept_factor(call, FACTOR_TOTP, &once);
}

// The link from `herald admin link` removes TOTP, because its creator controls the server's machine.
static bool is_exempt(const struct call *call) {
    return call->credentials.kind == CREDENTIALS_LINK && strcmp(call->session.client, LINK_BY_MACHINE) == 0;
}

enum step_result step_code(struct call *call) {
    const struct presented *presented = call->kept;
    struct stored_credential totp;
    struct err err;
    if (presented->postponed != NULL) return spend_recovery_code(call);
    if (is_exempt(call)) return STEP_DONE;
    int found = store_totp(worker_store(call->worker), &call->account.uuid, &totp, &err);
    enum step_result result = found < 0 ? step_fail(call, &err) : STEP_DONE;
    // Another node may have just changed the account's factors. Sign-ins without any sign of TOTP do not wait.
    if (found >= 0 && (found == 1 || presented->code.kind != OTP_ABSENT) && steps_catch_up(call))
        result = STEP_WAITING;
    else if (found == 1)
        result = check_code(call, &totp);
    secret_wipe(&totp, sizeof totp);
    return result;
}
