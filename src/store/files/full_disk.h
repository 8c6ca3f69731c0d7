// Lets a cluster node keep applying the replicated log while its disk has no space for files, so that it still learns
// of revocations. The node skips the bytes, and lists the file as missing.
//
// It skips a chunk only if a witness confirms that: another node that has applied the chunk's batch, and that either
// holds the whole file or has deleted it. A witness is always further along the log, so the node with the longest copy
// of a file never finds one. That node writes the chunk, or waits for space like a single server.
//
// A node whose folder is down (file_volume.h) needs no witness, because all nodes can share that mistake. An acknowledged
// upload still has a copy, because a node acknowledges only the bytes that it holds.
#pragma once

#include "store/journal.h"

// Returns false if writing `bytes` more to DATA/files would take the space that the database and etcd need.
// That reserve is far smaller than the one below which uploads are refused.
bool full_disk_has_space(const char *directory, uint64_t bytes);

// Looks for a witness whose log position is beyond `before`. Returns 1 if there is one, 0 if not, and -1 with `err` set
// if the other nodes are not known yet. It runs within the writer's transaction, and may wait for the network.
typedef int witness_finder(void *context, const struct uuid *file, const struct store_journal *before,
                           struct err *err);
// Sets the function for this process. Call it while no thread applies changes. With NULL, no chunk is skipped.
void full_disk_use_witnesses(witness_finder *find, void *context);

// Returns 1 if this node is a witness for such a request, 0 if not, or -1.
int full_disk_is_witness(struct store *reader, const struct uuid *file, const struct store_journal *before,
                         struct err *err);
