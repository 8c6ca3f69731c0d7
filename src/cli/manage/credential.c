// `herald credential`: lists, adds and removes a user's second factors, app passwords and SSH keys.
#include "cli/args.h"

#include "cli/connect/exchange.h"
#include "cli/connect/sign_in.h"
#include "cli/local/place.h"
#include "cli/table.h"
#include "lists/decode.h"
#include "render/plain.h"
#include "wire/json_writer.h"
#include "wire/ssh_key.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define QR_MARGIN    4 // light modules around a QR code
#define PATH_SIZE    128
#define KEY_FILE_MAX 65536 // bytes, so that even a large private key is recognized as one

// --- requests and output ----------------------------------------------------------------------------------

// Finds the path of the user's credentials, and appends `suffix`.
static enum exits find_path(struct api *api, const char *suffix, char path[PATH_SIZE]) {
    char uuid[UUID_TEXT_SIZE] = "";
    enum exits outcome = api_find_uuid(api, api->args->words[0], uuid);
    (void)snprintf(path, PATH_SIZE, "/v1/identities/%s/credentials%s", uuid, suffix);
    return outcome;
}

static int describe_code(struct buf *out, const struct value *code) {
    return plain_append(out, value_text(code));
}

static enum exits print_recovery_codes(struct api *api, const struct value *response) {
    if (api->args->json) return output_json(api->parser, response);
    say("save these recovery codes now; each works once in place of a code from the app");
    return output_each(api->args, api->parser, value_member(response, "recovery_codes"), describe_code);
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
    struct str app = value_member_text(credential, "app"),
               fingerprint = value_member_text(credential, "fingerprint");
    return plain_append(out, value_member_text(credential, "id")) || plain_append_after(out, "  ", kind) ||
           buf_printf(out, "%*s", kind.len < 12 ? 12 - (int)kind.len : 0, "") ||
           plain_append_after(out, "  ", value_member_text(credential, "created_at")) ||
           (label.len > 0 && plain_append_after(out, "  ", label)) ||
           (fingerprint.len > 0 && plain_append_after(out, "  ", fingerprint)) ||
           (app.len > 0 && (plain_append_after(out, "  (only for ", app) || buf_append_text(out, ")"))) ||
           (value_is_true(value_member(credential, "suspended")) && buf_append_text(out, "  (suspended)"));
}

static enum exits list(struct api *api) {
    static const struct table_column columns[] = {{"ID", "id"},
                                                  {"KIND", "kind"},
                                                  {"CREATED", "created_at"},
                                                  {"STATUS", "suspended"},
                                                  {"ONLY FOR", "app"},
                                                  {"FINGERPRINT", "fingerprint"},
                                                  {"LABEL", "label"},
                                                  {0}};
    char path[PATH_SIZE];
    const struct value *response = NULL;
    bool has_totp = false;
    enum exits outcome = find_path(api, "", path);
    if (outcome == EXIT_DONE) outcome = exchange_get(api, path, "", &response);
    if (outcome != EXIT_DONE) return outcome;
    const struct value *credentials = value_member(response, "credentials");
    outcome = table_each(api->args, api->parser, credentials, write_row, columns);
    struct value_walk walk = value_walk(credentials);
    for (const struct value *one; (one = value_next(&walk)) != NULL;)
        has_totp |= str_equal_text(value_member_text(one, "kind"), "totp");
    struct str left = value_member_text(response, "recovery_codes_left");
    if (has_totp && !api->args->json) say("recovery codes left: %.*s", (int)left.len, left.ptr);
    return outcome;
}

static bool check_add(const struct args *args) {
    size_t sites = args_count(args, CLI_OPTION_password_app), keys = args_count(args, CLI_OPTION_ssh_key);
    if (sites > 1)
        say("--app takes only one site; create an app password for each site");
    else if (keys > 1)
        say("--ssh-key takes only one file; run the command once for each key");
    else if (keys > 0 && sites + args_count(args, CLI_OPTION_short_password) > 0)
        say("--app and --short are only for app passwords; leave them out with --ssh-key");
    else
        return true;
    return false;
}

