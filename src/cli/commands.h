// The commands of `herald`. Each command and subcommand is one `struct cli_row`, which stands next to the function
// that runs it. The parser, the dispatch, the help, herald(1) and the shell completions all read these rows.
#pragma once

#include "cli/say.h"

#include <stdint.h>

struct api;
struct args;
struct buf;

// The sections of `herald --help`.
enum cli_section { CLI_UNLISTED, CLI_ADMINISTRATION, CLI_MESSAGING, CLI_SHORT_FORMS, CLI_SECTION_COUNT };

// Whom a command needs. Every kind except the last two accepts --server, and the table in connect/target.c has the details.
enum cli_needs {
    FOR_UNSTATED,        // A subcommand then has the needs of its command.
    FOR_STREAM,          // anybody on the message stream; a user's access token moves the command to HTTP
    FOR_PASSWORD,        // the same, but never with a token
    FOR_NEWCOMER,        // the same, but never as the user of the saved login
    FOR_ADDRESS,         // only the server's addresses, without a connection
    FOR_MEMBER,          // a user of the chat; this and the following kinds use HTTP
    FOR_MEMBER_OR_ADMIN, // a user of the chat, or else an admin
    FOR_OWNER,           // the account in the first argument, whose password the command asks for
    FOR_OWNER_OR_TOKEN,  // that account, or an admin who brings credentials
    FOR_OWNER_OR_ADMIN,  // that account, or any admin, also through the control socket
    FOR_TOKEN,           // a token that may act for users
    FOR_READER,          // anybody if the directory of accounts is public, and otherwise an admin
    FOR_MONITOR,         // the same for the metrics
    FOR_ADMIN,           // an admin; without one, the server decides what a visitor may do
    FOR_SOCKET_OR_ADMIN, // an admin; the command goes through the control socket if it can
    FOR_SOCKET,          // the control socket of a data directory
    FOR_FILES,           // the data directory of a stopped server
    FOR_COUNT,
};

// Every row has `name`, `words` and `does`, and `example` or `subcommands`. A command also has `needs`.
// The other pointers may be NULL.
struct cli_row {
    const char *name;  // A subcommand's name may have two words, such as "token add".
    const char *words; // the arguments, as the help shows them
    int least, most;   // the number of arguments; -1 means any number
    const char *does;  // the summary

    enum cli_section section;
    const char *long_form, *short_form; // spellings as an option, such as --create and -c
    const struct cli_row *subcommands;  // ends with a row that has no name
    // A subcommand's own options, separated by spaces. An option that no subcommand lists belongs to all of them.
    const char *options;

    // Checks the arguments before `run`. Returns false after it has printed the mistake.
    bool (*check)(const struct args *args);
    // Runs the command. A subcommand without `run` uses that of its command, which connects to the server and
    // then calls `action` or sends `request`.
    enum exits (*run)(struct args *args);
    enum exits (*action)(struct api *api);
    const void *request; // The command's file defines the type.

    enum cli_needs needs;
    // Returns the needs if they depend on the arguments, or FOR_UNSTATED if `needs` applies.
    enum cli_needs (*needs_with)(const struct args *args);
    bool one_node;      // The command concerns the named node, so it must not fail over.
    bool needs_port;    // The command may register a user, so it never moves to HTTP for a closed port.
    bool sets_password; // Without --user, --password is that of a new account.
    bool has_names;     // The arguments must be UTF-8. Those of other commands can be paths in any encoding.

    const char *more;    // the rest of the help
    const char *example; // the arguments of the help's example, which test_command_table.py runs
    const char *manual;  // details that only herald(1) shows, with literal text in backticks
    void (*appendix)(struct buf *out); // appends a table to the help
};

#define NEEDS_ADMIN "Run it on the server, or use an admin token, or an admin's --user and --password."
#define NEEDS_USER  "The command needs a saved login, --user, or a user's access token."

