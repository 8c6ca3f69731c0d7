// Checks and uses a sign-up link. See signup_routes.h.
#include "auth/desk.h"
#include "auth/rate_table.h"
#include "base/clock.h"
#include "base/translatable.h"
#include "http/call_answer.h"
#include "http/call_audit.h"
#include "http/call_read.h"
#include "http/directory/edit.h"
#include "http/factors/challenges.h"
#include "http/server_private.h"
#include "http/signin/credentials.h"
#include "http/signin/proof_sign_in.h"
#include "http/signup/signup_mail.h"
#include "http/signup/signup_routes.h"
#include "store/directory/privacy.h"

// Applications and hosts often have a privileged account with such a name, and other users would trust it.
#define PRIVILEGED_LOGINS                                                                                    \
    "abuse admin administrator admins herald hostmaster moderator postmaster root security superuser "       \
    "support sysadmin system webmaster"
#define LOGIN_IS_PRIVILEGED TRANSLATABLE("only admins can assign this login; choose another login")

static const struct {
    const char *name, *refusal;
} states[] = {
    [SIGNUP_ACTIVE] = {"active", ""},
    [SIGNUP_ENDED] = {"ended",
                      TRANSLATABLE("this sign-up link is no longer valid; ask an admin for a new link")},
    [SIGNUP_DELETED] = {"deleted",
                        TRANSLATABLE("this sign-up link was deleted; ask an admin for a new link")},
    [SIGNUP_USED_UP] = {"used_up",
                        TRANSLATABLE("this sign-up link has been used up; ask an admin for a new link")},
    [SIGNUP_EXPIRED] = {"expired",
                        TRANSLATABLE("this sign-up link has expired; ask an admin for a new link")},
    [SIGNUP_UNKNOWN] =
        {"unknown",
         TRANSLATABLE(
             "this sign-up link is unknown; check that it is complete, or ask an admin for a new link")},
};

const char *signup_state_name(enum signup_state state) {
    return states[state].name;
}

void signup_put_groups(struct store *store, struct json_writer *json, const struct signup_list *groups) {
    json_begin_array(json, "groups");
    for (unsigned i = 0; i < groups->count; i++) {
        struct group group;
        int found = store_group(store, &groups->uuids[i], &group, NULL);
        json->failed |= found < 0;
        if (found != 1) continue;
        json_begin_object(json, NULL);
        json_put_uuid(json, "uuid", &group.uuid);
        json_put_text(json, "name", group.name);
        json_end_object(json);
    }
    json_end_array(json);
}

// --- finding the link --------------------------------------------------------------------------------------

static enum step_result refuse_link(struct call *call, enum signup_state state) {
    call_fresh(call);
    if (problem_write_with_reason(&call->worker->body, PROBLEM_SIGNUP, states[state].refusal, "signup",
                                  states[state].name) != 0)
        call->conn->doomed = true;
    call_reply(call, problem_status(PROBLEM_SIGNUP), PROBLEM_TYPE);
    return STEP_OVER;
}

// Guesses do not block a known link, so that one client cannot lock out the others behind its address.
static void refuse_guess(struct call *call) {
    struct uuid id = call_rate_id(call, (struct uuid){0});
    uint64_t wait_ms = rate_table_take(call->worker->server->signup_guesses, &id, clock_monotonic_ms());
    if (wait_ms > 0) {
        call_problem_wait(
            call, PROBLEM_WAIT,
            "too many unknown sign-up links from your address; wait for the time in Retry-After", wait_ms);
        return;
    }
    call_audit(call, AUDIT_signup_refused, (struct audit){0});
    (void)refuse_link(call, SIGNUP_UNKNOWN);
}

// Looks up the secret in call->credentials.token, and works like a step. The link may be in any state.
static enum step_result find_link(struct call *call, struct signup_link *link) {
    struct err err;
    int found = store_find_signup(worker_store(call->worker), &call->credentials.token, link, &err);
    if (found != 0) return found == 1 ? STEP_DONE : step_fail(call, &err);
    enum step_result result = steps_confirm_absence(call);
    if (result != STEP_DONE) return result;
    refuse_guess(call);
    return STEP_OVER;
}

// --- checking ----------------------------------------------------------------------------------------------

static enum step_result step_read_secret(struct call *call) {
    struct field secret = {.name = "signup", .required = true};
    if (!fields_read(call, &secret, 1)) return STEP_OVER;
    token_digest(value_text(secret.value), &call->credentials.token);
    parser_forget(call->worker->parser);
    return STEP_DONE;
}

