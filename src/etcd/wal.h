// Reads the replicated log's batches of database changes from the write-ahead log of the local etcd,
// including batches that this etcd never saw committed. A node uses this to continue without the other nodes.
#pragma once

#include "base/err.h"
#include "etcd/journal.h"

struct wal_batch {
    char member[JOURNAL_MEMBER_SIZE];
    unsigned slot;
    // Version that this batch gave its etcd key (slot), provided that the write's condition held.
    uint64_t version;
    uint64_t term;       // the Raft term of its entry; 0 if it is damaged
    struct str bytes;    // the batch, valid during the callback; empty if it is damaged
    struct str identity; // the ID of the replicated log that the write required; empty if it is damaged
};

// Returns false if the data directory certainly has no write-ahead log. A failing disk leaves that open.
bool wal_exists(const char *directory);
// Returns a number that changes when the log does, without reading the log.
uint64_t wal_stamp(const char *directory);

// Calls `each` for every batch of database changes in etcd's write-ahead log, in order, until it returns
// non-zero. `directory` is etcd's data directory, and etcd may be running. The log ends at zeros or
// wherever it is truncated. Damaged records before the end are skipped. A damaged record that is still
// recognizable as a batch is reported with empty bytes; other lost batches show as gaps in the versions of
// their etcd key (slot). Returns -1 with ERR_ABSENT if there is no log, or with the error from `each`.
int wal_read(const char *directory,
             int (*each)(void *context, const struct wal_batch *batch, struct err *err), void *context,
             struct err *err);
