// Watches the space that a cluster uses: the size of the replicated log in etcd, and the nodes' disks. The proposer
// refuses writes by these figures (propose_space.h). The sizes of the log are related as follows:
//
//   128 MiB  The coordinator keeps this much of the recent writes for nodes that are behind (order_trim.h).
//   224 MiB  It compacts all that no node needs. Paused uploads would wait for an hour if this came after their limit.
//   256 MiB  Uploads pause.
//   384 MiB  Room messages are refused.
//   512 MiB  The coordinator also compacts the entries that a node needs after the snapshot that it is downloading.
//
// Only the cluster thread calls these functions.
#pragma once

#include "cluster/log/order_trim.h"
#include "cluster/log/propose_space.h"
#include "cluster/members/member_presence.h"

struct member;

extern const struct trim_settings member_trim_settings;

// Tells the proposer how large the replicated log is.
void member_measure_log(struct member *member, struct proposer *proposer);
// Returns true if the log is so large that uploads are paused, or will be with the next chunks.
bool member_log_is_large(const struct member *member);
// Compacts the replicated log, at most once a second. Only the coordinator calls this.
void member_trim_log(struct member *member, struct proposer *proposer, uint64_t now_ms);

// Finds the online node, other than `self`, that has the least space for files.
struct cluster_space space_of_cluster(const struct roster *roster, const struct presence *presence,
                                      const char *self, uint64_t now_ms);
// Returns true if a node's space for files has changed so much that it must write a new report. The free space of a
// disk changes all the time, so the tolerance is a sixteenth of the space for files, and at least 16 MiB.
bool space_has_drifted(const struct file_space *reported, const struct file_space *current);
