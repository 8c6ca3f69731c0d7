// The e-mail to a new account, and the receipt of a sign-up. See signup_mail.h.
#include "http/signup/signup_mail.h"

#include "base/clock.h"
#include "http/call_audit.h"
#include "http/call_read.h"
#include "http/mail/compose.h"
#include "http/mail/mail_routes.h"
#include "http/server_private.h"
#include "store/directory/privacy.h"
#include "wire/mime.h"

#include <stdlib.h>

#define RECEIPT_SIZE (2 * sizeof(struct secret_digest) + 1)

// --- the e-mail --------------------------------------------------------------------------------------------

struct welcome {
    struct proposal proposal; // Must be the first field.
    struct call *call;
    struct outgoing_email *email;
    bool queued;
};

static void forget_welcome(void *kept) {
    struct welcome *welcome = kept;
    outgoing_email_free(welcome->email);
    free(welcome);
}

static void on_stored(struct proposal *proposal, void *context) {
    (void)context;
    steps_resume(((struct welcome *)proposal)->call);
}

static bool is_approval(const struct call *call) {
    return call->edit->proposal.change.kind == CHANGE_SIGNUP_APPROVE;
}

// Counts the e-mail against its limits. Returns why it cannot be sent, or NULL. The limit of a mailbox also applies to
// approvals, because an admin who approves many requests at once does not compare their addresses.
static const char *find_obstacle(const struct call *call, const char *address) {
    const struct http_worker *worker = call->worker;
    struct mail_limits *limits = worker->server->mail_limits;
    uint64_t now_ms = clock_monotonic_ms();
    if (worker->draining) return "the server is stopping";
    if (!mime_address_is_safe(address)) return "the address is unusable";
    if (!mailer_has_room(worker->server->mailer)) return "the mail queue is full";
    if (mail_limits_verification(limits, address, now_ms) > 0) return "too many e-mails to this mailbox";
    if (!is_approval(call) &&
        mail_limits_signup(limits, &call->conn->from, worker->settings.resets_per_client, NULL, now_ms) > 0)
        return "too many e-mails for sign-ups";
    return NULL;
}

static enum step_result skip_email(const struct account *account, const char *why) {
    log_warn(L_MSG("sign-up e-mail not sent"), L_STR("login", account->login), L_STR("why", why),
             L_STR("remedy", "run herald mail verify LOGIN"));
    return STEP_DONE;
}

static enum step_result store_link(struct call *call, const struct account *account) {
    char token[TOKEN_TEXT_SIZE];
    struct welcome *welcome = calloc(1, sizeof *welcome);
    if (welcome == NULL) return skip_email(account, "out of memory");
    call->kept = welcome;
    call->forget = forget_welcome;
    struct change *change = &welcome->proposal.change;
    link_make(change, &account->uuid, token);
    mail_address_link(change, account);
    change->session = SESSION_VERIFY;
    change->credential = account->credential_version;
    change->at_ms = clock_wall_ms();
    welcome->email = email_compose_welcome(call->worker, is_approval(call), account, token);
    secret_wipe(token, sizeof token);
    if (welcome->email == NULL) return skip_email(account, "out of memory");
    welcome->call = call;
    welcome->proposal.home = call->worker->mailbox;
    welcome->proposal.done = on_stored;
    propose(call->worker->proposer, &welcome->proposal);
    return STEP_WAITING;
}

// Takes ownership of the e-mail, and returns whether it was queued.
static bool submit(struct call *call, const struct account *account, struct outgoing_email *email) {
    if (!mailer_submit(call->worker->server->mailer, email)) return false;
    call_audit(call, AUDIT_mail_queued,
               (struct audit){.uuid = &account->uuid,
                              .details = {L_STR("kind", email_kind_name(EMAIL_VERIFICATION)),
                                          L_STR("to", account->email)}});
    return true;
}

static enum step_result queue_email(struct call *call, const struct account *account) {
    struct welcome *welcome = call->kept;
    if (welcome->proposal.answer.outcome != OUTCOME_DONE)
        return skip_email(account, "the link was not stored");
    welcome->queued = submit(call, account, welcome->email);
    welcome->email = NULL;
    return STEP_DONE;
}

// A connected account needs no link, because it has no password to reset.
static enum step_result announce_approval(struct call *call, const struct account *account) {
    struct outgoing_email *email = email_compose_welcome(call->worker, true, account, "");
    if (email == NULL) return skip_email(account, "out of memory");
    (void)submit(call, account, email);
    return STEP_DONE;
}

enum step_result step_welcome(struct call *call) {
    const struct answer *answer = &call->edit->proposal.answer;
    const struct account *account = &answer->account;
    if (call->kept != NULL) return queue_email(call, account);
    if (answer->outcome != OUTCOME_DONE || account->created == 0 || account->email[0] == '\0' ||
        !mailer_is_enabled(call->worker->server->mailer) || call->worker->settings.web != WEB_YES ||
        (account->connected && !is_approval(call)))
        return STEP_DONE;
    const char *obstacle = find_obstacle(call, account->email);
    if (obstacle != NULL) return skip_email(account, obstacle);
    return account->connected ? announce_approval(call, account) : store_link(call, account);
}

// --- the receipt -------------------------------------------------------------------------------------------

// Each password has a random key and salt, which a request passes on to its account.
static void derive_receipt(const struct secret_key *key, const char *hash, const char *address,
                           char receipt[RECEIPT_SIZE]) {
    struct secret_digest digest;
    secret_digest2(key, str_of(hash), str_of(address), &digest);
    hex_write(digest.bytes, sizeof digest.bytes, receipt);
    secret_wipe(&digest, sizeof digest);
}

// A repeated request gets no receipt, because its password is not compared with the first request's.
void signup_add_verification(struct call *call) {
    const struct change *change = &call->edit->proposal.change;
    const struct welcome *welcome = call->kept;
    struct buf *body = &call->worker->body;
    char receipt[RECEIPT_SIZE];
    if (call->conn->doomed || is_approval(call) || call->edit->proposal.answer.outcome != OUTCOME_DONE ||
        change->email.text[0] == '\0' || change_connects(change) ||
        !mailer_is_enabled(call->worker->server->mailer))
        return;
    derive_receipt(&change->secret_key, change->secret_hash, change->email.text, receipt);
    body->len--; // Removes the closing brace.
    if (buf_printf(body, ",\"verification\":{\"sent\":%s,\"receipt\":\"%s\"}}",
                   welcome != NULL && welcome->queued ? "true" : "false", receipt) != 0)
        call->conn->doomed = true;
    call->secret = true;
    secret_wipe(receipt, sizeof receipt);
}

int signup_check_receipt(struct store *store, const struct account *account, struct str receipt,
                         struct err *err) {
    struct credential password = {0};
    char expected[RECEIPT_SIZE];
    enum creator creator;
    int found = store_creator(store, &account->uuid, &creator, err);
    if (found == 1) found = store_find_uuid(store, &account->uuid, &(struct account){0}, &password, err);
    if (found != 1) return found;
    derive_receipt(&password.key, password.hash, account->email, expected);
    // Without a password, anybody could derive the receipt.
    bool matches =
        creator == CREATOR_LINK && password.hash[0] != '\0' && secret_equal_str(receipt, str_of(expected));
    secret_wipe(&password, sizeof password);
    secret_wipe(expected, sizeof expected);
    return matches;
}
