// The commands for settings.
#include "cli/manage/setting.h"

#include "base/base64.h"
#include "cli/connect/exchange.h"
#include "cli/connect/pages.h"
#include "cli/help.h"
#include "cli/local/place.h"
#include "cli/manage/changes.h"
#include "cli/manage/privacy.h"
#include "cli/manage/retention.h"
#include "cli/signals.h"
#include "render/plain.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define BYTES_TYPE "Content-Type: application/octet-stream"

bool setting_version(const char *etag, uint64_t *version) {
    size_t len = strlen(etag);
    return len > 2 && etag[0] == '"' && etag[len - 1] == '"' &&
           text_parse_u64((struct str){etag + 1, len - 2}, version);
}

// --- get ------------------------------------------------------------------------------------------------

// {"key":...,"version":...,"value":...}; of a value that is no text, "base64" in its place.
static int write_object(struct buf *line, const char *key, const struct ask *ask) {
    struct str value = buf_str(&ask->answer);
    uint64_t version = 0;
    (void)setting_version(ask->etag, &version);
    if (buf_append_text(line, "{\"key\":") || value_write_text(line, str_of(key)) ||
        buf_printf(line, ",\"version\":%" PRIu64, version))
        return -1;
    if (text_is_utf8(value))
        return buf_append_text(line, ",\"value\":") || value_write_text(line, value) ||
               buf_append_text(line, "}");
    return buf_append_text(line, ",\"base64\":\"") || base64_encode(value, line) ||
           buf_append_text(line, "\"}");
}

static bool is_not_set(struct api *api, const struct ask *ask) {
    struct err err;
    return ask->end == ASK_ANSWERED && ask->status == 404 &&
           str_equal_text(value_member_text(value_read(api->parser, buf_str(&ask->answer), &err), "code"),
                          "setting_absent");
}

static enum exits get(struct api *api) {
    struct ask ask;
    struct buf line = {0};
    api_fill(api, &ask, "GET", SETTINGS_PATH "/", str_of(api->args->words[0]));
    const struct known_setting *own = setting_find_own(str_of(api->args->words[0]));
    (void)api_wait(api, &ask);
    enum exits outcome = EXIT_REFUSED;
    if (own && is_not_set(api, &ask))
        setting_say_default(api, own);
    else
        outcome = ask.end == ASK_ANSWERED && ask.status / 100 == 2 ? EXIT_DONE : refusal_say(api, &ask);
    if (outcome == EXIT_DONE && api->args->json) {
        outcome = output_line(&line, write_object(&line, api->args->words[0], &ask));
    } else if (outcome == EXIT_DONE) {
        // As it is, for files; a terminal gets a line.
        bool open =
            isatty(STDOUT_FILENO) && (ask.answer.len == 0 || ask.answer.data[ask.answer.len - 1] != '\n');
        if (say_raw(STDOUT_FILENO, buf_str(&ask.answer)) || (open && say_raw(STDOUT_FILENO, STR("\n")))) {
            if (!say_unread()) say("cannot write to standard output");
            outcome = say_unread() ? EXIT_DONE : EXIT_REFUSED;
        }
    }
    ask_fini(&ask);
    return outcome;
}

// --- set, delete ----------------------------------------------------------------------------------------

static int read_input(struct buf *value) {
    while (value->len <= SETTING_MOST) {
        if (buf_reserve(value, 4096)) return -1;
        ssize_t got = read(STDIN_FILENO, value->data + value->len, 4096);
        if (got < 0 && errno == EINTR) continue;
        if (got <= 0) return (int)got;
        value->len += (size_t)got;
    }
    return 0;
}

static enum exits take_value(const struct args *args, struct buf *value) {
    struct err err = {0};
    int status;
    if ((args->word_count == 2) == (args->file != NULL)) {
        say("give exactly one value; use: herald settings set KEY VALUE, KEY --file FILE, or KEY - for "
            "standard input");
        return EXIT_USAGE;
    }
    if (args->file)
        status = place_read(args->file, SETTING_MOST, 0, value, &err);
    else if (strcmp(args->words[1], "-") == 0)
        status = read_input(value) ? err_set(&err, ERR_SYSTEM, "cannot read standard input") : 0;
    else
        status = buf_append_text(value, args->words[1]) ? err_set(&err, ERR_MEMORY, "out of memory") : 0;
    if (!status && value->len > SETTING_MOST) status = err_set(&err, ERR_LIMIT, SETTING_TOO_LARGE);
    if (!status && buf_append(value, "", 1)) status = err_set(&err, ERR_MEMORY, "out of memory");
    if (!status) {
        value->len--; // there is memory, also of an empty one
        return EXIT_DONE;
    }
    say("%s", err.text);
    if (args->file && err.code == ERR_INVALID) say(SETTING_TOO_LARGE);
    return EXIT_USAGE;
}

