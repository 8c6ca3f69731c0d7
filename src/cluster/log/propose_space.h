// Refuses writes while storage is short of space. Uploads are refused long before room messages, so that they never
// stop the chat. Messages are refused before the disk or etcd is full, so that chat never stops account changes.
// Deletions and read markers are always accepted.
//
// Only the proposing node decides this, because applying a change must not depend on a node's disk.
#pragma once

#include "cluster/log/propose.h"
#include "store/files/file_space.h"

// Uploads and messages are refused while etcd's database uses more than this. Its quota is 1 GiB.
#define SPACE_UPLOAD_LOG_BYTES (256u << 20)
#define SPACE_LOG_BYTES        (384u << 20)

// Reports how many bytes the replicated log occupies. Any thread may call this.
void proposer_note_log_size(struct proposer *proposer, uint64_t bytes);
uint64_t proposer_log_size(struct proposer *proposer); // Returns that size. Any thread may call this.

// If space is short, removes the proposals that would store a message body from the list *batch, and returns
// them with *why set to the cause and its remedy. Otherwise returns NULL. `log_bytes` is the size of the
// replicated log, or 0 on a single server. Call it on the storage thread, outside a transaction.
struct proposal *space_take_refused(struct proposal **batch, struct store *store, uint64_t log_bytes,
                                    const char **why);

// Removes the proposals whose authors have reached their quota (store/messages/retention.h) from the list *batch, and
// returns them with their answers. Call it like space_take_refused.
struct proposal *space_take_over_quota(struct proposal **batch, struct store *store);

#define SPACE_NAME_SIZE 64

// `other` is the report of the node that has the least space for files among the other online nodes. The struct is
// all zeros on a single server.
struct cluster_space {
    char own_name[SPACE_NAME_SIZE], other_name[SPACE_NAME_SIZE];
    struct file_space other;
};
// Tells the proposer about the other nodes' disks. Any thread may call this.
void proposer_note_space(struct proposer *proposer, const struct cluster_space *space);

// Checks a proposal of the queue FILES, on the storage thread. Returns 0 if it may be written. Otherwise returns -1
// with one of these error codes:
//   ERR_LIMIT    The disk of this node or of another online node would be short of space (store/files/file_space.h).
//                A new file counts with its declared size, plus the bytes that unfinished uploads have yet to write.
//                An avatar that is merged after a split may use the space that the nodes keep free.
//                A folder that is unwritable or unmounted has no space (store/files/file_volume.h).
//   ERR_BUSY     `log_bytes` is above SPACE_UPLOAD_LOG_BYTES, or this node's folder hangs.
//   another one  The database cannot be read.
int space_permit_upload(const struct change *change, struct store *store, const struct cluster_space *cluster,
                        uint64_t log_bytes, struct err *err);
