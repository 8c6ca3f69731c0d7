// Both ends of the requests with which nodes ask each other about files (http/internal/node_port.h). The sender only
// reads bytes, and the receiver verifies them against its own row, so a node can serve a file whatever its log position.
#pragma once

#include "etcd/member_client.h"
#include "store/files/file_check.h"
#include "store/files/staged_files.h"
#include "store/journal.h"

#define FILE_ROUTE         "/cluster/1/file"
#define FILE_WITNESS_ROUTE "/cluster/1/file-witness"

// --- asking; these functions wait for the network ------------------------------------------------------------

#define FILE_PEERS_MAX    32
#define FILE_PEER_ADDRESS 112

struct file_peer {
    char address[FILE_PEER_ADDRESS];
    struct member_client *client; // NULL until the first request
    bool is_down;                 // Its last request failed. It is not asked again before `retry_ms`.
    uint64_t retry_ms;
};

struct file_peers { // Zero it, and set the first two fields.
    struct member_papers papers;
    uint32_t patience_ms; // how long a node may be silent
    struct file_peer nodes[FILE_PEERS_MAX];
    size_t count;
};
// Adds a node unless it is listed already. Nodes are asked in the order in which they were added.
void file_peers_add(struct file_peers *peers, const char *address);
void file_peers_fini(struct file_peers *peers);

// Fetches the first `received` bytes of a file into the staging folder, from the first node whose copy has the right CRC.
// Returns 1 once they are durable there, and 0 if no reachable node has them. Returns -1 if the work was cancelled or the
// local disk has failed, with ERR_LIMIT if it is full.
int file_fetch(struct file_peers *peers, struct staging staging, const struct stored_file *file,
               struct file_progress progress, struct err *err);

// Returns true if one of the nodes is a witness (store/files/full_disk.h).
bool file_find_witness(struct file_peers *peers, const struct uuid *file, const struct store_journal *before);

// --- responding ----------------------------------------------------------------------------------------------

// Appends up to 1 MiB of a file's first `size` bytes to `piece`, starting at `from`. Returns 1, or 0 if this node lacks
// those bytes or knows that they are damaged, or -1 if it cannot tell now.
int file_read_piece(const char *directory, const struct uuid *id, uint64_t size, uint64_t from,
                    struct buf *piece, struct err *err);