enum exits setting_change(struct api *api, const struct setting_change *change, struct ask *ask) {
    char condition[64] = "";
    struct intent intent;
    struct buf what = {0};
    if (change->expects && change->expected == 0 && strcmp(change->method, "PUT") == 0)
        (void)snprintf(condition, sizeof condition, "If-None-Match: *");
    else if (change->expects)
        (void)snprintf(condition, sizeof condition, "If-Match: \"%" PRIu64 "\"", change->expected);
    int status = buf_printf(&what, "%s setting %s %s ", change->method, change->key, condition) ||
                 buf_append_str(&what, change->value);
    if (!status) intent_begin(&intent, buf_str(&what));
    buf_free(&what);
    if (status) {
        say("out of memory");
        return EXIT_REFUSED;
    }
    api_fill(api, ask, change->method, SETTINGS_PATH "/", str_of(change->key));
    if (condition[0]) ask->condition = condition;
    if (change->value.ptr) {
        ask->body = change->value;
        ask->type = BYTES_TYPE;
    }
    enum exits outcome = api_change(api, ask, &intent, (struct str){0});
    ask->condition = NULL;
    return outcome;
}

static enum exits change(struct api *api, const char *method, struct str value, struct ask *ask) {
    const struct args *args = api->args;
    const struct known_setting *known = known_setting_find(str_of(args->words[0]));
    char spelling[KNOWN_SPELLING_SIZE];
    // The question about retention needs the stored spelling. An invalid value is left for the server to refuse.
    bool valid = known && (!value.ptr || known_setting_accept(known, value, spelling, &value));
    bool retains = valid && known->retains;
    const struct setting_change change = {.method = method,
                                          .key = args->words[0],
                                          .value = value,
                                          .expects = args->expects,
                                          .expected = args->expected};
    enum exits outcome = retains ? retention_confirm(api, known, value) : EXIT_DONE;
    if (outcome == EXIT_DONE) outcome = setting_change(api, &change, ask);
    if (outcome == EXIT_DONE && retains && !args->json) retention_say(known, value);
    return outcome;
}

// Such a key may be an application's own, so the server accepts it.
static void warn_of_missing_prefix(const char *key) {
    char prefixed[64];
    (void)snprintf(prefixed, sizeof prefixed, "herald.%s", key);
    if (known_setting_find(str_of(prefixed)))
        say("warning: Herald does not read %s; did you mean %s?", key, prefixed);
}

// The command has a session only if it got a code, but the server ignores the code of an account without an app.
static bool lacks_second_factor(struct api *api) {
    struct ask ask;
    struct err err;
    if (!api->has_session) return true;
    api_fill(api, &ask, "GET", "/v1/sessions/self", STR(""));
    bool lacks = api_wait(api, &ask) && ask.status == 200 &&
                 value_is_true(value_member(value_read(api->parser, buf_str(&ask.answer), &err),
                                            "needs_second_factor"));
    ask_fini(&ask);
    return lacks;
}

static void warn_of_lost_rights(struct api *api, struct str value) {
    const struct known_setting *known = known_setting_find(str_of(api->args->words[0]));
    char spelling[KNOWN_SPELLING_SIZE];
    if (!known || !known_setting_requires_factor(known->key) || !api->args->target->user) return;
    if (known_setting_accept(known, value, spelling, &value) && known_setting_is_on(value) &&
        lacks_second_factor(api))
        say("warning: %s has no %s with only a password from now on; to regain them, run herald "
            "credential totp %s, and then add --code to admin commands",
            api->args->target->user, strcmp(known->key, FACTOR_SETTING) == 0 ? "rights" : "admin rights",
            api->args->target->user);
}

