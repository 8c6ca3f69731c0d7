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

// A token is "given" in HERALD_TOKEN, which takes precedence, or "saved" in ~/.config/herald/token.
enum default_token {
    NO_DEFAULT_TOKEN,
    GIVEN_ACCESS_TOKEN,
    GIVEN_OTHER_TOKEN,
    SAVED_ACCESS_TOKEN,
    SAVED_OTHER_TOKEN
};

// What names the server. The first of these that is present counts.
enum server_source {
    SOURCE_OPTION,        // --server, -rh, -rp, --numport or --discover
    SOURCE_DATA_OPTION,   // --data
    SOURCE_VARIABLE,      // HERALD_SERVERS
    SOURCE_DATA_VARIABLE, // HERALD_DATA, which main() checks after args_parse
    SOURCE_DEFAULT,
};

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
    enum server_source source;
    bool awaits_server; // The command waits for the stopped server of a data directory, without a time limit.
    bool named_only;    // the command concerns the named server, so do not fail over to another node
    // After args_parse there is a server, except with --discover and for `apply`. For an HTTP command each entry
    // is "http://host:port" or "https://host:port". For a messaging command it is "host:port" or "host", or
    // such a URL until locate_streams has replaced it.
    char servers[ARGS_SERVERS][ARGS_SERVER_MAX + 1];
    size_t server_count;
    // The HTTP API URLs that locate_streams has replaced with "host:port" in `servers`. The text is
    // comma-separated and NUL-terminated, or empty.
    struct buf api_urls;
    bool api_responded; // The server of one of these URLs has responded.
    bool guesses_port;  // None has reported its stream port, so `servers` may name other servers.
    bool may_use_http;  // `post`, `follow` or `login` may use api_urls if the stream port is unusable,
    bool falls_back;    // and now does.
    // 1-based index of a server argument that has no dot or port and so may be a password, or 0.
    size_t unsure;
    const char *short_port; // the port if it was given as -n, which users may mistake for a count, or NULL
    const char *user;       // NULL for anonymous
    bool with_token;        // A messaging command has an access token instead of a user, so it uses HTTP.
    // The default token that an anonymous messaging command leaves unused.
    enum default_token unused_token;
    bool has_secret, ask_secret, made_secret;
    bool secret_is_saved; // `secret` is a saved password, so a terminal prompts if the server refuses it.
    // The password is the first line of standard input.
    bool secret_on_stdin;
    const char *secret_option; // "--secret" or "--password", as it was typed
    struct buf secret;         // the password, NUL-terminated if present
    const char *secret_file, *secret_file_option, *file;
    struct args_password password, new_password, code;
    const char *login, *name, *email;                 // the new values for `modify`
    const char *disabled, *is_admin, *email_verified; // "true" or "false", or NULL if not given
    const char *token_file, *ca, *data, *exec, *passwords;
    const char *to, *with, *since, *cursor_file; // NULL if not given
    const char *fingerprint; // the TLS key that every server must have (implies TLS), or NULL
    // If it is not empty, the control socket has supplied `fingerprint`, which is not saved.
    char local_key[HTTP_KEY_SIZE];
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

// Parses the command line. `servers` is the value of HERALD_SERVERS, or NULL. Passwords in argv are wiped,
// and argv is reordered to group the positional arguments. Returns -1 with the cause and the remedy in `err`;
// `args` then still identifies the command. Always call args_fini afterwards.
//
// From HERALD_SERVERS, commands that use HTTP take the URLs, and messaging commands take the other entries.
// If there is no entry of the preferred kind, the command takes the entries of the other kind.
//
// `find_token` tells which kind of token the environment supplies. It may be NULL.
int args_parse(struct args *args, int argc, char **argv, const char *servers,
               enum default_token (*find_token)(void), struct err *err);
void args_fini(struct args *args); // also wipes the passwords

// Returns the last value of an option in args->listed, or NULL if it was not given.
const char *args_listed(const struct args *args, enum cli_option option);
size_t args_count(const struct args *args, enum cli_option option); // Counts its values in args->listed.
bool args_uses_http(const struct args *args); // Returns false for a command that uses the message stream.
bool args_names_directory(const struct args *args); // Returns true if a data directory names the server.
bool args_is_anonymous(const struct args *args);
bool args_is_url(const char *server);
bool args_is_room_position(const char *text); // Returns true for a message ID or "start". Accepts NULL.
int args_set_secret(struct args *args, struct str secret); // copies the password; returns -1 if out of memory
bool args_has_password(const struct args_password *password); // Returns true if any source is set.
int args_set_password(struct args_password *password, struct str text);

// The values of -rh, -rp, --numport and HERALD_SERVERS. Each may be NULL.
struct args_addresses {
    const char *host, *port, *numport, *environment;
};
// Sets args->with_token, and checks that the user may name a room (args_identity.c). Returns -1 and sets `err` on
// failure.
int args_settle_identity(struct args *args, const struct args_addresses *given,
                         enum default_token (*find_token)(void), struct err *err);
void args_warn_unused_token(const struct args *args); // for a command that is about to post

// Completes args->servers, which holds the servers given by options (args_servers.c). `host`, `port` and
// `numport` are the values of -rh, -rp and --numport, or NULL. Returns -1 and sets `err` on failure.
int args_settle_servers(struct args *args, const char *host, const char *port, const char *numport,
                        const char *servers, struct err *err);
