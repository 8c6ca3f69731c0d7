// Copies of files that come from other nodes. A copy stays in a staging folder until it is complete and verified, and
// is then renamed, so DATA/files/ID never holds a part of it. The staging folders are inside DATA/files, which can be a
// file system of its own.
#pragma once

#include "store/files/file_bytes.h"
#include "store/files/files.h"

#define STAGING_SNAPSHOT ".snapshot" // The files that a snapshot names wait here until it is installed.
#define STAGING_REPAIR   ".repair"   // It holds the one file that is being repaired.

struct staging {
    const char *directory; // the data directory
    const char *name;      // STAGING_...
};

void staged_path(struct staging staging, const struct uuid *id, char path[FILE_PATH_SIZE]);
// Creates an empty copy, and the folders if necessary. Returns a descriptor for writing, or -1 with errno set.
int staged_create(struct staging staging, const struct uuid *id);
// Moves a copy over DATA/files/ID. staged_sync makes that durable. Both return 0, or -1 on failure.
int staged_install(struct staging staging, const struct uuid *id, struct err *err);
int staged_sync(struct staging staging, struct err *err);
// Removes the staging folder with the copies in it.
void staged_clear(struct staging staging);

// Ends the repair of a file that has been verified against the row `file`, either in place or, with `is_staged`, in
// STAGING_REPAIR. Returns 1 if the file is repaired, 0 if its row has changed or is gone, or -1. Only a changed file
// stays listed as missing. The writer's thread calls this outside a transaction, so that the file cannot grow or be
// unlinked at the same time.
int staged_end_repair(struct store *writer, const struct stored_file *file, bool is_staged, struct err *err);
