// An "order" puts batches of changes into one total order that is the same on every node. This interface has
// three implementations:
//
//   order_single.c     a single server: batches are ordered as they arrive
//   order_journal.c    a cluster: a replicated log ("journal") in etcd (etcd/journal.h), or a simulated one in tests
//   order_wal.c        read-only: the batches in the write-ahead log of a stopped etcd
//
// An order has no thread and reads no clock. The replica that applies the batches drives it
// (order_replica.h).
#pragma once

#include "cluster/log/order_batch.h"
#include "store/journal.h"

struct ordered {            // the next batch to apply; borrowed until the next call
    struct batch *own;      // the batch passed to `append`; NULL if from another node or an earlier process
    bool ours;              // this node wrote it, possibly before a restart
    struct str bytes;       // empty on a single server
    struct store_slot slot; // unset on a single server
    uint64_t revision;
};

enum order_news {
    ORDER_NOTHING, // no batch is available now
    ORDER_BATCH,   // the next batch is available
    // This node's batch `own` may already be part of the installed database snapshot, so the results of its
    // changes are unknown. The caller owns the batch again.
    ORDER_MISSED,
    ORDER_LOST,  // the next batch has been compacted: install a snapshot, then call `resume`
    ORDER_ENDED, // this node can no longer use the replicated log; see order->why
};

struct order;
struct order_ops {
    // Returns true if a batch of changes can be appended now. If not, order->why may give the reason.
    bool (*ready)(const struct order *order);
    // Submits a batch of changes for ordering, and owns it until `next` returns it as `own`. Call it only
    // when `ready` is true. A batch with `reads`, which only a cluster has, is never written or returned by `next`.
    // The order sets its `placed` and `revision` once it has delivered all that was in the log at the time of this
    // call. The caller takes the batch back with `withdraw`, which always succeeds for it.
    void (*append)(struct order *order, struct batch *batch);
    enum order_news (*next)(struct order *order, struct ordered *ordered);
    // Confirms that all batches from `next` are committed locally. Returns this node's own batches among
    // them, oldest first; the caller owns them again.
    struct batch *(*applied)(struct order *order);
    // Restarts delivery after the last batch that the database has applied: at startup, after a failure and
    // after installing a snapshot. Batches that were delivered but not applied are delivered again. Returns
    // -1 if out of memory or the database cannot be read.
    int (*resume)(struct order *order, struct store *store, struct err *err);
    // Withdraws a batch that has waited too long. Returns true if it is not in the log and never will be; the
    // caller then owns it again. Returns false if its outcome is unknown.
    bool (*withdraw)(struct order *order, struct batch *batch);
    // Runs the timers that are due. Returns when to call it again, or UINT64_MAX to wait for the next event.
    uint64_t (*step)(struct order *order, uint64_t now_ms);
    void (*close)(struct order *order); // frees any batches that were not withdrawn
};
struct order { // the first field of each implementation's struct
    const struct order_ops *ops;
    bool encodes;  // batches must be serialized
    char why[160]; // the current problem, as a sentence without a final period
};

struct order *order_alone_open(void); // returns NULL if out of memory

// Makes the database the starting point of the replicated log `identity` (empty for a single server). Starts
// a new epoch (history of revisions) if `anew` is set or the database followed another log. The reason is
// that nodes which stayed on that log may have changes that this database lacks, and clients may know their
// revisions.
int order_begin(struct store *store, const char *identity, bool anew, struct err *err);
// Detaches the database from its replicated log, for use by a single server. Does nothing if it has no log.
int order_leave_journal(struct store *store, struct err *err);

// Opens a read-only source of the batches that the database in `data` lacks, from the write-ahead log of a
// stopped etcd in `directory`. Returns NULL and sets `err` on failure. Unreadable batches are logged.
struct order *order_remains_open(const char *directory, const char *data, struct err *err);
// Like order_remains_open, for any log. `read` iterates over it as wal_read does (etcd/wal.h).
struct wal_batch;
typedef int remains_reader(void *log,
                           int (*each)(void *context, const struct wal_batch *batch, struct err *err),
                           void *context, struct err *err);
struct order *order_remains_of(remains_reader *read, void *log, struct err *err);
remains_reader order_read_wal; // Its log is the path of etcd's directory, which may be absent.
// Returns true if neither the log nor the database has a write after the position that `slots` give. Batches that only
// advance time or a sender's progress are no writes. Returns false if a later batch is missing or unreadable.
bool order_remains_end_at(remains_reader *read, void *log, struct store *store,
                          const struct store_slot *slots, size_t count);

// How much of one replicated log a node has on its disk. It counts batches, because etcd's files have no revisions.
struct log_end {
    uint64_t applied; // the batches that the database has, all of which were committed
    uint64_t batches; // those, and the ones that follow them in etcd's log before any gap
    uint64_t term;    // the latest Raft term among them, as far as etcd's log tells; otherwise 0
    uint64_t mark;    // a checksum of the database's position, which differs between two histories
};
// Finds what the database would have after order_remains_of, and changes nothing. The counts are 0 unless it follows
// the replicated log `identity`. After a failure, *end has what could be read. `witness` is the end
// of another node, or zeroed. If etcd's log bypasses that node's database, its unapplied batches do not count.
int order_remains_measure(remains_reader *read, void *log, struct store *store, const char *identity,
                          const struct log_end *witness, struct log_end *end, struct err *err);

struct journal;
// Opens the implementation that orders batches through the cluster's replicated log `journal`, appending as
// node `member`. Takes ownership of `journal`. Returns NULL if out of memory, and the caller then still owns
// it.
struct order *order_journal_open(struct journal *journal, const char *member);
