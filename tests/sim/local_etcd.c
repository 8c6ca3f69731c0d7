// Explores every sequence of the events of local_etcd.h, with any facts about the log and the other voters.
//
//   1. Every reachable pair of a mode and an event follows the table in the header.
//   2. No etcd runs as a voter without its log, and its node gives up the vote if another node votes.
//   3. Data is deleted only on the word of a quorum, and never under a running process.
//   4. A process runs only in a mode that has one, and a node uses a stopped etcd only if it is or was a voter.
//   5. From every state, a quorum that takes the node's vote and gives it again makes the node a voter with new data.
#include "cluster/members/local_etcd.h"

#include <stdio.h>
#include <stdlib.h>

#define MODES  (LOCAL_SURPASSED + 1)
#define EVENTS (LOCAL_IS_VOTER + 1)
#define IDS    3u // 0 stands for no etcd in the roster.

struct node {
    struct local_etcd etcd;
    bool runs;
};

// The next mode, with a log and other voters. The columns are standby, learner, trial, voter, ousted and surpassed (P).
// `?` marks the results that depend on the member ID or on the version.
static const char *const table[EVENTS] = {
    [LOCAL_BOOTSTRAPS] = "VVVVVV", [LOCAL_LEAVES] = "SSSSSS",        [LOCAL_IS_SURPASSED] = "SLTPOP",
    [LOCAL_HALTS] = "SLTVOP",      [LOCAL_STARTS] = "LLTVOP",        [LOCAL_RETRIES] = "SLTVVV",
    [LOCAL_FAILS] = "SOOOOO",      [LOCAL_IS_CHECKED] = "SLTVOP",    [LOCAL_RUNS] = "SLTVOP",
    [LOCAL_MISMATCHES] = "SLLVOP", [LOCAL_HAS_NO_QUORUM] = "S?LVOP", [LOCAL_IS_STANDBY] = "SSSSSP",
    [LOCAL_IS_LEARNER] = "LLLL?P", [LOCAL_IS_VOTER] = "OVVVOP",
};
static const char letters[] = "SLTVOP";

static struct node nodes[MODES * 2 * IDS * 2];
static size_t count, transitions;
static bool covered[MODES][EVENTS];

static void require(bool holds, const char *property, struct node from, enum local_event event) {
    if (holds) return;
    printf("%s: event %d in mode %c\n", property, (int)event, letters[from.etcd.mode]);
    exit(1); // NOLINT(concurrency-mt-unsafe)
}

static unsigned apply(struct node *node, enum local_event event, struct local_facts facts) {
    unsigned actions = local_etcd_next(&node->etcd, event, facts);
    node->runs = (node->runs && !(actions & LOCAL_STOP)) || actions & LOCAL_START;
    return actions;
}

static void reach(struct node node) {
    for (size_t i = 0; i < count; i++)
        if (nodes[i].etcd.mode == node.etcd.mode && nodes[i].etcd.is_mismatched == node.etcd.is_mismatched &&
            nodes[i].etcd.former == node.etcd.former && nodes[i].runs == node.runs)
            return;
    nodes[count++] = node;
}

static char expected_mode(struct node from, enum local_event event, uint64_t id) {
    char letter = table[event][from.etcd.mode];
    if (letter != '?') return letter;
    if (event == LOCAL_HAS_NO_QUORUM) return from.etcd.is_mismatched ? 'L' : 'T';
    return from.etcd.former == 0 || from.etcd.former == id ? 'O' : 'L';
}

static void follow(struct node from, enum local_event event, struct local_facts facts) {
    struct node to = from;
    unsigned actions = apply(&to, event, facts);
    enum local_mode mode = to.etcd.mode;
    bool has_log = facts.has_log && !(actions & LOCAL_DELETE), votes = local_etcd_votes(&to.etcd);
    bool is_running = mode == LOCAL_LEARNER || mode == LOCAL_TRIAL || mode == LOCAL_VOTER;
    if (facts.has_log && facts.others_vote)
        require(letters[mode] == expected_mode(from, event, facts.id), "the table differs", from, event);
    require(has_log || !votes || !facts.others_vote || event == LOCAL_BOOTSTRAPS, "a voter has no log", from,
            event);
    require(has_log || !votes || !to.runs || event == LOCAL_BOOTSTRAPS, "a voter runs without its log", from,
            event);
    require(facts.others_vote || mode != LOCAL_OUSTED || from.etcd.mode == LOCAL_OUSTED,
            "the only voter fails", from, event);
    if (actions & LOCAL_DELETE) {
        require(event == LOCAL_LEAVES || event >= LOCAL_IS_STANDBY, "data is deleted without quorum", from,
                event);
        require(!from.runs || actions & LOCAL_STOP, "the data of a running etcd is deleted", from, event);
    }
    require(!(actions & LOCAL_RESIGN) || (mode == LOCAL_OUSTED && event > LOCAL_IS_STANDBY), "a node resigns",
            from, event);
    require(is_running || (!to.runs && !to.etcd.is_mismatched), "a process is left over", from, event);
    require(!local_etcd_is_used(&to.etcd, facts.others_vote) || votes || mode == LOCAL_TRIAL,
            "a node uses no voter", from, event);
    covered[from.etcd.mode][event] = true;
    transitions++;
    reach(to);
}

// Property 5. A surpassed node first joins the later generation.
static void check_resync(const struct node from) {
    struct node node = from;
    if (node.etcd.mode == LOCAL_SURPASSED)
        (void)apply(&node, LOCAL_LEAVES, (struct local_facts){true, true, 1});
    unsigned actions = apply(&node, LOCAL_IS_STANDBY, (struct local_facts){false, true, 0});
    actions |= apply(&node, LOCAL_IS_LEARNER, (struct local_facts){false, true, IDS});
    (void)apply(&node, LOCAL_IS_VOTER, (struct local_facts){true, true, IDS});
    require(actions & LOCAL_DELETE && node.runs && node.etcd.mode == LOCAL_VOTER &&
                local_etcd_is_used(&node.etcd, true),
            "the node does not resync", from, LOCAL_IS_VOTER);
}

int main(void) {
    reach((struct node){0});
    for (size_t i = 0; i < count; i++) {
        check_resync(nodes[i]);
        for (enum local_event event = 0; event < EVENTS; event++)
            for (unsigned facts = 0; facts < 4 * IDS; facts++)
                follow(nodes[i], event, (struct local_facts){(facts & 1) != 0, (facts & 2) != 0, facts / 4});
    }
    for (enum local_mode mode = 0; mode < MODES; mode++)
        for (enum local_event event = 0; event < EVENTS; event++)
            require(covered[mode][event], "a pair is never reached", (struct node){.etcd.mode = mode}, event);
    printf("%zu states, %zu transitions\n", count, transitions);
    return 0;
}
