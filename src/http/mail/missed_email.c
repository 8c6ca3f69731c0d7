// The text of the e-mail about missed messages. It names no author and no room, because somebody else may read the
// mailbox, and even the name of a group can be sensitive.
#include "http/mail/compose.h"
#include "http/mail/missed_routes.h"
#include "http/ops/site_name.h"
#include "wire/mime.h"

#include <inttypes.h>
#include <stdio.h>

#define URL_SIZE 320 // for an address of 255 bytes, the path and the token

static const char opening[] = TRANSLATABLE("Hello {name},\n\nYou have unread messages at {site}.\n\n");

static int append_count(struct buf *body, const struct language *language, const char *line,
                        struct missed_count count) {
    char number[16];
    if (count.unread == 0) return 0;
    (void)snprintf(number, sizeof number, "%u%s", count.unread, count.more ? "+" : "");
    const struct placeholder values[] = {{"number", str_of(number)}, {0}};
    return language_format(body, language, line, values, mime_append_line);
}

// The web UI finds the direct conversation itself, because its address would identify the author.
static int append_room_link(struct buf *body, const struct missed_letter *letter) {
    char room[UUID_TEXT_SIZE];
    if (letter->direct.unread > 0) return buf_printf(body, "%s/#stream?unread=direct\n", letter->address);
    if (letter->is_followed) return 0;
    if (letter->room == NULL) return buf_printf(body, "%s/#stream\n", letter->address);
    uuid_format(letter->room, room);
    if (letter->reply == 0) return buf_printf(body, "%s/#stream?room=%s\n", letter->address, room);
    return buf_printf(body, "%s/#stream?room=%s&message=%" PRIu64 "\n", letter->address, room, letter->reply);
}

int missed_email_write(struct mailer *mailer, struct store *store, const struct missed_letter *letter,
                       struct outgoing_email *email) {
    char name[SITE_NAME_MAX + 1], token[2 * sizeof letter->token + 1] = "";
    char unsubscribe[URL_SIZE];
    struct buf subject = {0}, body = {0};
    const struct account *account = &letter->account;
    const char *site = site_name_read(store, name) ? name : "Herald";
    const struct language *language = language_of_text(language_of_site(store), opening);
    hex_write(&letter->token, sizeof letter->token, token);
    (void)snprintf(unsubscribe, sizeof unsubscribe, "%s" UNSUBSCRIBE_PATH "%s", letter->address, token);
    const struct placeholder values[] = {
        {"site", str_of(site)},
        {"name", str_of(account->name[0] != '\0' ? account->name : account->login)},
        {"username", str_of(account->login)},
        {"unsubscribe", str_of(unsubscribe)},
        {0},
    };
    int rc = language_format(&subject, language, TRANSLATABLE("Unread messages at {site}"), values,
                             mime_append_line);
    rc |= language_format(&body, language, opening, values, mime_append_line);
    rc |= append_count(&body, language, TRANSLATABLE("Direct messages: {number}\n"), letter->direct);
    rc |= append_count(&body, language, TRANSLATABLE("Messages in rooms: {number}\n"), letter->rooms);
    rc |=
        append_count(&body, language, TRANSLATABLE("Threads with new replies: {number}\n"), letter->threads);
    rc |= buf_append_text(&body, language_text(language, TRANSLATABLE("\nRead them here:\n\n")));
    rc |= append_room_link(&body, letter);
    if (letter->threads.unread > 0 || letter->is_followed)
        rc |= buf_printf(&body, "%s/#stream?threads\n", letter->address);
    rc |=
        language_format(&body, language,
                        TRANSLATABLE("\nYour username is: {username}\n\n"
                                     "Until you read a message, you get at most one of these e-mails a day.\n"
                                     "To turn them off, open:\n{unsubscribe}\n"),
                        values, mime_append_line);
    if (letter->is_last)
        rc |= buf_append_text(
            &body,
            language_text(language, TRANSLATABLE("\nThis is the last reminder until you read a message.\n")));
    rc |= buf_printf(&email->message,
                     "List-Unsubscribe: <%s>\r\nList-Unsubscribe-Post: List-Unsubscribe=One-Click\r\n",
                     unsubscribe);
    if (rc == 0) rc = email_write(mailer, email, site, language, buf_str(&subject), buf_str(&body));
    buf_free(&subject);
    buf_wipe(&body);
    return rc;
}
