// Snapshots ("images") of the whole database as one file. They initialize a joining node and are the
// basis of backups.
//
//   store_image_make   database ──VACUUM INTO──► FILE (mode 0600, not synced); works under any write load
//   store_image_take   FILE ──sqlite3_backup, one transaction──► the open database; readers keep their
//                      current view, and see the new data on their next read
#pragma once

#include "store/journal.h"

#include <stdatomic.h>

// Writes a snapshot of the database in `directory` to `path`, which must not exist and is removed on failure.
// It uses its own connection, so any thread may call it. It copies the whole database and can take a while.
// If `stop` is not NULL, the call fails with ERR_BUSY soon after *stop becomes true. It leaves
// STORE_IMAGE_LEAVES bytes, or an eighth of a small disk, free for other writers.
#define STORE_IMAGE_LEAVES (16u << 20)
int store_image_make(const char *directory, const char *path, const atomic_bool *stop, struct err *err);

// Like store_image_make, for a snapshot that stays on its disk. It writes nothing into the uploads' reserve,
// and leaves the disk of `directory` the space that store_image_fits demands. It checks the space before and while it writes, and fails
// with ERR_LIMIT if there is too little, or with ERR_INVALID if the database is damaged. It keeps advancing
// *progress while it copies.
int store_image_make_lasting(const char *directory, const char *path, const atomic_bool *stop,
                             atomic_uint *progress, struct err *err);

// Returns the number of bytes that a backup may still write to the disk of `path`, which can be negative. On the disks
// of `directory` and of its files, it must leave the uploads' reserve. Returns INT64_MAX if the free space is unknown.
int64_t store_image_spare(const char *directory, const char *path);
// Returns true if deleting a file below `path` frees space on the disk of `directory`.
bool store_image_is_on_disk(const char *directory, const char *path);

// Returns false if the disk would have no space for a snapshot after the database has grown by `growth` bytes.
// Free pages of the database do not count, so deleting rows helps. Returns true if the sizes are unknown.
bool store_image_fits(struct store *store, uint64_t growth);

struct image_space {   // in bytes
    uint64_t free;     // on the disk, including backups that would give way (backup_space.h)
    uint64_t needed;   // for a snapshot, including the space that it leaves to other writers
    uint64_t database; // the size of the database once its write-ahead log is emptied
    uint64_t unused;   // the free pages within `database`
};
// Gets the figures behind store_image_fits, also from a reader. Returns false if any is unknown. If only the
// disk cannot be measured, `database` and `unused` are still set.
bool store_image_space(struct store *store, struct image_space *space);

// The result of checking a snapshot before anything is changed. The file must be an intact Herald database
// with the current schema or an older one, which is migrated when the snapshot is installed.
struct store_image {
    int64_t schema;
    uint64_t clock;
    struct store_journal journal; // the snapshot's position in the replicated log
};
int store_image_check(const char *path, struct store_image *image, struct err *err);
// Like store_image_check, but does not read the whole file. Use it for a snapshot that has been checked.
int store_image_describe(const char *path, struct store_image *image, struct err *err);

// Opens a read-only connection that is pinned to the current state of the database, and reports that state's
// position in the replicated log. The thread that writes the database calls this outside a transaction.
// Another thread may close the connection, and must do so soon (see store_hold). Returns NULL and sets `err`
// on failure.
struct store *store_moment(const struct store *writer, struct store_journal *journal, struct err *err);
// Returns a hash of the database schema. Checksums of two databases are comparable only if these hashes are
// equal.
unsigned store_moment_schema(void);
// Computes a checksum like store_digest, but with only a sample of the messages that depends on the position
// in the log. The connection comes from store_moment. Fails with ERR_BUSY soon after *stop becomes true.
int store_moment_digest(struct store *moment, const atomic_bool *stop, struct secret_digest *digest,
                        struct err *err);

// Checks the structure of every page of the database. Returns 0, or -1 with ERR_STORAGE if a page is damaged,
// or with ERR_BUSY soon after *stop (which may be NULL) becomes true.
int store_check_pages(struct store *store, const atomic_bool *stop, struct err *err);

// Like store_check_pages, but also compares every index with its table.
int store_check_integrity(struct store *store, const atomic_bool *stop, struct err *err);

// Like store_check_pages, for a connection opened by store_moment. It leaves out the messages and their search
// index if they are large, so that the connection is not pinned for long.
int store_moment_check(struct store *moment, const atomic_bool *stop, struct err *err);

// Atomically replaces the database's contents with the snapshot at `path`, and clears the account cache. The
// snapshot must have passed store_image_check, and its file is kept. The thread that writes the database calls this outside a transaction.
int store_image_take(struct store *store, const char *path, struct err *err);
