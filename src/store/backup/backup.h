// Backup and restore. A backup is one file that holds a server's database.
//
//   store_backup_make     database ──store_image_make──► FILE, with a checksum trailer
//   store_restore         FILE ──► DIRECTORY/restoring ──verify, new epoch──► DIRECTORY/state.db
//
//   FILE:  an SQLite database │ "herald backup 1\n" │ a digest of all preceding bytes
//
// The table backup_made has the time of the backup, unless an earlier release created the file.
//
// The code calls the trailer the seal. Any SQLite tool can read a backup. A database without a trailer, such
// as a copy of state.db, can also be restored, but then only damage that SQLite itself detects is noticed.
#pragma once

#include "base/err.h"

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

// The file names of the server's self-generated TLS key and certificate ("papers"). The names are the same in
// a data directory and in a backup.
#define STORE_PAPERS 2
extern const char *const store_papers[STORE_PAPERS];

// Writes a backup of the database in `directory` to `path`, under the same conditions as store_image_make. If
// `papers` is set, the backup includes the TLS key and certificate, and the call fails with ERR_ABSENT if
// they do not exist. Sets *clock to the database revision of the backup.
int store_backup_make(const char *directory, const char *path, bool papers, const atomic_bool *stop,
                      uint64_t *clock, struct err *err);

// Like store_backup_make without the TLS key, but under the conditions of store_image_make_lasting. It then syncs
// the file, reads it back, and checks its checksum and the integrity of its database. A failure removes the file.
//   ERR_LIMIT    there is too little disk space
//   ERR_INVALID  the database or its copy is damaged
//   ERR_BUSY     *stop became true
struct store_backup {
    uint64_t epoch, clock, bytes;
};
int store_backup_verified(const char *directory, const char *path, const atomic_bool *stop,
                          struct store_backup *made, struct err *err);

// Verifies a backup's checksum. Returns 1 if it matches, 0 if the file has no checksum trailer, and -1 if the
// file cannot be read or is damaged or truncated (ERR_INVALID). Sets *size to the size without the trailer.
int store_backup_check(int fd, uint64_t *size, struct err *err);

// --- restoring --------------------------------------------------------------------------------------------
struct store_restore {
    int from; // descriptor from which the whole backup is read; may be a pipe
    // The path of the backup file, or NULL if it has none. If the file is a copy of state.db and a
    // write-ahead log lies next to it, that log is restored too.
    const char *path;
    const char *directory; // created if missing; its parent must exist
    // Unix time, from which the restored database derives a history number (epoch) that no server has used.
    int64_t now_ms;
    // Called periodically to report progress. It returns false to cancel the restore.
    bool (*on)(void *context, uint64_t copied, const char *doing);
    void *context;
};
struct store_restored {
    uint64_t epoch, clock, accounts, settings, tokens; // as in struct store_meta
    int64_t at_ms;    // when the backup was made or, if the file does not say, its latest change or message
    int64_t schema;   // the backup's schema before its migration
    int64_t messages; // room messages and direct messages, without those that only await their removal
    int64_t apps, credentials; // numbers of applications, and of second factors and app passwords
    int64_t incoming_webhooks, paused_webhooks; // The restore has paused this many outgoing webhooks.
    bool papers;                                // the backup contained a TLS key and certificate
    // The data directory already had a TLS key and certificate, which were kept.
    bool stay;
};
// Restores a backup as the database of a standalone server. The restored database belongs to no cluster and
// starts a new epoch, so that clients do not wait for revisions that were created after the backup.
//
// Returns -1 on failure. The directory then still has no database, unless only the final sync failed.
//   ERR_EXISTS   the directory already has a database
//   ERR_BUSY     a server is using the directory or the source file, or `on` cancelled the restore
//   ERR_INVALID  the file is damaged, truncated or not a backup
//   ERR_VERSION  a newer Herald created the backup
int store_restore(const struct store_restore *how, struct store_restored *restored, struct err *err);
