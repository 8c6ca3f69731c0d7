// The challenge of the kind `provider`, and POST /v1/proofs. See upstream_routes.h.
#include "http/upstream/upstream_routes.h"

#include "base/base64.h"
#include "base/clock.h"
#include "base/expiry_date.h"
#include "http/call_answer.h"
#include "http/call_audit.h"
#include "http/directory/edit.h"
#include "http/factors/challenges.h"
#include "http/fields.h"
#include "http/oauth/provider.h"
#include "http/upstream/client.h"
#include "oauth/redirect.h"
#include "store/directory/subjects.h"
#include "store/signin/grants.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

#define PROOF_BODY_MAX   6144u  // bytes; every queued request keeps its body
#define RENEWAL_TRUST_MS 300000 // Each check shows as a failed request in the provider's log.
#define WRITES_MAX       2u     // An account can lapse while its confirmation is on the way.

// call->kept of both routes.
struct attempt {
    struct upstream_job job; // must be the first field
    bool submitted;
    unsigned writes;
    char login[LOGIN_MAX_BYTES + 1]; // that of the connected account, or empty
};

static void free_attempt(void *kept) {
    struct attempt *attempt = kept;
    buf_wipe(&attempt->job.code);
    secret_wipe(attempt, sizeof *attempt);
    free(attempt);
}

static bool begin_attempt(struct call *call) {
    if (upstream_options()->issuer[0] == '\0')
        return call_refuse(call, PROBLEM_PROVIDER_OFF, "sign in with a password, or set the option provider",
                           NULL);
    if (call->kept == NULL) call->kept = calloc(1, sizeof(struct attempt));
    call->forget = free_attempt;
    return call->kept != NULL ||
           call_refuse(call, PROBLEM_BUSY, "the server is out of memory; try again later", NULL);
}

static void on_result(struct mail *mail, void *context) {
    (void)context;
    steps_resume(((struct upstream_job *)mail)->call);
}

// If the job is not accepted, it has failed on return.
static bool submit(struct call *call) {
    struct attempt *attempt = call->kept;
    struct upstream_job *job = &attempt->job;
    job->mail.deliver = on_result;
    job->home = call->worker->mailbox;
    job->call = call;
    job->verdict = UPSTREAM_UNAVAILABLE;
    err_set(&job->err, ERR_BUSY, "too many sign-ins are waiting for the provider, or the server is stopping");
    attempt->submitted = true;
    return upstream_submit(job);
}

static void send_secret(struct call *call, struct json_writer *json) {
    json->failed |= buf_append_text(&call->worker->header, "Cache-Control: no-store\r\n") != 0;
    call_send_json(call, 201, json);
}

// --- POST /v1/challenges ----------------------------------------------------------------------------------

static int write_location(const struct call *call, const struct upstream_metadata *metadata,
                          const struct upstream_challenge *challenge, struct str mode, struct buf *out) {
    const struct upstream_options *options = upstream_options();
    char callback[sizeof call->worker->settings.address + sizeof UPSTREAM_CALLBACK];
    char scope[UPSTREAM_CLAIM_MAX + 32] = "openid email profile";
    struct str claim, value;
    struct secret_digest digest;
    struct buf pkce = {0};
    (void)snprintf(callback, sizeof callback, "%s" UPSTREAM_CALLBACK, call->worker->settings.address);
    if (metadata->claim_is_scope && upstream_required_claim(options, &claim, &value))
        (void)snprintf(scope, sizeof scope, "openid email profile %.*s", (int)claim.len, claim.ptr);
    secret_sha256(str_of(challenge->verifier), &digest);
    int rc = base64url_encode((struct str){(const char *)digest.bytes, sizeof digest.bytes}, &pkce);
    rc |= buf_append_text(out, metadata->authorization);
    rc |= oauth_uri_add(out, "response_type", STR("code"));
    rc |= oauth_uri_add(out, "client_id", str_of(options->client_id));
    rc |= oauth_uri_add(out, "redirect_uri", str_of(callback));
    rc |= oauth_uri_add(out, "scope", str_of(scope));
    rc |= oauth_uri_add(out, "state", str_of(challenge->state));
    rc |= oauth_uri_add(out, "nonce", str_of(challenge->nonce));
    rc |= oauth_uri_add(out, "code_challenge", buf_str(&pkce));
    rc |= oauth_uri_add(out, "code_challenge_method", STR("S256"));
    if (str_equal_text(mode, "fresh")) rc |= oauth_uri_add(out, "max_age", STR("0"));
    if (str_equal_text(mode, "silent")) {
        rc |= oauth_uri_add(out, "prompt", STR("none"));
        if (call->asker == ASKER_ACCOUNT) rc |= oauth_uri_add(out, "login_hint", str_of(call->account.email));
    }
    buf_free(&pkce);
    return rc;
}

