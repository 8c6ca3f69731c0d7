// Whether the etcds of those that decide hold the same (member_coordinator.h, rule 8). One answers in each turn, for it reads
// its whole database for that; nothing is forgotten meanwhile, or what they have could not be compared.
//
//   a revision ──► each of them at its port ──► odd_one ──► the same one twice ──► the roster says so ──► decide
#pragma once

#include "cluster/member_coordinator.h"

struct member;

struct comparison {    // zero-initialised; each time that one begins to coordinate
    uint64_t next_ms;  // when it begins; 0: that is not settled
    uint64_t pause_ms; // since the last one, in which somebody has not answered; 0: all have
    uint64_t revision; // that is asked about; 0: it has not begun
    struct etcd_holding holdings[ROSTER_MEMBERS];
    size_t count;
    uint64_t suspect, odd; // etcds: what the last comparison said; what two in a row did
};

void member_compare(struct member *member, uint64_t now_ms); // the coordinator's
// `voter` is about to lose its etcd: when that leads, another one is to, first.
void member_unseat(struct member *member, const struct roster_member *voter, uint64_t now_ms);
