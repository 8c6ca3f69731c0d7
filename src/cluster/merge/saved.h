// The directories of saved databases, DATA/cluster/abandoned-NUMBER. conflicts.h describes their files.
// Any thread may call these functions.
#pragma once

#include "base/err.h"

#include <stdbool.h>
#include <stdint.h>

#define CONFLICTS_PATH 4300

enum saved_reason {
    SAVED_UNKNOWN,    // An earlier release saved it, perhaps because of divergence.
    SAVED_REJOIN,     // The node joined another generation of the cluster.
    SAVED_DIVERGENCE, // The database differed from that of the majority.
    SAVED_DAMAGE,     // The database was unreadable at startup, or when the nodes compared theirs.
};
const char *saved_reason_name(enum saved_reason reason);
enum saved_reason saved_reason(const char *path);
// Records the reason. If the directory is reused after an interrupted save, SAVED_REJOIN does not replace the reason
// of that save, because the database is still the same.
int saved_write_reason(const char *path, enum saved_reason reason, struct err *err);

// Calls `each` for every directory in `home` (DATA/cluster), oldest first, until it returns false.
void saved_for_each(const char *home, bool (*each)(const char *path, void *context), void *context);
uint64_t saved_bytes(const char *path); // the size of all its files

// Deletes a saved database. The directory is renamed first, so that it disappears atomically.
int saved_remove(const char *path, struct err *err);
void saved_finish_removal(const char *home); // deletes what an interrupted saved_remove left

// While a thread holds this lock, no saved database is deleted. Threads that open one for writing hold it too, because
// only one of them can succeed.
void saved_lock(void);
void saved_unlock(void);
