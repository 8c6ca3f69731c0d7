// The replicated log (journal), stored in etcd. Every follower receives the same batches in the same order.
//
// Each node has two slots. A slot is an etcd key that is overwritten with each batch and not deleted while
// the node exists, so the history of the slots is the log. Batch n of a slot is written only if the slot is
// at version n - 1. A retry is therefore harmless, however late the first attempt arrives, and a follower can
// detect gaps. The creator of a slot commits its first batch separately, because each batch needs its own
// revision.
//
// This layer has no policy: it makes one attempt at each write, and follows from the revision it is given.
// The caller (cluster/log/order_journal.c) retries, resumes and validates, and can therefore be tested against a
// simulated log in virtual time. No call blocks, and results arrive as events. After JOURNAL_REFUSED or
// JOURNAL_BROKEN, wait about 50 ms before retrying, because the failure may recur at once.
#pragma once

#include "base/err.h"
#include "base/text.h"

#include <stdbool.h>
#include <stdint.h>

#define JOURNAL_SLOTS       2
#define JOURNAL_BATCH_MAX   (1280u * 1024) // largest batch of database changes, in bytes
#define JOURNAL_MEMBER_SIZE 17             // size of a node ID: 16 hex digits and the NUL

enum journal_event_kind {
    JOURNAL_BATCH, // the next batch of database changes in the replicated log
    // Each `write` to the replicated log results in one of these four events, which names the etcd key (slot)
    // and the version that the write was for:
    JOURNAL_WRITTEN, // the batch is in the log; its JOURNAL_BATCH event may come earlier or later
    // The write failed because its etcd key (slot) was not at the preceding version. `version` and `bytes`
    // are the key's current state, and version 0 means that the key was deleted.
    JOURNAL_PASSED,
    JOURNAL_REFUSED, // nothing was written (no leader, no connection); see `text`
    JOURNAL_UNSURE,  // the batch may be in the log, or may arrive later (timeout, no space); see `text`
    // After either of these two events, no log entries are delivered until the caller calls `follow` again:
    JOURNAL_BROKEN, // no connection, no leader, or a timeout; see `text`
    JOURNAL_GONE,   // etcd has already discarded (compacted) the requested part of the log
    // This event is final. It also ends pending writes, and later calls produce no events:
    JOURNAL_FOREIGN, // etcd holds a different log than the one opened, or an older state of it; see `text`
    // The results of `read`, with its number in `version`:
    JOURNAL_CURRENT, // every batch that was in the log at the time of the call has been delivered
    JOURNAL_UNREAD,  // the read failed; `text` is empty if etcd merely did not respond
};

struct journal_event {
    enum journal_event_kind kind;
    char member[JOURNAL_MEMBER_SIZE]; // JOURNAL_BATCH: ID of the node that wrote the batch
    unsigned slot;
    uint64_t version;  // version that the batch has in its etcd key (slot)
    uint64_t revision; // JOURNAL_BATCH, JOURNAL_WRITTEN: position in the log; increases with each batch
    struct str bytes;  // JOURNAL_BATCH, JOURNAL_PASSED: valid until the next call of `next`
    char text[160];    // human-readable reason
};

struct journal;
struct journal_ops {
    // Appends a batch of changes to the log by writing `bytes` as `version` of one of this node's etcd keys
    // (`slot`). The caller keeps `bytes` valid and unchanged until the result arrives. Each slot allows one
    // write at a time. After `patience_ms`, the result is JOURNAL_UNSURE.
    void (*write)(struct journal *journal, unsigned slot, uint64_t version, struct str bytes,
                  uint32_t patience_ms);
    // Starts delivering the log's batches of changes after etcd revision `revision`, oldest first. Discards
    // the events of any earlier call of `follow`.
    void (*follow)(struct journal *journal, uint64_t revision);
    // Asks for JOURNAL_CURRENT, without writing to the log. `number` must not be 0. The call replaces any earlier
    // one, whose result may still arrive. `follow` may discard the result, so repeat the call after it.
    void (*read)(struct journal *journal, uint64_t number, uint32_t patience_ms);
    // Takes the next event. Returns false if none is waiting.
    bool (*next)(struct journal *journal, struct journal_event *event);
    // Closes the replicated log. Pending writes may still reach the log after this call. `journal` must not
    // be NULL.
    void (*close)(struct journal *journal);
};
struct journal { // must be the first field of an implementation's struct
    const struct journal_ops *ops;
};

// --- the etcd implementation -------------------------------------------------------------------------------
struct etcd_place; // etcd/etcd.h

// Starts a thread that talks to etcd, with separate connections for writes and for the watch. That thread
// calls `ready`, which must not block, whenever `next` has new events. `identity` is the expected value of
// the key herald/id, which every write and every `follow` checks. Returns NULL and sets `err` on failure.
struct journal *etcd_journal_open(const struct etcd_place *place, const char *member, const char *identity,
                                  void (*ready)(void *context), void *context, struct err *err);
// Switches to another etcd endpoint. Pending writes end with JOURNAL_UNSURE, and the watch resumes there
// after the last batch that it received. Thread-safe.
void etcd_journal_move(struct journal *journal, const struct etcd_place *place);
// While *is_slow is true, reads and writes get this timeout, because quick retries only add to the load of a slow disk.
// Call it before the first request. The flag must outlive the journal.
#define JOURNAL_SLOW_PATIENCE_MS 4000u
void etcd_journal_watch_slowness(struct journal *journal, const _Atomic bool *is_slow);
