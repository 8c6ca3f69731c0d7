// Explores every state that a cluster of up to five nodes can reach, under each policy. The decisions are those of
// `decide` and `check_removal` (member_coordinator.h). This file models the faults, and the effects of member_actions.c.
//
//   1. No decision or removal leaves the working voters without a majority. A removal is requested in one step and
//      carried out in another, and any event can come between them.
//   2. A healthy voter is demoted only after a removal or the policy has lowered their number, and only after the
//      offline and unfit voters. Two voters become one only if one node stays, or under a policy of one.
//   3. Once there is quorum and every node is healthy or leaving, the voters reach that number and stay.
//   4. A removal never waits for a faulty standby. It is carried out or cancelled, and is cancelled only if it must be.
//
// A state has no coordinator and no clock. In each state, every online node decides as the coordinator, which covers
// all election rules, and every offline voter is tried as the one that has exceeded replace_after. The model leaves out
// `survive`, recovery, the seconds in which a dead node still counts as online, and the moment between the removal of
// a node from etcd and the change of its record.
//
// The optional argument is a smaller number of nodes. A failure prints a shortest sequence of events that causes it.
#include "cluster/members/member_coordinator.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define NODES            5
#define NOW_MS           1000000u
#define REPLACE_AFTER_MS 300000u
#define SETTLE_STEPS     20 // more decisions than any cluster needs

// A node is PROMOTED if etcd has given it a vote, and the coordinator has failed to record that.
enum role { ABSENT, STANDBY, LEARNER, PROMOTED, VOTER, LEAVING_VOTER, LEAVING, ROLES };
enum health {
    HEALTHY,
    DEAD,
    BROKEN,   // Its etcd cannot run or catch up, and it has not reported that. Such a voter is offline.
    UNFIT,    // It has reported that, and uses the etcd of another node.
    SLOW,     // a voter that reports a slow disk, and still votes
    DIVERGED, // a voter whose etcd data differs
    HEALTHS
};
static const char *const role_names[] = {"",      "standby",       "learner", "voting learner",
                                         "voter", "leaving voter", "leaving"};
static const char *const health_names[] = {"", " (dead)", " (broken)", " (unfit)", " (slow)", " (diverged)"};
static const unsigned policies[] = {1, 2, 3, 5};
#define POLICIES (sizeof policies / sizeof *policies)

struct state {
    struct node {
        uint8_t role, health;
    } nodes[NODES]; // by rank
    uint8_t policy;
};

struct step {          // how a state was first reached
    const char *event; // `#` stands for `number`, which is a rank or a policy.
    uint32_t parent;
    uint8_t number;
    struct state state;
};

static struct step *steps;
static uint32_t step_count, current; // `current` is the index of the state that is being explored.
static uint8_t *seen, *settles;      // one bit for each state
static size_t node_limit = NODES;
static unsigned long decisions;

// --- states -----------------------------------------------------------------------------------------------

static bool votes(struct node node) {
    return node.role == PROMOTED || node.role == VOTER || node.role == LEAVING_VOTER;
}

static bool has_recorded_vote(struct node node) {
    return node.role == VOTER || node.role == LEAVING_VOTER;
}

static bool stays(struct node node) {
    return node.role >= STANDBY && node.role <= VOTER;
}

static bool is_online(struct node node) {
    return node.role != ABSENT && node.health != DEAD && !(votes(node) && node.health == BROKEN);
}

static bool casts_vote(struct node node) {
    return votes(node) && is_online(node) && node.health != UNFIT;
}

static bool is_voter(struct node node) {
    return node.role == VOTER;
}

static bool is_working_voter(struct node node) {
    return is_voter(node) && casts_vote(node);
}

static bool is_faulty_voter(struct node node) {
    return is_voter(node) && node.health != HEALTHY;
}

static bool is_faulty(struct node node) {
    return stays(node) && node.health != HEALTHY;
}

static bool is_changing(struct node node) {
    return node.role != ABSENT && node.role != STANDBY && node.role != VOTER;
}

