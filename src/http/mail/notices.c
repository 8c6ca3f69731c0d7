// Security notices. See notices.h.
#include "http/mail/notices.h"

#include "auth/audit.h"
#include "base/clock.h"
#include "base/translatable.h"
#include "http/call_answer.h"
#include "http/call_read.h"
#include "http/mail/compose.h"
#include "http/ops/site_name.h"
#include "http/server_private.h"
#include "wire/mime.h"

#include <stdio.h>
#include <stdlib.h>

#define RETRY_MS (3 * 24u * 3600 * 1000) // A daily quota must not make the mailer give up.

struct notice {
    const struct http_server *server;
    const struct http_settings *settings;
    struct store *store;
    const struct change *change;
    const struct answer *answer;
    const struct address *client;     // NULL if an admin has made the change
    const char *address, *credential; // one sentence about each that has changed, or NULL
};

// --- what has changed -------------------------------------------------------------------------------------

// Losing the verification counts, because the address then gets no further notices.
static const char *describe_address(const struct change *change, const struct answer *answer) {
    struct email before;
    if (change->kind != CHANGE_MODIFY || (change->sets & CHANGE_SETS_EMAIL) == 0) return NULL;
    if (change->email.text[0] == '\0') return TRANSLATABLE("The e-mail address was removed.");
    if (email_parse_stored(str_of(answer->before.verified_email), &before, NULL) != 0 ||
        strcmp(before.fold, change->email.fold) != 0)
        return TRANSLATABLE("The e-mail address was changed.");
    return answer->account.verified ? NULL : TRANSLATABLE("The e-mail address is no longer verified.");
}

static const char *describe_credential(const struct change *change, const struct answer *answer) {
    static const char *const added[] = {
        [CREDENTIAL_TOTP] = TRANSLATABLE("An authenticator app was added."),
        [CREDENTIAL_PASSKEY] = TRANSLATABLE("A passkey was added."),
        [CREDENTIAL_RECOVERY_CODE] = TRANSLATABLE("The recovery codes were replaced."),
        [CREDENTIAL_APP_PASSWORD] = TRANSLATABLE("An app password was added."),
        [CREDENTIAL_SSH_KEY] = TRANSLATABLE("An SSH key was added.")};
    static const char *const removed[] = {
        [CREDENTIAL_TOTP] = TRANSLATABLE("The authenticator app was removed."),
        [CREDENTIAL_PASSKEY] = TRANSLATABLE("A passkey was removed."),
        [CREDENTIAL_RECOVERY_CODE] = TRANSLATABLE("A recovery code was removed."),
        [CREDENTIAL_APP_PASSWORD] = TRANSLATABLE("An app password was removed."),
        [CREDENTIAL_SSH_KEY] = TRANSLATABLE("An SSH key was removed.")};
    if (change->kind == CHANGE_CREDENTIAL_ADD) return added[change->signin.credential_kind];
    if (change->kind == CHANGE_CREDENTIAL_REMOVE) return removed[answer->before.removed_kind];
    if (change->kind == CHANGE_CREDENTIAL_RESET)
        return answer->before.had_factors ? TRANSLATABLE("All second factors were removed.") : NULL;
    if (change->kind != CHANGE_MODIFY || (change->sets & CHANGE_SETS_SECRET) == 0) return NULL;
    bool is_first = !(answer->before.had_password || answer->before.had_factors);
    if (change_connects(change) && !(is_first && !uuid_is_nil(&change->link)))
        return TRANSLATABLE(
            "The account was connected to the identity provider, which replaces any password and passkeys.");
    if (change->extension.sets_subject && !change_connects(change))
        return answer->account.has_secret
                   ? TRANSLATABLE(
                         "The account was disconnected from the identity provider, and a password was set.")
                   : TRANSLATABLE(
                         "The account was disconnected from the identity provider, and has no password yet.");
    // No notice is sent for the first password or the invitation of a user who had no way to sign in.
    if (is_first || answer->account.connected) return NULL;
    return answer->account.has_secret ? TRANSLATABLE("The password was changed.")
                                      : TRANSLATABLE("The password was removed.");
}

// --- the e-mail -------------------------------------------------------------------------------------------

static const char opening[] =
    TRANSLATABLE("Hello,\n\nYour account at {site} was changed on {date} at {time} UTC:");
static const char last_notice[] =
    TRANSLATABLE("This address no longer gets password reset links or security notices.");
static const char advice[] =
    TRANSLATABLE("If you made or requested the change, you do not need to do anything.\n"
                 "Otherwise, contact an admin at once, because someone else may control your account.\n"
                 "The admin can restore your access with these details:\n\nSite: {link}\nAccount ID: {id}\n");

