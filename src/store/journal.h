// The database's position in the cluster's replicated log, which the code calls the journal
// (cluster/log/order.h). The position is written in the transaction that applies a batch of changes, so it always
// matches the data. It is not part of the replicated state, and store_digest skips it. A standalone server
// has no position.
#pragma once

#include "store/store.h"

#define STORE_JOURNAL_ID_SIZE 33 // 32 hex digits and the terminator
#define STORE_MEMBER_SIZE     17 // 16 hex digits and the terminator

struct store_journal {
    char identity[STORE_JOURNAL_ID_SIZE]; // id of the replicated log; empty on a standalone server
    uint64_t revision;                    // the log's changes up to this etcd revision are applied
};
int store_journal(struct store *store, struct store_journal *journal, struct err *err);

// The last version that this database has applied from one slot. A slot is an etcd key through which one node
// appends batches of changes to the replicated log.
struct store_slot {
    char member[STORE_MEMBER_SIZE];
    unsigned slot;
    uint64_t version;
};
int store_slots(struct store *store, void (*each)(void *context, const struct store_slot *slot),
                void *context, struct err *err);

// Lists the ids of the most recent replicated logs that this database used before the current one, in no
// particular order. They include the log of a restored backup.
#define STORE_JOURNALS_BEFORE 8
int store_journals_before(struct store *store, char identities[STORE_JOURNALS_BEFORE][STORE_JOURNAL_ID_SIZE],
                          size_t *count, struct err *err);

// --- for the writer, within a transaction ------------------------------------------------------------------
//
// Switches to another replicated log, or to none if `identity` is empty. The slots of the previous log are
// dropped, and its id is remembered.
int store_journal_begin(struct store *store, const struct store_journal *journal, struct err *err);
// Lists changes like store_changes, but includes those retained from before a restore or recovery, that is,
// from earlier epochs. The revisions of different epochs do not overlap.
int store_history(struct store *store, uint64_t since, unsigned limit,
                  bool (*each)(const struct logged *logged, void *context), void *context, struct err *err);

// Sets *clock to the database revision that precedes the last `count` changes up to revision `until`.
int store_history_back(struct store *store, uint64_t until, unsigned count, uint64_t *clock, struct err *err);

// --- epochs: for the writer, within a transaction ----------------------------------------------------------
//
// A new epoch starts when changes may have been lost, and the change log restarts with it. Its revisions
// begin STORE_EPOCH_CLOCKS higher, above any revision that servers still in the old epoch can have reached.
// Code that compares revisions within one process therefore stays correct.
#define STORE_EPOCH_CLOCKS UINT64_C(1000000000)
int store_epoch_begin(struct store *store, int64_t now_ms, struct err *err);
// Records that a batch of changes from the replicated log was applied. Stores the new version of the etcd key
// that carried the batch (`slot`), and the position in the log (`revision`).
int store_journal_on(struct store *store, const struct store_slot *slot, uint64_t revision, struct err *err);
