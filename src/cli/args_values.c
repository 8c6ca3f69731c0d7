// Checks the value of each option, and stores it in struct args.
#include "cli/args_walk.h"

#include "base/base64.h"
#include "base/boolean.h"
#include "base/clock.h"
#include "base/quantity.h"
#include "base/secret.h"
#include "base/time_text.h"
#include "wire/change.h"

#include <assert.h>
#include <string.h>
#include <strings.h>

#define CLOCK_SKEW_MS 60000 // The printed time of a message comes from the server's clock.

static int keep(struct buf *to, struct str secret) {
    buf_wipe(to);
    if (buf_reserve(to, secret.len + 1)) return -1;
    buf_append_str(to, secret);
    return buf_append(to, "", 1);
}

int args_set_secret(struct args *args, struct str secret) {
    if (keep(&args->secret, secret)) return -1;
    args->has_secret = true;
    return 0;
}

bool args_has_password(const struct args_password *password) {
    return password->given || password->ask || password->line || password->file;
}

int args_set_password(struct args_password *password, struct str text) {
    if (keep(&password->text, text)) return -1;
    password->given = true;
    return 0;
}

static int take_number(struct walk *walk, const char *name, const char *value, uint64_t *number) {
    if (text_parse_u64(str_of(value), number) && *number > 0) return 0;
    return args_refuse(walk, name, "needs a positive integer, such as 10");
}

static int take_time(struct walk *walk, const char *value) {
    if (quantity_parse_duration_within(str_of(value), 1, INT32_MAX, &walk->args->timeout_ms)) return 0;
    return args_refuse(walk, "--timeout", "needs a duration of at most 24d, such as 500ms, 30s or 5m%s",
                       quantity_duration_hint(str_of(value)));
}

// An ID is a time in microseconds. A shorter number is more likely a duration without its unit.
bool args_is_room_position(const char *text) {
    uint64_t id;
    if (str_equal_text(str_of(text), "start")) return true;
    return text_parse_u64(str_of(text), &id) && id >= UINT64_C(1000000000000000) && id <= INT64_MAX;
}

// Checks the outline of a cursor (stream/ring/cursor.h): the byte 1, entries of at least 6 bytes, and 2 more bytes.
static bool is_cursor(const char *text) {
    struct buf raw = {0};
    bool fits = base64url_decode((struct str){text, strcspn(text, ".")}, &raw) == 0 &&
                (raw.len == 3 || raw.len >= 9) && raw.data[0] == 1;
    buf_free(&raw);
    return fits;
}

// The server would read a time without a zone as UTC, so it gets the time with a zone.
static int take_since_time(struct walk *walk, const char *value) {
    static char utc[CLOCK_RFC3339_SIZE];
    int64_t now_ms = clock_wall_ms(), since_ms;
    struct time_text time;
    struct err err;
    if (time_text_parse(str_of(value), &time, &err) != 0 ||
        time_text_local(&time, now_ms, &since_ms, &err) != 0)
        return args_refuse(walk, "--since", "%s", err.text);
    if (!time.has_date && since_ms > now_ms + CLOCK_SKEW_MS)
        return args_refuse(walk, "--since",
                           "this time is later today; add the date, as in '2027-07-31 17:00'");
    clock_rfc3339(since_ms, utc);
    walk->args->since = utc;
    return 0;
}

static int take_since(struct walk *walk, const char *value) {
    static char spelling[QUANTITY_TEXT_SIZE];
    uint64_t ago_ms;
    walk->args->since = value;
    if (args_is_room_position(value) || is_cursor(value)) return 0;
    if (time_text_is_meant(str_of(value))) return take_since_time(walk, value);
    if (quantity_parse_duration_within(str_of(value), 1, INT64_MAX, &ago_ms)) {
        walk->args->since = quantity_spell_duration(ago_ms, spelling);
        return 0;
    }
    return args_refuse(
        walk, "--since",
        "needs a duration, such as 30s, 5m or 2h, a date or time, such as 2027-07-31 or 17:00, a "
        "message ID, a cursor or start%s",
        quantity_duration_hint(str_of(value)));
}

// Parses the value of --to. `follow` and `chat` do not accept a UUID, because they filter messages by the
// name of their group.
static int take_room(struct walk *walk, const char *value) {
    struct login name;
    struct uuid uuid;
    walk->args->to = value;
    if (strcmp(value, GENERAL_ALIAS) == 0) return 0;
    if ((walk->args->command == CLI_follow || walk->args->command == CLI_chat) &&
        uuid_parse(str_of(value), &uuid))
        return args_refuse(walk, "--to", "needs the group's name here, not its UUID");
    return group_name_parse(str_of(value), &name, NULL)
               ? args_refuse(walk, "--to", "needs a group's name, such as 7b")
               : 0;
}

