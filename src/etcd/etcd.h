// A synchronous etcd client, using gRPC over HTTP/2, one request at a time. Calls block, so do not make them
// on an event loop. Each node has a thread for them (cluster/members/member_thread.c).
#pragma once

#include "base/buf.h"
#include "base/err.h"
#include "base/text.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define ETCD_SOCKET_MAX 107
#define ETCD_URLS_MAX   8
#define ETCD_URL_MAX    127

// How to reach etcd: through the local Unix socket, or over TLS at other nodes' URLs, which are tried in
// turn.
struct etcd_place {
    char socket[ETCD_SOCKET_MAX + 1];           // socket path; if empty, `urls` are used
    char urls[ETCD_URLS_MAX][ETCD_URL_MAX + 1]; // https://ADDRESS:PORT; empty entries are skipped
    // PEM files for `urls`. The strings must outlive every client that was given them.
    const char *authority, *certificate, *key;
};

struct etcd;
struct etcd *etcd_open(const struct etcd_place *place, struct err *err); // connects on the first request
void etcd_close(struct etcd *etcd);                                      // accepts NULL
#define ETCD_PATIENCE_MS 1000u                                           // the default
void etcd_patience(struct etcd *etcd, uint32_t ms);                      // sets the request timeout

// Each request returns 0, or -1 with one of these values in err->code:
//   ERR_BUSY      the request had no effect and can be retried (no leader, no connection)
//   ERR_UNKNOWN   the request may have taken effect
//   ERR_LIMIT     etcd is out of space, but the request may still have taken effect
//   ERR_STORAGE   the request had no effect, and writes fail until etcd_end_alarms is called
//   others        see the error text
// A request is limited to 1.5 MiB, and to 128 guards or writes.

// --- keys -------------------------------------------------------------------------------------------------
struct etcd_pair {
    struct str key, value;      // point into etcd's response; not copied
    uint64_t created, modified; // etcd revisions of the key's creation and last change
    uint64_t version;           // 1 for a new key
    int64_t lease;              // ID of the key's lease, or 0 if it has none
};
// Reads all keys that start with one of the `count` prefixes from one linearizable snapshot, and calls `each`
// for them in order. Stores the snapshot's revision in `revision`, unless that is NULL.
int etcd_read(struct etcd *etcd, const char *const *prefixes, size_t count,
              void (*each)(void *context, const struct etcd_pair *pair), void *context, uint64_t *revision,
              struct err *err);
// Returns the Raft term of the last successful etcd_read. The term grows with each change of etcd's leader.
uint64_t etcd_term(const struct etcd *etcd);

// A precondition of a transaction: the key's last modification has this revision. 0 means that the key is
// absent.
struct etcd_guard {
    const char *key;
    uint64_t modified;
};
struct etcd_write {
    const char *key;
    struct str value;
    int64_t lease;
    bool deletes;
};
// Applies all writes atomically if all preconditions (`guards`) hold. Sets *done to whether they held.
int etcd_commit(struct etcd *etcd, const struct etcd_guard *guards, size_t guard_count,
                const struct etcd_write *writes, size_t write_count, bool *done, struct err *err);

// --- leases -----------------------------------------------------------------------------------------------
int etcd_lease(struct etcd *etcd, int64_t seconds, int64_t *lease, struct err *err);
int etcd_lease_keep(struct etcd *etcd, int64_t lease, bool *lost, struct err *err);
int etcd_lease_end(struct etcd *etcd, int64_t lease, struct err *err);

// --- etcd membership and status ----------------------------------------------------------------------------
#define ETCD_MEMBERS_MAX 16
struct etcd_member {
    uint64_t id;
    char name[64]; // empty if this etcd member has not started yet
    char peer[ETCD_URL_MAX + 1];
    bool learner;
};
int etcd_members(struct etcd *etcd, struct etcd_member *members, size_t capacity, size_t *count,
                 struct err *err);
// Adds an etcd member as a learner (a non-voting member). Also succeeds if an earlier attempt added it and it
// has not started yet. Fails with ERR_EXISTS if it has started.
int etcd_member_add(struct etcd *etcd, const char *peer_url, uint64_t *id, struct err *err);
// Promotes a non-voting etcd member (a learner) to a voter. Fails with ERR_BUSY if the learner has not caught
// up.
int etcd_member_promote(struct etcd *etcd, uint64_t id, struct err *err);
// Removes a member. Also succeeds if there is no such member.
int etcd_member_remove(struct etcd *etcd, uint64_t id, struct err *err);
// Changes the peer URL at which the other members reach a member.
int etcd_member_move(struct etcd *etcd, uint64_t id, const char *peer_url, struct err *err);
// Transfers leadership to member `id`. The request must go to the current leader.
int etcd_lead(struct etcd *etcd, uint64_t id, struct err *err);

struct etcd_state {
    uint64_t member, leader; // member IDs; `leader` is 0 if there is no leader
    uint64_t revision;
    uint64_t size, used; // allocated and used bytes of etcd's database
    char version[16];
    bool learner;
};
// Gets the status of whichever etcd member answers the request.
int etcd_status(struct etcd *etcd, struct etcd_state *state, struct err *err);

// A hash of all keys and their uncompacted history at a revision. Members with the same data return the same
// hash, provided that they are compacted to the same revision (`compacted`). The member that responds reads
// its whole database to compute it.
struct etcd_hash {
    uint64_t revision, compacted;
    uint32_t hash;
};
int etcd_hash(struct etcd *etcd, uint64_t revision, struct etcd_hash *hash, struct err *err);

// Discards etcd's history of key changes before `revision`. Also succeeds if that history is already
// compacted.
int etcd_compact(struct etcd *etcd, uint64_t revision, struct err *err);
// Clears, on all members, the alarms that block writes: database full, and data corruption. etcd's own
// corruption check is not enabled. member_coordinator.h compares the members instead, without blocking
// writes.
int etcd_end_alarms(struct etcd *etcd, struct err *err);
// Defragments the database of the etcd member that answers the request, and clears etcd's alarms. Every
// member needs this to free space after a compaction. The call may take longer than the timeout set by
// etcd_patience.
int etcd_make_room(struct etcd *etcd, struct err *err);
