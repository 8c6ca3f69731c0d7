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
struct index_scan {
    const struct probe *probe;
    int64_t room;
    uint64_t above, below; // The scan excludes both IDs.
    bool backward;
};
// Sets *next to the nearest candidate, or to 0 if there is none. A long scan stops early: *next is then not a
// candidate, and nor is any ID between the start and *next.
int message_index_scan(struct store *store, const struct index_scan *scan, uint64_t *next, bool *is_candidate,
                       struct err *err);
