// Unlinks the bytes of deleted files.
//
//   apply: `files` ──► `deleted_files` ──► sync the database ──► unlink ──► sync the folder ──► drop the row
//
// Every step can be repeated, so a crash neither leaves bytes behind nor takes them from a file that still exists. The
// writer's thread does this work between transactions, because a merge can add a deleted ID again.
//
// Only a row of `deleted_files` makes a file go at once. Any other file that the database does not name stays for 30
// days (unnamed_files.h), so a restore or a recovery needs to do nothing to protect the files that it finds.
#pragma once

#include "base/uuid.h"

struct store;

// Between these calls, no file is unlinked. A backup that holds before it reads the database therefore finds every file
// that the database names. Holds nest and belong to the process. Any thread may call these functions, which never wait.
void file_unlink_hold(void);
void file_unlink_release(void);
bool file_unlink_is_held(void);

// Unlinks a bounded number of files, if that is due. Call it outside a transaction, after every commit and at the
// monotonic time that it returns, which is UINT64_MAX if nothing is left.
uint64_t file_unlink_step(struct store *writer);

struct unlinking {   // The writer's state for file_unlink_step. A zeroed struct starts a pass over the table.
    bool is_current; // No file has been deleted since the last pass began.
    struct uuid after; // The last ID that the running pass has handled, or nil.
    uint64_t due_ms;
    bool has_failed, has_warned; // in this pass; since the last pass without a failure
};
