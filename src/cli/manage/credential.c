// `herald credential`: lists, adds and removes a user's second factors and app passwords.
#include "cli/args.h"

#include "cli/manage/api.h"
#include "cli/manage/sign_in.h"
#include "render/plain.h"
#include "wire/json_writer.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define QR_MARGIN 4 // light modules around a QR code

struct credential_command {
    struct api api;
    const char *login;
    char path[96];             // the user's credentials
    struct ask ask;            // the latest request
    const struct value *value; // its response, or NULL if that has no body
    struct buf out;
};

// --- requests and output ----------------------------------------------------------------------------------

// Ends `json`, which may be NULL, and sends it. Prints the cause unless it returns EXIT_DONE.
static enum exits request(struct credential_command *command, const char *method, const char *path,
                          struct str tail, struct json_writer *json) {
    struct ask *ask = &command->ask;
    if (json != NULL && json_end(json) != 0) {
        say("out of memory");
        return EXIT_REFUSED;
    }
    ask_fini(ask);
    api_fill(&command->api, ask, method, path, tail);
    if (json != NULL) {
        ask->body = buf_str(json->out);
        ask->type = "Content-Type: application/json";
    }
    ask->changes = strcmp(method, "GET") != 0;
    enum exits outcome = api_ask(&command->api, ask);
    if (json != NULL) buf_wipe(json->out);
    command->value = NULL;
    if (outcome != EXIT_DONE || ask->status == 204) return outcome;
    command->value = api_value(&command->api, ask);
    return command->value != NULL ? EXIT_DONE : EXIT_REFUSED;
}

// Starts the body of a request in command->out.
static struct json_writer begin_body(struct credential_command *command, const char *kind) {
    struct json_writer json = json_begin(&command->out);
    json_put_text(&json, "kind", kind);
    return json;
}

// Prints command->out as a line. `status` is the result of writing it.
static enum exits print(struct credential_command *command, int status) {
    return api_print(&command->out, status) ? EXIT_DONE : EXIT_REFUSED;
}

static enum exits print_json(struct credential_command *command, const struct value *value) {
    return print(command, value_write(command->api.parser, value, &command->out));
}

static enum exits print_done(struct credential_command *command, const char *verb, const char *before,
                             const char *subject) {
    if (!command->api.args->json)
        return print(command, plain_append_after(&command->out, before, str_of(subject)));
    struct json_writer json = json_begin(&command->out);
    json_put_text(&json, verb, subject);
    return print(command, json_end(&json));
}

static enum exits print_recovery_codes(struct credential_command *command) {
    struct value_walk walk = value_walk(value_member(command->value, "recovery_codes"));
    enum exits outcome = EXIT_DONE;
    if (command->api.args->json) return print_json(command, command->value);
    say("save these recovery codes now; each works once in place of a code from the app");
    for (const struct value *code; outcome == EXIT_DONE && (code = value_next(&walk)) != NULL;)
        outcome = print(command, plain_append(&command->out, value_text(code)));
    return outcome;
}

static bool is_dark(struct str row, size_t column) {
    return column >= QR_MARGIN && column - QR_MARGIN < row.len && row.ptr[column - QR_MARGIN] == '1';
}

// Draws two rows of modules in each line, in black on white whatever the terminal's colours are.
static int draw_qr_code(struct buf *out, const struct value *rows) {
    static const char *const blocks[] = {" ", "▄", "▀", "█"};
    struct value_walk walk = value_walk(rows);
    size_t size = value_count(rows) + 2 * (size_t)QR_MARGIN;
    int rc = 0;
    for (size_t y = 0; y < size; y += 2) {
        struct str upper = value_text(y >= QR_MARGIN ? value_next(&walk) : NULL);
        struct str lower = value_text(y >= QR_MARGIN ? value_next(&walk) : NULL);
        rc |= buf_append_text(out, "\033[30;107m");
        for (size_t x = 0; x < size; x++)
            rc |= buf_append_text(out, blocks[2 * is_dark(upper, x) + is_dark(lower, x)]);
        rc |= buf_append_text(out, "\033[0m\n");
    }
    return rc;
}

// --- actions ----------------------------------------------------------------------------------------------

static int write_row(struct buf *out, const struct value *credential) {
    struct str kind = value_member_text(credential, "kind"), label = value_member_text(credential, "label");
    return plain_append(out, value_member_text(credential, "id")) || plain_append_after(out, "  ", kind) ||
           buf_printf(out, "%*s", kind.len < 12 ? 12 - (int)kind.len : 0, "") ||
           plain_append_after(out, "  ", value_member_text(credential, "created_at")) ||
           (label.len > 0 && plain_append_after(out, "  ", label)) ||
           (value_is_true(value_member(credential, "suspended")) && buf_append_text(out, "  (suspended)"));
}

static enum exits list(struct credential_command *command) {
    bool json = command->api.args->json, has_totp = false;
    enum exits outcome = request(command, "GET", command->path, STR(""), NULL);
    struct value_walk walk = value_walk(value_member(command->value, "credentials"));
    for (const struct value *one; outcome == EXIT_DONE && (one = value_next(&walk)) != NULL;) {
        has_totp |= str_equal_text(value_member_text(one, "kind"), "totp");
        outcome = json ? print_json(command, one) : print(command, write_row(&command->out, one));
    }
    struct str left = value_member_text(command->value, "recovery_codes_left");
    if (has_totp && !json) say("recovery codes left: %.*s", (int)left.len, left.ptr);
    return outcome;
}

