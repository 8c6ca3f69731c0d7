// Reads small files with a permission check, and replaces files atomically.
#pragma once

#include "base/buf.h"
#include "base/err.h"
#include "base/text.h"

#include <stdbool.h>

#define ATOMIC_FILE_MAX (1024u * 1024) // largest file that can be read, in bytes

// Appends the file's contents to `bytes`. With `secret`, the file must not be readable by other users.
// Returns -1 with ERR_ABSENT if the file does not exist, ERR_INVALID if it is not a regular file or its
// permissions are too open, ERR_LIMIT if it is larger than ATOMIC_FILE_MAX, or a system error.
int atomic_file_read(const char *path, bool secret, struct buf *bytes, struct err *err);

// Replaces the file with `bytes`, and returns once they are on disk. Even after a crash, the path holds
// either the old or the new file. Returns -1 on failure. The old file then remains, unless only the final
// sync failed.
int atomic_file_write(const char *path, unsigned mode, struct str bytes, struct err *err);

// Replaces a file incrementally. The data goes to a temporary file in the same directory until it is
// complete:
//
//   atomic_file_begin ──► atomic_file_piece, or write(fd) ──► atomic_file_commit: the file is replaced
//                                                       └───► atomic_file_drop: the file is unchanged
#define ATOMIC_FILE_PATH 4096
struct atomic_file {
    int fd;
    char path[ATOMIC_FILE_PATH], fresh[ATOMIC_FILE_PATH + 8]; // final path and temporary path
    bool hasty;                                               // skip fsync; a power failure may lose the file
    struct buf pending;                                       // buffered data that is not written yet
    int failure; // errno of the first failed write; later data is discarded
};
// Creates the temporary file with mode 0600. `fresh` is its path, which must be in the same directory as
// `path` and have a single writer; an existing file there is deleted. If `fresh` is NULL, a unique name is
// generated. Returns -1 and sets `err` on failure, with nothing to clean up.
int atomic_file_begin(struct atomic_file *whole, const char *path, const char *fresh, struct err *err);
// Appends data. A write error is reported later, by atomic_file_sync or atomic_file_commit.
void atomic_file_piece(struct atomic_file *whole, struct str bytes);
// Flushes the temporary file to disk without renaming it, for callers that replace several files together.
// Returns -1 and sets `err` on failure. The caller must still commit or drop the file.
int atomic_file_sync(struct atomic_file *whole, struct err *err);
// Renames the temporary file into place, and releases `whole` even on failure. Fails like atomic_file_write.
int atomic_file_commit(struct atomic_file *whole, struct err *err);
void atomic_file_drop(struct atomic_file *whole);

// Writes all bytes to any descriptor that blocks. Returns -1 and sets errno on failure.
int atomic_file_write_all(int fd, struct str bytes);

// Syncs the parent directory, so that the creation or removal of `path` is durable. Returns -1 and sets errno
// on failure.
int atomic_file_sync_name(const char *path);

// Creates a directory with mode 0700 unless it exists, and makes the creation durable.
int atomic_file_directory(const char *path, struct err *err);
