// `herald message`, `herald rooms` and `herald post --as`: changes stored room messages and lists rooms.
#include "cli/live/room_messages.h"

#include "base/secret.h"
#include "cli/confirm.h"
#include "cli/connect/exchange.h"
#include "cli/connect/pages.h"
#include "cli/live/note.h"
#include "cli/live/thread.h"
#include "cli/mattermost/history.h"
#include "lists/decode.h"
#include "render/plain.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ROOM_LOG "/v1/activities/log.rooms/"

bool message_api_open(struct api *api, struct args *args, enum exits *outcome) {
    if (!api_open(api, args, outcome)) return false;
    bool identified = api_identify(api, CREDENTIALS_OPTIONAL);
    if (identified && api_authorization(api) != NULL) return true;
    if (identified) say("name a user with --user LOGIN, or pass a token in HERALD_TOKEN or --token-file");
    api_advise_directory(api);
    api_close(api);
    *outcome = EXIT_USAGE;
    return false;
}

bool message_api_open_for_post(struct api *api, struct args *args, enum exits *outcome) {
    if (!args->has_secret) {
        args->password.ask = args->ask_secret;
        args->password.line = args->secret_on_stdin;
        args->password.file = args->secret_file;
    } else if (args_set_password(&args->password, str_of(args->secret.data)) != 0) {
        *outcome = output_out_of_memory();
        return false;
    }
    return message_api_open(api, args, outcome);
}

enum exits message_api_run(struct args *args, enum exits (*action)(struct api *api)) {
    struct api api;
    enum exits outcome;
    if (!message_api_open(&api, args, &outcome)) return outcome;
    outcome = action(&api);
    api_close(&api);
    return outcome;
}

// --- post --as --------------------------------------------------------------------------------------------

bool message_key_is_valid(const char *key) {
    size_t len = 0;
    while (key[len] > ' ' && key[len] <= '~' && key[len] != '"') len++;
    return len > 0 && len <= MESSAGE_KEY_MAX && key[len] == '\0';
}

enum exits message_report_post(const struct args *args, uint64_t count, uint64_t id) {
    const char *room = args->to != NULL ? args->to : args->with != NULL ? args->with : "the public stream";
    const struct output_fact *facts =
        FACTS(FACT_NUMBER("posted", count), FACT_TEXT("to", args->to), FACT_TEXT("with", args->with),
              FACT_NUMBER(id != 0 ? "id" : NULL, id));
    if (id == 0)
        return output_change(args, PIPE_SILENT, facts, "posted %" PRIu64 " message%s to %s", count,
                             output_plural(count), room);
    if (args_listed(args, CLI_OPTION_key) != NULL && !output_is_for_person(args))
        return output_change(args, PIPE_STDOUT, facts, "%" PRIu64, id);
    return output_change(args, PIPE_SILENT, facts, "posted message %" PRIu64 " to %s", id, room);
}

static enum exits add_reply_fields(struct api *api, struct buf *activity) {
    struct buf fields = {0};
    enum exits outcome = thread_prepare_reply(api, &fields);
    if (outcome == EXIT_DONE && note_is_posted(api->args) && note_add_fields(activity, buf_str(&fields)) != 0)
        outcome = output_out_of_memory();
    buf_free(&fields);
    return outcome;
}

enum exits message_post_as(struct args *args, const char *user, struct buf *activity) {
    const char *key = args_listed(args, CLI_OPTION_key);
    char generated[SECRET_TOKEN_SIZE], header[MESSAGE_KEY_MAX + sizeof "Idempotency-Key: "];
    struct api api;
    struct ask ask;
    enum exits outcome;
    uint64_t id = 0;
    if (!api_open(&api, args, &outcome)) return outcome;
    outcome = api_identify(&api, CREDENTIALS_OPTIONAL) ? add_reply_fields(&api, activity) : EXIT_USAGE;
    if (outcome != EXIT_DONE) {
        api_close(&api);
        return outcome;
    }
    secret_token(generated); // With a key, failing over to another node cannot post the message twice.
    (void)snprintf(header, sizeof header, "Idempotency-Key: %s", key != NULL ? key : generated);
    api_fill(&api, &ask, "POST", "/v1/activities?to=", str_of(args->to));
    api_add_parameter(&ask, "as", user);
    thread_add_parameters(args, &ask);
    ask.body = decode_unmarked(buf_str(activity));
    ask.type = JSON_TYPE;
    ask.key = header;
    ask.changes = true;
    (void)api_wait(&api, &ask);
    if (ask.end == ASK_UNKNOWN && key == NULL) {
        say("outcome unknown: the message may have been posted; with --key, it is safe to repeat the "
            "command");
        outcome = EXIT_UNKNOWN;
    } else if (ask.end != ASK_ANSWERED || ask.status != 202) {
        outcome = refusal_say(&api, &ask);
    } else {
        (void)text_parse_u64(value_member_text(api_value(&api, &ask), "id"), &id);
        if (key != NULL && id == 0) say(MESSAGE_NOT_STORED);
        outcome = message_report_post(args, 1, id);
    }
    ask_fini(&ask);
    api_close(&api);
    return outcome;
}

