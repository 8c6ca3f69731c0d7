// The parsed command line of `herald`.
#pragma once

#include "base/buf.h"
#include "base/err.h"
#include "cli/options.h"
#include "cli/say.h"
#include "cli/subcommands.h"
#include "lists/list.h"
#include "net/http_client.h"

#include <stdbool.h>
#include <stdint.h>

#define ARGS_LISTED     256
#define ARGS_SERVERS    64
#define ARGS_SERVER_MAX 280 // maximum length of "https://[host]:port"

// A password, or the source to read it from. At most one source is set.
struct args_password {
    bool given, ask, line; // it is in `text`; prompt for it; read a line of standard input
    const char *file;
    struct buf text; // NUL-terminated
};

struct route;
struct target;

// The string fields point into argv.
struct args {
    // The command as it was typed, and the command whose options apply. For `user modify`, they are CLI_user and
    // CLI_modify (subcommand_resolve).
    enum cli_command noun, command;
    const struct cli_row *subcommand; // NULL if the command has none
    bool help, version, save, json, raw, forget, tls, with_key, without_files, exact, yes, with_secrets,
        with_settings, once, both_ways, dry_run, update, disable_missing;
    bool replace_groups; // implies `update`
    bool allow_self_registered;
    bool plaintext;    // allow connections to other machines without TLS
    bool help_options; // `herald help options`
    bool discover;     // find the servers on the local network (discover.h)
    // The options that name the server and the user, as they were given. Commands read `target` and `route` instead.
    char servers[ARGS_SERVERS][ARGS_SERVER_MAX + 1];
    size_t server_count;
    const char *host, *port, *numport; // -rh, -rp and --numport
    const char *short_port;            // the port if it was given as -n, which users may mistake for a count
    const char *named_user;
    // main() sets these after args_parse: the server and the identity (connect/target.h), and the server's addresses.
    const struct target *target;
    struct route *route;
    bool has_secret, ask_secret, made_secret;
    bool secret_is_saved; // `secret` is a saved password, so a terminal prompts if the server refuses it.
    // The password is the first line of standard input.
    bool secret_on_stdin;
    const char *secret_option; // "--secret" or "--password", as it was typed
    struct buf secret;         // the password, NUL-terminated if present
    const char *secret_file, *secret_file_option, *file;
    struct args_password password, new_password, code;
    const char
        *new_password_option; // "--new-password", or "--password" if that sets a new account's password
    const char *login, *name, *email;                            // the new values for `modify`
    const char *disabled, *is_admin, *is_guest, *email_verified; // "true" or "false", or NULL if not given
    const char *token_file, *ca, *data, *exec, *passwords;
    const char *to, *with, *since, *cursor_file; // NULL if not given
    const char *fingerprint; // the TLS key that every server must have (implies TLS), or NULL
    enum list_format format;
    const char *encoding, *columns; // options of import, or NULL if not given
    struct columns_choice chosen;   // the parsed form of `columns`
    bool expects;
    uint64_t expected;
    uint64_t timeout_ms, count; // 0 if not given
    // The options that a command reads itself, in the order given. The value of a flag is "".
    struct {
        enum cli_option option;
        const char *value;
        size_t words_before; // the number of positional arguments that precede it
    } listed[ARGS_LISTED];
    size_t listed_count;
    struct str ssh_key; // the parsed key of --ssh-key, while `credential add` runs
    char **words;       // the positional arguments after the command and its subcommand
    size_t word_count;
};

// Parses the command line. Passwords in argv are wiped, and argv is reordered to group the positional arguments. Returns -1
// with the cause and the remedy in `err`; `args` then still identifies the command. Always call args_fini afterwards.
int args_parse(struct args *args, int argc, char **argv, struct err *err);
void args_fini(struct args *args); // also wipes the passwords

// Returns the last value of an option in args->listed, or NULL if it was not given.
const char *args_listed(const struct args *args, enum cli_option option);
size_t args_count(const struct args *args, enum cli_option option); // Counts its values in args->listed.
const struct cli_row *args_row(const struct args *args); // the row of the subcommand, or else of the command
enum cli_needs args_needs(const struct args *args);
bool args_names_address(const struct args *args);  // An option other than --data names the server.
bool args_gives_password(const struct args *args); // An option gives or asks for a password or a code.
bool args_is_url(const char *server);
bool args_is_room_position(const char *text); // Returns true for a message ID or "start". Accepts NULL.
int args_set_secret(struct args *args, struct str secret); // copies the password; returns -1 if out of memory
bool args_has_password(const struct args_password *password); // Returns true if any source is set.
int args_set_password(struct args_password *password, struct str text);
