// What bounds the message history, and what a lower limit would delete.
//
// Nothing is deleted unless an admin has set a limit. While herald.history.size is not set, each account has a quota
// instead, so that a runaway bot cannot fill the disk and thereby silence everybody.
#pragma once

#include "store/messages/messages.h"

// Removes the default size limit of earlier releases for good. It changes replicated state in the writer's transaction.
void store_lift_default_size(struct store *store);
uint64_t history_default_size(const struct history_state *state);

// --- the quota ---------------------------------------------------------------------------------------------------
// Only the proposing node checks the quota, so an account can exceed it by the messages that are in flight.

#define HISTORY_QUOTA (UINT64_C(1) << 30) // bytes, counted like herald.history.size

// Lists the enabled accounts that store at least `bytes`, the largest first, until `each` returns false. `each` may be
// NULL. Returns 1 if there is such an account and the quota applies, 0 if not, or -1.
int store_near_quota(struct store *store, uint64_t bytes,
                     bool (*each)(const char *login, uint64_t bytes, void *context), void *context,
                     struct err *err);
// Returns 1 if the change is a new message or an edit whose author has reached HISTORY_QUOTA, 0 if not, or -1. The retry
// of a stored message is not new. Imports and merges have no quota, because they must lose nothing.
int store_exceeds_quota(struct store *store, const struct change *change, struct err *err);

// --- lowering a limit ----------------------------------------------------------------------------------------------

enum retention_kind {
    RETENTION_SIZE,     // herald.history.size
    RETENTION_AGE,      // herald.history.age
    RETENTION_FILE_AGE, // herald.files.age
    RETENTION_ROOM_AGE, // a room's max_age
};
#define RETENTION_DEFAULT UINT64_MAX // The setting is deleted, or the room follows herald.history.age.

struct retention_limit {
    enum retention_kind kind;
    uint64_t value;   // bytes, milliseconds or RETENTION_DEFAULT. An age of 0 covers every message.
    struct uuid room; // only for RETENTION_ROOM_AGE
};
// Finds the kind of limit that a setting holds. Returns false for any other key.
bool retention_kind_of(struct str key, enum retention_kind *kind);

struct retention_loss {
    uint64_t present, proposed; // the limits in force before and after the change, or HISTORY_UNLIMITED
    uint64_t messages, files;   // They are 0 unless `proposed` is below `present`.
};
// Counts the readable messages and the files that the limit would delete. The stored time can lag by a minute, so an age
// limit also counts what expires within the next minute. A size limit counts too much while hidden rows await their
// removal. This reads every affected row. Returns 1, 0 if the room does not exist, or -1.
int store_count_loss(struct store *store, const struct retention_limit *limit, struct retention_loss *loss,
                     struct err *err);