static bool is_leaving_voter(struct node node) {
    return node.role == LEAVING_VOTER;
}

static bool is_spare(struct node node) {
    return stays(node) && !is_voter(node) && is_online(node) && node.health != UNFIT;
}

static bool is_faulty_in_etcd(struct node node) {
    return node.role >= LEARNER && node.role <= LEAVING_VOTER && node.health != HEALTHY;
}

static bool is_diverged(struct node node) {
    return node.health == DIVERGED;
}

static size_t count(const struct state *state, bool (*matches)(struct node node)) {
    size_t found = 0;
    for (size_t i = 0; i < NODES; i++) found += matches(state->nodes[i]);
    return found;
}

static bool has_quorum(const struct state *state) {
    return count(state, casts_vote) * 2 > count(state, votes);
}

// This repeats rule 5, so that the properties do not depend on policy_voters.
static size_t wanted(const struct state *state) {
    size_t policy = policies[state->policy], nodes = count(state, stays);
    if (nodes == 2 && (policy == 2 || (policy > 1 && count(state, has_recorded_vote) >= 2))) return 2;
    if (policy == 2 && nodes >= 3) return 3;
    return nodes >= policy ? policy : nodes >= 3 ? 3 : 1;
}

static bool has_too_many_voters(const struct state *state) {
    return count(state, is_voter) > wanted(state);
}

// Sets the state's bit, and returns its previous value.
static bool mark(uint8_t *bits, const struct state *state, bool value) {
    size_t index = state->policy;
    for (size_t i = 0; i < NODES; i++)
        index = (index * ROLES + state->nodes[i].role) * HEALTHS + state->nodes[i].health;
    bool before = (bits[index / 8] & 1u << index % 8) != 0;
    if (value) bits[index / 8] |= (uint8_t)(1u << index % 8);
    return before;
}

static struct state with(struct state state, size_t at, enum role role, enum health health) {
    // The health of a leaving node matters only as far as its vote does.
    if (role == ABSENT || role == LEAVING) health = HEALTHY;
    if (role != VOTER && (health == SLOW || health == DIVERGED)) health = HEALTHY;
    if (role == LEAVING_VOTER && health != HEALTHY) health = DEAD;
    state.nodes[at] = (struct node){(uint8_t)role, (uint8_t)health};
    return state;
}

// --- traces -----------------------------------------------------------------------------------------------

static void print_step(const struct step *step) {
    const char *hole = strchr(step->event, '#');
    int width = printf("  %.*s%u%s", (int)(hole - step->event), step->event, step->number, hole + 1);
    printf("%*s", width < 44 ? 44 - width : 1, "");
    for (size_t i = 0; i < NODES; i++) {
        struct node node = step->state.nodes[i];
        if (node.role != ABSENT)
            printf(" | s%zu %s%s", i + 1, role_names[node.role], health_names[node.health]);
    }
    printf("\n");
}

static void print_trace(uint32_t index) {
    uint32_t path[256];
    size_t length = 0;
    for (; steps[index].parent != index; index = steps[index].parent) path[length++] = index;
    print_step(&steps[index]);
    while (length > 0) print_step(&steps[path[--length]]);
}

// Prints the trace to the current state and then `count` further steps.
static _Noreturn void fail(const char *violation, const struct step *further, size_t count) {
    printf("%s:\n", violation);
    print_trace(current);
    for (size_t i = 0; i < count; i++) print_step(&further[i]);
    fflush(stdout);
    _exit(1);
}

static struct step step_to(struct state state, const char *event, size_t at) {
    return (struct step){.event = event, .parent = current, .number = (uint8_t)(at + 1), .state = state};
}

static void reach(struct step step) {
    static uint32_t capacity;
    if (mark(seen, &step.state, true)) return;
    if (step_count == capacity) {
        capacity = 2 * capacity + 1024;
        struct step *larger = realloc(steps, capacity * sizeof *steps);
        if (larger == NULL) abort();
        steps = larger;
    }
    steps[step_count++] = step;
}

