// Invitations and address verification. Each stores a link, and then mails it to the account's address.
#include "http/mail/mail_routes.h"

#include "auth/blocked.h"
#include "auth/signed_in.h"
#include "base/clock.h"
#include "base/translatable.h"
#include "http/call_answer.h"
#include "http/call_audit.h"
#include "http/call_read.h"
#include "http/directory/edit.h"
#include "http/fields.h"
#include "http/mail/compose.h"
#include "http/mail/invitations.h"
#include "http/server_private.h"
#include "http/signin/credentials.h"
#include "http/signup/signup_mail.h"
#include "store/directory/subjects.h"
#include "wire/json_writer.h"
#include "wire/mime.h"

// --- mailing a link ---------------------------------------------------------------------------------------

void mail_address_link(struct change *change, const struct account *account) {
    change->signin.mailed = true;
    str_copy(str_of(account->email), change->email.text, sizeof change->email.text);
}

bool invitations_create(struct call *call) {
    if (!edit_new(call, CHANGE_SESSION_ADD)) return false;
    struct change *change = &call->edit->proposal.change;
    link_make(change, &call->target, call->edit->secret);
    change->request.key[0] = '\0'; // The token is not stored, so a repeated request needs a new link.
    return true;
}

bool verifications_create(struct call *call) {
    if (!invitations_create(call)) return false;
    call->edit->proposal.change.session = SESSION_VERIFY;
    call->edit->proposal.change.lasts_ms = VERIFICATION_LINK_MS;
    return true;
}

// Returns why the account cannot get the e-mail, or NULL.
static const char *unreachable(const struct account *account, enum email_kind kind) {
    if (account_is_blocked(account)) return "the account is disabled; enable it first";
    if (account->email[0] == '\0') return TRANSLATABLE("the account has no e-mail address; add one first");
    if (!mime_address_is_safe(account->email)) return MAIL_ADDRESS_UNSAFE;
    if (kind == EMAIL_VERIFICATION && account->verified)
        return TRANSLATABLE("the e-mail address is already verified");
    return NULL;
}

static void forget_email(void *email) {
    outgoing_email_free(email);
}

// With `unsent=true`, responds with 204 if the user needs no invitation.
static enum step_result step_skip_invited(struct call *call) {
    struct account account;
    struct err err;
    bool only_unsent;
    if (!call_switch(call, "unsent", &only_unsent)) return STEP_OVER;
    if (!only_unsent) return STEP_DONE;
    if (steps_catch_up(call)) return STEP_WAITING; // Another node may have created or ended the link.
    struct store *store = worker_store(call->worker);
    int skips = store_find_uuid(store, &call->target, &account, NULL, &err);
    if (skips == 1 && !account.has_secret && !account.connected)
        skips = invitation_exists(store, &call->target, &err);
    if (skips == 0) return STEP_DONE;
    if (skips < 0) {
        call_broken(call, &err);
    } else {
        call_fresh(call);
        call_reply(call, 204, NULL);
    }
    return STEP_OVER;
}

// Writes the e-mail, which waits in call->kept until its link is stored.
static enum step_result step_compose(struct call *call) {
    struct change *change = &call->edit->proposal.change;
    enum email_kind kind = change->session == SESSION_VERIFY ? EMAIL_VERIFICATION : EMAIL_INVITATION;
    struct account account;
    struct err err;
    if (!mail_permit_sending(call)) return STEP_OVER;
    int found = store_find_uuid(worker_store(call->worker), &call->target, &account, NULL, &err);
    bool connected = found == 1 && account.connected && kind == EMAIL_INVITATION;
    const char *refusal = connected ? subjects_is_connected : found == 1 ? unreachable(&account, kind) : NULL;
    if ((found == 0 || refusal != NULL) && steps_catch_up(call)) return STEP_WAITING;
    if (found == 1 && refusal == NULL)
        call->kept = email_compose(call->worker, kind, &account, call->edit->secret);
    if (call->kept != NULL) {
        call->forget = forget_email;
        ((struct outgoing_email *)call->kept)->fate = EMAIL_WITHDRAWN; // until step_propose_link
        mail_address_link(change, &account);
        if (kind != EMAIL_INVITATION || invitations_track(call->worker->server->invitations, call->kept,
                                                          &account, &change->uuid, &err) == 0)
            return STEP_DONE;
        found = -1;
    }
    if (found < 0) return step_fail(call, &err);
    if (found == 0)
        return step_refuse(call, PROBLEM_NO_IDENTITY, "the user does not exist; it may have been deleted",
                           NULL);
    if (refusal != NULL)
        return step_refuse(call, connected ? PROBLEM_CONNECTION : PROBLEM_NOT_MAILABLE, refusal, NULL);
    return step_refuse(call, PROBLEM_BUSY, "the server is out of memory; try again later", NULL);
}

// Anybody can enter another person's address, so the limit counts by recipient and not by account.
static enum step_result step_limit_recipient(struct call *call) {
    const struct outgoing_email *email = call->kept;
    if (email->kind != EMAIL_VERIFICATION || call_is_admins(call)) return STEP_DONE;
    uint64_t wait_ms =
        mail_limits_verification(call->worker->server->mail_limits, email->to, clock_monotonic_ms());
    if (wait_ms == 0) return STEP_DONE;
    return step_refuse_wait(
        call, PROBLEM_WAIT,
        TRANSLATABLE("too many e-mails were sent to this address; check the spam folder, or try again later"),
        wait_ms);
}

// Once the change is proposed, its link may exist, so an invitation's record must outlast the request.
static enum step_result step_propose_link(struct call *call) {
    struct outgoing_email *email = call->kept;
    enum step_result result = step_propose(call);
    if (result == STEP_WAITING) email->fate = EMAIL_UNSENT;
    return result;
}

