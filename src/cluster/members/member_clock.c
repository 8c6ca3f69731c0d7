// Compares this node's system clock with those of the other nodes. Rule numbers refer to member_clock.h.
#include "cluster/members/member_private.h"

#include "base/clock.h"
#include "cluster/members/recover_decide.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ASK_AGAIN_MS 2000u
#define CONFIRMED_MS 6000u // how long the responses count for rule 5

static_assert(STATE_OTHERS <= ROSTER_MEMBERS, "every node must fit");

struct offsets {
    int64_t ms[ROSTER_MEMBERS];
    size_t count;
};

static size_t count_near(int64_t offset_ms, const int64_t *others_ms, size_t count, int64_t limit_ms) {
    size_t near = 0;
    for (size_t i = 0; i < count; i++) near += llabs(others_ms[i] - offset_ms) < limit_ms;
    return near;
}

int64_t clocks_outvote(int64_t own_ms, const int64_t *others_ms, size_t count, int64_t limit_ms) {
    size_t most = 1 + count_near(own_ms, others_ms, count, limit_ms);
    int64_t winner_ms = 0;
    for (size_t i = 0; i < count; i++) {
        size_t votes = count_near(others_ms[i], others_ms, count, CLOCKS_APART_MS);
        if (votes <= most || llabs(others_ms[i] - own_ms) < limit_ms) continue;
        most = votes;
        winner_ms = others_ms[i];
    }
    return winner_ms;
}

// --- reading the clocks -----------------------------------------------------------------------------------

static int64_t own_offset(void) {
    return clock_system_ms() - (int64_t)clock_monotonic_ms();
}

// Adds the offset of the node at `address`. Returns false if the node does not respond with its time.
static bool ask(struct member *member, const char *address, struct offsets *fresh) {
    struct standing standing;
    uint64_t began_ms = clock_monotonic_ms();
    if (!member_ask_standing(member, address, &standing) || standing.wall_ms == 0) return false;
    uint64_t now_ms = clock_monotonic_ms();
    if (now_ms - began_ms >= CLOCKS_APART_MS) return false; // This process was paused.
    fresh->ms[fresh->count++] = (int64_t)(standing.wall_ms - now_ms);
    return true;
}

static bool is_online_peer(const struct member *member, const struct roster_member *node, uint64_t now_ms) {
    return node->wall_ms != 0 && strcmp(node->id, member->state.id) != 0 &&
           presence_is_there(&member->presence, node->id, now_ms);
}

// The responses also correct the times in the roster, so that old reports cause no further requests.
static struct offsets ask_online_peers(struct member *member, uint64_t now_ms) {
    struct offsets fresh = {0};
    for (size_t i = 0; i < member->view.roster.count; i++) {
        struct roster_member *node = &member->view.roster.members[i];
        if (!is_online_peer(member, node, now_ms) || !ask(member, node->address, &fresh)) continue;
        pthread_mutex_lock(&member->mutex);
        node->wall_ms = (uint64_t)fresh.ms[fresh.count - 1] + member->last.clocks_ms;
        pthread_mutex_unlock(&member->mutex);
    }
    // A node that has just started asks as soon as it knows the roster.
    if (member->view.roster.count > 0) member->clock.again_ms = clock_monotonic_ms() + ASK_AGAIN_MS;
    return fresh;
}

static struct offsets reported_offsets(const struct member *member, uint64_t now_ms) {
    struct offsets reported = {0};
    for (size_t i = 0; i < member->view.roster.count; i++) {
        const struct roster_member *node = &member->view.roster.members[i];
        if (is_online_peer(member, node, now_ms))
            reported.ms[reported.count++] = (int64_t)(node->wall_ms - member->last.clocks_ms);
    }
    return reported;
}

// --- choosing the time ------------------------------------------------------------------------------------

// The lower limit for the way back keeps a clock that is about a minute off from switching all the time.
static int64_t limit_of(const struct clock_check *check) {
    return check->overrides ? CLOCK_WRONG_MS / 2 : CLOCK_WRONG_MS;
}

static void use_time(struct member *member, int64_t offset_ms, bool overrides) {
    member->clock.offset_ms = offset_ms;
    member->clock.overrides = overrides;
    clock_expect(offset_ms, limit_of(&member->clock));
}

// Rule 1. Returns true if this node is outvoted.
static bool follow_majority(struct member *member, int64_t own_ms, const struct offsets *fresh) {
    int64_t majority_ms = clocks_outvote(own_ms, fresh->ms, fresh->count, limit_of(&member->clock));
    if (majority_ms == 0) return false;
    // Following each measurement would make the time jitter.
    bool is_known = llabs(majority_ms - member->clock.offset_ms) < CLOCKS_APART_MS / 2;
    use_time(member, is_known ? member->clock.offset_ms : majority_ms, true);
    return true;
}

