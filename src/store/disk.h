// Disk usage of the account database, and control over when commits are synced to disk.
#pragma once

#include "base/err.h"

#include <stdbool.h>
#include <stdint.h>

struct store;

struct store_room { // A file system, with sizes in bytes.
    uint64_t all, free;
    bool read_only;
};

struct store_disk { // Sizes in bytes; 0 means unknown.
    uint64_t roll;  // size of the account database plus its write-ahead log
    uint64_t free, all;
};
void store_disk(const struct store *store, struct store_disk *disk); // May be called on any thread.

// Returns the error as clients may see it. An error of the database keeps only its cause, because the remedy and the
// path are for the log. Other errors stay as they are.
struct err store_public_error(const struct err *err);

struct file_id {
    uint64_t device, inode;
};
// What happened to a database whose files are no longer in its directory. The writer then refuses every transaction.
struct store_loss {
    char moved_to
        [256]; // the new path of a file that was moved; empty if one was deleted, or if that is unknown
    int database, log; // this process's descriptors of the two files, or -1
};
// Returns false if the files are in place.
bool store_find_loss(const struct store *store, struct store_loss *loss);

// --- for the writer, outside a transaction -----------------------------------------------------------------
//
// Sets whether each commit waits for a sync to disk, which is the default. Syncing can be turned off when
// changes lost in a power failure can be replayed from elsewhere. After such a failure the database is still
// consistent, but older.
int store_sync_each(struct store *store, bool each, struct err *err);
// Returns 0 once all committed changes are on disk. After a return of -1, their durability is unknown until a
// later call succeeds.
int store_sync(struct store *store, struct err *err);