const struct step mailed_link_steps[] = {
    STEP(step_request),
    STEP(step_started),
    STEP(step_clock),
    STEP(step_session),
    STEP(step_change),
    STEP(step_who),
    STEP(step_may),
    STEP(step_skip_invited),
    STEP(step_compose),
    STEP(step_allowance),
    STEP(step_limit_recipient),
    STEP(step_propose_link),
    STEP_GOTO(write_result_steps),
};

bool mailed_link_changed(struct call *call, const struct answer *answer) {
    const struct change *change = &call->edit->proposal.change;
    struct outgoing_email *email = call->kept;
    if (answer->outcome != OUTCOME_DONE) {
        if (answer->outcome != OUTCOME_UNKNOWN) email->fate = EMAIL_WITHDRAWN;
        return false;
    }
    const char *kind = email_kind_name(email->kind);
    call->kept = NULL;
    invitations_confirm(email);
    if (!mailer_submit(call->worker->server->mailer, email)) {
        call_problem(call, PROBLEM_BUSY, "the e-mail could not be queued; try again later", NULL);
        return true;
    }
    call_audit(call, AUDIT_mail_queued,
               (struct audit){.uuid = &change->member,
                              .details = {L_STR("kind", kind), L_STR("to", change->email.text)}});
    call_begin_answer(call, answer);
    struct json_writer json = json_begin(&call->worker->body);
    json_put_text(&json, "to", change->email.text);
    json_put_time(&json, "until", change->at_ms + (int64_t)change->lasts_ms);
    call_send_json(call, 202, &json);
    return true;
}

// --- using a verification link ----------------------------------------------------------------------------

static bool takes_receipt(const struct call *call) {
    return call->route->steps == receipt_confirmation_steps;
}

bool verifications_confirm(struct call *call) {
    enum { LINK, RECEIPT, FIELDS };
    struct field fields[FIELDS] = {
        [LINK] = {.name = "link", .required = true}, [RECEIPT] = {.name = "receipt", .required = true}};
    if (!edit_new(call, CHANGE_MODIFY) || !fields_read(call, fields, takes_receipt(call) ? FIELDS : RECEIPT))
        return false;
    // An overlong receipt fails like any other wrong receipt.
    if (takes_receipt(call))
        (void)str_copy(value_text(fields[RECEIPT].value), call->edit->secret, sizeof call->edit->secret);
    struct change *change = &call->edit->proposal.change;
    change->request.key[0] = '\0';
    token_digest(value_text(fields[LINK].value), &change->token); // A MODIFY ignores this field.
    parser_forget(call->worker->parser);
    return true;
}

static enum step_result refuse_link(struct call *call) {
    return step_refuse(
        call, PROBLEM_FIELD,
        TRANSLATABLE("this link has been used, has expired or was replaced; request a new one"), "link");
}

// Only the link's own user may use it. Otherwise anybody could enter another person's address, and have it
// verified by that person's click or by a mail scanner.
static enum step_result step_find_verification(struct call *call) {
    struct http_worker *worker = call->worker;
    struct change *change = &call->edit->proposal.change;
    struct stored_session link;
    struct account owner;
    struct err err;
    int found = signed_in_find(worker->server->signed_in, worker_store(worker), &change->token,
                               clock_wall_ms(), &link, &owner, &err);
    if (found < 0) return step_fail(call, &err);
    if (found == 0 && steps_catch_up(call)) return STEP_WAITING;
    if (found == 0 || link.kind != SESSION_VERIFY ||
        email_parse_stored(str_of(owner.email), &change->email, NULL) != 0)
        return refuse_link(call);
    int is_owner = takes_receipt(call)
                       ? signup_check_receipt(worker_store(worker), &owner, str_of(call->edit->secret), &err)
                       : uuid_equal(&owner.uuid, &call->account.uuid);
    if (is_owner < 0) return step_fail(call, &err);
    if (is_owner == 0)
        return step_refuse(
            call, PROBLEM_FORBIDDEN,
            TRANSLATABLE("this link is for another account; sign in to that account to use it"), "link");
    if (takes_receipt(call)) call->account = owner;
    change->uuid = owner.uuid;
    change->sets = CHANGE_SETS_EMAIL;
    change->verified = true;
    change->link = link.id;
    change->credential = call->account.credential_version;
    return STEP_DONE;
}

static enum step_result step_verified(struct call *call) {
    enum outcome outcome = call->edit->proposal.answer.outcome;
    if (outcome == OUTCOME_CREDENTIAL || outcome == OUTCOME_FORBIDDEN) return refuse_link(call);
    if (outcome == OUTCOME_DONE)
        call_audit(call, AUDIT_email_verified,
                   (struct audit){.login = str_of(call->account.login),
                                  .uuid = &call->account.uuid,
                                  .details = {L_STR("email", call->edit->proposal.change.email.text)}});
    return STEP_DONE;
}

const struct step confirmation_steps[] = {
    STEP(step_request),
    STEP(step_started),
    STEP(step_clock),
    STEP(step_session),
    STEP(step_change),
    STEP(step_who),
    STEP(step_may),
    STEP(step_find_verification),
    STEP(step_propose),
    STEP(step_verified),
    STEP_GOTO(write_result_steps),
};

static enum step_result step_read_receipt(struct call *call) {
    return step_done_if(call_check(call) && call_read_concern(call) && verifications_confirm(call));
}

const struct step receipt_confirmation_steps[] = {
    STEP(step_read_receipt), STEP(step_started),  STEP(step_find_verification),
    STEP(step_propose),      STEP(step_verified), STEP_GOTO(write_result_steps),
};