// Returns true if this node is outvoted.
static bool choose_time(struct member *member, int64_t own_ms, uint64_t now_ms) {
    const struct clock_check *check = &member->clock;
    int64_t limit_ms = limit_of(check);
    struct offsets peers = reported_offsets(member, now_ms);
    bool differs = check->offset_ms != 0 && llabs(own_ms - check->offset_ms) >= limit_ms;
    if (differs || peers.count - count_near(own_ms, peers.ms, peers.count, limit_ms) >= 2) {
        if (now_ms < check->again_ms && differs == check->overrides)
            return atomic_load(&member->clock.is_outvoted);
        const struct offsets fresh = ask_online_peers(member, now_ms);
        if (llabs(own_offset() - own_ms) >= CLOCKS_APART_MS) // The clock was set meanwhile.
            return atomic_load(&member->clock.is_outvoted);
        if (follow_majority(member, own_ms, &fresh)) return true;
        peers = reported_offsets(member, now_ms);
    }
    bool is_confirmed = count_near(own_ms, peers.ms, peers.count, limit_ms) > 0;
    if (differs && !is_confirmed) // rule 4
        use_time(member, check->offset_ms, true);
    else // rule 3
        use_time(member, is_confirmed && peers.count >= 2 ? own_ms : 0, false);
    return false;
}

// Without a majority, the node that is behind reports the problem. A report that seems old may only be delayed,
// but a report from the future proves that the clocks differ.
static void report(struct member *member, int64_t own_ms) {
    const struct roster_member *other = member_latest_clock(member);
    char text[ROSTER_TROUBLE] = "";
    if (member->clock.overrides)
        (void)snprintf(
            text, sizeof text,
            "the clock of this node is at least a minute %s the other nodes, so it uses their time: "
            "set this machine's clock, and synchronize it with NTP",
            own_ms > member->clock.offset_ms ? "ahead of" : "behind");
    else if (other != NULL && other->wall_ms > (uint64_t)clock_system_ms() + CLOCKS_APART_MS)
        (void)snprintf(
            text, sizeof text,
            "the clock of %s is more than 10 seconds ahead of this node's, so sign-in codes can expire "
            "early: synchronize the clocks of all nodes with NTP",
            other->name);
    (void)member_trouble(member, TROUBLE_CLOCK, text);
}

// Returns the latest offset that more than half of the clocks have reached.
static int64_t reached_by_most(const struct offsets *clocks) {
    int64_t latest_ms = INT64_MIN;
    for (size_t i = 0; i < clocks->count; i++) {
        size_t reached = 0;
        for (size_t j = 0; j < clocks->count; j++) reached += clocks->ms[j] >= clocks->ms[i];
        if (2 * reached > clocks->count && clocks->ms[i] > latest_ms) latest_ms = clocks->ms[i];
    }
    return latest_ms;
}

// Rule 5.
static void confirm_time(struct member *member, uint64_t now_ms) {
    struct clock_check *check = &member->clock;
    if (now_ms < check->confirm_again_ms || !member->view.reached ||
        !atomic_exchange(&check->wants_confirmation, false))
        return;
    struct offsets clocks = ask_online_peers(member, now_ms);
    bool is_alone = clocks.count == 0;
    uint64_t asked_ms = clock_monotonic_ms();
    check->confirm_again_ms = asked_ms + ASK_AGAIN_MS;
    if (is_alone && reported_offsets(member, now_ms).count > 0) return;
    if (!is_alone || !check->is_contradicted || member->view.roster.count == 1) {
        int64_t own_ms = clock_wall_ms() - (int64_t)asked_ms;
        if (clocks.count < ROSTER_MEMBERS) clocks.ms[clocks.count++] = own_ms;
        int64_t confirmed_ms = reached_by_most(&clocks);
        check->is_contradicted = own_ms - confirmed_ms >= CLOCK_WRONG_MS;
        atomic_store(&check->confirmed_offset_ms, is_alone ? CLOCK_ALONE : confirmed_ms);
    }
    atomic_store(&check->confirmed_until_ms, asked_ms + CONFIRMED_MS);
}

int64_t member_confirmed_time(struct member *member) {
    struct clock_check *check = &member->clock;
    uint64_t now_ms = clock_monotonic_ms();
    atomic_store(&check->wants_confirmation, true);
    if (now_ms >= atomic_load(&check->confirmed_until_ms)) return 0;
    int64_t offset_ms = atomic_load(&check->confirmed_offset_ms);
    return offset_ms == CLOCK_ALONE ? CLOCK_ALONE : (int64_t)now_ms + offset_ms;
}

void member_check_clock_at_start(struct member *member) {
    struct offsets fresh = {0};
    if (member->state.count < 2) return;
    for (size_t i = 0; i < member->state.count; i++)
        (void)ask(member, member->state.others[i].address, &fresh);
    (void)follow_majority(member, own_offset(), &fresh);
}

void member_check_clocks(struct member *member, uint64_t now_ms) {
    int64_t own_ms = own_offset();
    bool is_outvoted = choose_time(member, own_ms, now_ms);
    // The health check quotes the report, which must therefore exist for as long as the flag is set.
    if (!is_outvoted) atomic_store(&member->clock.is_outvoted, false);
    report(member, own_ms);
    atomic_store(&member->clock.is_outvoted, is_outvoted);
    confirm_time(member, now_ms);
}
