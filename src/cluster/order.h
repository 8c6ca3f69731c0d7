// What puts batches in one order, the same for every member. Three are behind this door:
//
//   order_single.c      a server by itself: the order is that in which batches come
//   order_journal.c    a cluster: slots of a journal, which etcd keeps (etcd/journal.h) ...
//                      ... or a test, in virtual time
//   order_wal.c    what an etcd had that has ended, and no more
//
// An order knows no thread and no clock: it is stepped by whoever applies (order_replica.h).
#pragma once

#include "cluster/order_batch.h"
#include "store/journal.h"

struct ordered { // a batch whose turn it is; borrowed until the next call
    struct batch
        *own;         // one of ours that was given to `append`; NULL: another member's, or of an earlier life
    bool ours;        // this member's, of whatever life
    struct str bytes; // alone: empty
    struct store_slot slot; // alone: of nobody
    uint64_t revision;
};

enum order_news {
    ORDER_NOTHING, // for now
    ORDER_BATCH,   // the next one
    ORDER_MISSED, // `own` may be within the image that was taken: its answers are not known; it is the caller's again
    ORDER_LOST,  // what comes next is not kept any more: an image is needed, then `resume`
    ORDER_ENDED, // this is not our journal (any more); order->why
};

struct order;
struct order_ops {
    // Does it take a batch now? When it does not, nobody can be promised anything: order->why says what is missing.
    bool (*ready)(const struct order *order);
    // Takes it, until it comes by as `own`. Only when ready.
    void (*append)(struct order *order, struct batch *batch);
    enum order_news (*next)(struct order *order, struct ordered *ordered);
    // All that `next` gave is durable here. Our own batches among it, oldest first, are the caller's again.
    struct batch *(*applied)(struct order *order);
    // Start over behind what the store has: at first, after a failure, after an image. What was given and not applied
    // comes again. -1: memory is out, or the store cannot be read.
    int (*resume)(struct order *order, struct store *store, struct err *err);
    // Takes a batch back that has waited too long. True: it is in no order and never will be, and is the caller's
    // again. False: nobody knows.
    bool (*withdraw)(struct order *order, struct batch *batch);
    // Time has come this far. Returns when it wants to be called again; UINT64_MAX: when there is news.
    uint64_t (*step)(struct order *order, uint64_t now_ms);
    void (*close)(struct order *order); // its batches have been withdrawn, or are freed
};
struct order { // first in what an implementation keeps
    const struct order_ops *ops;
    bool encodes;  // batches travel as bytes
    char why[160]; // a sentence without a full stop
};

struct order *order_alone_open(void); // NULL: memory is out

// The roll stands before the first batch of that journal (empty: of none, alone). In an epoch of its own when `anew`, or
// when it was in another journal: those who went on there may have changes that it lacks, and clients know their clocks.
int order_begin(struct store *store, const char *identity, bool anew, struct err *err);
// It is a server's by itself from now on; nothing happens when it was before.
int order_leave_journal(struct store *store, struct err *err);

// The batches in the log of an etcd that has ended which the roll lacks; `directory`: etcd's. NULL: `err` says why. Where
// some of them cannot be read any more, that is said; when another member may have them, at `elsewhere` (empty: nobody is
// there), nothing is taken, and `resume` says where to go on.
struct order *order_remains_open(const char *directory, const char *elsewhere, struct err *err);
// The same of any log: `read` goes through it as wal_read does (etcd/wal.h).
struct wal_batch;
typedef int remains_reader(void *log,
                           int (*each)(void *context, const struct wal_batch *batch, struct err *err),
                           void *context, struct err *err);
struct order *order_remains_of(remains_reader *read, void *log, const char *elsewhere, struct err *err);

struct journal;
// `member`: whose slots are ours. Takes the journal. NULL: memory is out, and the journal is the caller's still.
struct order *order_journal_open(struct journal *journal, const char *member);
