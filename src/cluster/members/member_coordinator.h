// Decides the next membership change from the cluster state in etcd (the "roster", member_roster.h) alone,
// without any I/O. Every node calls `decide` several times a second, performs the one action that it returns
// and reads the roster again. An interrupted change is therefore completed by whichever node is the
// coordinator next.
//
// Rules:
//  1. The elected node (member_election.h) is the coordinator. If no node holds the coordinator key, the
//     elected node takes it. Any other holder releases it once the elected node has been online for
//     COORDINATOR_SETTLE_MS.
//  2. Only the key's holder applies the following rules. Each write is guarded by the key's revision, so if
//     two nodes believe that they are the coordinator, only one succeeds.
//  3. A machine that asks to join becomes a standby (a node without its own etcd) with the lowest free rank
//     (node number). A node that rejoins after a recovery gets its name and rank back.
//  4. A node that is marked as leaving is removed, after it has answered its writes (member_thread.c).
//     One of the last two voters first waits for a standby's promotion, if
//     rule 5 needs its vote. If no node can be promoted, its removal is cancelled.
//  5. The cluster has as many voters as the policy asks for, if it has enough nodes. Otherwise it has three. Two
//     nodes have one voter, because either failure would stop two. They have two for the sake of a second copy if they
//     already had two, or under a policy of two, which also gives a third node a vote. Offline and unfit nodes count, so that
//     a fault of one node never takes another node's vote. To add a voter, the online standby with the lowest
//     rank is promoted. A standby at the address of a dead voter waits until that voter has been removed or
//     demoted. To drop a voter, the first of these is demoted: an offline voter, an unfit voter, and the
//     voter with the highest rank other than the coordinator.
//  6. Voters change one at a time: a learner (a new etcd member without a vote) is promoted or demoted before
//     the next change starts. It is demoted if it is offline or no longer needed. A node whose etcd does not
//     run or catch up (`unfit`) is demoted too, and skipped until it reports otherwise.
//  7. A voter that has been offline for `replace_after` is demoted if a standby can replace it.
//  8. The voters' etcd data is compared periodically. If more than half of the voters agree and one differs,
//     that voter is demoted and resyncs from the others, even if it is the coordinator. Two voters must
//     remain. If no majority agrees, no node discards any data.
//  9. A voter is removed or demoted only while the other working voters are a majority without it. Until then,
//     the change waits, and a leaving voter keeps voting. An interrupted promotion can have given a learner a vote,
//     so its demotion waits likewise, and it counts as a failed voter while it does not work. A dead node counts as
//     online for some seconds, so the coordinator asks the other voters before it takes a working voter's vote.
//
// tests/sim/voters.c checks rules 4 to 9 in every state that five nodes can reach.
#pragma once

#include "cluster/members/member_election.h"

enum membership_change {
    MEMBERSHIP_NONE,
    MEMBERSHIP_COORDINATE, // take the etcd key that marks the coordinator
    MEMBERSHIP_HAND_OVER,  // release the coordinator key
    MEMBERSHIP_ADMIT,      // admit the machine `join` as a node
    MEMBERSHIP_DISMISS,    // `member` is removed
    MEMBERSHIP_RETAIN,     // `member` is a voter again instead of leaving
    MEMBERSHIP_ADD,        // `member` gets its own etcd, without a vote at first
    MEMBERSHIP_PROMOTE,    // the non-voting etcd of `member` gets a vote
    MEMBERSHIP_DEMOTE,     // `member` leaves the etcd cluster and becomes a standby
};

#define COORDINATOR_SETTLE_MS 5000u

// The hash of the etcd data on one voting node.
struct etcd_holding {
    uint64_t etcd;
    bool answers; // the voter responded, so `hash` is valid
    struct etcd_hash hash;
};
// Returns the etcd ID of the voter that differs from an agreeing majority (rule 8), or 0 if there is none.
// Sets *differ if any two voters differ.
uint64_t odd_one(const struct etcd_holding *holdings, size_t count, bool *differ);

struct policy {                // membership settings; only those of the coordinator take effect
    unsigned voters;           // 1, 2, 3 or 5
    uint64_t replace_after_ms; // 0 disables replacement of offline voters
};
// Returns the number of voters that rule 5 asks for once `leaver`, which may be NULL, has gone too.
size_t policy_voters(const struct policy *policy, const struct roster *roster,
                     const struct roster_member *leaver);

// Returns true if the node has a vote and can cast it.
bool voter_works(const struct roster_member *member, bool online);
// Returns true if only its readiness keeps the node from taking a vote.
bool node_catches_up(const struct roster_member *member, bool online);
// Rule 9. Returns true if the working voters are a majority without that node. `online` is indexed like roster->members.
bool keeps_majority(const struct roster *roster, const bool *online, const struct roster_member *without);
// Checks whether `leaver` may be marked as leaving. Most voters that stay must work, and rule 4 must not cancel the removal.
// Returns 1 if two voters will remain, otherwise 0, or -1 with the remedy: ERR_INVALID, or ERR_BUSY if waiting can help.
int check_removal(const struct policy *policy, const struct roster *roster, const bool *online,
                  const struct roster_member *leaver, struct err *err);

struct decision {
    enum membership_change change;
    const struct roster_member *member;
    const struct roster_join *join;
};
struct decision decide(const struct policy *policy, const struct election *election,
                       const struct roster *roster, const struct presence *presence, const char *self,
                       uint64_t now_ms);
