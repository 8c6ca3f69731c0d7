// Remembers the damaged files across a restart, in DATA/damaged_files, with one ID on each line. The scan at startup
// compares only sizes, so it would not find them again.
#pragma once

#include "base/buf.h"
#include "base/err.h"

// Lists the recorded files as missing, so that they are checked again. Fills the empty buffer `saved` with the record.
void damaged_files_load(const char *directory, struct buf *saved);
// Records the oldest 10,000 entries of missing_files.h, unless `saved` has the same IDs. Updates `saved` and
// returns 0, or returns -1.
int damaged_files_save(const char *directory, struct buf *saved, struct err *err);