static enum step_result step_describe_link(struct call *call) {
    struct signup_link link;
    struct err err;
    enum step_result result = find_link(call, &link);
    if (result != STEP_DONE) return result;
    enum signup_state state = signup_state_at(&link, clock_wall_ms());
    if (state != SIGNUP_ACTIVE) return refuse_link(call, state);
    struct store *store = worker_store(call->worker);
    int approval = store_signup_needs_approval(store, &link, &err);
    if (approval < 0) return step_fail(call, &err);
    struct json_writer json = call_begin_json(call);
    json_put_bool(&json, "needs_approval", approval == 1);
    signup_put_groups(store, &json, &link.terms.groups);
    if (link.terms.guest) json_put_bool(&json, "guest", true); // Only members learn the rooms.
    json_put_int(&json, "password_min", (int64_t)call->worker->settings.password_min);
    call_send_json(call, 200, &json);
    return STEP_OVER;
}

const struct step signup_check_steps[] = {STEP(step_read_secret), STEP(step_started), STEP(step_current),
                                          STEP(step_describe_link)};

// --- signing up --------------------------------------------------------------------------------------------

bool signup_begin_use(struct call *call, const struct field *fields, size_t count, const struct value *secret,
                      const struct value *proof) {
    const char *allowed = proof != NULL ? "signup proof login name" : "signup login password name email";
    for (size_t i = 0; i < count; i++) {
        if (fields[i].value == NULL || text_has(allowed, str_of(fields[i].name))) continue;
        return call_refuse(
            call, PROBLEM_FIELD,
            proof != NULL ? "a sign-up with a proof can set only login and name; leave this field out"
                          : "a sign-up can set only login, password, name and email; leave this field out",
            fields[i].name);
    }
    // The link or the proof alone authorizes the request, whichever user is signed in on that device.
    call->asker = ASKER_NOBODY;
    call->credentials.kind = CREDENTIALS_NONE;
    call->edit->has_signup_link = secret != NULL;
    token_digest(value_text(secret), &call->credentials.token);
    call->edit->proposal.change.kind = CHANGE_SIGNUP_USE;
    return proof == NULL || proof_keep(call, value_text(proof));
}

// Herald copies the name and the address once.
static enum step_result step_copy_claims(struct call *call) {
    struct change *change = &call->edit->proposal.change;
    const struct upstream_proof *proof = call->edit->proof;
    proof_connect(call);
    if (change->name[0] == '\0') (void)str_copy(str_of(proof->name), change->name, sizeof change->name);
    change->verified = proof->email[0] != '\0' &&
                       email_parse(str_of(proof->email), &change->email, NULL) == 0 && proof->email_verified;
    return STEP_DONE;
}

static enum step_result step_name_link(struct call *call) {
    struct edit *edit = call->edit;
    struct signup_link link = {0};
    enum step_result result = edit->has_signup_link ? find_link(call, &link) : STEP_DONE;
    if (result != STEP_DONE) return result;
    call->target = link.id;
    edit->proposal.change.value = (struct str){(const char *)call->target.bytes, sizeof call->target.bytes};
    edit_fingerprint(call, edit->hashes); // The fingerprint includes the target.
    return STEP_DONE;
}

// Counts the sign-up until it has succeeded. Otherwise a single use could test any number of logins, and concurrent
// requests for it could fill the queue of password hashes. Returns false after it has sent an error response.
static bool count_attempt(struct call *call) {
    struct uuid id = call_rate_id(call, call->target);
    uint64_t wait_ms = rate_table_take(call->worker->server->signup_attempts, &id, clock_monotonic_ms());
    if (wait_ms > 0)
        return call_refuse_wait(
            call, PROBLEM_WAIT,
            TRANSLATABLE("too many attempts with this sign-up link from your address; try again in a minute"),
            wait_ms);
    return true;
}

// Jumps if the write would be refused. A link is exempt from registers_per_minute, so a request that spends no use
// must not cost a password hash.
static enum step_result step_check_use(struct call *call) {
    struct proposal *proposal = &call->edit->proposal;
    const struct login *login = &proposal->change.login;
    struct err err;
    if (!call->edit->hashes && call->edit->proof == NULL)
        return step_refuse(call, PROBLEM_FIELD, "a sign-up needs a password", "password");
    if (text_has(PRIVILEGED_LOGINS, str_of(login->fold)))
        return step_refuse(call, PROBLEM_FIELD, LOGIN_IS_PRIVILEGED, "login");
    if (login_deceives(login)) return step_refuse(call, PROBLEM_FIELD, LOGIN_LOOKS_ALIKE, "login");
    proposal->change.at_ms = clock_wall_ms();
    enum outcome outcome =
        store_check_signup(worker_store(call->worker), &proposal->change, &proposal->answer, &err);
    if (outcome == OUTCOME_FAILED) return step_fail(call, &err);
    if (outcome != OUTCOME_CREDENTIAL && !count_attempt(call)) return STEP_OVER;
    return outcome == OUTCOME_DONE ? STEP_DONE : STEP_JUMP;
}

void signup_respond_account(struct call *call) {
    struct answer creation = call->edit->proposal.answer;
    creation.kind = CHANGE_CREATE;
    creation.version = creation.account.version;
    call_write_account(call, &creation);
    signup_add_verification(call);
    call_json(call, 201);
}

