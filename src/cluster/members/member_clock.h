// Protects a node from its own system clock.
//
// Sessions, grants, links and keys end at a wall clock time, and every change carries one. A node whose system clock
// is wrong therefore makes clock_wall_ms return the time of the other nodes, which covers all of these at once.
//
// Rules:
//  1. A node is outvoted if at least two other nodes agree with each other, differ from its system clock by a minute,
//     and outnumber the nodes that agree with that clock. It then uses their time and is unfit (member_fitness.h).
//     It stays ready in the roster, because replication needs no wall clock.
//  2. Only direct status responses count for rule 1. An idle node's report in the roster can be minutes old.
//  3. While two other nodes are online, a node ignores a jump of its system clock from the first moment, so that
//     nothing expires before it has asked them.
//  4. A node that is not outvoted returns to its system clock once any other node agrees with that clock. Losing the
//     other nodes does not make a wrong clock right.
//  5. A time is confirmed once the clocks of most nodes that respond have reached it, so of two clocks the earlier one
//     counts. A node whose peers are all offline has only its own clock, unless they have last contradicted it.
#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define CLOCKS_APART_MS 10000     // Clocks that are closer than this agree.
#define CLOCK_WRONG_MS  59000     // a minute, less the error of a measurement
#define CLOCK_ALONE     INT64_MAX // No other node confirms or contradicts this node's clock.

struct member;

// An "offset" is a node's system time minus this node's monotonic time, so it stays constant until a clock is set.
struct clock_check {   // It starts zeroed.
    int64_t offset_ms; // of the time that this node uses, or 0 if it follows its system clock unconditionally
    uint64_t again_ms; // the earliest time for the next status requests
    bool overrides;    // This node does not use its system clock.
    atomic_bool is_outvoted; // Rule 1 applies. Other threads read this field.

    // These fields are for rule 5. Other threads use the atomic ones.
    atomic_bool wants_confirmation;
    _Atomic int64_t confirmed_offset_ms;
    _Atomic uint64_t confirmed_until_ms;
    uint64_t confirm_again_ms;
    bool is_contradicted;
};

// Rule 1. Returns the offset of the nodes that outvote `own_ms` by at least `limit_ms`, or 0. It performs no I/O.
int64_t clocks_outvote(int64_t own_ms, const int64_t *others_ms, size_t count, int64_t limit_ms);

// Call these on the cluster thread: the first before the node serves anything, and the second in each iteration.
void member_check_clock_at_start(struct member *member);
void member_check_clocks(struct member *member, uint64_t now_ms);

// Rule 5. Returns the latest confirmed time, CLOCK_ALONE, or 0 if the other nodes have not been asked lately. The call
// makes the cluster thread ask them, so call it again a second later. Any thread may call this.
int64_t member_confirmed_time(struct member *member);
