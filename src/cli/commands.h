// Every command of `herald`, once. From this table, and that of cli/options.h, grow the parsing, --help, what main.c calls, and
// the tests of herald(1).
#pragma once

#include "base/text.h"

#include <stdint.h>

// name, the function that runs it, as it is typed, the forms of it that the courses of seeds 000 to 002 fix (NULL: none), the words it
// takes, how many of them at least and at most (-1: any number), what it does, what else there is to know of
// it. The one without a name is last.
#define CLI_COMMANDS(X)                                                                                      \
    X(create, account_create, "create", "--create", "-c", "LOGIN [REAL NAME]", 1, -1, "make an identity",    \
      "The real name is your own when it is left out. Without --password or --password-file it has no\n"     \
      "password, and only an administrator can change or delete it. Who is there already is refused; a\n"    \
      "script that may run again uses herald import, which leaves them as they are.")                        \
    X(lookup, account_lookup, "lookup", "--lookup", "-l", "LOGIN", 1, 1,                                     \
      "show the identity with this login", "")                                                               \
    X(reverse_lookup, account_reverse_lookup, "reverse-lookup", "--reverse-lookup", "-r", "UUID", 1, 1,      \
      "show the identity with this UUID", "")                                                                \
    X(modify, account_modify, "modify", "--modify", "-m", "LOGIN [NEW LOGIN]", 1, 2,                         \
      "change an identity: login, real name, password, e-mail, who may log in",                              \
      "NEW LOGIN is short for --login. It needs the identity's password, which is asked for when it is\n"    \
      "not given, an admin token, or an admin's --user and --password. Whoever is logged in as it is\n"      \
      "logged out by a new login or password, and by --disabled yes.")                                       \
    X(delete, account_delete, "delete", "--delete", "-d", "LOGIN", 1, 1, "delete an identity",               \
      "It needs the identity's password, which is asked for when it is not given, an admin token, or an\n"   \
      "admin's --user and --password.")                                                                      \
    X(list, account_list, "list", "--get", "-g", "users | uuids | all [WORD...]", 1, -1,                     \
      "list identities, oldest first",                                                                       \
      "With words only those whose login, or words of whose name, begin so: herald list users car")          \
    X(group, group_run, "group", NULL, NULL,                                                                 \
      "list [GROUP] | add GROUP [LOGIN...] | remove GROUP LOGIN... | rename GROUP NAME | delete GROUP | "    \
      "mute GROUP LOGIN... | unmute GROUP LOGIN... | speakers GROUP [OTHER]",                                \
      1, -1, "see and say who belongs together",                                                             \
      "add makes the group when there is none. Members see their groups, with --user; the rest needs an\n"   \
      "admin token, or an admin's --user and --password.\n"                                                  \
      "A group is a room, too: herald chat --to GROUP. All its members speak there, but for who is muted;\n" \
      "after speakers GROUP OTHER only those who are in OTHER as well, until speakers GROUP ''.")            \
    X(link, account_link, "link", NULL, NULL, "LOGIN", 1, 1,                                                 \
      "make an address at which somebody sets their password",                                               \
      "It is good once, for 7 days: for who is new, or has forgotten it. It needs an admin token, or an\n"   \
      "admin's --user and --password; for an admin, those.")                                                 \
    X(import, import_run, "import", NULL, NULL, "FILE.csv | FILE.jsonl | FILE.ldif | -", 1, 1,               \
      "make identities from a file",                                                                         \
      "FILE is a list of users in one of these formats: CSV, xlsx, ods, JSON, LDIF or htpasswd. What is\n"   \
      "there already with the same name stays as it is. Given again after an end before its time, it\n"      \
      "goes on where it was. For many people it needs an admin token (herald help admin), or an admin's\n"   \
      "--user and --password.\n\n"                                                                           \
      "  herald import people.csv --dry-run                    see what would be done\n"                     \
      "  herald import people.csv --passwords logins.csv       make accounts, and a list to print\n"         \
      "  herald import next.csv --update --disable-missing     next year: who is new, other, or gone")       \
    X(export, export_run, "export", NULL, NULL, "[FILE.csv | FILE.jsonl]", 0, 1,                             \
      "write all identities to a file",                                                                      \
      "Without a file: to standard output, as JSON lines. Imported elsewhere with an admin token, it\n"      \
      "gives the same identities, without their passwords: herald backup has those.")                        \
    X(mirror, mirror_run, "mirror", NULL, NULL, "DIR", 1, 1,                                                 \
      "keep identities and settings as files, up to date",                                                   \
      "DIR gets accounts.jsonl and accounts.csv, as herald export writes them, and each setting as a file\n" \
      "in settings. They follow each change, are always whole, and go on where they were, at whichever\n"    \
      "server. Ctrl-C ends it.")                                                                             \
    X(backup, backup_run, "backup", NULL, NULL, "FILE | -", 1, 1,                                            \
      "save the whole roll, while the server goes on working",                                               \
      "It needs an admin token. FILE is there when it is whole, and is replaced then; it holds password\n"   \
      "hashes. A standard output (-) that is cut short ends with another status than 0.")                    \
    X(restore, restore_run, "restore", NULL, NULL, "FILE | -", 1, 1, "make a data directory from a backup",  \
      "It asks no server. A directory that has a roll is left as it is. What was changed after the backup\n" \
      "is lost; clients and other servers need not be told.")                                                \
    X(settings, setting_run, "settings", NULL, NULL,                                                         \
      "get KEY | set KEY VALUE | delete KEY | list [PREFIX] | watch [PREFIX]", 1, 3,                         \
      "read, write and watch settings",                                                                      \
      "Settings are keys with values of up to 64 KiB, the same on every server. With --file, or VALUE -,\n"  \
      "the value is read from a file or from standard input. Writing them needs an admin token.")            \
    X(admin, admin_run, "admin", NULL, NULL,                                                                 \
      "link [LOGIN] | add LOGIN | remove LOGIN | token add LABEL | token list | token revoke ID", 1, 3,      \
      "make admins and admin tokens, on the server's machine",                                               \
      "It talks to the server through control.sock in its data directory: run it as the server's user.\n"    \
      "link prints an address at which LOGIN (admin) sets a password, once; the account is made when\n"      \
      "there is none, and is an admin's: for the first one, and for who is locked out.\n"                    \
      "An account that link promotes loses its password and sessions; add keeps both.\n"                     \
      "A token is shown once, when it is made. Give it to other commands in HERALD_TOKEN or --token-file.")  \
    X(cluster, cluster_run, "cluster", NULL, NULL,                                                           \
      "status | events | token | remove MEMBER | transfer MEMBER | leave | recover | conflicts", 1, 2,       \
      "see who is in a cluster, let machines in and take them out",                                          \
      "A token, given to heraldd --join-file, lets one machine in. A member that leaves, or is removed,\n"   \
      "keeps its copy of the roll, and serves no longer. transfer lets another member coordinate, and\n"     \
      "ends when it does. All but status and events need an admin token. recover, on the machine of a\n"     \
      "member, goes on with what that one has when most members are lost for good; conflicts, on\n"          \
      "another one that has come back, lists what it had and the cluster has not.")                          \
    X(top, top_run, "top", NULL, NULL, "", 0, 0, "see how a server is, live",                                \
      "Ctrl-C ends it. Where the output is no terminal: what happened within a second, once.")               \
    X(register, enter_register, "register", NULL, NULL, "[USER]", 0, 1,                                      \
      "make an account for the activity stream",                                                             \
      "Without a password, one is made and printed, once. --save keeps it for later commands.")              \
    X(login, enter_login, "login", NULL, NULL, "[USER]", 0, 1, "try out whether one can log in",             \
      "Logs in, prints where and as whom, and logs out. Without a user: as anonymous.\n"                     \
      "Every other command logs in by itself.")                                                              \
    X(post, post_run, "post", NULL, NULL, "TEXT... | - | --file FILE", 0, -1, "post activities",             \
      "TEXT becomes the Create of a Note. A file holds one activity in JSON. Of the lines on standard\n"     \
      "input (-), those that are a JSON object are activities, and others become notes; what cannot be\n"    \
      "posted is named and left out.\n"                                                                      \
      "Ends with 0 only when the server has taken everything and closed its side. With - it goes on after\n" \
      "a server was lost. What was a mistake is taken back by /undo in herald chat --since 1h.")             \
    X(follow, follow_run, "follow", NULL, NULL, "", 0, 0, "print what everyone posts, as it comes",          \
      "Goes on after a server was lost. Ctrl-C ends it, or a limit: timeout 1m herald follow -n 1")          \
    X(chat, chat_run, "chat", NULL, NULL, "", 0, 0, "see what everyone posts, and type what to post",        \
      "Needs a terminal. /help in it lists what can be typed; /quit, Ctrl-D and Ctrl-C end it.")             \
    X(logout, enter_logout, "logout", NULL, NULL, "[USER]", 0, 1, "forget a saved password",                 \
      "No connection outlives its command, so there is nothing to end at a server.")                         \
    X(course, chat_course, "", NULL, NULL, "", 0, 0, "",                                                     \
      "On a terminal this is herald chat; else lines on standard input are posted and activities printed.\n" \
      "A user without a password is registered first.")