// An intruder can choose the login, the name, the new address and the labels, and mail programs turn such text
// into links. The notice therefore contains none of them. A verified address belongs to only one account.
static int write_body(const struct notice *notice, const struct language *language, struct str site,
                      struct buf *out) {
    const char *home =
        notice->settings->address[0] ? notice->settings->address : notice->server->listener_url;
    const char *actor = admin_allows(notice->change) ? TRANSLATABLE("An admin made this change.")
                        : uuid_is_nil(&notice->change->link)
                            ? TRANSLATABLE("Someone who was signed in to your account made this change.")
                            : TRANSLATABLE("Someone used a password reset link to make this change.");
    char time[CLOCK_RFC3339_SIZE], uuid[UUID_TEXT_SIZE];
    clock_rfc3339(notice->change->at_ms, time);
    uuid_format(&notice->answer->account.uuid, uuid);
    char link[sizeof notice->settings->address + sizeof notice->server->listener_url];
    (void)snprintf(link, sizeof link, "%s/", home);
    const struct placeholder values[] = {{"site", site},           {"date", {time, 10}},
                                         {"time", {time + 11, 5}}, {"link", str_of(link)},
                                         {"id", str_of(uuid)},     {0}};
    int rc = language_format(out, language, opening, values, mime_append_line);
    rc |= buf_append_text(out, "\n\n");
    if (notice->address != NULL) rc |= buf_printf(out, "- %s\n", language_text(language, notice->address));
    if (notice->credential != NULL)
        rc |= buf_printf(out, "- %s\n", language_text(language, notice->credential));
    rc |= buf_printf(out, "\n%s\n", language_text(language, actor));
    if (notice->address != NULL) rc |= buf_printf(out, "%s\n", language_text(language, last_notice));
    rc |= buf_append_text(out, "\n");
    return rc | language_format(out, language, advice, values, mime_append_line);
}

// Returns NULL if the address is unsafe or memory runs out.
static struct outgoing_email *compose(const struct notice *notice) {
    char name[SITE_NAME_MAX + 1];
    struct buf subject = {0}, body = {0};
    struct outgoing_email *email = calloc(1, sizeof *email);
    if (email == NULL) return NULL;
    email->kind = EMAIL_NOTICE;
    email->lasts_ms = RETRY_MS;
    str_copy(str_of(notice->answer->before.verified_email), email->to, sizeof email->to);
    const char *site = site_name_read(notice->store, name) ? name : "Herald";
    const struct language *language = language_of_text(language_of_site(notice->store), opening);
    const struct placeholder values[] = {{"site", str_of(site)}, {0}};
    int rc = language_format(&subject, language, TRANSLATABLE("Security notice for your account at {site}"),
                             values, mime_append_line) |
             write_body(notice, language, str_of(site), &body);
    if (rc == 0)
        rc = email_write(notice->server->mailer, email, site, language, buf_str(&subject), buf_str(&body));
    buf_free(&subject);
    buf_free(&body);
    if (rc == 0) return email;
    outgoing_email_free(email);
    return NULL;
}

// --- sending ----------------------------------------------------------------------------------------------

// Returns why the notice is withheld, or NULL. Other notices can use up neither the allowance of a change of
// address nor the last places in the queue.
static const char *refusal(const struct notice *notice, const struct mailer_status *status) {
    struct mail_limits *limits = notice->server->mail_limits;
    const char *to = notice->answer->before.verified_email;
    uint64_t now_ms = clock_monotonic_ms();
    if (notice->address == NULL && status->queued >= MAILER_QUEUE_MAX - MAILER_QUEUE_RESERVE / 2)
        return "the mail queue is almost full";
    bool allowed = notice->address != NULL ? mail_limits_address_notice(limits, to, now_ms)
                                           : mail_limits_notice(limits, to, notice->client,
                                                                notice->settings->resets_per_client, now_ms);
    return allowed ? NULL : "too many notices for this recipient or from this client";
}

static void send_notice(struct notice *notice) {
    const struct answer *answer = notice->answer;
    const char *to = answer->before.verified_email;
    struct mailer_status status;
    if (answer->outcome != OUTCOME_DONE || to[0] == '\0' || answer->account.lapsed) return;
    notice->address = describe_address(notice->change, answer);
    notice->credential = describe_credential(notice->change, answer);
    if (notice->address == NULL && notice->credential == NULL) return;
    mailer_status(notice->server->mailer, &status);
    if (!status.enabled) return;
    const char *why = refusal(notice, &status);
    struct outgoing_email *email = why == NULL ? compose(notice) : NULL;
    if (email == NULL)
        log_warn(L_MSG("security notice not sent"), L_STR("to", to),
                 L_STR("why", why != NULL ? why : "the address is unusable, or the server is out of memory"));
    else if (mailer_submit(notice->server->mailer, email))
        audit(AUDIT_mail_queued,
              &(struct audit){.uuid = &answer->account.uuid,
                              .details = {L_STR("kind", email_kind_name(EMAIL_NOTICE)), L_STR("to", to)}});
}

bool notices_read_header(struct call *call) {
    struct str value;
    bool found;
    if (!call_header(call, "Herald-Notify", &found, &value)) return false;
    if (!found || str_equal_text(value, "true")) return true;
    if (!str_equal_text(value, "false"))
        return call_refuse(call, PROBLEM_HEADER, "Herald-Notify must be true or false", "Herald-Notify");
    call->edit->silent = true;
    call->edit->of_admins = "Herald-Notify";
    return true;
}

void notices_follow_call(struct call *call) {
    const struct proposal *proposal = &call->edit->proposal;
    // An intruder in an admin's account must not be able to turn off that account's notices.
    bool silent =
        (call->edit->silent || call->route->steps == import_steps) && !proposal->answer.before.admin;
    if (silent || proposal->answer.before.verified_email[0] == '\0') return;
    send_notice(&(struct notice){.server = call->worker->server,
                                 .settings = &call->worker->settings,
                                 .store = worker_store(call->worker),
                                 .change = &proposal->change,
                                 .answer = &proposal->answer,
                                 .client = admin_allows(&proposal->change) ? NULL : &call->conn->from});
}

void notices_follow_control(const struct http_server *server, struct store *store,
                            const struct proposal *proposal) {
    send_notice(&(struct notice){.server = server,
                                 .settings = &server->settings,
                                 .store = store,
                                 .change = &proposal->change,
                                 .answer = &proposal->answer});
}