static void send_challenge(struct call *call, const struct upstream_metadata *metadata, struct str mode) {
    struct upstream_challenge *challenge = &((struct attempt *)call->kept)->job.challenge;
    struct secret_digest verifier;
    struct buf text = {0}, location = {0};
    uuid_random(&challenge->once);
    challenge->at_ms = clock_wall_ms();
    secret_token(challenge->state);
    secret_token(challenge->nonce);
    secret_random(&verifier, sizeof verifier);
    hex_write(verifier.bytes, sizeof verifier.bytes, challenge->verifier);
    secret_wipe(&verifier, sizeof verifier);
    struct json_writer json = call_begin_json(call);
    json.failed |= proof_seal_challenge(call, *challenge, &text) != 0 ||
                   write_location(call, metadata, challenge, mode, &location) != 0;
    json_put_str(&json, "challenge", buf_str(&text));
    json_put_str(&json, "location", buf_str(&location));
    buf_free(&text);
    buf_free(&location);
    send_secret(call, &json);
}

// A renewal leaves a working page without being asked to, so the provider must have responded recently.
static void doubt_provider(void) {
    int64_t tenth_ms = upstream_options()->lapse_ms / 10;
    upstream_expire_metadata((uint64_t)(tenth_ms < RENEWAL_TRUST_MS ? tenth_ms : RENEWAL_TRUST_MS));
}

enum step_result upstream_issue_challenge(struct call *call, const struct value *mode) {
    struct upstream_metadata metadata;
    if (mode != NULL && !text_has("silent fresh", value_text(mode)))
        return step_refuse(call, PROBLEM_FIELD, "mode must be silent or fresh", "mode");
    bool renews =
        call->kept == NULL && call->asker == ASKER_ACCOUNT && str_equal_text(value_text(mode), "silent");
    if (!begin_attempt(call)) return STEP_OVER;
    const struct attempt *attempt = call->kept;
    if (renews) doubt_provider();
    if (!upstream_cached_metadata(&metadata)) {
        if (!attempt->submitted && submit(call)) return STEP_WAITING;
        return step_refuse(call, PROBLEM_PROVIDER, attempt->job.err.text, NULL);
    }
    enum step_result result = step_encryption_key(call);
    if (result != STEP_DONE) return result;
    send_challenge(call, &metadata, value_text(mode));
    return STEP_OVER;
}

// --- POST /v1/proofs --------------------------------------------------------------------------------------

// The provider may have signed in another user than the session's, so the request's credentials have no effect.
static enum step_result step_begin(struct call *call) {
    call->credentials.kind = CREDENTIALS_NONE;
    return step_done_if(begin_attempt(call));
}

static enum step_result refuse(struct call *call, const char *detail, const char *field) {
    proof_refuse(call, PROBLEM_CREDENTIALS_WRONG, detail, field, NULL);
    return STEP_OVER;
}