enum cli_command {
#define CLI_COMMAND_ENUM(name, run, typed, long_form, short_form, words, least, most, does, more) CLI_##name,
    CLI_COMMANDS(CLI_COMMAND_ENUM)
#undef CLI_COMMAND_ENUM
        CLI_COMMAND_COUNT
};

#define CLI_IN(command) (1u << CLI_##command)
#define CLI_IN_ALL      (~0u)
// Of the roll: they speak HTTP, but for restore and admin. The others speak the activity stream.
#define CLI_IN_ACCOUNT                                                                                       \
    (CLI_IN(create) | CLI_IN(lookup) | CLI_IN(reverse_lookup) | CLI_IN(modify) | CLI_IN(delete) |            \
     CLI_IN(list) | CLI_IN(group) | CLI_IN(link))
#define CLI_IN_HTTP                                                                                          \
    (CLI_IN_ACCOUNT | CLI_IN(import) | CLI_IN(export) | CLI_IN(mirror) | CLI_IN(backup) | CLI_IN(settings) | \
     CLI_IN(cluster) | CLI_IN(top))
#define CLI_IN_ROLL    (CLI_IN_HTTP | CLI_IN(restore) | CLI_IN(admin))
#define CLI_IN_STREAM  (CLI_IN_ALL & ~CLI_IN_ROLL)
#define CLI_IN_SESSION (CLI_IN_STREAM & ~CLI_IN(logout))
// Those that take a password, and those that can say who asks by one.
#define CLI_IN_PASSWORD (CLI_IN_HTTP & ~CLI_IN(backup))
#define CLI_IN_ASKING   (CLI_IN_PASSWORD & ~CLI_IN(create))