static enum exits add_app_password(struct credential_command *command) {
    struct json_writer json = begin_body(command, "app_password");
    json_put_text(&json, "label", command->api.args->words[2]);
    if (args_listed(command->api.args, CLI_OPTION_short_password) != NULL)
        json_put_bool(&json, "short", true);
    enum exits outcome = request(command, "POST", command->path, STR(""), &json);
    if (outcome != EXIT_DONE) return outcome;
    if (command->api.args->json) return print_json(command, command->value);
    say("use this app password in place of the password of %s; it is not shown again", command->login);
    return print(command, plain_append(&command->out, value_member_text(command->value, "password")));
}

static enum exits show_seed(struct credential_command *command) {
    const struct value *challenge = command->value;
    struct buf *out = &command->out;
    if (command->api.args->json) return print_json(command, challenge);
    if (!isatty(STDOUT_FILENO)) return print(command, plain_append(out, value_member_text(challenge, "uri")));
    say("scan this QR code with your authenticator app, or enter the key");
    return print(command, draw_qr_code(out, value_member(challenge, "qr_code")) ||
                              plain_append_after(out, "key: ", value_member_text(challenge, "secret")));
}

static enum exits add_totp(struct credential_command *command) {
    struct args_password code = {.line = !isatty(STDIN_FILENO)};
    struct json_writer json = begin_body(command, "totp");
    enum exits outcome = request(command, "POST", "/v1/challenges", STR(""), &json);
    if (outcome == EXIT_DONE) outcome = show_seed(command);
    if (outcome == EXIT_DONE && !code_settle(&code, "code from the app: ")) outcome = EXIT_USAGE;
    if (outcome == EXIT_DONE) {
        json = begin_body(command, "totp");
        json_put_str(&json, "challenge", value_member_text(command->value, "challenge"));
        json_put_text(&json, "code", code.text.data);
        outcome = request(command, "POST", command->path, STR(""), &json);
    }
    buf_wipe(&code.text);
    // From now on, a request with the password alone would count as a failed login.
    if (outcome == EXIT_DONE && !command->api.has_session) buf_wipe(&command->api.authorization);
    return outcome == EXIT_DONE ? print_recovery_codes(command) : outcome;
}

static enum exits renew_recovery_codes(struct credential_command *command) {
    struct json_writer json = begin_body(command, "recovery_codes");
    enum exits outcome = request(command, "POST", command->path, STR(""), &json);
    return outcome == EXIT_DONE ? print_recovery_codes(command) : outcome;
}

static enum exits remove_one(struct credential_command *command) {
    const char *id = command->api.args->words[2];
    char path[sizeof command->path + 1];
    (void)snprintf(path, sizeof path, "%s/", command->path);
    enum exits outcome = request(command, "DELETE", path, str_of(id), NULL);
    return outcome == EXIT_DONE ? print_done(command, "removed", "removed ", id) : outcome;
}

static enum exits reset(struct credential_command *command) {
    enum exits outcome = request(command, "DELETE", command->path, STR(""), NULL);
    return outcome == EXIT_DONE ? print_done(command, "reset", "reset the second factors of ", command->login)
                                : outcome;
}

static const struct credential_action {
    const char *word;
    bool adds; // Only the account itself may do this.
    enum exits (*run)(struct credential_command *command);
} actions[] = {
    {"list", false, list},   {"add", true, add_app_password}, {"remove", false, remove_one},
    {"reset", false, reset}, {"totp", true, add_totp},        {"recovery-codes", true, renew_recovery_codes},
};

// --- the command ------------------------------------------------------------------------------------------

// Prints the cause and returns NULL if an argument is invalid.
static const struct credential_action *find_action(const struct args *args) {
    const struct credential_action *action = actions;
    struct uuid id;
    while (!subcommand_is(args->subcommand, action->word)) action++;
    if (action->run == remove_one && !uuid_parse(str_of(args->words[2]), &id))
        say("the ID must be a UUID from: herald credential list LOGIN");
    else if (!text_is_utf8(str_of(args->words[args->word_count - 1])))
        say("the login and the label must be UTF-8");
    else
        return action;
    return NULL;
}

enum exits credential_run(struct args *args) {
    const struct credential_action *action = find_action(args);
    struct args_password *password = &args->password;
    char uuid[UUID_TEXT_SIZE];
    enum exits outcome;
    if (action == NULL) return EXIT_USAGE;
    struct credential_command command = {.login = args->words[1]};
    // A saved admin token must not take the place of the user's password.
    if ((action->adds || args->user != NULL) && !password->given && !password->line && password->file == NULL)
        password->ask = true;
    if (!api_open(&command.api, args, &outcome)) return outcome;
    outcome = api_identify(&command.api, args->user != NULL ? args->user : command.login, true)
                  ? api_find_uuid(&command.api, command.login, uuid)
                  : EXIT_USAGE;
    if (outcome == EXIT_DONE) {
        (void)snprintf(command.path, sizeof command.path, "/v1/identities/%s/credentials", uuid);
        outcome = action->run(&command);
    }
    ask_fini(&command.ask);
    buf_wipe(&command.out);
    api_close(&command.api);
    return outcome;
}