static int take_port(struct walk *walk, const char *name, const char *value, const char **text) {
    uint64_t port;
    *text = value;
    if (text_parse_u64(str_of(value), &port) && port > 0 && port <= 65535) return 0;
    return args_refuse(walk, name, "needs a port number from 1 to 65535");
}

static int take_fingerprint(struct walk *walk, const char *value) {
    walk->args->fingerprint = value;
    walk->args->tls = true;
    if (strlen(value) == HTTP_KEY_SIZE - 1 && strncmp(value, "SHA256:", 7) == 0) return 0;
    return args_refuse(walk, "--tls-fingerprint",
                       "needs the fingerprint that heraldd prints at startup: SHA256: and 44 characters");
}

// Stores the password option of a messaging command. `--secret=-` gives the literal password "-".
static int take_secret(struct walk *walk, const char *name, char *value) {
    struct args *args = walk->args;
    bool literal = strcmp(name, "--secret") == 0 && value != walk->at[-1];
    args->secret_option = name;
    args->ask_secret = !value;
    args->secret_on_stdin = value && !literal && strcmp(value, "-") == 0;
    if (args->ask_secret || args->secret_on_stdin) return 0;
    int status = args_set_secret(args, str_of(value));
    if (!value[0]) return args_refuse(walk, name, "must not be empty; omit the value to be prompted for it");
    secret_wipe(value, strlen(value)); // argv is visible in ps
    walk->suspect = walk->at;
    return status ? args_refuse(walk, name, "out of memory") : 0;
}

static int take_password(struct walk *walk, const char *name, char *value, struct args_password *password) {
    if (args_has_password(password)) return args_refuse(walk, name, "can be given only once");
    if (!value) {
        password->ask = true;
        return 0;
    }
    if (!value[0]) return args_refuse(walk, name, "must not be empty; omit the value to be prompted for it");
    if (strcmp(value, "-") == 0) {
        password->line = true;
        return 0;
    }
    int status = args_set_password(password, str_of(value));
    secret_wipe(value, strlen(value)); // argv is visible in ps
    walk->suspect = walk->at;
    return status ? args_refuse(walk, name, "out of memory") : 0;
}

static int take_password_file(struct walk *walk, const char *name, const char *value,
                              struct args_password *password) {
    if (args_has_password(password)) return args_refuse(walk, name, "only one password can be given");
    password->file = value;
    return 0;
}

static int take_own_password_file(struct walk *walk, const char *name, const char *value) {
    struct args *args = walk->args;
    if (!cli_in_stream(args->command)) return take_password_file(walk, name, value, &args->password);
    args->secret_file = value;
    args->secret_file_option = name;
    return 0;
}

static int take_format(struct walk *walk, const char *value) {
    bool imports = walk->args->command == CLI_import;
    walk->args->format = strcmp(value, "csv") == 0               ? LIST_CSV
                         : strcmp(value, "jsonl") == 0           ? LIST_JSON
                         : imports && strcmp(value, "ldif") == 0 ? LIST_LDIF
                         : imports && strcmp(value, "yaml") == 0 ? LIST_YAML
                                                                 : LIST_ANY;
    return walk->args->format
               ? 0
               : args_refuse(walk, "--format",
                             imports ? "needs csv or jsonl, or ldif or yaml" : "needs csv or jsonl");
}

static int take_columns(struct walk *walk, const char *value) {
    struct err err;
    walk->args->columns = value;
    walk->args->chosen = (struct columns_choice){0};
    return columns_choose(value, &walk->args->chosen, &err) ? args_refuse(walk, "--columns", "%s", err.text)
                                                            : 0;
}

static int take_expected(struct walk *walk, const char *value) {
    walk->args->expects = true;
    if (text_parse_u64(str_of(value), &walk->args->expected)) return 0;
    return args_refuse(walk, "--expect", "needs a version number, as shown by settings get --json");
}

static int add_server(struct walk *walk, struct str server) {
    struct args *args = walk->args;
    if (args->server_count == ARGS_SERVERS)
        return args_refuse(walk, "--server", "at most %d servers are allowed", ARGS_SERVERS);
    if (!str_copy(server, args->servers[args->server_count], sizeof args->servers[0]))
        return args_refuse(walk, "--server", "the address is too long");
    args->server_count++;
    return 0;
}

