// Every command of `herald`, once. This table, cli/subcommands.c and cli/options.h drive the parser, --help, the
// dispatch in main.c and the shell completions.
#pragma once

#include "base/text.h"

#include <stdint.h>

// The columns are: the identifier; the function that runs the command; its name; its long and short option-style
// aliases, or NULL; its arguments; their minimum and maximum number, where -1 means any; the summary; the rest of
// its help. The rows are in the order of --help, whose headings are in help.c. The row without a name is last.
#define CLI_COMMANDS(X)                                                                                      \
    X(create, account_create, "create", "--create", "-c", "LOGIN [FULL NAME]", 1, -1,                        \
      "create a user account",                                                                               \
      "The full name defaults to the first and last name, or to that of the Unix user who runs the "         \
      "command.\n"                                                                                           \
      "Without --password or --password-file, the account has no password, and only an admin can change\n"   \
      "or delete it. The command fails if the login is taken. In a script that may run again, use\n"         \
      "herald import, which skips existing users.")                                                          \
    X(lookup, account_lookup, "lookup", "--lookup", "-l", "LOGIN", 1, 1, "show the user with this login",    \
      "")                                                                                                    \
    X(reverse_lookup, account_reverse_lookup, "reverse-lookup", "--reverse-lookup", "-r", "UUID", 1, 1,      \
      "show the user with this UUID", "")                                                                    \
    X(modify, account_modify, "modify", "--modify", "-m", "LOGIN [NEW LOGIN]", 1, 2,                         \
      "change a user's login, name, password, e-mail, avatar or status",                                     \
      "NEW LOGIN is short for --login. The command needs the user's password (it prompts if none is\n"       \
      "given), an admin token, or an admin's --user and --password. A new login, a new password or\n"        \
      "--disabled yes logs the user out everywhere. Only admins can change the first and last name.")        \
    X(delete, account_delete, "delete", "--delete", "-d", "LOGIN", 1, 1, "delete a user account",            \
      "The command needs the user's password (it prompts if none is given), an admin token, or an\n"         \
      "admin's --user and --password.")                                                                      \
    X(list, account_list, "list", "--get", "-g", "users | uuids | all [WORD...]", 1, -1,                     \
      "list users, oldest first",                                                                            \
      "Each WORD filters by the start of the login or of a word in the full name: herald list users car")    \
    X(group, group_run, "group", NULL, NULL, "SUBCOMMAND", 1, -1, "manage groups and their members",         \
      "Every group is also a chat room: herald chat --to GROUP. All members can post unless muted.")         \
    X(link, account_link, "link", NULL, NULL, "LOGIN", 1, 1,                                                 \
      "create a link to set or reset a user's password",                                                     \
      "The link works once and expires in 7 days. The command needs an admin token, or an admin's --user\n"  \
      "and --password. An admin token cannot create a link for an admin. --mail sends the link to the "      \
      "user.")                                                                                               \
    X(mail, mail_run, "mail", NULL, NULL, "SUBCOMMAND", 1, -1,                                               \
      "send test e-mails, invitations and verification links",                                               \
      "The server needs the options smtp and mail_from.")                                                    \
    X(import, import_run, "import", NULL, NULL, "FILE | -", 1, 1, "create users from a file",                \
      "FILE is a list of users in one of these formats: CSV, xlsx, ods, JSON, LDIF, htpasswd or\n"           \
      "Authelia's YAML. Existing users with the same login and name are skipped. To resume an interrupted\n" \
      "import, run the same command again. A large import needs an admin token (herald help admin), or an\n" \
      "admin's --user and --password.\n\n"                                                                   \
      "  herald import people.csv --dry-run                    preview the changes\n"                        \
      "  herald import people.csv --passwords logins.csv       create accounts and a password list\n"        \
      "  herald import next.csv --update --disable-missing     add, update and disable users")               \
    X(export, export_run, "export", NULL, NULL, "[FILE.csv | FILE.jsonl]", 0, 1,                             \
      "write all users to a file",                                                                           \
      "Without a file, JSON Lines goes to standard output. Importing the file on another server with an\n"   \
      "admin token recreates the same users. Password hashes are included only with --with-secrets.")        \
    X(mirror, mirror_run, "mirror", NULL, NULL, "DIR", 1, 1,                                                 \
      "keep users and settings synced to a directory",                                                       \
      "DIR gets accounts.jsonl and accounts.csv, in the format of herald export, and one file for each\n"    \
      "setting in DIR/settings. Files are replaced atomically after each change. After a restart, the\n"     \
      "mirror resumes from any of the servers. Press Ctrl-C to stop.")                                       \
    X(backup, backup_run, "backup", NULL, NULL, "FILE | -", 1, 1,                                            \
      "back up the database and the files while the server runs",                                            \
      "The command needs an admin token. FILE is created or replaced only when the backup is complete.\n"    \
      "It contains all stored messages, password hashes and TOTP seeds, so keep it private.\n"               \
      "With - (standard output), an incomplete backup exits nonzero. For scheduled backups, set the\n"       \
      "server's option backup_dir.")                                                                         \
    X(restore, restore_run, "restore", NULL, NULL, "FILE | -", 1, 1,                                         \
      "create a data directory from a backup",                                                               \
      "The command contacts no server and never overwrites an existing database. Changes and messages\n"     \
      "after the backup are lost. Clients and other servers need no reconfiguration.")                       \
    X(shrink, shrink_run, "shrink", NULL, NULL, "", 0, 0,                                                    \
      "free the unused space in a stopped server's database",                                                \
      "Run it as the server's user or with sudo. The disk needs free space for a copy of the data that\n"    \
      "remains. If the command is interrupted, the database stays intact.")                                  \
    X(settings, setting_run, "settings", NULL, NULL, "SUBCOMMAND", 1, -1, "read, write and watch settings",  \
      "Settings are keys with values of up to 64 KiB, the same on every node.")                              \
    X(admin, admin_run, "admin", NULL, NULL, "SUBCOMMAND", 1, -1,                                            \
      "manage admins and admin tokens, on the server's machine",                                             \
      "The command uses control.sock in the server's data directory, so run it as the server's user.")       \
    X(app, app_run, "app", NULL, NULL, "SUBCOMMAND", 1, -1, "manage the applications that users sign in to", \
      "Run it on the server's machine (--data), or with an admin's --user. An admin token can only read.")   \
    X(credential, credential_run, "credential", NULL, NULL, "SUBCOMMAND", 1, -1,                             \
      "manage a user's second factors and app passwords",                                                    \
      "Only the user can add credentials. An admin can list and remove them.")                               \
    X(webhook, webhook_run, "webhook", NULL, NULL, "SUBCOMMAND", 1, -1,                                      \
      "manage incoming and outgoing webhooks",                                                               \
      "The command needs an admin token, or an admin's --user and --password.")                              \
    X(token, user_token_run, "token", NULL, NULL, "LOGIN", 1, 1, "create an access token for a user",        \
      "The token is limited to messaging, and cannot send or read direct messages. The command needs an "    \
      "admin token created with --act-for.")                                                                 \
    X(cluster, cluster_run, "cluster", NULL, NULL, "SUBCOMMAND", 1, -1,                                      \
      "show the cluster's status, and add or remove nodes", "status and events need no credentials.")        \
    X(status, status_run, "status", NULL, NULL, "", 0, 0, "show the server's problems and their remedies",   \
      "On the server's machine, run it as the server's user or with sudo. Elsewhere, it needs an admin's\n"  \
      "--user or an admin token, or else shows only the public health check. The exit status is 1 while\n"   \
      "there is a problem.")                                                                                 \
    X(top, top_run, "top", NULL, NULL, "", 0, 0, "show live server statistics",                              \
      "Press Ctrl-C to stop. If the output is not a terminal, one sample of one second is printed.")         \
    X(rooms, rooms_run, "rooms", NULL, NULL, "", 0, 0, "list your rooms and their unread counts",            \
      "The list has your groups, user rooms, General (@general) and direct conversations. It needs --user.") \
    X(room, user_room_run, "room", NULL, NULL, "SUBCOMMAND", 1, -1, "create, join and leave user rooms",     \
      "Other commands name such a room with an @: herald chat -u USER --to @lunch")                          \
    X(history, room_history_run, "history", NULL, NULL, "", 0, 0,                                            \
      "print, search or export stored room messages",                                                        \
      "Each line starts with the message's ID, oldest first. Without --to or --with, all of your rooms "     \
      "are\n"                                                                                                \
      "read. The default is the latest 100 messages, and with --json all of them. It needs --user.")         \
    X(message, message_run, "message", NULL, NULL, "SUBCOMMAND", 1, -1,                                      \
      "edit or delete stored room messages", "herald history shows the IDs of messages.")                    \
    X(file, file_command_run, "file", NULL, NULL, "SUBCOMMAND", 1, -1, "download, list and delete files",    \
      "To upload a file, attach it to a message: herald post -u USER --to GROUP --attach PATH")              \
    X(register, enter_register, "register", NULL, NULL, "[USER]", 0, 1,                                      \
      "create an account over the message stream",                                                           \
      "If you give no password, one is generated and printed once. --save stores it for later commands.")    \
    X(login, enter_login, "login", NULL, NULL, "[USER]", 0, 1, "check that a user can log in",               \
      "Logs in, prints the user and the server, and logs out. The default user is anonymous.\n"              \
      "You do not need to run this first: every other command logs in by itself.")                           \
    X(post, post_run, "post", NULL, NULL, "TEXT... | - | --file FILE", 0, -1, "post messages",               \
      "TEXT is posted as an Activity Streams Create of a Note. FILE contains one message (activity) in\n"    \
      "JSON. With -, each JSON object on standard input is posted as it is, and other lines become notes.\n" \
      "Invalid lines are reported and skipped, and the command reconnects if the connection is lost.\n"      \
      "The exit status is 0 only if the server accepted everything and closed the connection.\n"             \
      "Without -u, an access token in HERALD_TOKEN or --token-file posts as its user, over HTTP.\n"          \
      "--attach uploads files over HTTP, and resumes after interruptions. TEXT is then optional.\n"          \
      "To delete a message, type /undo in herald chat --since 1h, or use herald message for a room.")        \
    X(follow, follow_run, "follow", NULL, NULL, "", 0, 0, "print messages as they arrive",                   \
      "Reconnects automatically. Stop it with Ctrl-C or a limit: timeout 1m herald follow -n 1")             \
    X(chat, chat_run, "chat", NULL, NULL, "", 0, 0, "read and post messages interactively",                  \
      "Needs a terminal. Type /help to list the chat commands. Exit with /quit, Ctrl-D or Ctrl-C.")          \
    X(logout, enter_logout, "logout", NULL, NULL, "[USER]", 0, 1, "forget a saved password",                 \
      "No connection stays open between commands, so this command does not contact a server.")               \
    X(course, chat_course, "", NULL, NULL, "", 0, 0, "",                                                     \
      "On a terminal, herald runs chat. Otherwise it posts standard input and prints incoming messages.\n"   \
      "If the user has no given or saved password, the user is registered first.")

