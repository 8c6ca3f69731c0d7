// Parses argv, one argument at a time, against the tables in cli/commands.h and cli/options.h.
//
//   herald -u alice post --server a:1 hello world
//          └option─┘ └command        └─ words ──┘   options can appear anywhere before `--`
#include "cli/args.h"

#include "base/boolean.h"
#include "base/clock.h"
#include "base/nearest.h"
#include "base/quantity.h"
#include "base/secret.h"
#include "cli/habits.h"
#include "cli/spelling.h"
#include "net/http_client.h"
#include "render/plain.h"
#include "wire/change.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

// The parser's state while it walks through argv.
struct walk {
    struct args *args;
    struct err *err;
    char **at, **end;
    char **words; // positional arguments, collected in place from argv + 1
    size_t word_count;
    size_t safe_words; // the number of words before any password, which an error message may print
    bool named;        // the command name has been seen
    bool only_words;   // after `--`
    char **suspect;    // the argument after a password; never printed, as it may be part of the password
    const char *host, *port, *numport;
};

static bool is_suspect(const struct walk *walk) {
    return walk->suspect && walk->suspect == walk->at - 1;
}

// Sets the error to "WHAT: message", with control characters in WHAT escaped.
__attribute__((format(printf, 3, 4))) static int wrong(struct walk *walk, const char *what,
                                                       const char *format, ...) {
    struct buf plain = {0};
    char sentence[200];
    va_list list;
    va_start(list, format);
    vsnprintf(sentence, sizeof sentence, format, list);
    va_end(list);
    int cut = plain_append(&plain, str_of(what)) == 0 ? (int)plain_fit(buf_str(&plain), 40) : 0;
    err_set(walk->err, ERR_INVALID, "%.*s: %s", cut, plain.data ? plain.data : "", sentence);
    buf_free(&plain);
    return -1;
}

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

// --- options --------------------------------------------------------------------------------------------

static bool lacks_subcommand(const struct args *args) {
    return !args->subcommand && subcommand_next(args->noun, NULL);
}

// Returns true also while the subcommand is unknown.
static bool may_apply(const struct args *args, enum cli_option option) {
    return lacks_subcommand(args) || subcommand_accepts(args->noun, args->subcommand, option);
}

static int unknown_option(struct walk *walk, struct str typed) {
    char name[NEAREST_MAX];
    const char *meant = NULL;
    str_copy(is_suspect(walk) ? STR("the argument after the password") : typed, name, sizeof name);
    struct nearest nearest = nearest_to(typed);
    enum cli_command other; // if the option is a command's alias, it is not a typo
    bool mistyped = !spelling_find_command(typed, true, &other);
    for (unsigned i = 0; i < CLI_OPTION_COUNT && mistyped; i++) {
        const char *form = cli_option((enum cli_option)i)->long_form;
        bool fits = walk->args->noun == CLI_course || may_apply(walk->args, i);
        if (form && fits && nearest_offer(&nearest, form)) meant = form;
    }
    bool value = walk->args->command == CLI_settings && walk->word_count == 2;
    const char *cure = walk->args->command == CLI_post ? "put -- before a message that starts with -"
                       : value                         ? "put -- before a value that starts with -"
                                                       : NULL;
    if (meant && cure) return wrong(walk, name, "unknown option; did you mean %s? Otherwise %s", meant, cure);
    if (meant) return wrong(walk, name, "unknown option; did you mean %s?", meant);
    if (cure) return wrong(walk, name, "unknown option; %s", cure);
    char command[SUBCOMMAND_NAME_SIZE];
    enum cli_command noun = walk->args->noun;
    subcommand_full_name(noun, subcommand_find(noun, walk->words, walk->word_count), command);
    return wrong(walk, name, "unknown option; herald help %s lists the options",
                 command[0] ? command : "options");
}

static int take_number(struct walk *walk, const char *name, const char *value, uint64_t *number) {
    if (text_parse_u64(str_of(value), number) && *number > 0) return 0;
    return wrong(walk, name, "needs a positive integer, such as 10");
}

static int take_time(struct walk *walk, const char *value) {
    uint64_t *time = &walk->args->timeout_ms;
    bool bare = text_parse_u64(str_of(value), time);
    if (!(bare || quantity_parse_duration(str_of(value), time)) || *time == 0 || *time > INT32_MAX)
        return wrong(walk, "--timeout", "needs a duration of at most 24d, such as 500ms, 30s or 5m");
    if (bare) say("warning: --timeout %s means %sms; add a unit, as in %ss", value, value, value);
    return 0;
}

