// What message_index.c shares with the rest of the store. message_index.h describes the index.
//
// Functions that change the database run in the writer's transaction, which must be rolled back after -1.
#pragma once

#include "store/internal.h"

// These create and free the writer's state. Call message_index_close also after a failure.
int message_index_open(struct store *store, struct err *err);
void message_index_close(struct store *store);
// Notes a new row with a body of that size.
void message_index_count(struct store *store, size_t bytes);
// Call this after a row was overwritten, or was inserted with an ID that need not be the highest.
int message_index_update(struct store *store, uint64_t id, struct err *err);
// Queues the removal of a message's entry. Call it for every row that is deleted.
int message_index_remove(struct store *store, int64_t room, uint64_t id, struct err *err);
// Writes the queued removals, which a commit also does. A rollback discards them.
int message_index_flush(struct store *store, struct err *err);
void message_index_discard(struct store *store);

// Gets the ID up to which the index is complete.
int message_index_boundary(struct store *store, uint64_t *until, struct err *err);

// The IDs that remain to be read from any index of a room.
struct index_scan {
    int64_t room;
    uint64_t above, below; // The scan excludes both IDs.
    bool backward;
};

static inline bool index_scan_is_empty(const struct index_scan *scan) {
    return scan->above + 1 >= scan->below;
}

// Excludes an ID, and all IDs that come before it in the direction of the scan.
static inline void index_scan_skip(struct index_scan *scan, uint64_t id) {
    if (scan->backward && id < scan->below) scan->below = id;
    if (!scan->backward && id > scan->above) scan->above = id;
}

static inline void index_scan_end(struct index_scan *scan) {
    scan->below = 0;
}

struct probe;
// Appends the IDs of the candidates in the next `blocks` blocks to `ids`, in the direction of the scan, and excludes
// those blocks from the scan.
int message_index_scan(struct store *store, struct index_scan *scan, const struct probe *probe,
                       unsigned blocks, struct buf *ids, struct err *err);
