// "Forgot password?": POST /v1/resets.
//
//   request ──► 202 ──► look up the account ──► SESSION_ADD ──► mailer
//
// The response is sent before the lookup, so neither its content nor its timing depends on the account. The
// database decides whether a link is allowed (store/signin/links.c), so the rate limit holds across cluster nodes.
#include "http/mail/mail_routes.h"

#include "auth/audit.h"
#include "auth/blocked.h"
#include "base/clock.h"
#include "http/call_answer.h"
#include "http/fields.h"
#include "http/mail/compose.h"
#include "http/server_private.h"

#include <stdlib.h>

#define RESETS_PENDING_MAX 256u // requests whose link is not stored yet

struct reset {
    struct proposal proposal; // Must be the first field.
    struct http_worker *worker;
    struct address from;
    char login[CHANGE_EMAIL_MAX + 1]; // as it was typed: a username or an address
    struct account account;
    struct outgoing_email *email;
};

static void reset_free(struct reset *reset) {
    reset->worker->server->resets_pending--;
    outgoing_email_free(reset->email);
    free(reset);
}

// Logs the outcome, which only admins may learn, and frees the request.
static void conclude(struct reset *reset, const char *result) {
    bool known = !uuid_is_nil(&reset->account.uuid);
    audit_from(AUDIT_reset_requested, &reset->from,
               (struct audit){.login = known ? str_of(reset->account.login) : (struct str){0},
                              .uuid = known ? &reset->account.uuid : NULL,
                              .details = {L_STR("result", result)}});
    reset_free(reset);
}

static void on_stored(struct proposal *proposal, void *context) {
    struct reset *reset = (struct reset *)proposal;
    enum outcome outcome = proposal->answer.outcome;
    (void)context;
    if (outcome != OUTCOME_DONE) {
        conclude(reset, outcome == OUTCOME_TAKEN ? "too_soon" : "not_stored");
        return;
    }
    bool queued = mailer_submit(reset->worker->server->mailer, reset->email);
    reset->email = NULL;
    conclude(reset, queued ? "queued" : "not_queued");
}

static bool find_recent_link(const struct stored_session *session, void *context) {
    bool *found = context;
    *found = session->kind == SESSION_LINK && strcmp(session->client, LINK_BY_MAIL) == 0 &&
             clock_wall_ms() - session->made_ms < LINK_BY_MAIL_PAUSE_MS;
    return !*found;
}

// Returns why no e-mail is sent, or NULL. The database checks all of this again, but a request that is refused
// here costs no write.
static const char *refusal(struct reset *reset) {
    const struct account *account = &reset->account;
    bool recent = false;
    struct store *store = worker_store(reset->worker);
    if (uuid_is_nil(&account->uuid)) return "unknown_user";
    if (account->connected) return "connected";
    if (account_is_blocked(account)) return "disabled";
    if (account->admin) return "admin";
    if (!account->verified) return "no_verified_address";
    (void)store_sessions(store, &account->uuid, find_recent_link, &recent, NULL);
    return recent ? "too_soon" : NULL;
}

static void begin(struct reset *reset) {
    struct change *change = &reset->proposal.change;
    char token[TOKEN_TEXT_SIZE];
    const char *refused = refusal(reset);
    if (refused != NULL) {
        conclude(reset, refused);
        return;
    }
    link_make(change, &reset->account.uuid, token);
    mail_address_link(change, &reset->account);
    change->lasts_ms = RESET_LINK_MS;
    change->at_ms = clock_wall_ms();
    reset->email = email_compose(reset->worker, EMAIL_RESET, &reset->account, token);
    secret_wipe(token, sizeof token);
    if (reset->email == NULL) {
        conclude(reset, "unusable_address");
        return;
    }
    reset->proposal.home = reset->worker->server->mailbox;
    reset->proposal.done = on_stored;
    propose(reset->worker->proposer, &reset->proposal);
}

static void on_responded(struct mail *mail, void *context) {
    struct reset *reset = (struct reset *)mail;
    (void)context;
    struct http_worker *worker = reset->worker;
    if (store_find_login_or_email(worker_store(worker), str_of(reset->login), &reset->account, NULL) != 1)
        reset->account.uuid = (struct uuid){0};
    if (worker->draining)
        conclude(reset, "not_stored");
    else if (!mailer_is_enabled(worker->server->mailer))
        conclude(reset, "mail_off");
    // Every request counts, so that the remaining allowance does not reveal which accounts exist.
    else if (mail_limits_reset(worker->server->mail_limits, &reset->from, worker->settings.resets_per_client,
                               clock_monotonic_ms()) > 0)
        conclude(reset, "rate_limited");
    else
        begin(reset);
}

// Returns NULL if the request is dropped. The client must not learn that, because the number of pending
// requests depends on which accounts exist.
static struct reset *reset_new(struct call *call, struct str login) {
    struct http_server *server = call->worker->server;
    if (server->resets_pending >= RESETS_PENDING_MAX || login.len > CHANGE_EMAIL_MAX ||
        memchr(login.ptr, '\0', login.len) != NULL)
        return NULL;
    struct reset *reset = calloc(1, sizeof *reset);
    if (reset == NULL) return NULL;
    server->resets_pending++;
    reset->worker = call->worker;
    reset->from = call->conn->from;
    str_copy(login, reset->login, sizeof reset->login);
    return reset;
}

void resets_create(struct call *call) {
    struct field login = {.name = "login", .required = true};
    if (!fields_read(call, &login, 1)) return;
    struct reset *reset = reset_new(call, value_text(login.value));
    if (reset != NULL) {
        // The worker delivers its mailbox only after it has written the response.
        reset->proposal.mail.deliver = on_responded;
        mailbox_post(call->worker->mailbox, &reset->proposal.mail);
    }
    call_fresh(call);
    call_reply(call, 202, NULL);
}

const struct step reset_steps[] = {STEP(step_request), STEP(step_clock), STEP(step_look)};
