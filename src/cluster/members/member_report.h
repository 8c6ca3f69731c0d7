// A node's report tells the other nodes that it is online, how far it has applied the replicated log, and which problems it
// has. It is the key at/ID of the roster (member_roster.h).
#pragma once

#include <stdint.h>

struct member;
struct proposer;

// Writes the report to etcd or renews its lease (member_lease.h), if that is due. `proposer` is NULL while the node lacks
// the cluster's database. Call it on the cluster thread, after a successful read of the roster.
void member_send_report(struct member *member, struct proposer *proposer, uint64_t now_ms);
