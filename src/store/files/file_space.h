// The disk space that is left for uploaded files.
//
// Files must never take the space that the database needs. A node that installs a snapshot needs three times the size
// of its database, and FILE_SPACE_RESERVE covers the growth of the database, of etcd and of the logs.
#pragma once

#include "base/err.h"

#include <stdbool.h>
#include <stdint.h>

#define FILE_SPACE_RESERVE (UINT64_C(1) << 30)

struct file_space { // The sizes are in bytes.
    bool is_known;
    bool is_down;      // Files can be neither written nor unlinked (file_volume.h), and `free` is 0.
    uint64_t free;     // If DATA/files is on a disk of its own, this is the figure of the fuller disk.
    uint64_t database; // The size of state.db, or 0 if there is none yet.
};

// Measures the data directory. It waits for the disks, so most callers use file_volume.h instead.
struct file_space file_space_measure(const char *directory);
// Returns how many bytes of files still fit. The result is negative if the disk is short of space already, and
// INT64_MAX if the space is not known.
int64_t file_space_spare(const struct file_space *space);

struct store;
// Sets *bytes to what the unfinished uploads have yet to write. Returns 0 or -1.
int store_unwritten_bytes(struct store *store, uint64_t *bytes, struct err *err);
