// Reads the replicated log's batches of database changes from the write-ahead log of a stopped etcd,
// including batches that this etcd never saw committed. A node uses this to continue without the other nodes.
#pragma once

#include "base/err.h"
#include "etcd/journal.h"

struct wal_batch {
    char member[JOURNAL_MEMBER_SIZE];
    unsigned slot;
    // Version that this batch gave its etcd key (slot), provided that the write's condition held.
    uint64_t version;
    struct str bytes;    // the batch, not copied; empty if it is damaged
    struct str identity; // the ID of the replicated log that the write required; empty if it is damaged
};

// Returns false if the data directory certainly has no write-ahead log. A failing disk leaves that open.
bool wal_exists(const char *directory);

// Calls `each` for every batch of database changes in etcd's write-ahead log, in order, until it returns
// non-zero. `directory` is etcd's data directory. The log may be truncated anywhere, and ends at zeros or at
// the end of its file. Damaged records before the end are skipped. A damaged record that is still
// recognizable as a batch is reported with empty bytes; other lost batches show as gaps in the versions of
// their etcd key (slot). Returns -1 with ERR_ABSENT if there is no log, or with the error from `each`.
int wal_read(const char *directory,
             int (*each)(void *context, const struct wal_batch *batch, struct err *err), void *context,
             struct err *err);
