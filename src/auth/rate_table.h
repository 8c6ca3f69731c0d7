// Limits how often something may happen for each ID within a sliding window, such as five wrong codes an hour.
// The table is in memory, so it covers one node until it restarts. These functions may be called on any thread.
#pragma once

#include "base/uuid.h"

#define RATE_TABLE_IDS 65536u // One more evicts the ID that has been idle longest.

struct rate_table;

struct rate_table *rate_table_open(unsigned limit, uint64_t window_ms); // Returns NULL if out of memory.
void rate_table_close(struct rate_table *table);                        // NULL is fine.

// Records an event and returns 0, or returns the milliseconds until the next event is allowed. Running out of
// memory counts as having to wait. `now_ms` is monotonic time.
uint64_t rate_table_take(struct rate_table *table, const struct uuid *id, uint64_t now_ms);
// Removes the ID's latest event. Taking first and refunding later keeps concurrent attempts within the limit.
void rate_table_refund(struct rate_table *table, const struct uuid *id);
