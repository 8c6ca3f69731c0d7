// Lets an idle node stay online without writing. Each write to etcd costs every voter several disk flushes,
// whereas the renewal of a lease stays in the memory of etcd's leader.
//
// Rules:
//  1. Once a second, a node renews the lease of its report. It writes the report only if the report has changed,
//     or if the other nodes need a newer report than the one in etcd.
//  2. It renews the lease only after a linearizable read of the roster, because a renewal does not prove quorum.
//  3. It has no lease, and writes every second, while it is not ready or its report keeps changing, and for
//     LEASE_PAUSE_MS after a failure. A lease would only add requests when etcd may be overloaded.
//     A node that waits for a slow disk has no lease either, because it could not renew it in time (member_disk.h).
//  4. It also writes an unchanged report now and then, because only a write reveals a slow disk or an etcd alarm.
//     The coordinator does so more often, because its etcd is normally the leader.
#pragma once

#include "cluster/members/member_roster.h"

#define LEASE_PAUSE_MS              5000u
#define LEASE_REPEAT_MS             300000u
#define LEASE_COORDINATOR_REPEAT_MS 20000u

struct member;

struct report_lease {             // It starts zeroed.
    int64_t id;                   // 0 if this node has no lease
    unsigned changes;             // for how many seconds in a row the report has changed
    uint64_t again_ms;            // the earliest time for a new lease
    uint64_t written_ms;          // when the report was last written
    struct secret_digest written; // the digest of the report's content
};

enum lease_result {
    LEASE_RENEWED, // The report in etcd stays valid.
    LEASE_WRITE,   // The caller must write the report, with the lease if there is one.
    LEASE_FAILED,  // etcd has failed. The caller reads the roster first, to notice a loss of quorum early.
};
// Renews or creates the lease. `own` is this node in the roster, and `report` is its current state.
enum lease_result member_renew_lease(struct member *member, const struct roster_member *own,
                                     const struct roster_member *report, uint64_t now_ms);
// Lets the lease expire. Call it if the report could not be written.
void member_drop_lease(struct member *member, uint64_t now_ms);
