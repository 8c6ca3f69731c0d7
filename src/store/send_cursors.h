// The replicated cursors of the sender (wire/send_cursor.h).
//
// The change that creates a destination also starts its cursor, so that no event falls between the two. SEND_PROGRESS
// only updates existing cursors and never moves a cursor back, so a late change from a former coordinator is harmless.
#pragma once

#include "store/store.h"
#include "wire/send_cursor.h"

// Returns 1 if found, 0 if not, and -1 on error.
int store_send_cursor(struct store *store, const struct uuid *id, struct send_cursor *cursor,
                      struct err *err);

// The remaining functions are for apply functions, in the writer's transaction.

// Creates or replaces a cursor, with an empty status. Returns 0 or -1.
int send_cursor_start(struct store *store, const struct uuid *id, uint64_t position, struct err *err);
int send_cursor_delete(struct store *store, const struct uuid *id, struct err *err); // Returns 0 or -1.
enum outcome apply_send_progress(struct store *store, const struct change *change, struct answer *answer,
                                 struct err *err);
