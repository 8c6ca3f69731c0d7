// The read markers that wait to be proposed. Every reader of a room moves a marker for every message, so a node
// releases all of its markers together, at most once a second.
//
// This module does no I/O and takes no lock. Times are in microseconds.
#pragma once

#include "cluster/log/propose_queue.h"

#define MARKER_INTERVAL_US 1000000u
#define MARKER_BUNDLES_MAX 64u // proposals of READ_MARKERS_MAX markers each that can wait

struct marker_queue {           // zero-initialised
    struct proposal *waiting;   // READ changes, in no particular order
    struct marker_bundle *open; // the waiting proposal that takes further markers, or NULL
    unsigned bundles;           // the number of waiting proposals that this queue has allocated
    uint64_t due_us;            // the earliest time of the next release
};

// Holds a READ change whose proposer waits for the result.
void marker_queue_hold(struct marker_queue *markers, struct proposal *proposal);
// Adds a marker whose result nobody needs. Returns false if too many are waiting or memory runs out.
bool marker_queue_add(struct marker_queue *markers, const struct read_marker *marker, uint64_t now_us);
// Returns the time of the next release, or UINT64_MAX if nothing waits.
uint64_t marker_queue_due(const struct marker_queue *markers);
// Moves all waiting proposals to `queue`.
void marker_queue_release(struct marker_queue *markers, struct propose_queue *queue, uint64_t now_us);