// Adds an SSH key or an app password.
static enum exits add(struct api *api) {
    const struct args *args = api->args;
    const char *app = args_listed(args, CLI_OPTION_password_app);
    bool is_key = args->ssh_key.len > 0;
    char path[PATH_SIZE];
    const struct value *response;
    struct buf body = {0};
    enum exits outcome = find_path(api, "", path);
    if (outcome != EXIT_DONE) return outcome;
    struct json_writer json = json_begin(&body);
    json_put_text(&json, "kind", is_key ? "ssh_key" : "app_password");
    json_put_text(&json, "label", args->words[1]);
    if (is_key) json_put_str(&json, "key", args->ssh_key);
    if (args_listed(args, CLI_OPTION_short_password) != NULL) json_put_bool(&json, "short", true);
    if (app != NULL) json_put_text(&json, "app", app);
    outcome = exchange_write_json(api, "POST", path, &json, &response);
    if (outcome != EXIT_DONE) return outcome;
    if (is_key) return output_field(args, api->parser, response, "added the SSH key ", "fingerprint");
    if (!args->json && app != NULL)
        say("use this app password with the login %s at %s; if that application is for Linux hosts, the "
            "password works with the Unix name on all hosts that admit the user; it is not shown again",
            args->words[0], app);
    else if (!args->json)
        say("use this app password in place of the password of %s; it is not shown again", args->words[0]);
    return output_field(args, api->parser, response, "", "password");
}

static int read_ssh_key(const char *path, struct buf *key, struct err *err) {
    const char *source = strcmp(path, "-") == 0 ? "/dev/stdin" : path;
    struct buf file = {0};
    // The path is not repeated, because it may be a pasted key.
    if (access(source, F_OK) != 0 && errno != EACCES)
        return err_set(err, ERR_ABSENT, "the file does not exist; give a path such as ~/.ssh/id_ed25519.pub");
    int rc = place_read(source, KEY_FILE_MAX, 0, &file, err);
    if (rc == 0 && decode_whole(&file, err) != 0)
        rc = err_set(err, ERR_INVALID, "%s is not plain text in UTF-8; save it as UTF-8", path);
    if (rc == 0) rc = ssh_key_parse(buf_str(&file), key, err);
    buf_wipe(&file);
    return rc;
}

static enum exits show_seed(struct api *api, const struct value *challenge) {
    struct buf out = {0};
    if (!output_is_for_person(api->args)) return output_field(api->args, api->parser, challenge, "", "uri");
    say("scan this QR code with your authenticator app, or enter the key");
    return output_line(&out, draw_qr_code(&out, value_member(challenge, "qr_code")) ||
                                 plain_append_after(&out, "key: ", value_member_text(challenge, "secret")));
}

// Works like find_path. A server that requires a second factor refuses the password, except to open a session.
static enum exits find_path_to_enrol(struct api *api, char path[PATH_SIZE]) {
    const char *login = api->args->words[0];
    const struct value *identity = NULL;
    char uuid[UUID_TEXT_SIZE] = "";
    struct ask ask;
    enum exits outcome;
    api_fill(api, &ask, "GET", "/v1/identities?login=", str_of(login));
    if (api_wait(api, &ask) && api_has_code(api, &ask, "second_factor_required")) {
        ask_fini(&ask);
        outcome = sign_in_to_enrol(api, login, uuid);
    } else {
        outcome = exchange_finish(api, &ask, &identity);
        (void)str_copy(value_member_text(identity, "uuid"), uuid, sizeof uuid);
    }
    (void)snprintf(path, PATH_SIZE, "/v1/identities/%s/credentials", uuid);
    return outcome;
}

static enum exits add_totp(struct api *api) {
    struct args_password code = {.line = !isatty(STDIN_FILENO)};
    char path[PATH_SIZE];
    const struct value *response = NULL;
    enum exits outcome = find_path_to_enrol(api, path);
    if (outcome == EXIT_DONE)
        outcome = exchange_write(api, "POST", "/v1/challenges", "", "{\"kind\":\"totp\"}", &response);
    if (outcome == EXIT_DONE) outcome = show_seed(api, response);
    if (outcome == EXIT_DONE && !code_settle(&code, "code from the app: ")) outcome = EXIT_USAGE;
    if (outcome == EXIT_DONE) {
        struct buf body = {0};
        struct json_writer json = json_begin(&body);
        json_put_text(&json, "kind", "totp");
        json_put_str(&json, "challenge", value_member_text(response, "challenge"));
        json_put_text(&json, "code", code.text.data);
        outcome = exchange_write_json(api, "POST", path, &json, &response);
    }
    buf_wipe(&code.text);
    // From now on, a request with the password alone would count as a failed login.
    if (outcome == EXIT_DONE && !api->has_session) buf_wipe(&api->authorization);
    return outcome == EXIT_DONE ? print_recovery_codes(api, response) : outcome;
}

static enum exits renew_recovery_codes(struct api *api) {
    char path[PATH_SIZE];
    const struct value *response = NULL;
    enum exits outcome = find_path(api, "", path);
    if (outcome == EXIT_DONE)
        outcome = exchange_write(api, "POST", path, "", "{\"kind\":\"recovery_codes\"}", &response);
    return outcome == EXIT_DONE ? print_recovery_codes(api, response) : outcome;
}

