// Decides how often an idle server must advance the database's elapsed time, by which everything expires
// (store_tick). Each batch of a single server or of the coordinator carries the time since its previous batch.
// When there are no changes, that server sends empty batches ("ticks").
//
// The same server also paces the removal of rows from the message history. A removal is an
// empty batch with the flag `removes`, so a change waits for at most one step and never carries one:
//
//   removal ──► rows remain? ── yes ──► a short pause, in which the other nodes catch up ──► the next removal
//                            └─ no ───► the next removal comes when rows are due, but not within a second
#pragma once

#include "cluster/log/order_batch.h"
#include "store/store.h"

#define REPLICA_TICK_MS 60000u // the interval while anything can expire
#define REPLICA_TOCK_MS 1000u  // the interval while names are reserved or messages expire

// Returns the time from the last batch to the next tick, or UINT64_MAX if none is needed. Call it on the writer,
// outside a transaction.
uint64_t tick_interval(struct store *store, const struct store_meta *meta, bool in_cluster);

// A replica's state for pacing removals. It starts as zeros.
struct removal_pace {
    bool wanted;       // Rows await their removal.
    bool unfinished;   // The last removal stopped at its bound.
    bool timing;       // The last removal was applied in this step, so its duration is not known yet.
    uint64_t began_ms; // when the last removal was applied
    uint64_t next_ms;  // the earliest time for the next removal
    uint64_t asked;    // the log revision of the last removal, if other nodes were asked to confirm it; or 0
};

// The remaining functions are the replica's own (order_replica.h).
struct replica;

// Plans the next tick and removal. Call it after each commit.
void ticks_plan(struct replica *replica, const struct store_meta *meta);
// Starts the pause after an unfinished removal. Call it at the start of a step.
void ticks_time_removal(struct replica *replica, uint64_t now_ms);
// Notices that this node has begun or ceased to advance time.
void ticks_begin(struct replica *replica, uint64_t now_ms);
// Returns true if an empty batch must advance time or remove rows now.
bool ticks_due(struct replica *replica, uint64_t now_ms);
// Lowers *again_ms to the time at which ticks_due may become true.
void ticks_schedule(const struct replica *replica, uint64_t now_ms, uint64_t *again_ms);
// Puts the elapsed time and the flag `removes` into the header of a new batch.
void ticks_fill_header(struct replica *replica, bool is_empty, uint64_t now_ms, struct batch_header *header);
// Applies what a batch's level and the flag `removes` demand, before its changes. Returns 0 or -1.
int ticks_apply_removal(struct replica *replica, const struct batch_header *header, uint64_t revision,
                        uint64_t now_ms, struct err *err);
// Lets a single server adopt BATCH_KEEPS_HISTORY at its start. If this fails, its first batch does the same.
void ticks_lift_default_size(struct store *store);
