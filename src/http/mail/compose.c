// The texts of Herald's e-mails. See compose.h.
#include "http/mail/compose.h"

#include "base/clock.h"
#include "base/translatable.h"
#include "http/ops/site_name.h"
#include "http/server_private.h"
#include "wire/mime.h"

#include <stdlib.h>

#define RETRY_MS (24u * 3600 * 1000) // how long the mailer tries to send an e-mail
// A buffer that never grows leaves no copy of the link in freed memory. These sizes exceed what any message needs.
#define BODY_RESERVE    8192
#define HEADERS_RESERVE 2560
#define ENCODING_GROWTH 4 // Quoted-printable needs three characters for a byte, and adds line breaks.

struct wording {
    const char *subject, *body;
    const char *fragment; // the part of {link} before the token; empty if there is no token
};

#define GUEST_NOTE TRANSLATABLE("You join as a guest, and will see only the rooms to which you are added.")

static const struct wording test = {
    TRANSLATABLE("Test e-mail from {site}"),
    TRANSLATABLE(
        "Hello,\n\nAn admin of {site} has sent you this test. If you can read it, e-mail works.\n\n{link}\n"),
    "",
};

static const struct wording reset = {
    TRANSLATABLE("Reset your password for {site}"),
    TRANSLATABLE("Hello {name},\n\nSomeone asked to reset your password for {site}.\nOpen this link to "
                 "choose a new one:\n\n"
                 "{link}\n\nYour username is: {username}\n\nThe link works once and expires in one hour.\n"
                 "If you did not ask for it, ignore this e-mail. Your password stays the same.\n"),
    "#link=",
};

static const struct wording invitation = {
    TRANSLATABLE("Welcome to {site}"),
    TRANSLATABLE("Hello {name},\n\nAn account is waiting for you at {site}.\nOpen this link to choose your "
                 "password:\n\n"
                 "{link}\n\nYour username is: {username}\n\nThe link works once and expires in 7 days. "
                 "Please do not share it.\n"),
    "#link=",
};

static const struct wording reset_by_admin = {
    TRANSLATABLE("Choose a new password for {site}"),
    TRANSLATABLE("Hello {name},\n\nAn admin of {site} has sent you this link to choose a new password:\n\n"
                 "{link}\n\nYour username is: {username}\n\nThe link works once and expires in 7 days. "
                 "Please do not share it.\n"
                 "Your current password works until you choose a new one.\n"),
    "#link=",
};

// Anybody can have this e-mail sent to any address, so it leaves out the full name, which could carry spam.
static const struct wording verification = {
    TRANSLATABLE("Verify your e-mail address for {site}"),
    TRANSLATABLE(
        "Hello,\n\nPlease confirm that this address belongs to your account at {site}.\n"
        "Open this link, and sign in if you are asked to:\n\n{link}\n\nYour username is: {username}\n\n"
        "The link expires in 24 hours. If this is not your account, ignore this e-mail.\n"),
    "#verify=",
};

// Whoever holds a sign-up link chooses the recipient, so these two have no text of that visitor, not even the username.
static const struct wording welcome = {
    TRANSLATABLE("Verify your e-mail address for {site}"),
    TRANSLATABLE(
        "Hello,\n\nYour account at {site} has been created.\n"
        "Open this link to verify your address, so that you can reset a forgotten password:\n\n{link}\n\n"
        "The link expires in 7 days. If you did not sign up, ignore this e-mail.\n"),
    "#verify=",
};

static const struct wording approval = {
    TRANSLATABLE("Your account at {site} has been approved"),
    TRANSLATABLE("Hello,\n\nAn admin has approved your account at {site}.\n"
                 "Open this link, and sign in with the username and password that you chose:\n\n{link}\n\n"
                 "This also verifies your address, so that you can reset a forgotten password.\n"
                 "The link expires in 7 days. If you did not sign up, ignore this e-mail.\n"),
    "#verify=",
};

static const struct wording approval_without_password = {
    TRANSLATABLE("Your account at {site} has been approved"),
    TRANSLATABLE("Hello,\n\nAn admin has approved your account at {site}. You can sign in now:\n\n{link}\n"),
    "",
};