enum cli_command {
#define CLI_COMMAND_ENUM(name, run, typed, long_form, short_form, words, least, most, does, more) CLI_##name,
    CLI_COMMANDS(CLI_COMMAND_ENUM)
#undef CLI_COMMAND_ENUM
        CLI_COMMAND_COUNT
};

// A set of commands is an expression whose lowest bit says whether the variable `command` is in the set. Sets
// combine with |, & and ~ like bit masks, but the number of commands has no limit.
#define CLI_IN(name) (command == CLI_##name ? 1u : 0u)
#define CLI_IN_ALL   1u
// CLI_IN_ROLL has the commands that use HTTP or a data directory. The others use the message stream.
#define CLI_IN_ACCOUNT                                                                                       \
    (CLI_IN(create) | CLI_IN(lookup) | CLI_IN(reverse_lookup) | CLI_IN(modify) | CLI_IN(delete) |            \
     CLI_IN(list) | CLI_IN(group) | CLI_IN(link))
#define CLI_IN_HTTP                                                                                          \
    (CLI_IN_ACCOUNT | CLI_IN(import) | CLI_IN(export) | CLI_IN(mirror) | CLI_IN(backup) | CLI_IN(settings) | \
     CLI_IN(cluster) | CLI_IN(top) | CLI_IN(app) | CLI_IN(token) | CLI_IN(rooms) | CLI_IN(history) |         \
     CLI_IN(room) | CLI_IN(message) | CLI_IN(credential) | CLI_IN(mail) | CLI_IN(status) | CLI_IN(webhook) | \
     CLI_IN(file))