// --- message ----------------------------------------------------------------------------------------------

// Sets *message to the entry of the history with this ID, which lives until the next request, or to NULL.
static enum exits find_message(struct api *api, const char *text, const struct value **message) {
    const struct value *page;
    struct ask ask;
    char after[24];
    uint64_t id, found;
    *message = NULL;
    if (!text_parse_u64(str_of(text), &id) || id == 0) return EXIT_DONE;
    (void)snprintf(after, sizeof after, "%" PRIu64, id - 1);
    api_fill(api, &ask, "GET", "/v1/messages?limit=1&after=", str_of(after));
    ask.condition = SERVERS_LINEARIZABLE;
    enum exits outcome = exchange_send(api, &ask, &page);
    struct value_walk walk = value_walk(value_member(page, "messages"));
    const struct value *first = value_next(&walk);
    if (text_parse_u64(value_member_text(first, "id"), &found) && found == id) *message = first;
    return outcome;
}

// `text` has passed check_ids.
static enum exits report_message(const struct args *args, const char *verb, const char *text) {
    uint64_t id = 0;
    (void)text_parse_u64(str_of(text), &id);
    return output_change(args, PIPE_SILENT, FACTS(FACT_NUMBER(verb, id)), "%s message %" PRIu64, verb, id);
}

static enum exits edit_text(struct api *api) {
    struct buf activity = {0};
    const struct value *message;
    if (api->args->target->user == NULL && !api->is_access_token) {
        say("only the author can edit a message; add --user LOGIN, or use the author's access token");
        return EXIT_USAGE;
    }
    enum exits outcome = find_message(api, api->args->words[0], &message);
    if (outcome != EXIT_DONE) return outcome;
    outcome = EXIT_REFUSED;
    if (note_write_words(&activity, api->args, 1, api->args->target->user, 0) == 0 &&
        note_add_kept_fields(&activity, api->parser, message) == 0 && buf_append(&activity, "", 1) == 0)
        outcome = exchange_write(api, "PUT", ROOM_LOG, api->args->words[0], activity.data, NULL);
    else
        say("out of memory");
    buf_free(&activity);
    return outcome == EXIT_DONE ? report_message(api->args, "edited", api->args->words[0]) : outcome;
}

// Continues after a refusal, and returns the worst exit status.
static enum exits delete_messages(struct api *api) {
    enum exits worst = EXIT_DONE;
    for (size_t i = 0; i < api->args->word_count && !api->interrupted; i++) {
        enum exits outcome = exchange_write(api, "DELETE", ROOM_LOG, api->args->words[i], NULL, NULL);
        if (outcome == EXIT_REFUSED) say("message %s was not deleted", api->args->words[i]);
        if (outcome == EXIT_DONE) outcome = report_message(api->args, "deleted", api->args->words[i]);
        if (outcome > worst) worst = outcome;
    }
    return worst;
}

static enum exits purge_messages(struct api *api) {
    const char *to = api->args->to, *by = args_listed(api->args, CLI_OPTION_by);
    struct ask ask;
    if (!confirm(api->args, api->signals, "this permanently deletes all messages%s%s in %s", by ? " by " : "",
                 by ? by : "", to ? to : "all rooms"))
        return EXIT_REFUSED;
    api_fill(api, &ask, "DELETE", "/v1/messages", STR(""));
    api_add_parameter(&ask, "to", to);
    api_add_parameter(&ask, "by", by);
    ask.changes = true;
    enum exits outcome = exchange_send(api, &ask, NULL);
    if (outcome != EXIT_DONE) return outcome;
    return output_change(
        api->args, PIPE_SILENT, FACTS(FACT_BOOL("purged", true), FACT_TEXT("by", by), FACT_TEXT("to", to)),
        "deleted all messages%s%s in %s", by ? " by " : "", by ? by : "", to ? to : "all rooms");
}

static bool are_ids(char *const *words, size_t count) {
    uint64_t id;
    for (size_t i = 0; i < count; i++)
        if (!text_parse_u64(str_of(words[i]), &id)) return false;
    return true;
}

static bool check_ids(const struct args *args) {
    const struct cli_row *sub = args->subcommand;
    if (are_ids(args->words, sub->action == edit_text ? 1 : args->word_count)) return true;
    say("an ID must be a number from herald history; use: herald message %s %s", sub->name, sub->words);
    return false;
}

