// Failure detection: tracks, by the local clock, for how long each node has been online or silent. A node shows that
// it is alive by writing a status report, or by renewing the lease of that report (member_lease.h). This module does
// no I/O.
#pragma once

#include "cluster/members/member_roster.h"

#define PRESENCE_AWAY_MS   3000u // a node is offline after this long without a report or a renewal of its lease
#define PRESENCE_GONE_MS   6000u  // See presence_level. It outlasts the silence during an election of etcd.
#define PRESENCE_SLOWED_MS 20000u // the additional time for a node that waits for a slow disk

struct presence { // zero-initialised
    struct presence_node {
        char id[STORE_MEMBER_SIZE];
        uint64_t report;      // etcd revision of the node's last status report
        uint64_t reported_ms; // when `report` last changed
        uint64_t heard_ms;    // that time, or the estimated time at which the node last renewed its lease
        uint64_t since_ms;    // online without interruption since this time
        uint64_t doubted_ms;  // its lease is ignored until this time
        uint64_t lease_term;  // the term of the lease that last counted for `report`, or 0
    } members[ROSTER_MEMBERS];
    size_t count;
};

void presence_hear(struct presence *presence, const struct roster *roster, uint64_t now_ms);
void presence_lose(struct presence *presence, const char *id, uint64_t now_ms); // marks the node as offline
bool presence_is_there(const struct presence *presence, const char *id, uint64_t now_ms);
uint64_t presence_ms(const struct presence *presence, const char *id,
                     uint64_t now_ms); // time online; 0 if offline
uint64_t presence_away_ms(const struct presence *presence, const char *id,
                          uint64_t now_ms); // time offline; 0 if the node is online or unknown

// Returns the batch level (wire/batch_rules.h) up to which the node `self` may write, or 0 if that is not known yet.
// Sets *oldest to the node that limits the level, or to NULL. `writes` means that `self` has been allowed to write.
//  1. The level is the lowest that the other nodes have reported. An offline node counts, because it must catch up.
//  2. A node below BATCH_FLOOR would stop at the first batch of `self`, so `self` writes nothing while it is online.
//  3. Such a node does not count once `self` has seen it silent for PRESENCE_GONE_MS, or one dead machine would block
//     all writes. Until `self` can tell whether it is online, the level is not known.
//  4. It does not count either once any node writes at the floor. If it returns then, it stops applying the log.
unsigned presence_level(const struct presence *presence, const struct roster *roster, const char *self,
                        bool writes, uint64_t now_ms, const struct roster_member **oldest);
