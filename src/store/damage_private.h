// The part of damage.c that only the store uses.
#pragma once

#include "store/damage.h"

void damage_track(struct store *writer);
void damage_untrack(struct store *writer);
// Sets or clears the mark of the writer of `directory`. Does nothing if this process has no such writer.
void damage_mark(const char *directory, bool damaged);

// Ending sessions and reservations is not listed, because skipping that would keep them valid.
enum cleanup {
    CLEANUP_NONE,
    CLEANUP_ROOMS,
    CLEANUP_AUTHORS,
    CLEANUP_HIDING,
    CLEANUP_EXPIRY,
    CLEANUP_EVICTION,
    CLEANUP_CHANGES,
    CLEANUP_REQUESTS,
    CLEANUP_FILES,
    CLEANUP_SIGNUPS,
    CLEANUP_ACCOUNT_HISTORY,
    CLEANUP_LOGOUTS,
    CLEANUP_ENDED_SESSIONS,
    CLEANUP_FOLLOWS,
    CLEANUP_COUNT
};
bool cleanup_is_suspended(const struct store *store, enum cleanup which);
// Returns `rc`, the result of a clean-up. If it is negative, records the clean-up as the cause of the failure.
int cleanup_result(struct store *store, enum cleanup which, int rc);