static int add_servers(struct walk *walk, const char *value) {
    for (const char *from = value;; from++) {
        size_t len = strcspn(from, ", ");
        if (len > 0 && add_server(walk, (struct str){from, len})) return -1;
        from += len;
        if (!*from) break;
    }
    if (walk->args->server_count > 0) return 0;
    return args_refuse(walk, "--server", "needs a server address, such as 127.0.0.1:%s",
                       cli_in_http(walk->args->command) ? "3781" : "3780");
}

static int take_choice(struct walk *walk, const char *name, const char *value, const char **choice) {
    enum boolean meaning = boolean_parse(str_of(value));
    // Either of these two words would mean its opposite after --disabled.
    bool misleads = choice == &walk->args->disabled &&
                    (strcasecmp(value, "enabled") == 0 || strcasecmp(value, "disabled") == 0);
    if (meaning == BOOLEAN_INVALID || misleads) return args_refuse(walk, name, "must be yes or no");
    *choice = meaning == BOOLEAN_YES ? "true" : "false";
    return 0;
}

static int take_listed(struct walk *walk, enum cli_option option, const char *name, const char *value) {
    struct args *args = walk->args;
    if (args->listed_count == ARGS_LISTED)
        return args_refuse(walk, name, "at most %d options are allowed", ARGS_LISTED);
    if (!text_is_utf8(str_of(value))) return args_refuse(walk, name, "must be UTF-8");
    args->listed[args->listed_count].option = option;
    args->listed[args->listed_count].words_before = walk->word_count;
    args->listed[args->listed_count++].value = value ? value : "";
    return 0;
}

const char *args_listed(const struct args *args, enum cli_option option) {
    for (size_t i = args->listed_count; i > 0; i--)
        if (args->listed[i - 1].option == option) return args->listed[i - 1].value;
    return NULL;
}

size_t args_count(const struct args *args, enum cli_option option) {
    size_t count = 0;
    for (size_t i = 0; i < args->listed_count; i++) count += args->listed[i].option == option;
    return count;
}

static int apply_import_export(struct walk *walk, enum cli_option option, const char *value) {
    struct args *args = walk->args;
    switch (option) {
    case CLI_OPTION_email_verified:
        return take_choice(walk, "--email-verified", value, &args->email_verified);
    case CLI_OPTION_dry_run: args->dry_run = true; return 0;
    case CLI_OPTION_update: args->update = true; return 0;
    case CLI_OPTION_replace_groups: args->update = args->replace_groups = true; return 0;
    case CLI_OPTION_allow_self_registered: args->allow_self_registered = true; return 0;
    case CLI_OPTION_disable_missing: args->disable_missing = true; return 0;
    case CLI_OPTION_passwords: args->passwords = value; return 0;
    case CLI_OPTION_format: return take_format(walk, value);
    case CLI_OPTION_encoding: args->encoding = value; return 0;
    case CLI_OPTION_columns: return take_columns(walk, value);
    case CLI_OPTION_table: args->columns = value; return 0;
    case CLI_OPTION_with_secrets: args->with_secrets = true; return 0;
    case CLI_OPTION_with_settings: args->with_settings = true; return 0;
    default: break;
    }
    assert(false);
    return -1;
}

// Only a password or a code has an optional value, so only this function gets NULL.
static int apply_optional(struct walk *walk, enum cli_option option, const char *name, char *value) {
    struct args *args = walk->args;
    switch (option) {
    case CLI_OPTION_stream_password:
    case CLI_OPTION_secret: return take_secret(walk, name, value);
    case CLI_OPTION_http_secret:
    case CLI_OPTION_password: return take_password(walk, name, value, &args->password);
    case CLI_OPTION_code: return take_password(walk, name, value, &args->code);
    case CLI_OPTION_new_password: return take_password(walk, name, value, &args->new_password);
    default: break;
    }
    assert(false);
    return -1;
}

