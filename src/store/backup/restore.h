// Restores a backup (backup.h) into a data directory.
//
//   FILE ──► DIRECTORY/restoring ──verify, replay, new epoch──► DIRECTORY/files, DIRECTORY/state.db
//                                                                the former state.db ──► DIRECTORY/earlier-TIME
//
// A database without a trailer, such as a copy of state.db, can also be restored, but then only damage that SQLite
// itself detects is noticed.
#pragma once

#include "store/backup/backup.h"
#include "store/backup/replay.h"
#include "store/backup/reset.h"

struct store_restored;
struct store_restore {
    int from; // descriptor from which the whole backup is read; may be a pipe
    // The path of the backup file, or NULL if it has none. If the file is a copy of state.db and a
    // write-ahead log lies next to it, that log is restored too. A shared backup needs its folder there.
    const char *path;
    bool without_files;    // Restore only the database.
    const char *directory; // created if missing; its parent must exist
    // Unix time, from which the restored database derives a history number (epoch) that no server has used.
    int64_t now_ms;
    // Called periodically to report progress. It returns false to cancel the restore.
    bool (*on)(void *context, uint64_t copied, const char *doing);
    bool is_exact; // Only list the access that has ended since the backup (replay.h).
    // Called once before anything is changed, if a database will be replaced or an earlier one is unreadable. It returns
    // false to cancel the restore. If it is NULL, such a restore is refused.
    bool (*confirm)(void *context, const struct store_restored *restored);
    void *context;
};
struct store_restored {
    struct replay_report replay;                       // The caller frees it, also after a failure.
    bool replaces;                                     // The directory has a database.
    char folder[RESET_FOLDER_SIZE];                    // where that database is now
    bool has_admin;                                    // An admin can sign in.
    uint64_t epoch, clock, accounts, settings, tokens; // as in struct store_meta
    int64_t at_ms;    // when the backup was made or, if the file does not say, its latest change or message
    int64_t schema;   // the backup's schema before its migration
    int64_t messages; // room messages and direct messages, without those that only await their removal
    int64_t apps, unix_entries;
    int64_t paused_webhooks;       // The restore has paused this many outgoing webhooks.
    uint64_t files, missing_files; // uploaded files that the data directory now has, and that it lacks
    uint64_t lost_copies; // files that a shared backup needs, but that are missing or damaged in its folder
    bool has_wrong_owner; // Some kept files could not be given to the owner of the data directory.
    bool papers;          // the backup contained a TLS key and certificate
    // The data directory already had a TLS key and certificate, which were kept.
    bool stay;
};
// Restores a backup as the database of a standalone server. The restored database belongs to no cluster and
// starts a new epoch, so that clients do not wait for revisions that were created after the backup. Files of the
// data directory that the restored database does not name are kept for 30 days.
//
// Returns -1 on failure. The directory then has the database that it had, unless one of the last renames failed.
//   ERR_EXISTS   the directory belongs to a cluster node, or the restore needs a confirmation that it cannot get
//   ERR_BUSY     a server is using the directory or the source file, or a callback cancelled the restore
//   ERR_INVALID  the file is damaged, truncated or not a backup
//   ERR_ABSENT   the folder of a shared backup was not found, or has no intact file
//   ERR_VERSION  a newer Herald created the backup
int store_restore(const struct store_restore *how, struct store_restored *restored, struct err *err);
