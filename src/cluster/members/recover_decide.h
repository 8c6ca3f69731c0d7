// Decides how a node recovers, from the status ("standing") that the other nodes report. This module does no
// I/O. A generation is the cluster as it exists between two recoveries; its root is defined below.
//
// Without quorum:
//  1. If another node has quorum in this generation and does not list this node, this node was removed and
//     stops.
//  2. If another node has quorum in another generation with the same or a later root, this node joins it
//     after STANDING_PATIENCE_MS without quorum. Until then, the nodes of its own generation may still
//     return.
//  3. Otherwise the node stays. An operator may bootstrap the next generation on it, unless a responding node has
//     quorum, has data of a later generation, or has more of this generation's log. Nodes are compared by the ends
//     of their logs, because a database lags after a power failure and catches up only with quorum. As in Raft, the
//     unapplied end of a log does not count if another log has a later term: that log has all of it that was
//     committed. Nor does it count if it contradicts another node's database. While the end of a responding node's
//     log is unknown, no recovery is allowed.
//  4. With --survive, the node bootstraps the next generation automatically after that long without quorum,
//     if rule 3 would allow it. Among nodes with equal ends, the one with the lowest address does so.
// With quorum, in a generation that was bootstrapped by rule 4:
//  5. The node yields to a generation that has quorum and takes precedence. Precedence goes to the later
//     root, then the earlier generation, then the lower log ID. So an automatic generation never displaces
//     one that an operator chose, or a quorum from which it was only partitioned.
// At startup (recover_rejoin.c):
//  6. A voter abstains, which means that it does not start its etcd, if an operator has recovered the cluster
//     without it, or if a generation of rule 4 began with all its writes. Its own generation could otherwise
//     regain quorum, and displace a survivor that has more by rule 5. A node that abstains does not wait in
//     rule 2. It resumes voting if its own generation has quorum without it and takes precedence.
//
// The root of a generation is the latest generation in its ancestry, itself included, that did not begin by
// rule 4.
#pragma once

#include "cluster/log/order.h"
#include "cluster/members/member_roster.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define STANDING_PATIENCE_MS 10000u

// What a node without quorum has on its disk.
struct holdings {
    enum holdings_state {
        HOLDINGS_UNREAD, // The node has quorum, or has only just lost it.
        HOLDINGS_READ,
    } state;
    struct log_end end;
    bool has_log;           // Its etcd has a log that it can use.
    bool votes;             // It was a voter when it last had quorum.
    char name[ROSTER_NAME]; // It can be empty.
};

struct standing {
    const char *address;
    uint64_t generation, root;
    struct holdings holdings;
    uint64_t synced;  // log revision that the requester had synced, as far as the responder knows
    uint64_t wall_ms; // the responder's system time
    bool reached;     // the responder has quorum
    bool member;      // the requester is in the responder's roster
    bool survives;    // the responder would recover the cluster automatically (--survive)
    bool there;       // the responder sees the requester as online
    bool twin;        // the responder is the same node as the requester, in another process
    bool abstains;    // only for this node itself: rule 6
    bool anew;        // no status: the peer is in a new cluster bootstrapped from this cluster's database
    char journal[STORE_JOURNAL_ID_SIZE];
    // The name and address that the responder's cluster has on record for the requester, or empty. They
    // reveal a duplicate of the requester that runs elsewhere (recover_rejoin.c).
    char name[ROSTER_NAME], place[ROSTER_ADDRESS];
};

enum move { MOVE_STAY, MOVE_GO, MOVE_JOIN, MOVE_FOUND, MOVE_RESUME };
struct outlook {
    enum move move;
    const struct standing *other;   // the node to join
    const struct standing *better;  // with MOVE_STAY: a node with quorum or more changes, or NULL
    const struct standing *unknown; // with MOVE_STAY: a node that cannot be compared, or NULL
};
// Decides whether a node without quorum stops, joins other nodes, waits or recovers (rules 1 to 4).
// `alone_ms` is the time without quorum. `survive_ms` is the delay of an automatic recovery, or 0 if only an
// operator may recover.
struct outlook standing_judge(const struct standing *own, const struct standing *others, size_t count,
                              uint64_t alone_ms, uint64_t survive_ms);
// Returns true if the automatically recovered cluster of `own` must be given up in favour of the cluster of
// `other` (rule 5).
bool standing_yields(const struct standing *own, const struct standing *other);
