// Removes the files in DATA/files that the database does not name, 30 days after they were found.
//
// A deleted file never gets here (file_unlink.h). An unnamed file therefore means that the database is not the one that
// belongs to the folder: it was restored, recovered, lost, or copied back by hand. It may be the wrong database, and the
// server cannot tell, so it treats all of these cases alike.
//
// DATA/unnamed_files records when the wait began, and a checksum of the unnamed IDs and the database's epoch. The wait
// begins again whenever that checksum changes. An entry that is not a regular file with an ID as its name is never touched.
#pragma once

#include "store/store.h"

#include <stdatomic.h>

#define UNNAMED_FILES_MS (30 * 24 * 3600 * INT64_C(1000))

// Returns false if a wait that began at `since_ms` must begin again, because the clock was wrong then or is wrong now.
bool unnamed_files_wait_is_valid(int64_t since_ms, int64_t now_ms);

// Looks for unnamed files, and removes them if their time is over. Returns 1 if some remain, 0 if not, or -1. It reads the
// whole folder, and fails soon after *stop becomes true. `now_ms` is the wall clock time.
int unnamed_files_sweep(struct store *reader, int64_t now_ms, const atomic_bool *stop, struct err *err);