// An ID is a time in microseconds. A shorter number is more likely a duration without its unit.
bool args_is_room_position(const char *text) {
    uint64_t id;
    if (str_equal_text(str_of(text), "start")) return true;
    return text_parse_u64(str_of(text), &id) && id >= UINT64_C(1000000000000000) && id <= INT64_MAX;
}

// Checks the value of --since, which the server interprets. A cursor is recognized by its prefix.
static int take_since(struct walk *walk, const char *value) {
    static char spelling[QUANTITY_TEXT_SIZE];
    uint64_t time;
    walk->args->since = quantity_respell_duration(value, spelling);
    if (args_is_room_position(value)) return 0;
    if (value[0] == 'A' || (quantity_parse_duration(str_of(value), &time) && time > 0)) return 0;
    if (strchr(value, '-') != NULL && clock_parse_since(str_of(value), 0, &time)) return 0;
    return wrong(walk, "--since",
                 "needs a duration, such as 30s, 5m or 2h, a date, a message ID, a cursor or start");
}

// Parses the value of --to. `follow` and `chat` do not accept a UUID, because they filter messages by the
// name of their group.
static int take_room(struct walk *walk, const char *value) {
    struct login name;
    struct uuid uuid;
    if (walk->args->to) say("--to is given more than once; only the last room is used");
    walk->args->to = value;
    if (strcmp(value, GENERAL_ALIAS) == 0) return 0;
    if ((walk->args->command == CLI_follow || walk->args->command == CLI_chat) &&
        uuid_parse(str_of(value), &uuid))
        return wrong(walk, "--to", "needs the group's name here, not its UUID");
    return group_name_parse(str_of(value), &name, NULL)
               ? wrong(walk, "--to", "needs a group's name, such as 7b")
               : 0;
}

static int take_port(struct walk *walk, const char *name, const char *value, const char **text) {
    uint64_t port;
    *text = value;
    if (text_parse_u64(str_of(value), &port) && port > 0 && port <= 65535) return 0;
    return wrong(walk, name, "needs a port number from 1 to 65535");
}