struct cli_command_row {
    const char *name, *long_form, *short_form, *words;
    int least, most; // words; -1: any number
    const char *does, *more;
};

const struct cli_command_row *cli_command(enum cli_command command);

struct buf;
void cli_help(enum cli_command command, struct buf *out); // of CLI_course: of herald altogether

// What people type first who know other tools (redis-cli, nats, mosquitto, kubectl, useradd, git), and what it is called here.
// Words, and the line to be typed, or two.
#define HABITS(X)                                                                                            \
    X("add adduser useradd new make", "herald create LOGIN")                                                 \
    X("show find search whois finger getent describe", "herald lookup LOGIN")                                \
    X("passwd password chpasswd", "herald modify LOGIN --new-password")                                      \
    X("rename mv usermod edit update", "herald modify LOGIN NEW-LOGIN")                                      \
    X("remove rm del deluser userdel unregister", "herald delete LOGIN")                                     \
    X("users user ls accounts account identities people", "herald list users")                               \
    X("get", "herald settings get KEY, or herald list users")                                                \
    X("put set", "herald settings set KEY VALUE")                                                            \
    X("keys kv setting config", "herald settings list")                                                      \
    X("pub publish send say echo emit", "herald post TEXT")                                                  \
    X("sub subscribe listen tail read stream monitor", "herald follow")                                      \
    X("watch", "herald follow, or herald settings watch")                                                    \
    X("connect talk", "herald chat")                                                                         \
    X("undo retract unsend", "herald chat --since 1h")                                                       \
    X("ping whoami signin auth", "herald login")                                                             \
    X("signup", "herald register USER")                                                                      \
    X("signout", "herald logout USER")                                                                       \
    X("status stats info health", "herald top, or herald cluster status")                                    \
    X("room rooms channel channels groups", "herald chat -u USER --to GROUP, or herald group list")          \
    X("members nodes", "herald cluster status")                                                              \
    X("events", "herald cluster events")                                                                     \
    X("join", "heraldd --cluster HOST:PORT --join-file FILE")                                                \
    X("token tokens", "herald admin token list")                                                             \
    X("dump", "herald export FILE.csv")                                                                      \
    X("load", "herald import FILE.csv")                                                                      \
    X("save snapshot", "herald backup FILE")                                                                 \
    X("sync", "herald mirror DIR")                                                                           \
    X("start run serve server daemon", "heraldd")                                                            \
    X("log logs", "journalctl -u herald")

// NULL: nothing comes to mind.
const char *habit_of(struct str word);
