// `herald user history`: prints what happened to an account, newest first.
#include "cli/manage/user.h"

#include "cli/manage/lookup.h"
#include "cli/manage/pages.h"
#include "cli/manage/server_features.h"
#include "cli/table.h"
#include "render/plain.h"

#include <stdio.h>
#include <unistd.h>

#define HEADING say_wording("TIME (UTC)\tBY\tADDRESS\tEVENT\n", "TIME\tBY\tADDRESS\tEVENT\n")

// Each table ends with an empty row. A name that is in no row is printed as it is.
struct wording {
    const char *name, *text;
};

static const struct wording events[] = {
    {"account_made", "created the account"},
    {"signed_in", "signed in"},
    {"grant_made", "signed in to"},
    {"link_made", "created a password link"},
    {"password_changed", "changed the password"},
    {"password_removed", "removed the password"},
    {"credential_added", "added"},
    {"credential_removed", "removed"},
    {"factors_reset", "reset the second factors"},
    {"login_changed", "changed the login"},
    {"email_changed", "changed the e-mail address"},
    {"email_verified", "verified the e-mail address"},
    {"disabled", "disabled the account"},
    {"enabled", "enabled the account"},
    {"expiry_set", "set the expiry date"},
    {"expiry_removed", "removed the expiry date"},
    {"expired", "the account expired and was disabled"},
    {"admin_granted", "granted the admin role"},
    {"admin_revoked", "revoked the admin role"},
    {"group_joined", "added the user to the group"},
    {"group_left", "removed the user from the group"},
    {0},
};

static const struct wording credentials[] = {
    {"password", "a password"},
    {"totp", "an authenticator app"},
    {"passkey", "a passkey"},
    {"recovery_codes", "recovery codes"},
    {"app_password", "an app password"},
    {"ssh_key", "an SSH key"},
    {0},
};

static const struct wording methods[] = {{"totp", "a password and an authenticator app"},
                                         {"recovery_code", "a password and a recovery code"},
                                         {0}};

static const struct wording actors[] = {
    {"server", "admin on the server"}, {"link", "link holder"}, {"merge", "cluster merge"}, {0}};

static struct str reword(const struct wording *table, struct str name) {
    for (; table->name != NULL; table++)
        if (str_equal_text(name, table->name)) return str_of(table->text);
    return name;
}

// This function and the next append nothing for an empty text.
static int add_words(struct buf *out, const char *before, struct str text) {
    return text.len > 0 && plain_append_after(out, before, text);
}

// Quotes inside the text are escaped, so that a label cannot continue the sentence.
static int add_quoted(struct buf *out, const char *before, struct str text) {
    struct buf quoted = {0};
    int status = text.len > 0 &&
                 (value_write_text(&quoted, text) || plain_append_after(out, before, buf_str(&quoted)));
    buf_free(&quoted);
    return status;
}

// In a pipe, shortens "2026-12-31T18:33:04.123Z" to "2026-12-31 18:33:04".
static int add_time(struct buf *out, const char *before, struct str time) {
    if (time.len < 19 || isatty(STDOUT_FILENO)) return output_time(out, before, time);
    return plain_append_after(out, before, (struct str){time.ptr, 10}) ||
           plain_append_after(out, " ", (struct str){time.ptr + 11, 8});
}

static int add_actor(struct buf *out, const struct value *event) {
    if (str_equal_text(value_member_text(event, "event"), "expired")) return buf_append_text(out, "\t-");
    const struct value *by = value_member(event, "by");
    struct str kind = value_member_text(by, "kind");
    const struct value *name = value_member(by, "name");
    bool is_token = str_equal_text(kind, "token");
    if (plain_append_after(out, "\t", reword(actors, kind))) return -1;
    if (value_kind(name) == VALUE_NULL) return buf_append_text(out, is_token ? " (revoked)" : " (deleted)");
    return add_quoted(out, " ", value_text(name));
}

static int add_sentence(struct buf *out, struct str event, const struct value *detail) {
    struct str to = value_member_text(detail, "to"), from = value_member_text(detail, "from");
    if (str_equal_text(event, "email_changed") && to.len == 0)
        return buf_append_text(out, "\tremoved the e-mail address") || add_quoted(out, " ", from);
    return plain_append_after(out, "\t", reword(events, event)) ||
           add_words(out, " with ",
                     reword(credentials, reword(methods, value_member_text(detail, "method")))) ||
           add_words(out, " ", reword(credentials, value_member_text(detail, "kind"))) ||
           add_quoted(out, " ", value_member_text(detail, "label")) ||
           add_words(out, str_equal_text(event, "grant_made") ? " " : " for ",
                     value_member_text(detail, "app")) ||
           add_quoted(out, " ", value_member_text(detail, "group")) || add_quoted(out, " from ", from) ||
           add_quoted(out, str_equal_text(event, "email_verified") ? " " : " to ", to);
}

static int add_event(void *table, struct buf *out, const struct value *event) {
    struct str address = value_member_text(event, "address"), count = value_member_text(event, "count");
    (void)out;
    int status = add_time(table, "", value_member_text(event, "at")) || add_actor(table, event) ||
                 plain_append_after(table, "\t", address.len > 0 ? address : STR("-")) ||
                 add_sentence(table, value_member_text(event, "event"), value_member(event, "detail"));
    if (status == 0 && count.len > 0 && !str_equal_text(count, "1"))
        status = plain_append_after(table, " (the last of ", count) ||
                 add_time(table, " since ", value_member_text(event, "first_at")) ||
                 buf_append_text(table, ")");
    return status || buf_append_text(table, "\n");
}

static enum exits print_history(struct api *api) {
    char uuid[UUID_TEXT_SIZE], path[sizeof "/v1/identities//history?" PAGES_LIMIT + UUID_TEXT_SIZE];
    struct buf table = {0};
    enum exits outcome = server_features_require(api, FEATURE_HISTORY, "the history of accounts");
    if (outcome == EXIT_DONE) outcome = lookup_user(api, api->args->words[0], uuid);
    if (outcome != EXIT_DONE) return outcome;
    (void)snprintf(path, sizeof path, "/v1/identities/%s/history?" PAGES_LIMIT, uuid);
    if (api->args->json) return pages_print(api, path, NULL, "events", NULL, NULL);
    if (buf_append_text(&table, HEADING) != 0) return output_out_of_memory();
    outcome = pages_visit(api, path, NULL, "events", add_event, &table);
    if (outcome == EXIT_DONE) outcome = table_print(buf_str(&table));
    if (outcome == EXIT_DONE && table.len == strlen(HEADING))
        say("no events are recorded; the history began with release 0.4.0, and old events expire");
    buf_free(&table);
    return outcome;
}

// As with `user modify`, a password without --user is that of the named account.
enum exits user_history_run(struct args *args) {
    bool is_own = args->user == NULL && !uuid_parse(str_of(args->words[0]), &(struct uuid){0});
    return exchange_run(args, is_own ? args->words[0] : args->user, CREDENTIALS_REQUIRED, print_history);
}