static int take_fingerprint(struct walk *walk, const char *value) {
    walk->args->fingerprint = value;
    walk->args->tls = true;
    if (strlen(value) == HTTP_KEY_SIZE - 1 && strncmp(value, "SHA256:", 7) == 0) return 0;
    return wrong(walk, "--tls-fingerprint",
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
    if (!value[0]) return wrong(walk, name, "must not be empty; omit the value to be prompted for it");
    secret_wipe(value, strlen(value)); // argv is visible in ps
    walk->suspect = walk->at;
    return status ? wrong(walk, name, "out of memory") : 0;
}

static int take_password(struct walk *walk, const char *name, char *value, struct args_password *password) {
    if (args_has_password(password)) return wrong(walk, name, "can be given only once");
    if (!value) {
        password->ask = true;
        return 0;
    }
    if (!value[0]) return wrong(walk, name, "must not be empty; omit the value to be prompted for it");
    if (strcmp(value, "-") == 0) {
        password->line = true;
        return 0;
    }
    int status = args_set_password(password, str_of(value));
    secret_wipe(value, strlen(value)); // argv is visible in ps
    walk->suspect = walk->at;
    return status ? wrong(walk, name, "out of memory") : 0;
}

static int take_password_file(struct walk *walk, const char *name, const char *value,
                              struct args_password *password) {
    if (args_has_password(password)) return wrong(walk, name, "only one password can be given");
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
    return walk->args->format ? 0
                              : wrong(walk, "--format",
                                      imports ? "needs csv or jsonl, or ldif or yaml" : "needs csv or jsonl");
}

static int take_columns(struct walk *walk, const char *value) {
    struct err err;
    walk->args->columns = value;
    walk->args->chosen = (struct columns_choice){0};
    return columns_choose(value, &walk->args->chosen, &err) ? wrong(walk, "--columns", "%s", err.text) : 0;
}

static int take_expected(struct walk *walk, const char *value) {
    walk->args->expects = true;
    if (text_parse_u64(str_of(value), &walk->args->expected)) return 0;
    return wrong(walk, "--expect", "needs a version number, as shown by settings get --json");
}

static int add_server(struct walk *walk, struct str server) {
    struct args *args = walk->args;
    if (args->server_count == ARGS_SERVERS)
        return wrong(walk, "--server", "at most %d servers are allowed", ARGS_SERVERS);
    if (!str_copy(server, args->servers[args->server_count], sizeof args->servers[0]))
        return wrong(walk, "--server", "the address is too long");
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
    return wrong(walk, "--server", "needs a server address, such as 127.0.0.1:%s",
                 cli_in_http(walk->args->command) ? "3781" : "3780");
}

static int take_choice(struct walk *walk, const char *name, const char *value, const char **choice) {
    enum boolean meaning = boolean_parse(str_of(value));
    // Either of these two words would mean its opposite after --disabled.
    bool misleads = choice == &walk->args->disabled &&
                    (strcasecmp(value, "enabled") == 0 || strcasecmp(value, "disabled") == 0);
    if (meaning == BOOLEAN_INVALID || misleads) return wrong(walk, name, "must be yes or no");
    *choice = meaning == BOOLEAN_YES ? "true" : "false";
    return 0;
}

static int take_listed(struct walk *walk, enum cli_option option, const char *name, const char *value) {
    struct args *args = walk->args;
    if (args->listed_count == ARGS_LISTED)
        return wrong(walk, name, "at most %d options are allowed", ARGS_LISTED);
    if (!text_is_utf8(str_of(value))) return wrong(walk, name, "must be UTF-8");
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
    case CLI_OPTION_enable_listed: args->update = args->enable_listed = true; return 0;
    case CLI_OPTION_allow_self_registered: args->allow_self_registered = true; return 0;
    case CLI_OPTION_reassign: args->update = args->reassign = true; return 0;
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
    case CLI_OPTION_remote_host: walk->host = value; return 0;
    case CLI_OPTION_remote_port: return take_port(walk, name, value, &walk->port);
    case CLI_OPTION_stream_port:
    case CLI_OPTION_numport: return take_port(walk, name, value, &walk->numport);
    case CLI_OPTION_tls: args->tls = true; return 0;
    case CLI_OPTION_fingerprint: return take_fingerprint(walk, value);
    case CLI_OPTION_discover: args->discover = true; return 0;
    case CLI_OPTION_ca:
    case CLI_OPTION_authority: args->ca = value; return 0;
    case CLI_OPTION_user:
    case CLI_OPTION_asker: args->user = value; return 0;
    case CLI_OPTION_secret_file:
    case CLI_OPTION_password_file: return take_own_password_file(walk, name, value);
    case CLI_OPTION_new_password_file: return take_password_file(walk, name, value, &args->new_password);
    case CLI_OPTION_login: args->login = value; return 0;
    case CLI_OPTION_name: args->name = value; return 0;
    case CLI_OPTION_email: args->email = value; return 0;
    case CLI_OPTION_disabled: return take_choice(walk, name, value, &args->disabled);
    case CLI_OPTION_is_admin: return take_choice(walk, name, value, &args->is_admin);
    case CLI_OPTION_token_file: args->token_file = value; return 0;
    case CLI_OPTION_data: args->data = value; return 0;
    case CLI_OPTION_save: args->save = true; return 0;
    case CLI_OPTION_with_key: args->with_key = true; return 0;
    case CLI_OPTION_without_files: args->without_files = true; return 0;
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
        if (args->with) say("--with is given more than once; only the last user is used");
        args->with = value;
        return value[0] ? 0 : wrong(walk, name, "needs a user's login");
    case CLI_OPTION_since: return take_since(walk, value);
    case CLI_OPTION_cursor_file: args->cursor_file = value; return 0;
    case CLI_OPTION_count: return take_number(walk, name, value, &args->count);
    case CLI_OPTION_help: args->help = true; return 0;
    case CLI_OPTION_version: args->version = true; return 0;
    default: return apply_import_export(walk, option, value);
    }
}

// Parses one option. `given` records how each option was spelled, so that the options can be checked once the
// command is known.
static int take_option(struct walk *walk, char *argument, const char **given) {
    char *equals = strncmp(argument, "--", 2) == 0 ? strchr(argument, '=') : NULL;
    struct str typed = {argument, equals ? (size_t)(equals - argument) : strlen(argument)};
    const struct cli_row *command = cli_command(walk->args->noun);
    enum cli_option option;
    if (!walk->named && spelling_is_form(typed, command->long_form, command->short_form)) {
        walk->named = true;
        return 0;
    }
    if (!spelling_find_option(typed, walk->args->command, &option)) return unknown_option(walk, typed);
    const struct cli_option_row *row = cli_option(option);
    const char *name = row->long_form ? row->long_form : row->short_form;
    assert(name);
    char *value = equals ? equals + 1 : NULL;
    given[option] = row->short_form && str_equal_text(typed, row->short_form) ? row->short_form : name;
    if (row->value == CLI_VALUE_NONE && value) return wrong(walk, name, "takes no value");
    if (row->value != CLI_VALUE_NONE && !value && walk->at < walk->end &&
        spelling_is_value(walk->args->command, option, *walk->at))
        value = *walk->at++;
    if (row->value == CLI_VALUE_ONE && !value)
        return wrong(walk, name, "needs a value: %s %s", name, row->word);
    if (option == CLI_OPTION_numport) walk->args->short_port = given[option] == name ? NULL : value;
    if ((option >= CLI_OPTION_redirect && option <= CLI_OPTION_ttl) || option == CLI_OPTION_first_name ||
        option == CLI_OPTION_last_name)
        return take_listed(walk, option, name, value);
    if (row->value == CLI_VALUE_MAYBE) return apply_optional(walk, option, name, value);
    return apply(walk, option, name, value ? value : "");
}