// --- the real functions -----------------------------------------------------------------------------------

static struct roster roster;
static struct presence presence;
static bool online[ROSTER_MEMBERS];

// Fills the roster with what the nodes have reported. Only the fields that this function sets ever change.
static void describe(const struct state *state) {
    static const enum roster_role roles[] = {
        0, ROSTER_STANDBY, ROSTER_LEARNER, ROSTER_LEARNER, ROSTER_VOTER, ROSTER_LEAVING, ROSTER_LEAVING};
    roster.count = presence.count = 0;
    for (size_t i = 0; i < NODES; i++) {
        struct node node = state->nodes[i];
        if (node.role == ABSENT) continue;
        struct roster_member *member = &roster.members[roster.count];
        struct presence_node *heard = &presence.members[presence.count++];
        member->id[0] = member->address[0] = heard->id[0] = (char)('1' + i);
        member->rank = (unsigned)i + 1;
        member->role = roles[node.role];
        member->etcd = votes(node) || node.role == LEARNER ? i + 1 : 0;
        member->ready = true;
        member->unfit = node.health == UNFIT || node.health == SLOW;
        member->etcd_stopped = votes(node) && node.health == UNFIT;
        member->odd = node.health == DIVERGED;
        heard->heard_ms = is_online(node) ? NOW_MS : NOW_MS - PRESENCE_AWAY_MS;
        online[roster.count++] = is_online(node);
    }
}

// Lets the node at this index of the roster decide as the coordinator. Returns false if it changes nothing.
static bool decide_step(const struct state *state, size_t coordinator, struct step *step) {
    static const struct election election;
    const struct policy policy = {policies[state->policy], REPLACE_AFTER_MS};
    const char *self = roster.members[coordinator].id;
    roster.coordinator[0] = self[0];
    struct decision decision = decide(&policy, &election, &roster, &presence, self, NOW_MS);
    decisions++;
    if (decision.change == MEMBERSHIP_NONE) return false;
    size_t at = decision.member->rank - 1;
    enum health health = state->nodes[at].health;
    if (decision.change == MEMBERSHIP_ADD)
        *step = step_to(with(*state, at, LEARNER, health), "the coordinator makes s# a learner", at);
    else if (decision.change == MEMBERSHIP_PROMOTE && health == BROKEN)
        return false; // etcd refuses a learner that has not caught up.
    else if (decision.change == MEMBERSHIP_PROMOTE)
        *step = step_to(with(*state, at, VOTER, health), "the coordinator promotes s#", at);
    else if (decision.change == MEMBERSHIP_DEMOTE)
        *step = step_to(with(*state, at, STANDBY, health), "the coordinator demotes s#", at);
    else if (decision.change == MEMBERSHIP_RETAIN)
        *step = step_to(with(*state, at, VOTER, health), "the coordinator cancels the removal of s#", at);
    else if (decision.change == MEMBERSHIP_DISMISS)
        *step = step_to(with(*state, at, ABSENT, health), "the coordinator removes s#", at);
    else
        fail("the coordinator makes a decision that this model does not know", NULL, 0);
    return true;
}

static bool can_coordinate(size_t index) {
    return online[index] && roster.members[index].role != ROSTER_LEAVING;
}

// --- properties 1, 2 and 4 --------------------------------------------------------------------------------

