// `herald webhook`: adds, lists, resumes and deletes incoming and outgoing webhooks.
#include "cli/args.h"

#include "cli/manage/api.h"
#include "cli/manage/server_features.h"
#include "render/plain.h"
#include "wire/json_writer.h"
#include "wire/webhook.h"

#include <string.h>

#define WEBHOOKS "/v1/webhooks"

struct webhook_command {
    struct api api;
    const char *name;
    struct ask ask; // the latest request
    struct buf out; // the body of a request, or a line of output
};

// --- requests and output -----------------------------------------------------------------------------------

// Ends `json`, which may be NULL, and sends it. Prints nothing unless it returns false.
static bool send_request(struct webhook_command *command, const char *method, const char *path,
                         const char *tail, struct json_writer *json) {
    struct ask *ask = &command->ask;
    if (json != NULL && json_end(json) != 0) {
        say("out of memory");
        return false;
    }
    ask_fini(ask);
    api_fill(&command->api, ask, method, path, str_of(tail));
    if (json != NULL) {
        ask->body = buf_str(&command->out);
        ask->type = "Content-Type: application/json";
    }
    ask->changes = strcmp(method, "GET") != 0;
    (void)api_wait(&command->api, ask);
    buf_wipe(&command->out);
    return true;
}

// Returns the result of the latest request, and prints the cause unless that is EXIT_DONE.
static enum exits result(struct webhook_command *command, bool sent) {
    const struct ask *ask = &command->ask;
    if (!sent) return EXIT_REFUSED;
    return ask->end == ASK_ANSWERED && ask->status / 100 == 2 ? EXIT_DONE : refusal_say(&command->api, ask);
}

// Prints command->out as a line. `status` is the result of writing it.
static enum exits print(struct webhook_command *command, int status) {
    return api_print(&command->out, status) ? EXIT_DONE : EXIT_REFUSED;
}

static enum exits print_done(struct webhook_command *command, const char *verb) {
    if (!command->api.args->json)
        return print(command, buf_append_text(&command->out, verb) ||
                                  plain_append_after(&command->out, " ", str_of(command->name)));
    struct json_writer json = json_begin(&command->out);
    json_put_text(&json, verb, command->name);
    return print(command, json_end(&json));
}

// --- add ---------------------------------------------------------------------------------------------------

static bool send_webhook(struct webhook_command *command) {
    const struct args *args = command->api.args;
    const char *to = args_listed(args, CLI_OPTION_webhook_to), *as = args_listed(args, CLI_OPTION_webhook_as);
    struct json_writer json = json_begin(&command->out);
    json_put_text(&json, "name", command->name);
    if (to != NULL)
        json_put_text(&json, "to", to);
    else
        json_put_bool(&json, "accounts", true);
    json_put_text(&json, as != NULL ? "as" : "url",
                  as != NULL ? as : args_listed(args, CLI_OPTION_webhook_url));
    return send_request(command, "POST", WEBHOOKS, "", &json);
}

// The server checks the bot last, so a refused webhook leaves no new account behind.
static bool lacks_bot(struct webhook_command *command) {
    const struct ask *ask = &command->ask;
    return ask->end == ASK_ANSWERED && ask->status == 422 &&
           str_equal_text(value_member_text(api_value(&command->api, ask), "field"), "as");
}

static enum exits create_bot(struct webhook_command *command) {
    const char *login = args_listed(command->api.args, CLI_OPTION_webhook_as);
    struct json_writer json = json_begin(&command->out);
    json_put_text(&json, "login", login);
    json_put_bool(&json, "bot", true);
    enum exits outcome = result(command, send_request(command, "POST", "/v1/identities", "", &json));
    if (outcome == EXIT_DONE) say("created the bot %s", login);
    return outcome;
}

static enum exits add(struct webhook_command *command) {
    bool sent = send_webhook(command);
    if (sent && lacks_bot(command)) {
        enum exits created = create_bot(command);
        if (created != EXIT_DONE) return created;
        sent = send_webhook(command);
    }
    enum exits outcome = result(command, sent);
    if (outcome != EXIT_DONE) return outcome;
    const struct value *webhook = api_value(&command->api, &command->ask);
    if (webhook == NULL) return EXIT_REFUSED;
    if (command->api.args->json)
        return print(command, value_write(command->api.parser, webhook, &command->out));
    bool outgoing = value_member(webhook, "secret") != NULL;
    say("%s; it is not shown again",
        outgoing ? "give this signing secret to the receiver" : "anyone with this URL can post to the room");
    return print(command,
                 plain_append(&command->out, value_member_text(webhook, outgoing ? "secret" : "url")));
}

