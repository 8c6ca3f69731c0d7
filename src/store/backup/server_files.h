// The names that a server owns in its data directory, and the rule that keeps the output of commands away from them.
#pragma once

#include "base/err.h"

// Patterns for fnmatch. A folder's name covers its contents, and each name also covers NAME.new (base/atomic_file.h).
// The test harness reads this table, and fails a test whose server creates another name.
// clang-format off
#define SERVER_FILES(X)                                                                                      \
    X("state.db") X("state.db-wal") X("state.db-shm") X("state.db-journal") X("damaged") X("lock")           \
    X("control.sock") X("server.id") X("node.id") X("server_secret") X("tls_key.pem")                        \
    X("tls_certificate.pem") X("cluster") X("cluster.token") X("reel") X("neighbours") X("registrations")    \
    X("files") X("files_volume") X("damaged_files") X("unnamed_files") X("imported_files") X("importing")    \
    X("invitations") X("problems") X("signup_summary") X("last_running") X("backup_volume")                  \
    X("backup.[01]") X("backup.[01]-journal") X("backup.[01]-wal") X("backup.[01]-shm")                      \
    X("before-upgrade.db") X("old_copies") X("sign_outs")                                                    \
    X("shrinking.db") X("shrinking.db-journal") X("restoring") X("restored") X("resetting") X("was_reset")   \
    X("reset-[0-9]*T[0-9]*Z") X("earlier-[0-9]*T[0-9]*Z") X("rooms") X("rooms.import") X("rooms.rejected")
// clang-format on

// Returns -1 with ERR_INVALID if `path`, or a symbolic link on its way, leads to one of these names in the data
// directory of any server, running or stopped. The file need not exist. Returns 0 for every other path.
int server_files_protect(const char *path, struct err *err);