static void check_decision(const struct state *state, const struct step *step) {
    const struct state *next = &step->state;
    struct node node = state->nodes[step->number - 1];
    bool is_demoted = is_voter(node) && !is_voter(next->nodes[step->number - 1]);
    if (!has_quorum(next)) fail("a decision leaves the working voters without a majority", step, 1);
    if (count(state, has_recorded_vote) >= 2 && count(next, has_recorded_vote) < 2 &&
        count(next, stays) > 1 && policies[state->policy] > 1)
        fail("two voters become one, although several nodes stay", step, 1);
    if (is_leaving_voter(node) && is_voter(next->nodes[step->number - 1]) &&
        (count(state, is_spare) > 0 || count(state, has_recorded_vote) > 2 ||
         count(state, has_recorded_vote) > wanted(state)))
        fail("a removal is cancelled needlessly", step, 1);
    if (has_too_many_voters(next) && count(next, is_voter) > count(state, is_voter))
        fail("a promotion exceeds the policy, so a healthy voter will be demoted", step, 1);
    if (is_demoted && node.health == HEALTHY && count(state, is_faulty_voter) > 0)
        fail("a healthy voter is demoted before an offline or unfit voter", step, 1);
    if (!is_demoted || has_too_many_voters(state)) return;
    if (casts_vote(node) && node.health != DIVERGED)
        fail("a working voter is demoted, although neither a removal nor the policy requires that", step, 1);
    if (count(next, votes) == 1) fail("a fault leaves only one voter", step, 1);
}

static void follow_coordinators(const struct state *state) {
    struct step step;
    for (size_t i = 0; i < roster.count; i++) {
        if (!can_coordinate(i)) continue;
        if (!decide_step(state, i, &step)) {
            if (count(state, is_leaving_voter) > 0 && count(state, is_faulty_in_etcd) == 0)
                fail("a removal waits although all voters work", NULL, 0);
            continue;
        }
        check_decision(state, &step);
        reach(step);
        size_t at = step.number - 1u;
        if (state->nodes[at].role == LEARNER && step.state.nodes[at].role == VOTER)
            reach(step_to(with(*state, at, PROMOTED, HEALTHY), "the promotion of s# is interrupted", at));
    }
}

static void follow_decisions(const struct state *state) {
    describe(state);
    follow_coordinators(state);
    for (size_t lost = 0; lost < roster.count; lost++) {
        if (online[lost] || !roster_votes(&roster.members[lost])) continue;
        presence.members[lost].heard_ms = NOW_MS - REPLACE_AFTER_MS;
        follow_coordinators(state);
        for (size_t i = 0; i < roster.count; i++) { // A replacement has joined at the lost node's address.
            if (roster.members[i].role != ROSTER_STANDBY || !online[i]) continue;
            roster.members[i].address[0] = roster.members[lost].address[0];
            follow_coordinators(state);
            break;
        }
        describe(state);
    }
}

static void follow_removals(const struct state *state) {
    for (size_t i = 0; i < roster.count; i++) {
        size_t at = roster.members[i].rank - 1;
        struct node node = state->nodes[at];
        if (!stays(node)) continue;
        struct step step = step_to(with(*state, at, is_voter(node) ? LEAVING_VOTER : LEAVING, node.health),
                                   "an admin asks to remove s#", at);
        const struct policy policy = {.voters = policies[state->policy]};
        bool is_allowed = check_removal(&policy, &roster, online, &roster.members[i], NULL) >= 0;
        size_t voters = count(&step.state, is_voter);
        if (is_allowed && (!has_quorum(&step.state) || count(&step.state, is_working_voter) * 2 <= voters))
            fail("a removal leaves the working voters without a majority", &step, 1);
        if (is_allowed && is_working_voter(node) && voters + count(&step.state, is_spare) < 2 &&
            wanted(&step.state) > 1)
            fail("a removal is accepted, although no node can take the vote", &step, 1);
        bool is_harmless = !casts_vote(node) || (count(state, is_faulty) == 0 && voters > 0);
        if (!is_allowed && is_harmless && count(state, is_changing) == 0)
            fail("a harmless removal is refused", &step, 1);
        if (is_allowed) reach(step);
    }
}

// --- property 3 -------------------------------------------------------------------------------------------