static enum step_result step_read(struct call *call) {
    struct upstream_job *job = call->kept;
    struct field fields[] = {{.name = "challenge", .required = true},
                             {.name = "state", .required = true},
                             {.name = "code", .required = true}};
    struct err err;
    if (!fields_read(call, fields, sizeof fields / sizeof *fields) || !proof_count_attempt(call))
        return STEP_OVER;
    struct str code = value_text(fields[2].value);
    if (!proof_open_challenge(call, value_text(fields[0].value), &job->challenge))
        return refuse(call, PROOF_START_AGAIN, "challenge");
    if (!secret_equal_str(value_text(fields[1].value), str_of(job->challenge.state)))
        return refuse(call, PROOF_START_AGAIN, "state");
    if (code.len == 0 || code.len > UPSTREAM_CODE_MAX || !text_is_one_line(code))
        return refuse(call, "the code must be one line of 1 to 4,096 bytes", "code");
    int used = store_was_used(worker_store(call->worker), &job->challenge.once, &err);
    if (used == 1) return refuse(call, PROOF_START_AGAIN, "challenge");
    if (used == 0 && buf_append_str(&job->code, code) == 0) return STEP_DONE;
    if (used == 0) err_set(&err, ERR_MEMORY, "out of memory");
    proof_refund_attempt(call);
    return step_fail(call, &err);
}

static enum step_result step_redeem(struct call *call) {
    const struct attempt *attempt = call->kept;
    const struct upstream_job *job = &attempt->job;
    if (!attempt->submitted && submit(call)) return STEP_WAITING;
    if (job->verdict == UPSTREAM_WRONG) return refuse(call, job->err.text, "code");
    if (job->verdict == UPSTREAM_LACKS_CLAIM) {
        proof_refuse(call, PROBLEM_FORBIDDEN, job->err.text, NULL, upstream_user_label(&job->user));
        return STEP_OVER;
    }
    proof_refund_attempt(call);
    return job->verdict == UPSTREAM_OK ? STEP_DONE : step_refuse(call, PROBLEM_PROVIDER, job->err.text, NULL);
}

static bool prepare_write(struct call *call, const struct account *account) {
    if (!edit_new(call, account->lapsed ? CHANGE_MODIFY : CHANGE_CONFIRM)) return false;
    struct change *change = &call->edit->proposal.change;
    change->request.key[0] = '\0'; // A code works only once, so a request cannot be repeated.
    change->uuid = call->target = account->uuid;
    change->credential = account->credential_version; // The account may get another subject meanwhile.
    if (account->lapsed) change->sets = CHANGE_SETS_DISABLED;
    change->machine = change->extension.lapse = account->lapsed; // Users cannot enable their own accounts.
    return true;
}

// Finds the subject's account. Continues with its confirmation or return, or jumps if nothing is to be written.
static enum step_result step_find_account(struct call *call) {
    const struct upstream_options *options = upstream_options();
    struct attempt *attempt = call->kept;
    struct store *store = worker_store(call->worker);
    struct account account;
    struct stored_subject stored;
    struct err err;
    int64_t now_ms = clock_wall_ms();
    int found =
        store_find_subject(store, str_of(options->issuer), str_of(attempt->job.user.subject), &account, &err);
    if (found == 1) found = store_subject(store, &account, &stored, &err);
    if (found < 0) return step_fail(call, &err);
    str_copy(str_of(found == 1 ? account.login : ""), attempt->login, sizeof attempt->login);
    if (found != 1 || account_is_shut(&account) || expiry_has_passed(account.expires_ms, now_ms))
        return STEP_JUMP;
    bool is_due = attempt->writes == 0 && llabs(now_ms - stored.confirmed_ms) >= options->lapse_ms / 10;
    if ((!account.lapsed && !is_due) || attempt->writes++ == WRITES_MAX) return STEP_JUMP;
    return step_done_if(prepare_write(call, &account));
}

// If the account has changed in the meantime, step_find_account decides again.
static enum step_result step_written(struct call *call) {
    enum outcome outcome = call->edit->proposal.answer.outcome;
    if (outcome != OUTCOME_DONE && outcome != OUTCOME_VERSION && outcome != OUTCOME_ABSENT &&
        outcome != OUTCOME_CREDENTIAL)
        return step_refuse(call, PROBLEM_STORAGE, "the server cannot store the confirmation; try again later",
                           NULL);
    call_audit_change(call);
    edit_free(call->edit);
    call->edit = NULL;
    return STEP_DONE;
}

