// The repair thread, which keeps DATA/files in line with the database on a single server and on a cluster node.
//
//   at startup and after a snapshot   compare each file's size with its row
//   once the node has caught up       look for unnamed files
//   while files are missing           verify the local copy if it has changed, or else fetch one from another node
//
// It lists its findings in store/files/missing_files.h. It replaces a file only with a verified copy, and it leaves that
// last step to the storage thread. Without missing or unnamed files, it sleeps and has no file open.
#pragma once

#include "cluster/files/file_transfer.h"
#include "cluster/log/propose.h"

// Fills a zeroed list with the other nodes that may be online.
typedef void file_peers_finder(void *context, struct file_peers *peers);

struct file_repair;
// Starts the thread. `find_peers` is NULL on a single server. `directory` is copied. Returns NULL on failure.
struct file_repair *file_repair_open(const char *directory, struct proposer *proposer,
                                     file_peers_finder *find_peers, void *context, struct err *err);
// Stops the thread. Call it before proposer_close. It accepts NULL.
void file_repair_close(struct file_repair *repair);