// The value of a flag is "".
static int apply(struct walk *walk, enum cli_option option, const char *name, const char *value) {
    struct args *args = walk->args;
    switch (option) {
    case CLI_OPTION_server:
    case CLI_OPTION_url: return add_servers(walk, value);
    case CLI_OPTION_remote_host: args->host = value; return 0;
    case CLI_OPTION_remote_port: return take_port(walk, name, value, &args->port);
    case CLI_OPTION_stream_port:
    case CLI_OPTION_numport: return take_port(walk, name, value, &args->numport);
    case CLI_OPTION_tls: args->tls = true; return 0;
    case CLI_OPTION_plaintext: args->plaintext = true; return 0;
    case CLI_OPTION_fingerprint: return take_fingerprint(walk, value);
    case CLI_OPTION_discover: args->discover = true; return 0;
    case CLI_OPTION_ca:
    case CLI_OPTION_authority: args->ca = value; return 0;
    case CLI_OPTION_user:
    case CLI_OPTION_asker: args->named_user = value; return 0;
    case CLI_OPTION_secret_file:
    case CLI_OPTION_password_file: return take_own_password_file(walk, name, value);
    case CLI_OPTION_new_password_file: return take_password_file(walk, name, value, &args->new_password);
    case CLI_OPTION_login: args->login = value; return 0;
    case CLI_OPTION_name: args->name = value; return 0;
    case CLI_OPTION_email: args->email = value; return 0;
    case CLI_OPTION_disabled: return take_choice(walk, name, value, &args->disabled);
    case CLI_OPTION_is_admin: return take_choice(walk, name, value, &args->is_admin);
    case CLI_OPTION_is_guest: return take_choice(walk, name, value, &args->is_guest);
    case CLI_OPTION_token_file: args->token_file = value; return 0;
    case CLI_OPTION_data:
        args->data = value;
        return value[0] ? 0 : args_refuse(walk, name, "needs a directory");
    case CLI_OPTION_save: args->save = true; return 0;
    case CLI_OPTION_with_key: args->with_key = true; return 0;
    case CLI_OPTION_without_files: args->without_files = true; return 0;
    case CLI_OPTION_exact: args->exact = true; return 0;
    case CLI_OPTION_once: args->once = true; return 0;
    case CLI_OPTION_both_ways: args->both_ways = true; return 0;
    case CLI_OPTION_exec: args->exec = value; return 0;
    case CLI_OPTION_yes:
    case CLI_OPTION_sure: args->yes = true; return 0;
    case CLI_OPTION_timeout:
    case CLI_OPTION_deadline:
    case CLI_OPTION_wait:
    case CLI_OPTION_patience: return take_time(walk, value);
    case CLI_OPTION_forget: args->forget = true; return 0;
    case CLI_OPTION_json: args->json = true; return 0;
    case CLI_OPTION_file:
    case CLI_OPTION_value_file: args->file = value; return 0;
    case CLI_OPTION_expect: return take_expected(walk, value);
    case CLI_OPTION_raw: args->raw = true; return 0;
    case CLI_OPTION_stored_to:
    case CLI_OPTION_to: return take_room(walk, value);
    case CLI_OPTION_with:
        args->with = value;
        return value[0] ? 0 : args_refuse(walk, name, "needs a user's login");
    case CLI_OPTION_since: return take_since(walk, value);
    case CLI_OPTION_cursor_file: args->cursor_file = value; return 0;
    case CLI_OPTION_count: return take_number(walk, name, value, &args->count);
    case CLI_OPTION_help: args->help = true; return 0;
    case CLI_OPTION_version: args->version = true; return 0;
    default: return apply_import_export(walk, option, value);
    }
}

bool args_takes_room(enum cli_option option) {
    return option == CLI_OPTION_to || option == CLI_OPTION_stored_to || option == CLI_OPTION_webhook_to ||
           option == CLI_OPTION_app_room || option == CLI_OPTION_group_room;
}

// These options choose a destination, or whom a command affects, so a later value must not replace an earlier one.
static bool is_single(enum cli_option option) {
    switch (option) {
    case CLI_OPTION_to:
    case CLI_OPTION_stored_to:
    case CLI_OPTION_with:
    case CLI_OPTION_thread:
    case CLI_OPTION_as:
    case CLI_OPTION_by:
    case CLI_OPTION_search:
    case CLI_OPTION_webhook_to:
    case CLI_OPTION_webhook_as:
    case CLI_OPTION_webhook_url:
    case CLI_OPTION_unix_group:
    case CLI_OPTION_remote_host:
    case CLI_OPTION_remote_port:
    case CLI_OPTION_numport:
    case CLI_OPTION_stream_port:
    case CLI_OPTION_data:
    case CLI_OPTION_expires:
    case CLI_OPTION_signup_expires: return true;
    default: return false;
    }
}

int args_take_value(struct walk *walk, enum cli_option option, const char *name, char *value) {
    if (walk->taken[option] && is_single(option))
        return args_refuse(walk, name, "can be given only once; choose one of the values");
    walk->taken[option] = true;
    if ((option >= CLI_OPTION_redirect && option <= CLI_OPTION_ttl) || option == CLI_OPTION_first_name ||
        option == CLI_OPTION_last_name)
        return take_listed(walk, option, name, value);
    if (cli_option(option)->value == CLI_VALUE_MAYBE) return apply_optional(walk, option, name, value);
    return apply(walk, option, name, value ? value : "");
}
