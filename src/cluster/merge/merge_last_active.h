// Merges the last activity of accounts, which bypasses the change log. The later day of the two sides applies.
#pragma once

#include "cluster/merge/merge_messages.h"

// Works like message_merge_step. `had` is the abandoned database, and *position starts at 0.
int merge_last_active_step(struct store *had, struct store *has, uint64_t *position, merge_emit *emit,
                           void *context, struct err *err);
