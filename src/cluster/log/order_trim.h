// Decides how much of the replicated log may be compacted. Only the coordinator decides this, from the nodes'
// reports. This module does no I/O.
//
// Rules:
//  1. A node is online while it reports or has a lease, and offline after `away_ms` without
//     either. Only the coordinator's clock is used.
//  2. Entries that a majority of the voters has not yet synced are always kept. Standbys do not count, so a
//     dead standby cannot fill the log.
//  3. Entries that an online node lacks are kept, unless it is more than `keep_bytes` behind. Such a node
//     must download a snapshot. While the log exceeds `crowded_bytes`, so must a node that is `away_ms` behind, because
//     uploads pause before a new coordinator has counted `keep_bytes`.
//  4. While a node downloads a snapshot, the entries after it are kept, until the log exceeds `most_bytes`.
//  5. The entries of the last `keep_ms` are kept, up to `keep_bytes`, so that a brief outage needs no
//     snapshot. This rule is suspended while the log exceeds `crowded_bytes`, which can happen because each
//     new coordinator starts counting from zero.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct trim_settings {
    uint64_t away_ms, keep_ms, keep_bytes, most_bytes;
    uint64_t crowded_bytes; // 0 means no limit
};

struct trim_member {
    uint64_t report;  // changes with each report, and with each call while the node has a lease
    uint64_t applied; // log revision that the node has synced to disk
    uint64_t holds;   // entries after this revision are needed for a snapshot; 0 if none
    bool standby;     // the node has no vote
};

#define TRIM_MARKS   64
#define TRIM_MEMBERS 64

struct trim { // zero-initialised whenever this node becomes the coordinator
    struct {
        uint64_t revision, bytes, at_ms;
    } marks[TRIM_MARKS]; // ring buffer of samples of the log position over time
    size_t first, count;
    struct {
        uint64_t key, report, at_ms;
    } heard[TRIM_MEMBERS];
    size_t heard_count;
    uint64_t compacted; // The caller records here up to which revision it has compacted the log.
};

struct trim_journal { // current state of the log
    uint64_t revision;
    uint64_t written; // cumulative bytes written; only differences matter
    uint64_t used;    // bytes in use
};

// Call this about once a second. `keys` has a stable identifier for each node. Returns the revision up to
// which the log may be compacted, or 0 if nothing more may be.
uint64_t trim_to(struct trim *trim, const struct trim_settings *settings, const uint64_t *keys,
                 const struct trim_member *members, size_t count, const struct trim_journal *journal,
                 uint64_t now_ms);
// Returns true if the node is offline (rule 1), according to the reports at the last call of trim_to.
bool trim_is_away(const struct trim *trim, const struct trim_settings *settings, uint64_t key,
                  uint64_t now_ms);