static enum exits set(struct api *api) {
    struct buf value = {0}, line = {0};
    struct ask ask = {0};
    enum exits outcome = take_value(api->args, &value);
    if (outcome == EXIT_DONE) outcome = change(api, "PUT", buf_str(&value), &ask);
    const struct value *setting = outcome == EXIT_DONE ? api_value(api, &ask) : NULL;
    if (outcome == EXIT_DONE && !setting) outcome = EXIT_REFUSED;
    if (outcome == EXIT_DONE) {
        int status = api->args->json
                         ? value_write(api->parser, setting, &line)
                         : plain_append_after(&line, "set ", value_member_text(setting, "key")) ||
                               plain_append_after(&line, ", version ", value_member_text(setting, "version"));
        outcome = output_line(&line, status);
        warn_of_missing_prefix(api->args->words[0]);
        warn_of_lost_rights(api, buf_str(&value));
        if (strcmp(api->args->words[0], PRIVACY_SETTING) == 0) privacy_review(api);
    }
    buf_free(&value);
    ask_fini(&ask);
    return outcome;
}

static enum exits erase(struct api *api) {
    struct ask ask = {0};
    enum exits outcome = change(api, "DELETE", (struct str){0}, &ask);
    ask_fini(&ask);
    return outcome == EXIT_DONE ? output_done(api->args, "deleted", api->args->words[0]) : outcome;
}

// --- list -----------------------------------------------------------------------------------------------

struct listing {
    struct api *api;
    bool printed;
};

static int add_row(void *context, struct buf *out, const struct value *setting) {
    struct listing *listing = context;
    struct api *api = listing->api;
    listing->printed = true;
    int status = api->args->json
                     ? value_write(api->parser, setting, out)
                     : plain_append_after(out, "", value_member_text(setting, "key")) ||
                           plain_append_after(out, "  version ", value_member_text(setting, "version")) ||
                           plain_append_after(out, ", ", value_member_text(setting, "size")) ||
                           plain_append_after(out, " bytes, ", value_member_text(setting, "modified_at"));
    return status || buf_append_text(out, "\n") ? -1 : 0;
}

static enum exits list(struct api *api) {
    const struct args *args = api->args;
    struct listing listing = {.api = api};
    const char *prefix = args->word_count > 0 ? args->words[0] : "";
    enum exits outcome = output_is_for_person(args)
                             ? setting_print_table(api, prefix, &listing.printed)
                             : pages_visit(api, SETTINGS_PATH "?" PAGES_LIMIT "&prefix=", prefix, "settings",
                                           add_row, &listing);
    if (outcome == EXIT_DONE && !listing.printed && !args->json && isatty(STDERR_FILENO))
        say("no %ssetting is set; herald help settings lists Herald's own settings and their defaults",
            args->word_count > 0 ? "such " : "");
    return outcome;
}

// --- watch ----------------------------------------------------------------------------------------------

struct watch {
    struct changes changes;
    struct str prefix;
    bool heard;  // there was a server: another one is looked for when it is lost
    bool apart;  // from all of them, and it was said
    bool behind; // It was reported that no server has the last revision.
    unsigned pause_ms;
};

static bool show_event(struct watch *watch, const struct value *event) {
    struct api *api = watch->changes.api;
    struct str key = value_member_text(event, "key"), kind = value_member_text(event, "kind");
    struct buf line = {0};
    if (key.len < watch->prefix.len || memcmp(key.ptr, watch->prefix.ptr, watch->prefix.len) != 0)
        return true;
    int status =
        api->args->json
            ? value_write(api->parser, event, &line)
            : plain_append(&line, value_member_text(event, "at")) ||
                  buf_append_text(&line, str_equal_text(kind, "setting_put") ? " set " : " deleted ") ||
                  plain_append(&line, key);
    bool shown = output_line(&line, status) == EXIT_DONE;
    return shown && !say_unread();
}

static bool take_change(void *context, const struct value *change) {
    struct str kind = value_member_text(change, "kind");
    return kind.len <= 8 || memcmp(kind.ptr, "setting_", 8) != 0 || show_event(context, change);
}

