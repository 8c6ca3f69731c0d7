// Decides which changes let connected accounts lapse (auth/lapse.h). expiry_schedule.h supplies the trusted time and
// proposes the changes. It runs on the main thread.
//
// Rules:
//  1. Accounts that were overdue at a restore lapse at once, even if the clock is in doubt or the provider fails.
//  2. A due heartbeat (store/directory/lapses.h) precedes everything else, so that an interruption is on record before
//     anybody lapses. Nothing is proposed while the clock is in doubt.
//  3. An account lapses only after a fresh check of the provider has passed, or at lapse_latest_time. The client repeats
//     a failed check (http/upstream/client.h), so a single failure is no interruption. The check also counts as failed
//     while another node lists the problem `provider`, because only a node with sign-ins may notice a refused secret.
//  4. Users are reminded only while the provider works, and only if they can sign in through it.
//  5. An account is not blocked before its lapse is written, because its user cannot renew without a write either. No
//     cache is therefore switched off (auth/blocked.h).
#pragma once

#include "cluster/log/propose.h"
#include "store/directory/lapses.h"

#define LAPSE_ROUND 64u // changes that are outstanding at a time

struct http_server;
struct member;

struct lapse_plan {
    // The owner sets these fields, and zeroes the others.
    struct store *store;
    struct proposer *proposer;
    struct member *member; // NULL on a single server
    void (*submit)(void *context, const struct change *change);
    void *context;
    struct http_server *http; // It sends the reminders. It is NULL during startup.

    uint64_t access_version;
    struct lapse_record record;
    int64_t oldest_ms, unreminded_ms; // the oldest confirmations of enabled accounts, or 0
    uint64_t check_ms; // the monotonic time at which a check of the provider was requested, or 0
};

// Call it after commits, on every node. It also reports the problem `other_provider`. Returns 0 or -1.
int lapse_plan_read(struct lapse_plan *plan, struct err *err);
// Returns the time of the next lapse, or 0.
int64_t lapse_plan_next(const struct lapse_plan *plan);

// Submits the changes that are due. Call it on the coordinator while no change is outstanding. `trusted_ms` is 0 while the
// clock is in doubt, and `until_ms` is the time that the other nodes have confirmed, or 0. Returns 0 or -1.
int lapse_plan_run(struct lapse_plan *plan, int64_t trusted_ms, int64_t until_ms, struct err *err);
// Call it for each change with the outcome DONE.
void lapse_plan_follow(const struct lapse_plan *plan, const struct proposal *proposal);
