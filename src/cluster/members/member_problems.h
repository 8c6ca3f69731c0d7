// Problem reports ("troubles"), each one sentence with its remedy. All nodes show the same reports, because
// each publishes its own in the cluster state in etcd (member_roster.h). A node without quorum reports the
// lost quorum instead. The reports appear in `herald cluster status` and `GET /v1/cluster`, and this module copies
// them into the node's list of problems (base/problem_list.h).
#pragma once

#include "base/problem_list.h"
#include "base/text.h"
#include "store/journal.h"

#include <stdbool.h>
#include <stdint.h>

struct member;
struct proposer;
struct roster;
struct roster_member;

// Problems of one node, most serious first.
enum member_trouble {
    TROUBLE_LOST,    // etcd has lost changes that are in the account database
    TROUBLE_DAMAGE,  // SQLite has reported corruption in the account database
    TROUBLE_TOO_OLD, // this node refuses writes, because an online node is below BATCH_FLOOR
    TROUBLE_ETCD,    // the local etcd is not running
    TROUBLE_DIFFERS, // the voters' etcd data differs; reported by the coordinator
    TROUBLE_ROLL,    // the account database differs from that of the other nodes
    TROUBLE_ADDRESS, // the other nodes or a local proxy cannot reach this node's addresses
    TROUBLE_VOTERS,  // a node that should vote does not, or cannot leave; reported by the coordinator
    TROUBLE_REMOVAL, // this node has cancelled an accepted removal
    TROUBLE_PORTS,   // this node cannot reach a port of another node (member_ports.h)
    TROUBLE_TWIN,    // a copy of this node's data was started elsewhere
    TROUBLE_ANEW,    // a second cluster runs on this cluster's data; reported by the coordinator
    TROUBLE_DISK,    // this node's disk is slow
    TROUBLE_LEADER,  // etcd's leader changes often; reported by the coordinator
    TROUBLE_LINKS,   // messages from some online nodes do not reach this node
    TROUBLE_CLOCK,   // this node's clock is wrong, or that of another node is ahead
    TROUBLE_OPEN,    // another node has a different `open`
    TROUBLE_URL,     // another node has a different `address`
    TROUBLE_MAIL,    // another node has the option `smtp`, and this node lacks it
    TROUBLE_VERSION, // another node runs a different release
    TROUBLE_COUNT
};

// Sets a problem of this node, or clears it if `text` is empty. Returns true if the text changed, so that the
// caller can log it. Call it on the cluster thread, without the mutex.
bool member_trouble(struct member *member, enum member_trouble which, const char *text);
// Joins all problems, and the reason why this node is unfit, into `text`, which has ROSTER_TROUBLE bytes. It can be empty.
void member_own_trouble(const struct member *member, char text[]);
// Adds those problems, the list of problems and the state of mail to this node's report.
void member_report_problems(struct member *member, struct roster_member *report);

// Returns whether another online node reports the problem. Any thread may call this, and `member` may be NULL.
bool member_peer_has_problem(struct member *member, enum listed_id id);

// Lists the lost quorum as a problem, or clears it. Call it on the cluster thread.
void member_check_quorum(struct member *member);
// Updates TROUBLE_LINKS from the latest member_note_unlinked. Call it on the cluster thread.
void member_check_links(struct member *member);
// Advances the wall clock time of each unchanged report in a roster that has just been read, because an idle
// node rarely reports. The result is never ahead of that node's clock. Call it on the cluster thread.
void member_advance_clocks(struct member *member, struct roster *roster);
// Returns the other online node that has reported the latest wall clock time, or NULL if there is none.
const struct roster_member *member_latest_clock(const struct member *member);
// Updates what member_is_stale returns. Call it on the cluster thread.
void member_check_lag(struct member *member, struct proposer *proposer, uint64_t now_ms);

// Returns the problem of this node that would explain why it has no quorum, or an empty text.
struct str member_lost_cause(const struct member *member);
// Fills view.trouble with a description of the lost quorum, based on view.answers. `is_outside` means that other nodes
// of this generation have quorum. `place` says where to recover. The caller holds the mutex.
void member_tell_lost(struct member *member, bool is_outside, const char *place, uint64_t now_ms);

// --- member_setup.c ----------------------------------------------------------------------------------------
struct setup_check {              // It starts zeroed.
    uint64_t right_voters_ms;     // when no voter was last missing or leaving
    uint64_t mail_ms, version_ms; // since when each of these has differed between the nodes, or 0
    char kept[STORE_MEMBER_SIZE]; // the node of TROUBLE_REMOVAL
    uint64_t kept_until_ms;
};
// Logs and lists a cancelled removal. `why` ends with a colon and the remedy. Call it on the cluster thread.
void member_cancel_removal(struct member *member, const struct roster_member *node, const char *why);
// Updates TROUBLE_ADDRESS, TROUBLE_VOTERS, TROUBLE_ETCD and the differences between nodes. Call it on the cluster thread.
void member_check_setup(struct member *member, uint64_t now_ms);
// Returns a node whose cluster address is not on loopback, or NULL.
const struct roster_member *member_find_remote(const struct roster *roster);