static bool check_purge(const struct args *args) {
    if (args->to != NULL || args_listed(args, CLI_OPTION_by) != NULL) return true;
    say("message purge: needs --by LOGIN, --to GROUP or both");
    return false;
}

static enum exits message_run(struct args *args) {
    return message_api_run(args, args->subcommand->action);
}

static const struct cli_row subcommands[] = {
    {"edit", "ID TEXT...", 2, -1, "edit a stored room message", .action = edit_text, .check = check_ids,
     .more = "herald history shows the IDs. Only the author can edit, with --user or an access token.",
     .manual = "The message is replaced with a note. It keeps its files, and a reply stays a reply.",
     .example = "1799072161005123 'Lunch at one?' -u alice"},
    {"delete", "ID...", 1, -1, "delete stored room messages", .needs = FOR_MEMBER_OR_ADMIN,
     .action = delete_messages, .check = check_ids,
     .more = "herald history shows the IDs. The author, a moderator of the room or an admin can delete.",
     .example = "1799072161005123"},
    {"purge", "", 0, 0, "delete all messages of a user or a room", .needs = FOR_ADMIN,
     .action = purge_messages, .check = check_purge, .options = "--by --to --yes",
     .more = "Give --by, --to, or both for that user's messages in that room.\n" NEEDS_ADMIN,
     .manual = "This cannot be undone.", .example = "--by bob --to staff"},
    {"import", "FILE", 1, 1, "import the history of Mattermost's bulk export", .run = history_import_run,
     .needs = FOR_FILES, .options = "--open --yes",
     .more =
         "FILE is the export's ZIP archive. Import its users first, stop the server, and run the command as "
         "the server's user or with sudo. Without --yes, it only prints a preview. A database takes one "
         "import, and only a backup can undo it.",
     .manual =
         "Each channel becomes a new private room, unless it is a public channel of an `--open` team. "
         "Run by root, the command acts as the database's owner. An interrupted import changes nothing. "
         "See docs/admin/mattermost.md.",
     .example = "export.zip --open staff"},
    {0},
};

const struct cli_row message_command = {
    .name = "message",
    .words = "SUBCOMMAND",
    .does = "edit, delete or import stored room messages",
    .section = CLI_MESSAGING,
    .needs = FOR_MEMBER,
    .run = message_run,
    .subcommands = subcommands,
    .more = "herald history shows the IDs of messages.",
};

// --- rooms ------------------------------------------------------------------------------------------------

// Returns the digits of the larger of `unread` and the count of the user's mark.
static struct str unread_count_of(const struct value *room) {
    struct str unread = value_member_text(room, "unread"),
               marked = value_member_text(value_member(room, "marked"), "count");
    uint64_t unread_count = 0, marked_count = 0;
    (void)text_parse_u64(unread, &unread_count);
    (void)text_parse_u64(marked, &marked_count);
    return marked_count > unread_count ? marked : unread;
}

const char *unread_suffix(struct str count) {
    uint64_t number;
    return text_parse_u64(count, &number) && number >= UNREAD_MAX ? "+" : "";
}

static int add_unread(struct buf *out, const struct value *room) {
    struct str unread = unread_count_of(room);
    return plain_append(out, unread) || buf_append_text(out, unread_suffix(unread));
}

static int add_kind(struct buf *out, const struct value *room) {
    return buf_append_text(out, value_member(room, "with") != NULL ? "direct" : "room");
}

// Appends a row such as "to 7b: 3 unread" or "with bob: 0 unread".
static int add_room(struct buf *out, const struct value *room) {
    const char *field = value_member(room, "with") != NULL ? "with" : "to";
    return buf_printf(out, "%s ", field) || plain_append(out, value_member_text(room, field)) ||
           buf_append_text(out, ": ") || add_unread(out, room) || buf_append_text(out, " unread");
}

static enum exits list_rooms(struct api *api) {
    static const struct table_column columns[] = {
        {"NAME", "to with"}, {"KIND", NULL, add_kind}, {"UNREAD", NULL, add_unread}, {0}};
    const char *to = api->args->to;
    return pages_print(api, to != NULL ? "/v1/read?to=" : "/v1/read", to, "rooms", add_room, columns);
}

static enum exits rooms_run(struct args *args) {
    return message_api_run(args, list_rooms);
}

const struct cli_row rooms_command = {
    .name = "rooms",
    .words = "",
    .does = "list your rooms and their unread counts",
    .section = CLI_MESSAGING,
    .needs = FOR_MEMBER,
    .run = rooms_run,
    .more =
        "The list has your groups, user rooms, General (@general) and direct conversations. It needs a user.",
    .manual = "Unread counts stop at 100. This command, `room`, `history`, `message` and `file` also accept "
              "an access token.",
    .example = "-u alice",
};