static bool check_id(const struct args *args) {
    struct uuid id;
    if (uuid_parse(str_of(args->words[1]), &id)) return true;
    say("the ID must be a UUID from: herald credential list LOGIN");
    return false;
}

static enum exits remove_one(struct api *api) {
    const char *id = api->args->words[1];
    char path[PATH_SIZE];
    enum exits outcome = find_path(api, "/", path);
    if (outcome == EXIT_DONE) outcome = exchange_write(api, "DELETE", path, id, NULL, NULL);
    return outcome == EXIT_DONE ? output_done(api->args, "removed", id) : outcome;
}

static enum exits reset(struct api *api) {
    char path[PATH_SIZE];
    enum exits outcome = find_path(api, "", path);
    if (outcome == EXIT_DONE) outcome = exchange_write(api, "DELETE", path, "", NULL, NULL);
    if (outcome != EXIT_DONE) return outcome;
    return output_sentence(api->args, "reset", "reset the second factors of ", str_of(api->args->words[0]),
                           "");
}

// --- the command ------------------------------------------------------------------------------------------

static enum exits credential_run(struct args *args) {
    if (!text_is_utf8(str_of(args->words[args->word_count - 1]))) {
        say("the login and the label must be UTF-8");
        return EXIT_USAGE;
    }
    return exchange_run(args, CREDENTIALS_REQUIRED, args->subcommand->action);
}

// The key is parsed first, so that a wrong file is neither sent nor costs the user a password prompt and a code.
static enum exits run_add(struct args *args) {
    const char *path = args_listed(args, CLI_OPTION_ssh_key);
    struct buf key = {0};
    struct err err;
    if (path != NULL && read_ssh_key(path, &key, &err) != 0) {
        say("--ssh-key: %s", err.text);
        return EXIT_USAGE;
    }
    args->ssh_key = buf_str(&key);
    enum exits outcome = credential_run(args);
    buf_free(&key);
    return outcome;
}

#define NEEDS_OWNER "Run it on the server, or use the user's password or an admin's credentials."

static const struct cli_row subcommands[] = {
    {"list", "LOGIN", 1, 1, "list a user's second factors, app passwords and SSH keys", .action = list,
     .more = NEEDS_OWNER, .example = "alice"},
    {"add", "LOGIN LABEL", 2, 2, "create an app password, or add an SSH key", .action = add, .run = run_add,
     .needs = FOR_OWNER, .options = "--short --app --ssh-key", .check = check_add,
     .more = "An app password is shown only once, and works for messaging, HTTP Basic and LDAP.\n"
             "With --app, it works only at that application, which needs --app-passwords or --unix.\n"
             "Only the user can run this command.",
     .manual = "An app password cannot change the account.", .example = "alice phone"},
    {"remove", "LOGIN ID", 2, 2, "remove a second factor, an app password or an SSH key",
     .action = remove_one, .check = check_id, .more = "herald credential list shows the IDs.\n" NEEDS_OWNER,
     .example = "alice 9b2e4d6f-1a3c-4870-8d5e-2f7a0c9b4e61"},
    {"reset", "LOGIN", 1, 1, "remove all of a user's second factors", .action = reset,
     .more = "This removes the authenticator app, recovery codes and passkeys, "
             "and signs the user out.\n" NEEDS_OWNER,
     .example = "bob"},
    {"totp", "LOGIN", 1, 1, "set up an authenticator app", .action = add_totp, .needs = FOR_OWNER,
     .more = "The command shows a QR code, asks for the app's code, and prints ten recovery codes.\n"
             "Only the user can run it.",
     .manual =
         "Without a terminal, the command prints the otpauth URI and reads the code from standard input.",
     .example = "alice"},
    {"recovery-codes", "LOGIN", 1, 1, "replace a user's recovery codes", .action = renew_recovery_codes,
     .needs = FOR_OWNER, .more = "Only the user can run this command.",
     .manual = "The command prints the new codes.", .example = "alice"},
    {0},
};

const struct cli_row credential_command = {
    .name = "credential",
    .words = "SUBCOMMAND",
    .does = "manage a user's second factors, app passwords and SSH keys",
    .section = CLI_ADMINISTRATION,
    .needs = FOR_OWNER_OR_ADMIN,
    .run = credential_run,
    .subcommands = subcommands,
    .more = "Only the user can add credentials. An admin can list and remove them.",
    .manual = "Second factors are an authenticator app and passkeys. An admin token cannot manage an admin's "
              "credentials.",
};
