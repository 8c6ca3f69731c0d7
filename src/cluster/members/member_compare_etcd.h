// Checks that the voters' etcd instances hold the same data (member_coordinator.h, rule 8). Only one instance
// is queried per iteration, because it must read its whole database. The log is not compacted meanwhile,
// since that would make the hashes incomparable.
//
//   pick a revision ──► hash from each voter ──► odd_one ──► same result twice ──► mark it in the roster ──► decide
#pragma once

#include "cluster/members/member_coordinator.h"

struct member;

struct comparison {    // zero-initialised whenever this node becomes the coordinator
    uint64_t next_ms;  // start time of the next check; 0 if not scheduled yet
    uint64_t pause_ms; // retry delay after a check with a missing response; 0 if all responded
    uint64_t revision; // revision being compared; 0 if no check is running
    struct etcd_holding holdings[ROSTER_MEMBERS];
    size_t count;
    uint64_t suspect, odd; // etcd member whose hash differed in the last check; in the last two checks
};

void member_compare(struct member *member, uint64_t now_ms); // coordinator only
// Call this before the node `voter` loses its vote in etcd. If its etcd is the leader, leadership is
// transferred to another voting node.
void member_unseat(struct member *member, const struct roster_member *voter, uint64_t now_ms);
