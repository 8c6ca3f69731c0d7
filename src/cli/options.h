// Every option of `herald`, once. See cli/commands.h.
#pragma once

#include "cli/commands.h"

// name, long form, short form, word for its value, whether it has one (NONE, ONE, or MAYBE: not when another
// option or nothing follows), for which commands, help. Two options may have a form in common when no command
// has both.
#define CLI_OPTIONS(X)                                                                                       \
    X(server, "--server", NULL, "SERVER", ONE, CLI_IN_STREAM,                                                \
      "a URL, or HOST:PORT of the stream; repeat it or use commas")                                          \
    X(url, "--server", "-s", "SERVER", ONE, CLI_IN_HTTP,                                                     \
      "a URL, or HOST:PORT of the HTTP API; repeat it or use commas")                                        \
    X(numport, "--numport", "-n", "PORT", ONE, CLI_IN_HTTP, "the port of --server when it has none (3781)")  \
    X(stream_port, "--numport", NULL, "PORT", ONE, CLI_IN_STREAM,                                            \
      "the port of --server when it has none (3780)")                                                        \
    X(ca, "--ca", NULL, "FILE", ONE, CLI_IN_HTTP,                                                            \
      "who vouches for servers (PEM); else they are known by their keys")                                    \
    X(fingerprint, "--tls-fingerprint", NULL, "SHA256:...", ONE, CLI_IN_HTTP | CLI_IN_STREAM,                \
      "speak TLS; the key that servers must have, as heraldd prints it")                                     \
    X(discover, "--discover", NULL, NULL, NONE, CLI_IN_HTTP | CLI_IN_SESSION,                                \
      "find a cluster on this network: known, or by --tls-fingerprint")                                      \
    X(remote_host, NULL, "-rh", "HOST", ONE, CLI_IN_STREAM, "the host of --server (localhost)")              \
    X(remote_port, NULL, "-rp", "PORT", ONE, CLI_IN_STREAM, "the port of --server (3780)")                   \
    X(tls, "--tls", NULL, NULL, NONE, CLI_IN_HTTP | CLI_IN_STREAM,                                           \
      "speak TLS; unknown servers are known by their keys")                                                  \
    X(authority, "--ca", NULL, "FILE", ONE, CLI_IN_STREAM, "speak TLS; who vouches for servers (PEM)")       \
    X(user, "--user", "-u", "USER", ONE, CLI_IN_STREAM, "who to be; else anonymous")                         \
    X(asker, "--user", "-u", "LOGIN", ONE, CLI_IN_ASKING, "whose password it is: who looks up, or an admin") \
    X(password, "--password", "-p", "[PASSWORD]", MAYBE, CLI_IN_PASSWORD,                                    \
      "asked for when it is left out; -: a line of standard input")                                          \
    X(stream_password, "--password", NULL, "[PASSWORD]", MAYBE, CLI_IN_SESSION,                              \
      "asked for when it is left out; -: a line of standard input")                                          \
    X(password_file, "--password-file", NULL, "FILE", ONE, CLI_IN_PASSWORD | CLI_IN_SESSION,                 \
      "file that holds the password; mode 0600")                                                             \
    X(secret, "--secret", "-s", "[PASSWORD]", MAYBE, CLI_IN_SESSION, "the same as --password")               \
    X(http_secret, "--secret", NULL, "[PASSWORD]", MAYBE, CLI_IN_PASSWORD, "the same as --password")         \
    X(secret_file, "--secret-file", NULL, "FILE", ONE, CLI_IN_PASSWORD | CLI_IN_SESSION,                     \
      "the same as --password-file")                                                                         \
    X(login, "--login", NULL, "NEW", ONE, CLI_IN(modify), "the new login")                                   \
    X(name, "--name", NULL, "NAME", ONE, CLI_IN(modify), "the new real name")                                \
    X(email, "--email", NULL, "ADDRESS", ONE, CLI_IN(modify), "the new e-mail address; '' for none")         \
    X(disabled, "--disabled", NULL, "yes|no", ONE, CLI_IN(modify), "whether it is let in nowhere")           \
    X(is_admin, "--admin", NULL, "yes|no", ONE, CLI_IN(modify), "whether it may look after the others")      \
    X(new_password, "--new-password", NULL, "[PASSWORD]", MAYBE, CLI_IN(modify),                             \
      "the new password; asked for, or -, as of --password")                                                 \
    X(new_password_file, "--new-password-file", NULL, "FILE", ONE, CLI_IN(modify),                           \
      "file that holds the new password; mode 0600")                                                         \
    X(token_file, "--token-file", NULL, "FILE", ONE, CLI_IN_HTTP,                                            \
      "file that holds an admin token; mode 0600")                                                           \
    X(data, "--data", NULL, "DIR", ONE, CLI_IN(admin) | CLI_IN(restore) | CLI_IN(cluster),                   \
      "the server's data directory (cluster: of recover and conflicts)")                                     \
    X(yes, "--yes", NULL, NULL, NONE, CLI_IN(cluster), "recover: go on, whatever may be missing")            \
    X(save, "--save", NULL, NULL, NONE, CLI_IN(register) | CLI_IN(login) | CLI_IN(course),                   \
      "keep the password in ~/.config/herald/secrets")                                                       \
    X(timeout, "--timeout", NULL, "TIME", ONE, CLI_IN_SESSION,                                               \
      "how long to look for a server, such as 30s; else each is tried once")                                 \
    X(once, "--once", NULL, NULL, NONE, CLI_IN(mirror), "write the files as they are to be now, and end")    \
    X(both_ways, "--both-ways", NULL, NULL, NONE, CLI_IN(mirror), "set what is edited in DIR/settings, too") \
    X(exec, "--exec", NULL, "COMMAND", ONE, CLI_IN(mirror), "have sh run this when files have changed")      \
    X(with_key, "--with-key", NULL, NULL, NONE, CLI_IN(backup),                                              \
      "save the TLS key, too, that the server has made itself")                                              \
    X(deadline, "--timeout", NULL, "TIME", ONE, CLI_IN(backup),                                              \
      "how long it may take, such as 1h; else it may take for ever")                                         \
    X(patience, "--timeout", NULL, "TIME", ONE, CLI_IN_ROLL & ~(CLI_IN(backup) | CLI_IN(restore)),           \
      "how long to wait in all, such as 1m (15s; import: 30s without anything done)")                        \
    X(forget, "--forget", NULL, NULL, NONE, CLI_IN_HTTP,                                                     \
      "forget what was seen of these servers before: their data was replaced")                               \
    X(json, "--json", NULL, NULL, NONE, CLI_IN(register) | CLI_IN(login) | CLI_IN(follow) | CLI_IN(course),  \
      "print JSON, one object a line; activities as they came")                                              \
    X(objects, "--json", NULL, NULL, NONE,                                                                   \
      CLI_IN_ROLL & ~(CLI_IN(export) | CLI_IN(mirror) | CLI_IN(backup) | CLI_IN(restore) | CLI_IN(top)),     \
      "print JSON, one object a line")                                                                       \
    X(format, "--format", NULL, "csv|jsonl", ONE, CLI_IN(import) | CLI_IN(export),                           \
      "what the file is (import: also ldif); else its name's ending says so")                                \
    X(encoding, "--encoding", NULL, "NAME", ONE, CLI_IN(import),                                             \
      "of the file, such as windows-1252; without it, Unicode")                                              \
    X(columns, "--columns", NULL, "LIST", ONE, CLI_IN(import),                                               \
      "which column is what, such as login=Email,name='Full name'")                                          \
    X(table, "--columns", NULL, "LIST", ONE, CLI_IN(export), "which, of CSV, such as login,email,groups")    \
    X(dry_run, "--dry-run", NULL, NULL, NONE, CLI_IN(import), "tell what would be done, and do nothing")     \
    X(update, "--update", NULL, NULL, NONE, CLI_IN(import),                                                  \
      "also change who is there already: name, e-mail, groups, who may log in")                              \
    X(replace_groups, "--replace-groups", NULL, NULL, NONE, CLI_IN(import),                                  \
      "--update, and remove listed users from groups not on their line")                                     \
    X(enable_listed, "--enable-listed", NULL, NULL, NONE, CLI_IN(import),                                    \
      "--update, and enable disabled users who are in the file")                                             \
    X(reassign, "--reassign", NULL, NULL, NONE, CLI_IN(import),                                              \
      "--update, even for a new owner; ends the old password and sessions")                                  \
    X(disable_missing, "--disable-missing", NULL, NULL, NONE, CLI_IN(import),                                \
      "then disable who is not in the file; tells who, and needs --yes")                                     \
    X(sure, "--yes", NULL, NULL, NONE, CLI_IN(import), "do what --disable-missing has told")                 \
    X(passwords, "--passwords", NULL, "LIST.csv", ONE, CLI_IN(import),                                       \
      "make passwords for new accounts, and a list of them to print")                                        \
    X(with_secrets, "--with-secrets", NULL, NULL, NONE, CLI_IN(export),                                      \
      "also what is kept of passwords; needs an admin token")                                                \
    X(with_settings, "--settings", NULL, NULL, NONE, CLI_IN(export),                                         \
      "also settings, mutes, speakers and empty groups; JSON Lines only")                                    \
    X(file, "--file", NULL, "FILE", ONE, CLI_IN(post), "post the activity that FILE holds")                  \
    X(value_file, "--file", NULL, "FILE", ONE, CLI_IN(settings), "set: the value is what FILE holds")        \
    X(expect, "--expect", NULL, "VERSION", ONE, CLI_IN(settings),                                            \
      "set, delete: only if this is its version; 0: if it is not there")                                     \
    X(raw, "--raw", NULL, NULL, NONE, CLI_IN(post), "make no notes: end at the first line that is no JSON")  \
    X(to, "--to", NULL, "GROUP", ONE, CLI_IN(post) | CLI_IN(follow) | CLI_IN(chat),                          \
      "be in this group's room alone: its members hear, nobody else")                                        \
    X(count, "--count", "-n", "N", ONE, CLI_IN(follow), "end after N activities")                            \
    X(since, "--since", NULL, "TIME", ONE, CLI_IN(follow) | CLI_IN(chat),                                    \
      "begin with what was said since then: 5m ago, or a cursor")                                            \
    X(cursor_file, "--cursor-file", NULL, "FILE", ONE, CLI_IN(follow) | CLI_IN(chat),                        \
      "begin where the last one ended; FILE keeps the place")                                                \
    X(help, "--help", "-h", NULL, NONE, CLI_IN_ALL, "print this; of a command, after its name")              \
    X(version, "--version", NULL, NULL, NONE, CLI_IN_ALL, "print the version")

enum cli_option {
#define CLI_OPTION_ENUM(name, long_form, short_form, word, value, commands, help) CLI_OPTION_##name,
    CLI_OPTIONS(CLI_OPTION_ENUM)
#undef CLI_OPTION_ENUM
        CLI_OPTION_COUNT
};

enum cli_value { CLI_VALUE_NONE, CLI_VALUE_ONE, CLI_VALUE_MAYBE };

struct cli_option_row {
    const char *long_form, *short_form, *word;
    enum cli_value value;
    unsigned commands;
    const char *help;
};

const struct cli_option_row *cli_option(enum cli_option option);
