// The figures and the sentence of member_redundancy.h.
#include "cluster/members/member_redundancy.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

// Each letter is a node: v a voter, d a dead voter, e a voter whose etcd is stopped, b a voter that reports a blocked
// port, q a voter that reports a silent port, w and m voters that refuse writes or messages, l a leaving voter, n a learner, and s a standby.
static void expect(const char *nodes, size_t copies, size_t tolerated_failures, const char *summary) {
    static struct roster roster;
    bool online[ROSTER_MEMBERS];
    struct redundancy redundancy;
    roster.count = strlen(nodes);
    for (size_t i = 0; i < roster.count; i++) {
        roster.members[i] = (struct roster_member){.role = nodes[i] == 'l'   ? ROSTER_LEAVING
                                                           : nodes[i] == 'n' ? ROSTER_LEARNER
                                                           : nodes[i] == 's' ? ROSTER_STANDBY
                                                                             : ROSTER_VOTER,
                                                   .etcd = nodes[i] != 's',
                                                   .etcd_stopped = nodes[i] == 'e',
                                                   .peer_port_blocked = nodes[i] == 'b',
                                                   .peer_port_silent = nodes[i] == 'q'};
        roster.members[i].problems[LISTED_WRITES] = nodes[i] == 'w';
        roster.members[i].problems[LISTED_MESSAGES] = nodes[i] == 'm';
        (void)snprintf(roster.members[i].name, ROSTER_NAME, "s%zu", i + 1);
        online[i] = nodes[i] != 'd';
    }
    redundancy_of(&roster, online, &redundancy);
    assert_int_equal(redundancy.copies, copies);
    assert_int_equal(redundancy.tolerated_failures, tolerated_failures);
    if (summary != NULL) assert_string_equal(redundancy.summary, summary);
}

static void a_majority_of_the_voters_holds_each_write(void **state) {
    (void)state;
    expect("vss", 1, 0,
           "An acknowledged write may be on only 1 node, and no further failure is safe: writes stop without "
           "s1");
    expect("vvn", 2, 0, NULL);
    expect("vvvs", 2, 1,
           "An acknowledged write is on at least 2 nodes, and 1 more node can fail without stopping writes");
    expect("vvvv", 3, 1, NULL);
    expect("vvvvv", 3, 2,
           "An acknowledged write is on at least 3 nodes, and 2 more nodes can fail without stopping writes");
}

static void only_working_voters_count_towards_the_next_failure(void **state) {
    (void)state;
    expect(
        "vdvs", 2, 0,
        "An acknowledged write is on at least 2 nodes, and no further failure is safe: writes stop without "
        "s1 or s3");
    expect("vev", 2, 0, NULL);
    expect("vwv", 2, 0,
           "An acknowledged write is on at least 2 nodes, and no further failure is safe: writes stop "
           "without s1 or s3");
    expect("vm", 2, 0,
           "An acknowledged write is on at least 2 nodes, and no further failure is safe: writes stop "
           "without s1 or s2");
    expect("vvvvm", 3, 1, NULL);
    expect("vvvvd", 3, 1, NULL);
    expect("vdd", 2, 0, NULL); // The etcd of a node that counts as offline still keeps the quorum.
}

static void a_leaving_voter_counts_until_it_is_removed(void **state) {
    (void)state;
    expect("vvl", 2, 1, NULL);
}

static void a_blocked_peer_port_promises_no_further_failure(void **state) {
    (void)state;
    expect("vbv", 2, 0,
           "An acknowledged write is on at least 2 nodes, but a port is blocked, so the next failure may "
           "stop writes");
    expect(
        "vqv", 2, 0,
        "An acknowledged write is on at least 2 nodes, but a port does not respond, so the next failure may "
        "stop writes");
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_majority_of_the_voters_holds_each_write),
        cmocka_unit_test(only_working_voters_count_towards_the_next_failure),
        cmocka_unit_test(a_leaving_voter_counts_until_it_is_removed),
        cmocka_unit_test(a_blocked_peer_port_promises_no_further_failure),
    };
    return cmocka_run_group_tests_name("redundancy", tests, NULL, NULL);
}
