// A node decides whether its etcd can run. The tests play the roles that the coordinator would assign to it.
#include "cluster/members/member_private.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static struct member node;
static uint64_t now_ms;

// The node has no etcd process, as if each start failed.
static int reset_node(void **state) {
    (void)state;
    memset(&node, 0, sizeof node);
    strcpy(node.state.id, "node");
    strcpy(node.view.roster.members[0].id, "node");
    node.view.roster.count = 1;
    node.able.look_ms = UINT64_MAX; // The executable has been found.
    now_ms = 1000000;
    return 0;
}

static void spend(unsigned seconds, enum roster_role role) {
    node.view.roster.members[0].role = role;
    for (unsigned i = 0; i < seconds; i++) member_judge_etcd(&node, now_ms += 1000);
}

static void a_learner_gives_up_after_fifteen_seconds_of_failures(void **state) {
    (void)state;
    spend(15, ROSTER_LEARNER);
    assert_false(node.able.fails);
    spend(1, ROSTER_LEARNER);
    assert_true(node.able.fails);
}

static void a_moment_as_a_standby_between_attempts_does_not_restart_the_count(void **state) {
    (void)state;
    for (int attempt = 0; attempt < 5; attempt++) {
        spend(3, ROSTER_LEARNER);
        spend(1, ROSTER_STANDBY);
    }
    assert_true(node.able.fails);
}

static void failures_of_long_ago_do_not_count(void **state) {
    (void)state;
    spend(10, ROSTER_LEARNER);
    spend(15, ROSTER_STANDBY);
    spend(10, ROSTER_LEARNER);
    assert_false(node.able.fails);
}

// Returns for how many seconds a learner waits for an etcd that runs and never catches up.
static unsigned wait_for_running_etcd(unsigned limit) {
    unsigned seconds = 0;
    for (node.able.fails = false; seconds < limit; seconds++) {
        node.able.stumbled_ms = 0; // No start has failed.
        spend(1, ROSTER_LEARNER);
        if (node.able.fails) break;
    }
    return seconds;
}

static void a_second_attempt_gets_more_time_to_catch_up(void **state) {
    (void)state;
    assert_int_equal(wait_for_running_etcd(1000), 60);
    spend(1, ROSTER_STANDBY);
    assert_int_equal(wait_for_running_etcd(1000), 70);
}

static void the_time_to_catch_up_starts_again_after_a_loss_of_quorum(void **state) {
    (void)state;
    assert_int_equal(wait_for_running_etcd(50), 50);
    now_ms += 20000;
    assert_int_equal(wait_for_running_etcd(1000), 60);
}

static struct roster voters(void) {
    return (struct roster){.count = 3,
                           .coordinator_since = 1,
                           .members = {{.role = ROSTER_VOTER, .number = 1},
                                       {.role = ROSTER_VOTER, .number = 2},
                                       {.role = ROSTER_VOTER, .number = 3}}};
}

static bool pass(struct roster *roster, unsigned seconds) {
    return leader_changes_note(&node.election.changes, roster, now_ms += seconds * UINT64_C(1000));
}

static bool elect(struct roster *roster, unsigned after_seconds) {
    roster->term++;
    return pass(roster, after_seconds);
}

static void five_elections_in_five_minutes_are_a_problem_until_they_are_older(void **state) {
    struct roster roster = voters();
    (void)state;
    assert_false(pass(&roster, 0));
    for (unsigned i = 0; i < 10; i++) assert_false(elect(&roster, 76));
    assert_false(pass(&roster, 300));
    for (unsigned i = 1; i <= 5; i++) assert_int_equal(elect(&roster, 10), i == 5);
    assert_true(pass(&roster, 259));
    assert_false(pass(&roster, 1));
}

static void restarts_transfers_and_a_known_slow_disk_explain_elections(void **state) {
    struct roster roster = voters();
    (void)state;
    for (unsigned i = 0; i < 10; i++) {
        assert_false(elect(&roster, 10) || elect(&roster, 10));
        roster.members[i % 3].number += 7;
    }
    for (unsigned i = 0; i < 10; i++) {
        roster.coordinator_since++;
        assert_false(pass(&roster, 10) || elect(&roster, 1));
    }
    roster.members[0].problems[LISTED_SLOW_DISK] = 1;
    for (unsigned i = 0; i < 10; i++) assert_false(elect(&roster, 10));
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(five_elections_in_five_minutes_are_a_problem_until_they_are_older, reset_node),
        cmocka_unit_test_setup(restarts_transfers_and_a_known_slow_disk_explain_elections, reset_node),
        cmocka_unit_test_setup(a_learner_gives_up_after_fifteen_seconds_of_failures, reset_node),
        cmocka_unit_test_setup(a_moment_as_a_standby_between_attempts_does_not_restart_the_count, reset_node),
        cmocka_unit_test_setup(failures_of_long_ago_do_not_count, reset_node),
        cmocka_unit_test_setup(a_second_attempt_gets_more_time_to_catch_up, reset_node),
        cmocka_unit_test_setup(the_time_to_catch_up_starts_again_after_a_loss_of_quorum, reset_node),
    };
    return cmocka_run_group_tests_name("etcd fitness", tests, NULL, NULL);
}
