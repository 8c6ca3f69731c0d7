// Reads the files of a downloaded snapshot, and adds this node's deletions to it, before it is installed.
#pragma once

#include "store/store.h"

// Opens a snapshot that has passed store_image_check and has the tables of files. The lookups of files.h work on it.
// Close it with store_close. Returns NULL on failure.
#define SNAPSHOT_ROWS_SCHEMA 14 // the first schema that has these tables
struct store *snapshot_rows_open(const char *path, struct err *err);

// Lists in the snapshot's `deleted_files` what this node must unlink after the installation: the files that the snapshot
// does not name, and that `local` has yet to unlink. If the snapshot continues the history of `local`, every other file
// that only `local` names has been deleted too. Otherwise that is certain only if the snapshot has the file's message.
// The installation is atomic, so a crash cannot lose these deletions.
//
// Unreadable rows of `local` are passed over, because a damaged database is a reason for a snapshot. Returns 0 or -1.
int snapshot_rows_add_deletions(struct store *snapshot, struct store *local, bool continues, struct err *err);
