// Remembers the problems that the admins have been told about, in the file DATA/problems. A problem is forgotten once it
// has been absent for a day, so neither a restart nor a problem that comes and goes causes another e-mail.
//
// The file has a fixed size and is overwritten in place, because it must still be writable when the disk is full. It is
// written only when something changes.
#pragma once

#include "base/atomic_file.h"
#include "base/problem_list.h"

struct problem_memory {
    char path[ATOMIC_FILE_PATH];
    uint64_t mailed;               // a set of problems
    int64_t gone_ms[LISTED_COUNT]; // since when a mailed problem is absent, or 0
    bool unsaved;
};

// Starts empty if the file is missing, and skips lines that it cannot read.
void problem_memory_load(struct problem_memory *memory, const char *directory);
// Records the set of problems that exist now, and the set of those that have just been mailed.
void problem_memory_update(struct problem_memory *memory, uint64_t present, uint64_t mailed, int64_t now_ms);
// Writes the file if it is missing or outdated. A failure is logged, and the next change tries again.
void problem_memory_save(struct problem_memory *memory);
