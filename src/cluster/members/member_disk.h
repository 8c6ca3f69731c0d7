// Tells a slow disk from a lost quorum.
//
// A request to etcd waits for several syncs, so on a slow disk it exceeds the usual timeout although writes commit.
//
//   a slow request to etcd ──► a thread times syncs in DATA/cluster ──► one is slow: this node waits longer for etcd
//                                                                  └─► several in a row: the problem `slow_disk`
//
// A busy CPU, a slow network or another node's disk delays requests but not syncs. This node then lists no problem, and
// waits longer only if its reads keep timing out while writes arrive. The longer wait does not hide a
// lost quorum from /health/ready, because etcd then ends the watch on the replicated log (etcd/journal_follow.c).
#pragma once

#include <stdbool.h>
#include <stdint.h>

#define SLOW_DISK_REPORT_MS 5000u // between the reports of a slowed node, each of which costs several syncs

struct member;
struct proposer;

struct slow_disk {             // It starts zeroed.
    struct disk_probe *probe;  // NULL until a request has been slow
    _Atomic bool is_patient;   // This node waits longer for etcd. The storage thread also reads it.
    _Atomic bool is_too_slow;  // Its writes time out while other nodes are faster. Any thread reads it.
    unsigned late_requests;    // consecutive requests that took longer than a client waits for a write
    unsigned late_reads;       // consecutive reads of the roster that reached the usual timeout
    uint64_t delayed_until_ms; // Until then, this node waits longer because of such reads.
    uint64_t applied;          // the log revision at the last call of member_is_only_slow
    unsigned writes;           // member_leadership.c: consecutive slow writes to etcd
    uint64_t until_ms, for_ms; // end and length of the period in which the local etcd should not lead
};

// Call these on the cluster thread.
// Starts a measurement of the disk if a request to etcd took long.
void member_time_request(struct member *member, uint64_t took_ms);
// Updates TROUBLE_DISK and the timeout of requests to etcd.
void member_check_disk(struct member *member);
// Returns true if this node waits longer for etcd, and has applied writes since the last call. Those prove quorum even
// if reading the roster, which took `read_ms`, has timed out.
bool member_is_only_slow(struct member *member, struct proposer *proposer, uint64_t read_ms);
void member_stop_checking_disk(struct member *member);