static const struct wording *wording_of(enum email_kind kind, const struct account *account) {
    switch (kind) {
    case EMAIL_RESET: return &reset;
    case EMAIL_VERIFICATION: return &verification;
    case EMAIL_INVITATION: return account->has_secret ? &reset_by_admin : &invitation;
    default: return &test;
    }
}

static bool announces_account(const struct wording *wording) {
    return wording == &welcome || wording == &approval || wording == &approval_without_password ||
           wording == &invitation;
}

int email_write(struct mailer *mailer, struct outgoing_email *email, const char *site,
                const struct language *language, struct str subject, struct str body) {
    char from[SMTP_ADDRESS_SIZE], to[SMTP_ADDRESS_SIZE];
    struct mailer_status status;
    mailer_status(mailer, &status);
    smtp_ascii_address(status.from, from);
    smtp_ascii_address(email->to, to);
    struct mime_message message = {.from = from,
                                   .to = to,
                                   .from_name = str_of(site),
                                   .subject = subject,
                                   .body = body,
                                   .language = language != LANGUAGE_ENGLISH ? language->tag : NULL,
                                   .date_ms = clock_wall_ms()};
    uuid_random(&message.id);
    return mime_write(&message, &email->message);
}

static int write_message(struct http_worker *worker, const struct wording *wording,
                         const struct account *account, const char *token, struct outgoing_email *email) {
    char name[SITE_NAME_MAX + 1];
    struct buf subject = {0}, body = {0}, link = {0};
    struct store *store = worker_store(worker);
    const char *site = site_name_read(store, name) ? name : "Herald";
    const struct language *language = language_of_text(language_of_site(store), wording->body);
    // The Host header is never used, because whoever requests a reset could point the link at their own site.
    const char *home =
        worker->settings.address[0] != '\0' ? worker->settings.address : worker->server->listener_url;
    int rc = buf_reserve(&link, BODY_RESERVE) | buf_reserve(&body, BODY_RESERVE);
    rc |= buf_printf(&link, "%s/%s%s", home, wording->fragment, wording->fragment[0] != '\0' ? token : "");
    const struct placeholder values[] = {
        {"site", str_of(site)},
        {"name", str_of(account->name[0] != '\0' ? account->name : account->login)},
        {"username", str_of(account->login)},
        {"link", buf_str(&link)},
        {0},
    };
    rc |= language_format(&subject, language, wording->subject, values, mime_append_line);
    rc |= language_format(&body, language, wording->body, values, mime_append_line);
    if (account->guest && announces_account(wording)) {
        rc |= buf_append_text(&body, "\n");
        rc |= language_format(&body, language, GUEST_NOTE, values, mime_append_line);
        rc |= buf_append_text(&body, "\n");
    }
    rc |= buf_reserve(&email->message, HEADERS_RESERVE + ENCODING_GROWTH * body.len);
    if (rc == 0)
        rc = email_write(worker->server->mailer, email, site, language, buf_str(&subject), buf_str(&body));
    buf_wipe(&link);
    buf_free(&subject);
    buf_wipe(&body);
    return rc;
}

static struct outgoing_email *compose(struct http_worker *worker, enum email_kind kind,
                                      const struct wording *wording, const struct account *account,
                                      const char *token) {
    struct outgoing_email *email = calloc(1, sizeof *email);
    if (email == NULL) return NULL;
    email->kind = kind;
    email->lasts_ms = kind == EMAIL_RESET        ? RESET_LINK_MS
                      : kind == EMAIL_INVITATION ? INVITATION_RETRY_MS
                                                 : RETRY_MS;
    str_copy(str_of(account->email), email->to, sizeof email->to);
    if (write_message(worker, wording, account, token, email) == 0) return email;
    outgoing_email_free(email);
    return NULL;
}

struct outgoing_email *email_compose(struct http_worker *worker, enum email_kind kind,
                                     const struct account *account, const char *token) {
    return compose(worker, kind, wording_of(kind, account), account, token);
}

struct outgoing_email *email_compose_welcome(struct http_worker *worker, bool approved,
                                             const struct account *account, const char *token) {
    if (account->connected)
        return compose(worker, EMAIL_VERIFICATION, &approval_without_password, account, token);
    return compose(worker, EMAIL_VERIFICATION, approved ? &approval : &welcome, account, token);
}
