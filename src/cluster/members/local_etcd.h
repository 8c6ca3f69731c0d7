// The state of a node's own etcd, as a pure state machine. member_etcd.c sends it the events and carries out its actions.
//
//   Event            From                      To         Actions
//   bootstraps       any                       voter                     A saved vote counts as this event.
//   leaves           any                       standby    stop, delete   It was removed, or joins another generation.
//   is surpassed     voter                     surpassed  stop
//   halts            running                   the same   stop
//   starts           standby, with a log       learner    start          It may have been promoted just before it stopped.
//                    running, with a log       the same   start
//   retries          ousted, with a log        voter      start          The quorum may need it.
//                    surpassed                 voter      start
//   fails            running, surpassed        ousted     stop           Its data is damaged, outdated or removed.
//   is checked       any                       the same                  Only the two rules below apply.
//   runs, mismatches running                   the same                  These clear and set `is_mismatched`.
//   has no quorum    learner, trial            the other                 A mismatched learner stays a learner.
//   is standby       running, ousted           standby    stop, delete
//   is learner,      running                   that role  start
//   is voter         standby                   that role  delete, start
//                    ousted, with a new ID     that role  delete, start
//                    ousted, with the old ID   ousted     resign
//
// "Running" means learner, trial or voter. Any other pair changes nothing. Two rules override the table:
//  1. A voter without its log has forgotten what it acknowledged. After any event but "bootstraps", it stops and fails.
//  2. The only voter never fails, because no other etcd has the data. It needs `herald cluster recover`.
//
// Only the last three events and "leaves" delete data, and each of them comes from a quorum. tests/sim/local_etcd.c explores
// every sequence of events.
#pragma once

#include <stdbool.h>
#include <stdint.h>

enum local_mode {
    LOCAL_STANDBY, // The node has no etcd, and uses that of a voter.
    LOCAL_LEARNER, // etcd runs, but the node has not seen its promotion, and still uses the etcd of a voter.
    LOCAL_TRIAL,   // The voters do not respond, so the node tries whether its own etcd has been promoted.
    LOCAL_VOTER,   // etcd votes.
    LOCAL_OUSTED,  // etcd is stopped, and its data is kept until a quorum has taken its vote.
    LOCAL_SURPASSED, // etcd stays stopped, because the cluster was recovered without this node.
};

struct local_etcd { // It starts zeroed.
    enum local_mode mode;
    bool
        is_mismatched; // The installed etcd has another minor version than the cluster, and therefore does not run.
    uint64_t former; // the member ID of an ousted etcd, or 0 if it is unknown
};

enum local_event {
    LOCAL_BOOTSTRAPS,
    LOCAL_LEAVES,
    LOCAL_IS_SURPASSED,
    LOCAL_HALTS,
    LOCAL_STARTS,
    LOCAL_RETRIES,
    LOCAL_FAILS,
    LOCAL_IS_CHECKED,
    LOCAL_RUNS,
    LOCAL_MISMATCHES,
    LOCAL_HAS_NO_QUORUM,
    LOCAL_IS_STANDBY, // This event and the next two report the node's role in the roster.
    LOCAL_IS_LEARNER,
    LOCAL_IS_VOTER,
};

struct local_facts {
    bool has_log, others_vote;
    uint64_t id; // the node's etcd member ID in the latest roster, or 0
};

// The caller performs the actions in this order. To resign, a node asks the voters to remove its etcd.
enum { LOCAL_STOP = 1, LOCAL_DELETE = 2, LOCAL_START = 4, LOCAL_RESIGN = 8 };
// Changes the state, and returns the actions.
unsigned local_etcd_next(struct local_etcd *etcd, enum local_event event, struct local_facts facts);
bool local_etcd_votes(const struct local_etcd *etcd);
bool local_etcd_is_used(const struct local_etcd *etcd,
                        bool others_vote); // false if the node uses another etcd