// Returns the mistake in the options of `add`, or NULL.
static const char *check_options(const struct args *args) {
    bool to = args_listed(args, CLI_OPTION_webhook_to) != NULL,
         as = args_listed(args, CLI_OPTION_webhook_as) != NULL;
    bool url = args_listed(args, CLI_OPTION_webhook_url) != NULL;
    bool accounts = args_listed(args, CLI_OPTION_webhook_accounts) != NULL;
    for (size_t i = 0; i < args->listed_count; i++) {
        if (!text_is_utf8(str_of(args->listed[i].value))) return "the values of the options must be UTF-8";
        if (strcmp(args->listed[i].value, args_listed(args, args->listed[i].option)) != 0)
            return "a webhook has one room, and one bot or URL; add a webhook for each";
    }
    if (as == url) return "give either --as LOGIN for an incoming webhook, or --url URL for an outgoing one";
    if (as && (accounts || !to)) return "an incoming webhook needs --to ROOM, and cannot have --accounts";
    return to == accounts ? "an outgoing webhook needs either --to ROOM or --accounts" : NULL;
}

// --- the other subcommands ---------------------------------------------------------------------------------

static struct str name_or_deleted(const struct value *webhook, const char *field) {
    struct str name = value_member_text(webhook, field);
    return name.len > 0 ? name : STR("(deleted)");
}

// Shows only the origin of a URL, because the rest may be a secret:
//   alerts  incoming  to ops as alertmanager
//   sync  outgoing  from accounts to https://example.org  paused: its receiver responded with 410 Gone
static int write_row(struct buf *out, const struct value *webhook) {
    char origin[APP_ORIGIN_MAX + 1];
    struct str error = value_member_text(webhook, "error");
    bool paused = value_is_true(value_member(webhook, "paused"));
    struct str room =
        value_member(webhook, "accounts") != NULL ? STR("accounts") : name_or_deleted(webhook, "to");
    int rc = plain_append(out, value_member_text(webhook, "name"));
    if (webhook_url_parse(value_member_text(webhook, "url"), origin) == NULL)
        rc |= plain_append_after(out, "  outgoing  from ", room) ||
              plain_append_after(out, " to ", str_of(origin));
    else
        rc |= plain_append_after(out, "  incoming  to ", room) ||
              plain_append_after(out, " as ", name_or_deleted(webhook, "as"));
    if (error.len > 0) return rc | plain_append_after(out, paused ? "  paused: " : "  error: ", error);
    return rc | buf_append_text(out, paused ? "  paused" : "");
}

static enum exits list(struct webhook_command *command) {
    enum exits outcome = result(command, send_request(command, "GET", WEBHOOKS, "", NULL));
    if (outcome != EXIT_DONE) return outcome;
    const struct value *response = api_value(&command->api, &command->ask);
    if (response == NULL) return EXIT_REFUSED;
    struct value_walk walk = value_walk(value_member(response, "webhooks"));
    for (const struct value *webhook; outcome == EXIT_DONE && (webhook = value_next(&walk)) != NULL;)
        outcome =
            print(command, command->api.args->json ? value_write(command->api.parser, webhook, &command->out)
                                                   : write_row(&command->out, webhook));
    return outcome;
}

static enum exits resume(struct webhook_command *command) {
    struct json_writer json = json_begin(&command->out);
    json_put_bool(&json, "paused", false);
    enum exits outcome = result(command, send_request(command, "PATCH", WEBHOOKS "/", command->name, &json));
    return outcome == EXIT_DONE ? print_done(command, "resumed") : outcome;
}

static enum exits delete_webhook(struct webhook_command *command) {
    enum exits outcome = result(command, send_request(command, "DELETE", WEBHOOKS "/", command->name, NULL));
    return outcome == EXIT_DONE ? print_done(command, "deleted") : outcome;
}

// --- the command -------------------------------------------------------------------------------------------

static const struct webhook_action {
    const char *word;
    enum exits (*run)(struct webhook_command *command);
} actions[] = {{"add", add}, {"list", list}, {"resume", resume}, {"delete", delete_webhook}};

enum exits webhook_run(struct args *args) {
    const struct webhook_action *action = actions;
    while (!subcommand_is(args->subcommand, action->word)) action++;
    struct webhook_command command = {.name = args->word_count > 1 ? args->words[1] : NULL};
    const char *mistake = action->run == add ? check_options(args) : NULL;
    if (command.name != NULL && !app_name_valid(str_of(command.name))) mistake = WEBHOOK_NAME_RULE;
    if (mistake != NULL) {
        say("%s", mistake);
        return EXIT_USAGE;
    }
    enum exits outcome;
    if (!api_open(&command.api, args, &outcome)) return outcome;
    outcome = api_identify(&command.api, args->user, true)
                  ? server_features_require(&command.api, "webhooks", "webhooks")
                  : EXIT_USAGE;
    if (outcome == EXIT_DONE) outcome = action->run(&command);
    ask_fini(&command.ask);
    buf_wipe(&command.out);
    api_close(&command.api);
    return outcome;
}