static void respond_waiting(struct call *call, const struct answer *answer) {
    call_begin_answer(call, answer);
    struct json_writer json = json_begin(&call->worker->body);
    json_put_uuid(&json, "id", &answer->account.uuid);
    json_put_text(&json, "login", answer->account.login);
    if (json_end(&json) != 0) call->conn->doomed = true;
    signup_add_verification(call);
    call_json(call, 202);
}

static enum step_result refuse_inactive(struct call *call) {
    struct signup_link link;
    enum step_result result = find_link(call, &link);
    return result == STEP_DONE ? refuse_link(call, signup_state_at(&link, call->edit->proposal.change.at_ms))
                               : result;
}

static enum step_result step_respond(struct call *call) {
    const struct answer *answer = &call->edit->proposal.answer;
    struct uuid id = call_rate_id(call, call->target);
    if (answer->outcome == OUTCOME_DONE) rate_table_refund(call->worker->server->signup_attempts, &id);
    if (answer->outcome == OUTCOME_CREDENTIAL) return refuse_inactive(call);
    if (answer->outcome != OUTCOME_DONE && answer->outcome != OUTCOME_REPEATED)
        call_changed(call, answer);
    else if (answer->account.created == 0)
        respond_waiting(call, answer);
    else
        signup_respond_account(call);
    return STEP_OVER;
}

static const struct step result_steps[] = {STEP(step_copies), STEP(step_audit), STEP(step_welcome),
                                           STEP(step_respond)};

static const struct step use_steps[] = {
    STEP(step_current),
    STEP(step_name_link),
    STEP_OR(step_repeat, result_steps), // A repeat succeeds although it has taken the last use.
    STEP(step_check_password),
    STEP_OR(step_check_use, result_steps),
    STEP(step_hash),
    STEP(step_propose),
    STEP_GOTO(result_steps),
};

static const struct step proof_steps[] = {STEP(step_current_keys), STEP(step_open_proof),
                                          STEP(step_copy_claims), STEP_GOTO(use_steps)};

static enum step_result step_signs_up(struct call *call) {
    return call->edit->proposal.change.kind == CHANGE_SIGNUP_USE ? STEP_JUMP : STEP_DONE;
}

const struct step create_identity_steps[] = {
    STEP(step_request),
    STEP(step_started),
    STEP(step_clock),
    STEP(step_session),
    STEP(step_change),
    STEP_OR(step_has_proof, proof_steps),
    STEP_OR(step_signs_up, use_steps),
    STEP_GOTO(prepared_write_steps),
};

// --- later changes -----------------------------------------------------------------------------------------

bool signup_permit_rename(struct call *call) {
    const struct change *change = &call->edit->proposal.change;
    if (change->kind != CHANGE_MODIFY || !text_has(PRIVILEGED_LOGINS, str_of(change->login.fold)))
        return true;
    struct store *store = worker_store(call->worker);
    struct account owner;
    enum creator creator;
    if (store_creator(store, &change->uuid, &creator, NULL) == 1 && creator != CREATOR_LINK) return true;
    // A user who got such a login from an admin may send it along with other fields.
    if (store_find(store, change->login.fold, &owner, NULL, NULL) == 1 &&
        uuid_equal(&owner.uuid, &change->uuid))
        return true;
    return call_refuse(call, PROBLEM_FIELD, LOGIN_IS_PRIVILEGED, "login");
}

bool signup_corrects_address(const struct call *call) {
    const struct change *change = &call->edit->proposal.change;
    struct store *store = worker_store(call->worker);
    struct account account;
    enum creator creator;
    // With keeps_verified, edit_settle repeats the check for the version that the change replaces.
    return change->kind == CHANGE_MODIFY && change->sets == CHANGE_SETS_EMAIL && call->edit->keeps_verified &&
           store_creator(store, &change->uuid, &creator, NULL) == 1 && creator == CREATOR_LINK &&
           store_find_uuid(store, &change->uuid, &account, NULL, NULL) == 1 && !account.verified;
}

bool signup_permit_address(struct call *call) {
    const struct http_worker *worker = call->worker;
    const struct change *change = &call->edit->proposal.change;
    struct account account;
    if (change->email.text[0] == '\0' || !mailer_is_enabled(worker->server->mailer)) return true;
    if (store_find_uuid(worker_store(call->worker), &change->uuid, &account, NULL, NULL) == 1 &&
        str_equal_text(str_of(account.email), change->email.text))
        return true;
    uint64_t wait_ms =
        mail_limits_signup(worker->server->mail_limits, &call->conn->from, worker->settings.resets_per_client,
                           &change->uuid, clock_monotonic_ms());
    if (wait_ms == 0) return true;
    return call_refuse_wait(call, PROBLEM_WAIT,
                            TRANSLATABLE("too many new e-mail addresses; try again later, or ask an admin"),
                            wait_ms);
}
