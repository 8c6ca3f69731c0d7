// Decides whether a node is fit: its database commits, it keeps up with the other nodes, and its clock is not outvoted.
// /health/ready, the election of the coordinator and the cluster status all use member_fitness.
//
//   member_fitness ──► fitness_history_note ──► the node's report ──► the election and the status on every node
//        └──► /health/ready
//
// Rules:
//  1. Only the node's own faults count. A lost quorum, or a failed volume for uploads, makes no node unfit.
//  2. A node reports a fault once it has been unfit for FITNESS_GRACE_MS, so that one failed commit causes no election.
//  3. After a reported fault, the node reports FITNESS_RECOVERING until it has been fit for FITNESS_RECOVERY_MS. A flapping
//     disk therefore costs the node its role only once.
//  4. Catching up after a start or with a snapshot is no fault. The report's field `ready` covers it.
#pragma once

#include "base/text.h"

#include <stdint.h>

#define FITNESS_HUNG_MS     10000u // No commit on a working disk takes this long.
#define FITNESS_GRACE_MS    2000u
#define FITNESS_RECOVERY_MS 60000u

// The columns are the identifier, the name in reports and in the API, and a sentence for unauthenticated clients. The checks
// of the clock and of the disk's speed have sentences of their own (member_problems.h).
#define FITNESS_STATES(X)                                                                                    \
    X(FIT, "fit", "")                                                                                        \
    X(RECOVERING, "recovering", "")                                                                          \
    X(CATCHING_UP, "catching_up", "")                                                                        \
    X(BEHIND, "behind",                                                                                      \
      "this node has been behind the other nodes for a minute: check its CPU, disk and network")             \
    X(FAILING, "failing", "the database of this node rejects writes: check its disk and its log")            \
    X(HUNG, "hung",                                                                                          \
      "a write on this node has not finished for ten seconds: check whether its disk hangs or is "           \
      "overloaded")                                                                                          \
    X(SLOW_DISK, "slow_disk", "")                                                                            \
    X(WRONG_CLOCK, "wrong_clock", "")

enum fitness {
#define FITNESS_ENUM(id, ...) FITNESS_##id,
    FITNESS_STATES(FITNESS_ENUM)
#undef FITNESS_ENUM
};

const char *fitness_name(enum fitness fitness);
const char *fitness_sentence(enum fitness fitness);
// etcd can hold a report from before 0.5.0, which has no name and counts as fit.
// A fault that only a newer node knows is FITNESS_FAILING.
enum fitness fitness_parse(struct str name);

struct member;
struct proposer;
// Returns this node's state at this moment, which is never FITNESS_RECOVERING. Any thread may call it. `member` is NULL on a
// single server, which is always fit.
enum fitness member_fitness(struct member *member, struct proposer *proposer);

struct fitness_history {     // It starts zeroed. The times are monotonic.
    enum fitness reported;   // what the node tells the other nodes
    uint64_t unfit_since_ms; // the start of the current fault, or 0
    uint64_t recovered_ms;   // the end of rule 3
};
// Applies rules 2 to 4 to the latest result of member_fitness, and sets `reported`. It performs no I/O.
void fitness_history_note(struct fitness_history *history, enum fitness current, uint64_t now_ms);
