// Reads batches of the replicated log from the write-ahead log of a stopped etcd, including batches that this
// etcd never saw committed. A node uses this to continue without the other nodes.
#pragma once

#include "base/err.h"
#include "etcd/journal.h"

struct wal_batch {
    char member[JOURNAL_MEMBER_SIZE];
    unsigned slot;
    uint64_t version; // the slot's version with this batch, if the write's condition held
    struct str bytes; // borrowed; empty if the batch is damaged
};

// Calls `each` for every batch in order, until it returns non-zero. `directory` is etcd's data directory. The
// log may be truncated anywhere, and ends at zeros or at the end of its file. Damaged records before the end
// are skipped. A damaged record that is still recognizable as a batch is reported with empty bytes; other
// lost batches show as gaps in their slot's versions. Returns -1 with ERR_ABSENT if there is no log, or with
// the error from `each`.
int wal_read(const char *directory,
             int (*each)(void *context, const struct wal_batch *batch, struct err *err), void *context,
             struct err *err);
