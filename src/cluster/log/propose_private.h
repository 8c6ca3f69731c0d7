// The state of a proposer, which propose.c and propose_status.c share.
#pragma once

#include "cluster/log/marker_queue.h"
#include "cluster/log/order_replica.h"
#include "cluster/log/propose_ids.h"
#include "cluster/log/propose_index.h"
#include "cluster/log/propose_queue.h"
#include "cluster/log/propose_space.h"

#include <pthread.h>
#include <stdatomic.h>

struct proposer {
    struct replica replica; // only the storage thread may use its fields that are not atomic
    struct cache *cache;    // not owned; may be NULL
    struct mailbox *home;   // receives the answers of proposals that name no mailbox
    pthread_t thread;
    bool in_cluster;

    // Fields of the storage thread.
    struct id_clock ids;
    struct indexer indexer;
    uint64_t warmed;                        // the accounts created up to this revision have been offered
    uint64_t tidy_us;                       // when to tidy the search index; UINT64_MAX if it is tidy
    uint64_t space_warning_us;              // earliest next warning about a shortage of space
    uint64_t upload_warning_us;             // the same for uploads
    uint64_t together, pause_us, gather_us; // how long to wait for a larger batch; see gather
    uint64_t outage_ms, outage_end_ms;      // start and end of the replicated log's latest series of errors
    bool warming;                           // some accounts may not have been offered to the cache yet
    bool failing;                           // `trouble` is not empty
    bool refusing;                          // a failure of the local disk has been logged

    pthread_mutex_t mutex; // guards the following fields, except the atomic ones
    pthread_cond_t filled; // signalled when `wanted` is reached, and for `news` and `closing`
    struct propose_queue queue;
    struct marker_queue markers;
    struct cluster_space space;
    uint64_t wanted;     // number of proposals that the storage thread waits for; 0 if it is not waiting
    struct task *task;   // work for the storage thread that another thread waits for, or NULL
    pthread_cond_t done; // signalled when the task has ended
    char trouble[240];
    char older[PROPOSER_WHY]; // names the node that limits `level`; empty if there is none or it is unknown
    bool closing, news;
    atomic_bool database_fails; // The last turn could not commit, sync or checkpoint.
    atomic_bool congested;      // a copy of queue_is_congested
    atomic_bool lifts_rates;    // see proposer_lift_rates
    _Atomic uint8_t level;      // see proposer_agree; written under the mutex
    _Atomic uint64_t outcomes[OUTCOME_UNKNOWN + 1];
    _Atomic uint64_t unanswered;      // proposals that were passed to `propose`
    _Atomic uint64_t log_bytes;       // see proposer_note_log_size
    _Atomic uint64_t log_measured_at; // `replica.bytes` at the time of that measurement
    _Atomic uint64_t busy_since_ms;   // monotonic time at which the current turn began, or 0 between turns
};

// Returns the replica's problem, but an error of the replicated log only once it has outlasted an election. etcd
// refuses requests whenever its leadership moves, and the retries then succeed. The storage thread calls this after
// every step.
const char *proposer_lasting_trouble(struct proposer *proposer, uint64_t now_ms);
