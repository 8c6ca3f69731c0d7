// The reminder before a lapse. See lapse_reminder.h.
#include "http/mail/lapse_reminder.h"

#include "auth/audit.h"
#include "base/clock.h"
#include "base/translatable.h"
#include "http/mail/compose.h"
#include "http/ops/site_name.h"
#include "http/server_private.h"
#include "notify/push.h"
#include "upstream/options.h"
#include "wire/mime.h"

#include <stdlib.h>

static const char text[] = TRANSLATABLE(
    "Hello {name},\n\nYour sign-in to {site} ends on {date} at {time} UTC.\n"
    "To stay signed in, open this page before then, and sign in with {provider} if it asks you "
    "to:\n\n{link}\n\n"
    "Otherwise your notifications, app passwords and SSH keys stop working until your next sign-in.\n"
    "Nothing is deleted.\n");

static int write_email(const struct http_server *server, struct store *store, const struct account *account,
                       int64_t lapses_ms, struct outgoing_email *email) {
    char name[SITE_NAME_MAX + 1], time[CLOCK_RFC3339_SIZE];
    struct buf subject = {0}, body = {0}, link = {0};
    const char *site = site_name_read(store, name) ? name : "Herald";
    const struct language *language = language_of_text(language_of_site(store), text);
    int rc = buf_printf(&link, "%s/", server->settings.address);
    clock_rfc3339(lapses_ms, time);
    const struct placeholder values[] = {
        {"site", str_of(site)},
        {"name", str_of(account->name[0] != '\0' ? account->name : account->login)},
        {"date", {time, 10}},
        {"time", {time + 11, 5}},
        {"provider", str_of(upstream_options()->name)},
        {"link", buf_str(&link)},
        {0},
    };
    rc |= language_format(&subject, language, TRANSLATABLE("Stay signed in to {site}"), values,
                          mime_append_line);
    rc |= language_format(&body, language, text, values, mime_append_line);
    if (rc == 0) rc = email_write(server->mailer, email, site, language, buf_str(&subject), buf_str(&body));
    buf_free(&subject);
    buf_free(&body);
    buf_free(&link);
    return rc;
}

// The mailer gives up at the lapse, after which the user gets no e-mail.
static void send_email(const struct http_server *server, struct store *store, const struct account *account,
                       int64_t lapses_ms) {
    int64_t left_ms = lapses_ms - clock_wall_ms();
    struct outgoing_email *email = left_ms > 0 ? malloc(sizeof *email) : NULL;
    if (email == NULL) return;
    *email = (struct outgoing_email){.kind = EMAIL_LAPSE,
                                     .lasts_ms = left_ms < UINT32_MAX ? (uint32_t)left_ms : UINT32_MAX};
    str_copy(str_of(account->email), email->to, sizeof email->to);
    if (write_email(server, store, account, lapses_ms, email) != 0)
        outgoing_email_free(email);
    else if (mailer_submit(server->mailer, email))
        audit(AUDIT_mail_queued, &(struct audit){.uuid = &account->uuid,
                                                 .details = {L_STR("kind", email_kind_name(EMAIL_LAPSE)),
                                                             L_STR("to", account->email)}});
}

bool lapse_reminder_has_room(const struct http_server *server) {
    return mailer_has_room(server->mailer);
}

void lapse_reminder_send(const struct http_server *server, struct store *store, const struct account *account,
                         int64_t lapses_ms) {
    if (account->verified && mailer_is_enabled(server->mailer)) send_email(server, store, account, lapses_ms);
    push_warn_of_lapse(server->push, store, &account->uuid, lapses_ms);
}