// The commands, in the order of the help. ROW(x) names the row `x_command`. USER(x) names a subcommand of
// `herald user` that also works without the word "user". `course` is herald without a command, and must be last.
// clang-format off
#define CLI_COMMANDS(ROW, USER)                                                                              \
    ROW(user) ROW(group) ROW(signup) ROW(credential) ROW(app) ROW(unix) ROW(admin) ROW(settings) ROW(mail)   \
    ROW(webhook) ROW(apply) ROW(status) ROW(top) ROW(cluster) ROW(backup) ROW(restore) ROW(shrink)           \
    ROW(mirror) ROW(chat) ROW(post) ROW(follow) ROW(rooms) ROW(room) ROW(history) ROW(message) ROW(file)     \
    ROW(register) ROW(login) ROW(logout)                                                                     \
    ROW(create) ROW(lookup) ROW(reverse_lookup) ROW(list)                                                    \
    USER(modify) USER(delete) USER(import) USER(export) USER(link) USER(token)                               \
    ROW(course)
// clang-format on

#define CLI_COMMAND_ENUM(name) CLI_##name,
enum cli_command { CLI_COMMANDS(CLI_COMMAND_ENUM, CLI_COMMAND_ENUM) CLI_COMMAND_COUNT };

#define CLI_COMMAND_DECLARE(name) extern const struct cli_row name##_command;
#define CLI_COMMAND_SKIP(name)
CLI_COMMANDS(CLI_COMMAND_DECLARE, CLI_COMMAND_SKIP)

// A set of commands is an expression whose lowest bit says whether the variable `command` is in the set. Sets
// combine with |, & and ~ like bit masks, but the number of commands has no limit.
#define CLI_IN(name) (command == CLI_##name ? 1u : 0u)
#define CLI_IN_ALL   1u
// CLI_IN_ROLL has the commands that use HTTP or a data directory. The others use the message stream.
#define CLI_IN_ACCOUNT                                                                                       \
    (CLI_IN(create) | CLI_IN(lookup) | CLI_IN(reverse_lookup) | CLI_IN(modify) | CLI_IN(delete) |            \
     CLI_IN(list) | CLI_IN(group) | CLI_IN(link) | CLI_IN(user))
#define CLI_IN_HTTP                                                                                          \
    (CLI_IN_ACCOUNT | CLI_IN(import) | CLI_IN(export) | CLI_IN(mirror) | CLI_IN(backup) | CLI_IN(settings) | \
     CLI_IN(cluster) | CLI_IN(top) | CLI_IN(app) | CLI_IN(token) | CLI_IN(rooms) | CLI_IN(history) |         \
     CLI_IN(room) | CLI_IN(message) | CLI_IN(credential) | CLI_IN(mail) | CLI_IN(status) | CLI_IN(webhook) | \
     CLI_IN(file) | CLI_IN(signup) | CLI_IN(unix))
#define CLI_IN_OFFLINE (CLI_IN(restore) | CLI_IN(shrink))
#define CLI_IN_ROLL    (CLI_IN_HTTP | CLI_IN_OFFLINE | CLI_IN(admin) | CLI_IN(apply))
#define CLI_IN_STREAM  (CLI_IN_ALL & ~CLI_IN_ROLL)
#define CLI_IN_SESSION (CLI_IN_STREAM & ~CLI_IN(logout))
// The HTTP commands that take --user. The password of `create` is that of the new account.
#define CLI_IN_ASKING (CLI_IN_HTTP & ~CLI_IN(create))

// The commands that set the fields of an account.
#define CLI_IN_EDITING (CLI_IN(user) | CLI_IN(create) | CLI_IN(modify))

const struct cli_row *cli_command(enum cli_command command);
bool cli_is_user_subcommand(enum cli_command command); // true for the USER entries of CLI_COMMANDS
bool cli_in_http(enum cli_command command);            // CLI_IN_HTTP
bool cli_in_stream(enum cli_command command);          // CLI_IN_STREAM
bool cli_in_session(enum cli_command command);         // CLI_IN_SESSION