// --- positional arguments ---------------------------------------------------------------------------------

static int take_command(struct walk *walk, const char *word) {
    const char *meant = NULL;
    struct nearest nearest = nearest_to(str_of(word));
    if (strcmp(word, cli_command(walk->args->noun)->name) == 0) {
        walk->named = true;
        return 0;
    }
    for (unsigned i = 0; i < CLI_course; i++) {
        const char *name = cli_command((enum cli_command)i)->name;
        if (nearest_offer(&nearest, name)) meant = name;
    }
    if (is_suspect(walk)) return wrong(walk, "the argument after the password", "unknown command");
    const char *line = habit_of(str_of(word));
    if (line) return wrong(walk, word, "unknown command; try: %s", line);
    if (meant) return wrong(walk, word, "unknown command; did you mean %s?", meant);
    return wrong(walk, word, "unknown command; herald --help lists the commands");
}

static int take_word(struct walk *walk, char *word) {
    if (!walk->named) return take_command(walk, word);
    walk->words[walk->word_count++] = word;
    if (!walk->suspect) walk->safe_words++;
    return 0;
}

static int check_count(struct walk *walk) {
    const struct args *args = walk->args;
    const struct cli_row *sub = args->subcommand, *row = sub ? sub : cli_command(args->noun);
    const struct cli_row *other = sub ? subcommand_counterpart(args->noun, sub) : NULL;
    const char *form = row->words;
    char name[SUBCOMMAND_NAME_SIZE], instead[120] = "";
    subcommand_full_name(args->noun, sub, name);
    if (!sub && row->most == 0 && !cli_in_stream(args->command)) form = "[--data DIR]";
    if (other && args->word_count > 0)
        (void)snprintf(instead, sizeof instead, "; to %s: herald %s %s %s", other->does,
                       cli_command(args->noun)->name, other->name, other->words);
    if (row->most >= 0 && args->word_count > (size_t)row->most) {
        bool is_safe = args->words + row->most < walk->words + walk->safe_words;
        bool may_need_quotes = !is_safe || (args->command == CLI_room && row->most > 0);
        return wrong(walk, is_safe ? args->words[row->most] : "the argument after the password",
                     "unexpected argument; %suse: herald %s%s%s%s",
                     may_need_quotes ? "put quotes around a value with spaces; " : "", name,
                     form[0] ? " " : "", form, instead);
    }
    if (args->word_count >= (size_t)row->least) return 0;
    return wrong(walk, name, "missing argument; use: herald %s %s%s", name, form, instead);
}

// Checks the positional arguments. For register, login and logout, the argument is the user name.
static int check_words(struct walk *walk) {
    struct args *args = walk->args;
    const struct cli_row *row = cli_command(args->command);
    size_t skipped = args->subcommand ? subcommand_length(args->subcommand) : 0;
    args->words = walk->words + skipped;
    args->word_count = walk->word_count - skipped;
    for (size_t i = 0; i < args->listed_count; i++) {
        size_t *before = &args->listed[i].words_before;
        *before = *before > skipped ? *before - skipped : 0;
    }
    if (lacks_subcommand(args))
        return subcommand_refuse(args->noun, args->words, args->word_count, walk->err);
    if (check_count(walk)) return -1;
    if (args->command == CLI_modify && args->word_count == 2) {
        if (args->login) return wrong(walk, "--login", "is given twice");
        args->login = args->words[1];
    }
    if (row->most != 1 || args->word_count == 0 || !cli_in_stream(args->command)) return 0;
    if (args->user) return wrong(walk, "--user", "is given twice");
    args->user = args->words[0];
    return 0;
}

