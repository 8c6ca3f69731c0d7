// Suggestions for command names that people know from other tools.
#pragma once

#include "base/text.h"

// What people type first who know other tools (redis-cli, nats, mosquitto, kubectl, useradd, git), and what it is called here.
// Words, and the line to be typed, or two.
#define HABITS(X)                                                                                            \
    X("add adduser useradd new make", "herald create LOGIN")                                                 \
    X("show find search whois finger getent describe", "herald lookup LOGIN")                                \
    X("passwd password chpasswd", "herald modify LOGIN --new-password")                                      \
    X("rename mv usermod update", "herald modify LOGIN NEW-LOGIN")                                           \
    X("remove rm del deluser userdel unregister", "herald delete LOGIN")                                     \
    X("users user ls accounts account identities people", "herald list users")                               \
    X("get", "herald settings get KEY, or herald list users")                                                \
    X("put set", "herald settings set KEY VALUE")                                                            \
    X("keys kv setting config", "herald settings list")                                                      \
    X("pub publish send say echo emit", "herald post TEXT")                                                  \
    X("sub subscribe listen tail read stream monitor", "herald follow")                                      \
    X("watch", "herald follow, or herald settings watch")                                                    \
    X("connect talk", "herald chat")                                                                         \
    X("edit", "herald message edit ID TEXT, or herald modify LOGIN")                                         \
    X("undo retract unsend", "herald chat --since 1h")                                                       \
    X("ping whoami signin auth", "herald login")                                                             \
    X("signup", "herald register USER")                                                                      \
    X("signout", "herald logout USER")                                                                       \
    X("stats info health problems", "herald status, or herald top")                                          \
    X("channel channels groups", "herald room list, or herald group list")                                   \
    X("upload attach", "herald post --to GROUP --attach PATH")                                               \
    X("download", "herald file get ID PATH")                                                                 \
    X("unread inbox", "herald rooms -u USER")                                                                \
    X("members nodes", "herald cluster status")                                                              \
    X("events", "herald cluster events")                                                                     \
    X("join", "herald room join NAME, or heraldd --cluster HOST:PORT --join-file FILE")                      \
    X("tokens", "herald admin token list")                                                                   \
    X("dump", "herald export FILE.csv")                                                                      \
    X("load", "herald import FILE.csv")                                                                      \
    X("save snapshot", "herald backup FILE")                                                                 \
    X("vacuum compact defrag", "herald shrink")                                                              \
    X("sync", "herald mirror DIR")                                                                           \
    X("start run serve server daemon", "heraldd")                                                            \
    X("log logs", "journalctl -u herald")

// NULL: nothing comes to mind.
const char *habit_of(struct str word);
