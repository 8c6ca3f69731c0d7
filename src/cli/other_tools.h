// Suggestions for command names that people know from other tools.
#pragma once

#include "base/text.h"

// What people type first who know other tools (redis-cli, nats, mosquitto, kubectl, useradd, git), and what it is called here.
// Words, and the line to be typed, or two.
#define HABITS(X)                                                                                            \
    X("add adduser useradd new make", "herald user add LOGIN")                                               \
    X("search grep", "herald history --search WORDS, or herald user list WORD")                              \
    X("show find whois finger getent describe", "herald user show LOGIN")                                    \
    X("passwd password chpasswd", "herald user modify LOGIN --new-password")                                 \
    X("rename mv usermod update", "herald user modify LOGIN --login NEW")                                    \
    X("remove rm del deluser userdel unregister", "herald user delete LOGIN")                                \
    X("users ls accounts account identities people", "herald user list")                                     \
    X("get", "herald settings get KEY, or herald user list")                                                 \
    X("put set", "herald settings set KEY VALUE")                                                            \
    X("keys kv setting config", "herald settings list")                                                      \
    X("pub publish send say echo emit", "herald post TEXT")                                                  \
    X("sub subscribe listen tail read stream monitor", "herald follow")                                      \
    X("watch", "herald follow, or herald settings watch")                                                    \
    X("connect talk", "herald chat")                                                                         \
    X("edit", "herald message edit ID TEXT, or herald user modify LOGIN")                                    \
    X("undo retract unsend", "herald chat --since 1h")                                                       \
    X("ping whoami signin auth", "herald login")                                                             \
    X("signout", "herald logout USER")                                                                       \
    X("stats info health problems", "herald status, or herald top")                                          \
    X("disable lock suspend ban", "herald user disable LOGIN")                                               \
    X("invite", "herald user link LOGIN, or herald mail invite GROUP")                                       \
    X("groups", "herald group list")                                                                         \
    X("apps applications clients", "herald app list")                                                        \
    X("channel channels", "herald room list, or herald group list")                                          \
    X("upload attach", "herald post --to GROUP --attach PATH")                                               \
    X("download", "herald file get ID PATH")                                                                 \
    X("unread inbox", "herald rooms -u USER")                                                                \
    X("members nodes", "herald cluster status")                                                              \
    X("events", "herald cluster events")                                                                     \
    X("join", "herald room join NAME, or heraldd --cluster HOST:PORT --join-file FILE")                      \
    X("tokens", "herald admin token list")                                                                   \
    X("dump", "herald user export FILE.csv")                                                                 \
    X("load", "herald user import FILE.csv")                                                                 \
    X("save snapshot", "herald backup FILE")                                                                 \
    X("vacuum compact defrag", "herald shrink")                                                              \
    X("sync", "herald mirror DIR")                                                                           \
    X("start run serve server daemon", "heraldd")                                                            \
    X("log logs", "journalctl -u herald")

// The same for subcommands: the command, the words that users try after it, and the line to type.
#define SUBCOMMAND_HABITS(X)                                                                                 \
    X(user, "new register", "herald user add LOGIN")                                                         \
    X(user, "search find", "herald user list")                                                               \
    X(user, "info lookup", "herald user show LOGIN")                                                         \
    X(user, "edit update set change", "herald user modify LOGIN --name NAME")                                \
    X(user, "rename mv", "herald user modify LOGIN --login NEW")                                             \
    X(user, "deactivate lock suspend block ban", "herald user disable LOGIN")                                \
    X(user, "activate unlock unblock unban", "herald user enable LOGIN")                                     \
    X(user, "passwd password reset reset-password set-password",                                             \
      "herald user modify LOGIN --new-password, or herald user link LOGIN")                                  \
    X(user, "promote admin", "herald user modify LOGIN --admin yes")                                         \
    X(user, "demote", "herald user modify LOGIN --admin no")                                                 \
    X(user, "invite", "herald user link LOGIN --mail")                                                       \
    X(user, "log logs events audit activity last", "herald user history LOGIN")                              \
    X(user, "del", "herald user delete LOGIN")                                                               \
    X(group, "show get members", "herald group list GROUP")                                                  \
    X(group, "rm", "herald help group")                                                                      \
    X(room, "invite", "herald room add NAME LOGIN")                                                          \
    X(room, "kick", "herald room remove NAME LOGIN")                                                         \
    X(room, "rm", "herald room remove NAME LOGIN, or herald room delete NAME")                               \
    X(settings, "add create put", "herald settings set KEY VALUE")                                           \
    X(settings, "unset reset", "herald settings delete KEY")                                                 \
    X(admin, "delete remove rm", "herald admin token revoke ID")                                             \
    X(cluster, "add create join", "herald cluster token")                                                    \
    X(file, "add create upload put", "herald post -u USER --to GROUP --attach PATH")

// NULL: nothing comes to mind.
const char *habit_of(struct str word);
