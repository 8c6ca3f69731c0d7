// Refuses room messages while storage is short of space, so that chat can never stop account changes.
// Deletions and read markers are always accepted.
#pragma once

#include "cluster/log/propose.h"

// Messages are refused while etcd's database uses more than this. Its quota is 1 GiB.
#define SPACE_LOG_BYTES (384u << 20)

// If space is short, removes the proposals that would store a message body from the list *batch, and returns
// them with *why set to the cause and its remedy. Otherwise returns NULL. `log_bytes` is the size of the
// replicated log, or 0 on a single server. Call it on the storage thread, outside a transaction.
struct proposal *space_take_refused(struct proposal **batch, struct store *store, uint64_t log_bytes,
                                    const char **why);
