// Decides how often an idle server must advance the database's elapsed time, by which everything expires
// (store_tick). Each batch of a single server or of the coordinator carries the time since its previous batch.
// When there are no changes, that server sends empty batches ("ticks").
#pragma once

#include "store/store.h"

#define REPLICA_TICK_MS 60000u // the interval while anything can expire
#define REPLICA_TOCK_MS 1000u  // the interval while names are reserved or messages await their removal

// Returns the time from the last batch to the next tick, or UINT64_MAX if none is needed. Call it on the writer,
// outside a transaction.
uint64_t tick_interval(struct store *store, const struct store_meta *meta, bool in_cluster);