#define CLI_IN_OFFLINE (CLI_IN(restore) | CLI_IN(shrink))
#define CLI_IN_ROLL    (CLI_IN_HTTP | CLI_IN_OFFLINE | CLI_IN(admin))
#define CLI_IN_STREAM  (CLI_IN_ALL & ~CLI_IN_ROLL)
#define CLI_IN_SESSION (CLI_IN_STREAM & ~CLI_IN(logout))
// The HTTP commands that take a password, and those that authenticate with it.
#define CLI_IN_PASSWORD (CLI_IN_HTTP & ~CLI_IN(backup))
#define CLI_IN_ASKING   (CLI_IN_PASSWORD & ~CLI_IN(create))

// The commands that take --yes: those that ask before they erase a message history or files (cli/confirm.h), and
// `cluster recover`.
#define CLI_IN_CONFIRMING                                                                                    \
    (CLI_IN(group) | CLI_IN(settings) | CLI_IN(cluster) | CLI_IN(message) | CLI_IN(file))

struct cli_command_row {
    const char *name, *long_form, *short_form, *words;
    int least, most; // words; -1: any number
    const char *does, *more;
};

const struct cli_command_row *cli_command(enum cli_command command);
bool cli_in_http(enum cli_command command);    // CLI_IN_HTTP
bool cli_in_stream(enum cli_command command);  // CLI_IN_STREAM
bool cli_in_session(enum cli_command command); // CLI_IN_SESSION

struct buf;
struct subcommand;
// Appends the help of a command, or of its subcommand if that is not NULL. CLI_course stands for herald itself.
void cli_help(enum cli_command command, const struct subcommand *subcommand, struct buf *out);