static void hear(void *context) {
    struct watch *watch = context;
    if (watch->apart) say("connected to %s; resuming", watch->changes.api->urls[watch->changes.ask.server]);
    watch->heard = true;
    watch->apart = watch->behind = false;
    watch->pause_ms = 0;
}

// An answer is over. DONE: another one is asked for, soon.
static enum exits take_over(struct watch *watch, const struct ask *over) {
    if (watch->changes.broken) return say_unread() ? EXIT_DONE : EXIT_REFUSED;
    if (over->end == ASK_ANSWERED && over->status == 200) return EXIT_DONE; // the server stops, in good order
    bool lasts = changes_refused(over);
    if (watch->apart && !lasts && (watch->behind || !over->held)) return EXIT_DONE;
    enum exits outcome = refusal_say(watch->changes.api, over);
    if (lasts || !watch->heard) return outcome;
    if (!over->held) say("retrying until a server responds; no change will be missed");
    watch->behind = over->held;
    watch->apart = true;
    return EXIT_DONE;
}

// False: it is over, for a signal came or for *outcome.
static bool watch_once(struct watch *watch, enum exits *outcome) {
    struct api *api = watch->changes.api;
    struct ask *over = NULL;
    changes_begin(&watch->changes);
    servers_start(&api->servers, &watch->changes.ask, 0);
    while (!over && !api->interrupted) {
        over = servers_wait(&api->servers, -1, api->signals);
        if (!over) api->interrupted = signals_take(api->signals) != 0;
    }
    if (over)
        *outcome = take_over(watch, over);
    else
        servers_drop(&api->servers, &watch->changes.ask);
    changes_end(&watch->changes);
    return over && *outcome == EXIT_DONE && !watch->changes.broken;
}

static enum exits watch(struct api *api) {
    struct watch watch = {.changes = {.api = api, .heard = hear, .take = take_change},
                          .prefix = str_of(api->args->word_count > 0 ? api->args->words[0] : "")};
    enum exits outcome = EXIT_DONE;
    watch.changes.context = &watch;
    while (!api->interrupted && watch_once(&watch, &outcome)) api_pause(api, &watch.pause_ms, API_PAUSE_MOST);
    return outcome;
}

// --- which ----------------------------------------------------------------------------------------------

static enum exits setting_run(struct args *args) {
    return exchange_run(args, CREDENTIALS_OPTIONAL, args->subcommand->action);
}

static const struct cli_row subcommands[] = {
    {"get", "KEY", 1, 1, "print the value of a setting", .needs = FOR_READER, .action = get,
     .manual = "The value is printed unchanged. If the key is not set, the exit status is 1, and the message "
               "names the default.",
     .example = "herald.name"},
    {"set", "KEY [VALUE]", 1, 2, "create or change a setting", .action = set,
     .options = "--file --expect --yes",
     .more = "A value can have up to 64 KiB. Instead of VALUE, use --file FILE, or - for standard "
             "input.\n" NEEDS_ADMIN,
     .example = "herald.history.age 1y"},
    {"delete", "KEY", 1, 1, "delete a setting", .action = erase, .options = "--expect --yes",
     .more = NEEDS_ADMIN, .example = "herald.files.max"},
    {"list", "[PREFIX]", 0, 1, "list the settings", .needs = FOR_READER, .action = list,
     .more = "A terminal gets all of Herald's settings with their values in force. A pipe and --json get the "
             "keys that are set, with their versions.",
     .manual = "With PREFIX, only the keys that start with it are listed.", .example = ""},
    {"watch", "[PREFIX]", 0, 1, "print changes to settings as they happen", .needs = FOR_READER,
     .action = watch,
     .more = "The command reconnects automatically and misses no change. Press Ctrl-C to stop.",
     .manual = "With PREFIX, only the keys that start with it are watched. The command can reconnect to any "
               "of the servers.",
     .example = "herald."},
    {0},
};

const struct cli_row settings_command = {
    .name = "settings",
    .words = "SUBCOMMAND",
    .does = "read, write and watch settings",
    .section = CLI_ADMINISTRATION,
    .needs = FOR_ADMIN,
    .run = setting_run,
    .subcommands = subcommands,
    .appendix = cli_help_settings,
    .more = "Settings are keys with values of up to 64 KiB, the same on every node.",
    .manual = "`herald help settings` lists the settings that Herald itself reads.",
};