static enum step_result step_respond(struct call *call) {
    const struct attempt *attempt = call->kept;
    const struct upstream_user *user = &attempt->job.user;
    struct upstream_proof proof = {.once = attempt->job.challenge.once,
                                   .at_ms = clock_wall_ms(),
                                   .email_verified = user->email_verified};
    struct login proposal;
    struct buf text = {0};
    struct err err;
    bool connected = attempt->login[0] != '\0';
    int waiting =
        connected ? 0
                  : store_subject_is_waiting(worker_store(call->worker), str_of(upstream_options()->issuer),
                                             str_of(user->subject), &err);
    if (waiting < 0) return step_fail(call, &err);
    memcpy(proof.subject, user->subject, sizeof proof.subject);
    memcpy(proof.name, user->name, sizeof proof.name);
    memcpy(proof.email, user->email, sizeof proof.email);
    struct json_writer json = call_begin_json(call);
    json.failed |= proof_seal(call, proof, &text) != 0;
    json_put_str(&json, "proof", buf_str(&text));
    buf_wipe(&text);
    json_put_bool(&json, "connected", connected);
    json_put_text(&json, "label", upstream_user_label(user));
    json_put_text(&json, "login",
                  !connected && upstream_user_login(user, &proposal) ? proposal.name : attempt->login);
    if (waiting == 1) json_put_bool(&json, "waiting", true);
    send_secret(call, &json);
    return STEP_OVER;
}

static const struct step respond_steps[] = {STEP(step_encryption_key), STEP(step_respond)};

static const struct step confirm_steps[] = {
    STEP_OR(step_find_account, respond_steps),
    STEP(step_propose),
    STEP(step_written),
    STEP_GOTO(confirm_steps),
};

static const struct step proof_steps[] = {
    STEP(step_request),      STEP(step_started), STEP(step_clock),  STEP(step_begin),
    STEP(step_current_keys), STEP(step_read),    STEP(step_redeem), STEP_GOTO(confirm_steps),
};

// --- the API ----------------------------------------------------------------------------------------------

static const struct route routes[] = {
    {METHOD_POST, "/v1/proofs", WHO_VISITOR, TAKES_JSON, PROOF_BODY_MAX, .steps = proof_steps,
     .operation = "createProof", .tag = "sessions", .summary = "Redeem a provider's code",
     .about = "Finishes a sign-in at the upstream provider. It keeps the connected account from lapsing, or "
              "enables it after a lapse. The proof lasts five minutes, and one challenge opens one session.",
     .body = "NewProof", .gives = "201 Proof,401,403,409,422,429"},
};

static const char *const schemas[] = {
    "    Subject:",
    "      type: [string, 'null']",
    "      description: >-",
    "        The user's ID at the provider, in 1 to 255 bytes. Only admins can set it. A new value",
    "        connects the account, which removes its password, passkeys and sessions. Null disconnects",
    "        it, which counts as a new password. The current value changes nothing.",
    "      examples: ['109876543210987654321']",
    "    NewProof:",
    "      type: object",
    "      additionalProperties: false",
    "      required: [challenge, state, code]",
    "      properties:",
    "        challenge: {type: string, description: A challenge of the kind `provider`.}",
    "        state: {type: string, description: From the query of the provider's callback.}",
    "        code: {type: string, description: From the same query.}",
    "    Proof:",
    "      type: object",
    "      required: [proof, connected, label, login]",
    "      properties:",
    "        proof: {type: string}",
    "        connected: {type: boolean, description: Whether an account is connected to this user.}",
    "        label: {type: string, description: The user's address or name at the provider.}",
    "        login: {type: string, description: That account's login. Otherwise a proposal or empty.}",
    "        waiting: {const: true, description: The user's sign-up awaits approval.}",
    NULL,
};

static const struct openapi_example examples[] = {
    {"NewProof", NULL, "{challenge: q0Zr8yT1, state: k3xw7a, code: 4-0AbCd}"},
    {"Proof", NULL, "{proof: Zk81pQw2, connected: true, label: alice@example.org, login: alice}"},
    {0},
};

const struct api_section upstream_api = {routes, sizeof routes / sizeof *routes, NULL, schemas, examples};