static int check_options(struct walk *walk, const char *const *given) {
    char name[SUBCOMMAND_NAME_SIZE];
    subcommand_full_name(walk->args->noun, walk->args->subcommand, name);
    for (unsigned i = 0; i < CLI_OPTION_COUNT; i++) {
        if (!given[i] || may_apply(walk->args, i)) continue;
        if (i == CLI_OPTION_password && cli_in_session(walk->args->command))
            return wrong(walk, given[i], "is not available here; use --password");
        if (walk->args->command == CLI_course)
            return wrong(walk, given[i], "needs a command; herald --help lists the commands");
        return wrong(walk, given[i], "is not an option of %s; see herald %s --help", name, name);
    }
    return 0;
}

// Rejects options that conflict about which server to use or how to verify it.
static int check_servers(struct walk *walk) {
    const struct args *args = walk->args;
    // Released versions accept both with `cluster`, whose subcommands warn about the one that they ignore.
    if (args->data && args->source == SOURCE_OPTION && args->command != CLI_cluster)
        return wrong(walk, "--data",
                     "cannot be combined with an option that names a server; use only one of them");
    if (args->fingerprint && args->ca)
        return wrong(walk, "--tls-fingerprint", "cannot be combined with --ca; use only one of them");
    if (args->discover && args->ca)
        return wrong(walk, "--discover", "cannot be combined with --ca; use --tls-fingerprint");
    if (args->discover && (args->server_count > 0 || walk->host || walk->port || walk->numport))
        return wrong(walk, "--discover",
                     "cannot be combined with an option that names a server; use only one of them");
    return 0;
}

// Accepts `herald help`, `herald help COMMAND [SUBCOMMAND]` and `herald version`, which many users try first.
static int take_question(struct walk *walk) {
    struct args *args = walk->args;
    const char *word = walk->end > walk->at ? *walk->at : "";
    args->help = strcmp(word, "help") == 0;
    args->version = strcmp(word, "version") == 0 && walk->end == walk->at + 1;
    if (!args->help || walk->end == walk->at + 1 || walk->at[1][0] == '-') return 0;
    args->help_options = strcmp(walk->at[1], "options") == 0;
    if (args->help_options) return 0;
    if (!spelling_find_command(str_of(walk->at[1]), false, &args->noun))
        return take_command(walk, walk->at[1]);
    args->command = args->noun;
    args->subcommand = subcommand_find(args->noun, walk->at + 2, (size_t)(walk->end - walk->at) - 2);
    return 0;
}

int args_parse(struct args *args, int argc, char **argv, const char *servers,
               enum default_token (*find_token)(void), struct err *err) {
    *args = (struct args){0};
    args->subcommand = spelling_look_ahead(argv + 1, argv + argc, &args->noun);
    args->command = subcommand_resolve(args->noun, args->subcommand);
    struct walk walk = {.args = args, .err = err, .at = argv + 1, .end = argv + argc, .words = argv + 1};
    const char *given[CLI_OPTION_COUNT] = {0};
    if (take_question(&walk)) return -1;
    if (args->help || args->version) return 0;
    while (walk.at < walk.end) {
        char *argument = *walk.at++;
        bool is_option = !walk.only_words && argument[0] == '-' && argument[1];
        if (is_option && strcmp(argument, "--") == 0) {
            walk.only_words = true;
        } else if (is_option ? take_option(&walk, argument, given) : take_word(&walk, argument)) {
            // Advice about a value is useless if the command refuses the option, so that error takes precedence.
            if (is_option && args->noun != CLI_course) (void)check_options(&walk, given);
            return -1;
        }
    }
    args->subcommand = subcommand_find(args->noun, walk.words, walk.word_count);
    if (args->help || args->version) return 0;
    if (args->data != NULL || (servers != NULL && servers[0] == '\0')) servers = NULL;
    bool is_named = args->server_count > 0 || walk.host || walk.port || walk.numport || args->discover;
    args->source = is_named     ? SOURCE_OPTION
                   : args->data ? SOURCE_DATA_OPTION
                   : servers    ? SOURCE_VARIABLE
                                : SOURCE_DEFAULT;
    const struct args_addresses addresses = {walk.host, walk.port, walk.numport, servers};
    if (check_options(&walk, given) || check_words(&walk) || check_servers(&walk) ||
        args_settle_identity(args, &addresses, find_token, err))
        return -1;
    if (args->discover || args->command == CLI_apply) return 0;
    return args_settle_servers(args, walk.host, walk.port, walk.numport, servers, err);
}

void args_fini(struct args *args) {
    buf_free(&args->api_urls);
    buf_wipe(&args->secret);
    buf_wipe(&args->password.text);
    buf_wipe(&args->new_password.text);
    buf_wipe(&args->code.text);
}
