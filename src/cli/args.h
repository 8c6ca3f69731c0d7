// The arguments of `herald`: the command line, read.
#pragma once

#include "base/buf.h"
#include "base/err.h"
#include "cli/options.h"
#include "cli/say.h"
#include "lists/list.h"

#include <stdbool.h>
#include <stdint.h>

#define ARGS_SERVERS    64
#define ARGS_SERVER_MAX 280 // bytes of "https://[host]:port"

// A password, as it was given or where it is to come from; at most one of these.
struct args_password {
    bool given, ask, line; // `text` holds it; it is asked for; it is a line of standard input
    const char *file;
    struct buf text; // terminated
};

// Texts point into argv.
struct args {
    enum cli_command command;
    bool help, version, save, json, raw, forget, tls, with_key, yes, with_secrets, with_settings, once,
        both_ways, dry_run, update, disable_missing;
    bool replace_groups, enable_listed, reassign; // options of import; each implies `update`
    bool discover;                                // the servers are yet to be found (discover.h)
    bool servers_given;                           // by options
    bool named_only; // it is about the server that is named: no other member of its cluster will do
    // After args_parse at least one, but for those that are found. Of a command that speaks HTTP: "http://host:port" or
    // "https://host:port"; of others "host:port" or "host", or such a URL until locate_streams has replaced it.
    char servers[ARGS_SERVERS][ARGS_SERVER_MAX + 1];
    size_t server_count;
    struct buf
        api_urls; // the URLs that locate_streams has replaced: comma-separated and terminated, or empty
    size_t
        unsure; // which server of the options, from 1, has neither dot nor port: it may be a password; 0: none
    const char *user; // NULL: anonymous
    bool has_secret, ask_secret, made_secret;
    bool secret_on_stdin;      // It is the first line of standard input.
    const char *secret_option; // "--secret" or "--password", as it was typed
    struct buf secret;         // terminated, when there is one
    const char *secret_file, *secret_file_option, *file;
    struct args_password password, new_password;
    const char *login, *name, *email; // new ones
    const char *disabled, *is_admin;  // "true", "false"; NULL: not given
    const char *token_file, *ca, *data, *exec, *passwords;
    const char *to, *since, *cursor_file; // NULL: not given
    const char
        *fingerprint; // the key that all servers must have: then all of them speak TLS; NULL: not given
    enum list_format format;
    const char *encoding, *columns; // of a file to be imported; NULL: not given
    struct columns_choice chosen;   // what `columns` says
    bool expects;
    uint64_t expected;
    uint64_t timeout_ms, count; // 0: not given
    char **words;               // what follows the command
    size_t word_count;
};

// From HERALD_SERVERS, commands that use HTTP take the URLs, and messaging commands take the other entries. If there is no
// entry of the preferred kind, the command takes the entries of the other kind.
//
// Reads the command line; `servers` is the value of HERALD_SERVERS, or NULL. Secrets in argv are wiped. The
// words are moved to the end of argv. -1: `err` says what is wrong and what to write instead; the arguments are for
// the command that it was wrong for. To be given to args_fini in any case.
int args_parse(struct args *args, int argc, char **argv, const char *servers, struct err *err);
void args_fini(struct args *args); // wipes

bool args_is_anonymous(const struct args *args);
bool args_is_url(const char *server);
int args_set_secret(struct args *args, struct str secret); // copies; -1: memory is out
int args_set_password(struct args_password *password, struct str text);

// args_servers.c: settles args->servers, which holds what was given with options; `host` and `port` are those
// of -rh and -rp, and `numport` is that of --numport, or NULL. -1: `err`.
int args_settle_servers(struct args *args, const char *host, const char *port, const char *numport,
                        const char *servers, struct err *err);

#define CLI_COMMAND_RUN(name, run, typed, long_form, short_form, words, least, most, does, more)             \
    enum exits run(struct args *args);
CLI_COMMANDS(CLI_COMMAND_RUN)
#undef CLI_COMMAND_RUN
