// Decides when the journal announces the batches of other nodes to the storage thread. A commit costs much
// more than a small batch, so a node that only follows a busy writer applies several batches in one commit.
// This module does no I/O, and times are in milliseconds.
//
// Rules:
//  1. While batches keep arriving, they are announced at most once per PACER_INTERVAL_MS.
//  2. After a gap of PACER_GAP_MS, pacing is suspended for PACER_SUSPEND_MS, so a short burst is not delayed.
//  3. Pacing is also suspended if PACER_LONE_MAX delays in a row collect only one batch. The writer is then
//     slow or is waiting for this node, for example because of a write concern.
#pragma once

#include <stdint.h>

#define PACER_INTERVAL_MS 10u
#define PACER_GAP_MS      50u
#define PACER_SUSPEND_MS  200u
#define PACER_LONE_MAX    3u

struct pacer {             // zero-initialized
    unsigned waiting;      // batches that have not been announced
    unsigned lone;         // consecutive delays that collected only one batch
    uint64_t arrived_ms;   // when the latest batch arrived
    uint64_t next_ms;      // the earliest time of the next announcement
    uint64_t suspended_ms; // batches are announced at once until this time
};

void pacer_add(struct pacer *pacer, uint64_t now_ms);
// Returns when the waiting batches must be announced, or UINT64_MAX if there are none.
uint64_t pacer_due(const struct pacer *pacer);
// Records an announcement. It may come early, because every other event also announces the waiting batches.
void pacer_announced(struct pacer *pacer, uint64_t now_ms);