// Follows the decisions of every coordinator, while no further event occurs. `path` has the first `depth` decisions.
static void check_settling(const struct state *state, struct step *path,
                           size_t depth) { // NOLINT(misc-no-recursion)
    if (mark(settles, state, false)) return;
    bool is_settled = count(state, is_voter) == wanted(state) && count(state, is_changing) == 0;
    if (depth == SETTLE_STEPS) fail("the voters of a healthy cluster keep changing", path, depth);
    if (count(state, stays) == 0) fail("no node is left to coordinate", path, depth);
    for (size_t i = 0; describe(state), i < roster.count; i++) {
        if (!can_coordinate(i)) continue;
        bool changes = decide_step(state, i, &path[depth]);
        if (changes && is_settled) fail("the right voters of a healthy cluster change", path, depth + 1);
        if (!changes && !is_settled) fail("a healthy cluster does not reach its voters", path, depth);
        struct state next = path[depth].state;
        if (changes) check_settling(&next, path, depth + 1);
    }
    (void)mark(settles, state, true);
}

// --- events -----------------------------------------------------------------------------------------------

static void follow_faults(const struct state *state, size_t at, bool quorum) {
    enum role role = state->nodes[at].role;
    enum health health = state->nodes[at].health;
    reach(step_to(with(*state, at, role, DEAD), "s# dies", at));
    reach(step_to(with(*state, at, role, HEALTHY), health == DEAD ? "s# returns" : "s# is repaired", at));
    if (health == HEALTHY) {
        const char *event = role == LEARNER ? "the etcd of s# never catches up" : "the disk of s# fails";
        reach(step_to(with(*state, at, role, BROKEN), event, at));
        reach(step_to(with(*state, at, role, SLOW), "the disk of s# becomes slow", at));
        if (count(state, is_diverged) == 0)
            reach(step_to(with(*state, at, role, DIVERGED), "s# diverges", at));
    }
    if (!quorum) return;
    if (health == BROKEN) reach(step_to(with(*state, at, role, UNFIT), "s# reports that its etcd fails", at));
    if (health == BROKEN && (role == VOTER || role == PROMOTED))
        reach(step_to(with(*state, at, STANDBY, BROKEN), "s# gives up its failed etcd", at));
    if (health == DEAD && role == LEAVING_VOTER)
        reach(step_to(with(*state, at, LEAVING, HEALTHY), "s# returns without its etcd", at));
    if (health == UNFIT && role == STANDBY)
        reach(step_to(with(*state, at, role, BROKEN), "s# is willing to try etcd again", at));
}

static void explore(const struct state *state) {
    bool quorum = has_quorum(state), has_joined = false;
    for (size_t at = 0; at < node_limit; at++) {
        if (state->nodes[at].role != ABSENT) follow_faults(state, at, quorum);
        if (state->nodes[at].role != ABSENT || !quorum || has_joined) continue;
        reach(step_to(with(*state, at, STANDBY, HEALTHY), "s# joins", at)); // It gets the lowest free rank.
        has_joined = true;
    }
    if (!quorum) return;
    follow_decisions(state);
    follow_removals(state);
    for (size_t policy = 0; policy < POLICIES; policy++) {
        struct state next = *state;
        next.policy = (uint8_t)policy;
        reach(step_to(next, "an admin sets voters = #", policies[policy] - 1));
    }
    struct step path[SETTLE_STEPS] = {0};
    if (count(state, is_faulty) == 0) check_settling(state, path, 0);
}

int main(int argc, char **argv) {
    size_t bits = POLICIES;
    if (argc > 1) node_limit = strtoul(argv[1], NULL, 10);
    for (size_t i = 0; i < NODES; i++) bits *= (size_t)ROLES * HEALTHS;
    seen = calloc(bits / 8 + 1, 1);
    settles = calloc(bits / 8 + 1, 1);
    if (seen == NULL || settles == NULL || node_limit < 1 || node_limit > NODES) abort();
    for (size_t policy = 0; policy < POLICIES; policy++) {
        current = step_count;
        reach(step_to((struct state){{{VOTER, HEALTHY}}, (uint8_t)policy}, "a cluster starts with voters = #",
                      policies[policy] - 1));
    }
    for (current = 0; current < step_count; current++) {
        struct state state = steps[current].state; // `steps` moves when it grows.
        explore(&state);
    }
    printf("%u states of up to %zu nodes, %lu decisions\n", step_count, node_limit, decisions);
    free(steps);
    free(seen);
    free(settles);
    return 0;
}
