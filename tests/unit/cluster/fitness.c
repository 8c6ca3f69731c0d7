// The rules of member_fitness.h, and rule 8 of member_election.h.
#include "cluster/log/order_batch.h"
#include "cluster/members/member_coordinator.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#define NOW_MS 100000u

static enum fitness note(struct fitness_history *history, enum fitness current, uint64_t after_ms) {
    fitness_history_note(history, current, NOW_MS + after_ms);
    return history->reported;
}

static void rule_2_a_short_fault_is_not_reported(void **state) {
    struct fitness_history history = {0};
    (void)state;
    assert_int_equal(note(&history, FITNESS_FAILING, 0), FITNESS_FIT);
    assert_int_equal(note(&history, FITNESS_FAILING, FITNESS_GRACE_MS - 1), FITNESS_FIT);
    assert_int_equal(note(&history, FITNESS_FIT, FITNESS_GRACE_MS), FITNESS_FIT);
    assert_int_equal(note(&history, FITNESS_FAILING, FITNESS_GRACE_MS + 1), FITNESS_FIT);
    assert_int_equal(note(&history, FITNESS_HUNG, 2 * FITNESS_GRACE_MS + 1), FITNESS_HUNG);
}

static void rule_3_a_node_recovers_for_a_minute_after_its_last_fault(void **state) {
    struct fitness_history history = {0};
    (void)state;
    (void)note(&history, FITNESS_WRONG_CLOCK, 0);
    assert_int_equal(note(&history, FITNESS_WRONG_CLOCK, 5000), FITNESS_WRONG_CLOCK);
    assert_int_equal(note(&history, FITNESS_FIT, 5001), FITNESS_RECOVERING);
    assert_int_equal(note(&history, FITNESS_FAILING, 30000), FITNESS_RECOVERING);
    assert_int_equal(note(&history, FITNESS_FIT, 30000 + FITNESS_RECOVERY_MS - 1), FITNESS_RECOVERING);
    assert_int_equal(note(&history, FITNESS_FIT, 30000 + FITNESS_RECOVERY_MS), FITNESS_FIT);
}

static void rule_4_catching_up_needs_no_recovery(void **state) {
    struct fitness_history history = {0};
    (void)state;
    assert_int_equal(note(&history, FITNESS_CATCHING_UP, 0), FITNESS_CATCHING_UP);
    assert_int_equal(note(&history, FITNESS_CATCHING_UP, 600000), FITNESS_CATCHING_UP);
    assert_int_equal(note(&history, FITNESS_FIT, 600001), FITNESS_FIT);
}

static void a_missing_name_is_fit_and_an_unknown_name_is_a_fault(void **state) {
    (void)state;
    assert_int_equal(fitness_parse(STR("")), FITNESS_FIT);
    assert_int_equal(fitness_parse(STR("overheated")), FITNESS_FAILING);
    for (enum fitness fitness = FITNESS_FIT; fitness <= FITNESS_WRONG_CLOCK; fitness++)
        assert_int_equal(fitness_parse(str_of(fitness_name(fitness))), fitness);
}

// --- elections --------------------------------------------------------------------------------------------

static struct roster roster;
static struct presence presence;
static struct election election;

// Sets up three online nodes, of which s2 is the coordinator and has the highest random number.
static void begin(const char *rule) {
    roster = (struct roster){.count = 3, .coordinator = "2"};
    presence = (struct presence){0};
    for (unsigned rank = 1; rank <= 3; rank++) {
        struct roster_member *node = &roster.members[rank - 1];
        *node = (struct roster_member){.rank = rank, .role = ROSTER_VOTER, .record = 1, .ready = true};
        node->number = rank == 2 ? 9 : rank;
        (void)snprintf(node->id, sizeof node->id, "%u", rank);
        (void)snprintf(node->name, sizeof node->name, "s%u", rank);
    }
    for (uint64_t now_ms = NOW_MS - 10000; now_ms <= NOW_MS; now_ms += 1000) {
        for (size_t i = 0; i < roster.count; i++) roster.members[i].report++;
        presence_hear(&presence, &roster, now_ms);
    }
    assert_int_equal(election_read(str_of(rule), &election, NULL), 0);
}

static unsigned winner(void) {
    return election_first(&election, &roster, &presence, "", NOW_MS)->rank;
}

static void every_rule_prefers_fit_nodes_and_then_recovering_nodes(void **state) {
    static const struct {
        const char *rule;
        unsigned order[3];
    } rules[] = {{"stable", {2, 1, 3}},
                 {"bully", {3, 2, 1}},
                 {"random", {2, 3, 1}},
                 {"rank", {1, 2, 3}},
                 {"chain s3 s1", {3, 1, 2}}};
    (void)state;
    for (size_t i = 0; i < sizeof rules / sizeof *rules; i++)
        for (enum fitness fault = FITNESS_BEHIND; fault <= FITNESS_WRONG_CLOCK; fault++) {
            const unsigned *order = rules[i].order;
            begin(rules[i].rule);
            for (size_t place = 0; place < 3; place++) {
                assert_int_equal(winner(), order[place]);
                roster.members[order[place] - 1].fitness = fault;
            }
            assert_int_equal(winner(), order[0]); // No node is fit.
            roster.members[order[1] - 1].fitness = FITNESS_RECOVERING;
            assert_int_equal(winner(), order[1]);
            roster.members[order[2] - 1].fitness = FITNESS_FIT;
            assert_int_equal(winner(), order[2]);
        }
}

static void an_unfit_coordinator_hands_over_only_to_an_online_node_that_has_caught_up(void **state) {
    const struct policy policy = {.voters = 3};
    (void)state;
    begin("stable");
    roster.members[1].fitness = FITNESS_HUNG;
    assert_int_equal(decide(&policy, &election, &roster, &presence, "2", NOW_MS).change,
                     MEMBERSHIP_HAND_OVER);
    roster.members[0].ready = false;
    presence_lose(&presence, "3", NOW_MS);
    assert_int_equal(decide(&policy, &election, &roster, &presence, "2", NOW_MS).change, MEMBERSHIP_NONE);
}

static void a_node_that_is_too_old_for_the_log_is_no_candidate(void **state) {
    (void)state;
    begin("rank");
    for (size_t i = 0; i < roster.count; i++)
        roster.members[i].level = i == 0 ? BATCH_FLOOR - 1 : BATCH_LEVEL;
    assert_int_equal(winner(), 1);
    roster.members[2].floor = BATCH_FLOOR;
    assert_int_equal(winner(), 2);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_node_that_is_too_old_for_the_log_is_no_candidate),
        cmocka_unit_test(rule_2_a_short_fault_is_not_reported),
        cmocka_unit_test(rule_3_a_node_recovers_for_a_minute_after_its_last_fault),
        cmocka_unit_test(rule_4_catching_up_needs_no_recovery),
        cmocka_unit_test(a_missing_name_is_fit_and_an_unknown_name_is_a_fault),
        cmocka_unit_test(every_rule_prefers_fit_nodes_and_then_recovering_nodes),
        cmocka_unit_test(an_unfit_coordinator_hands_over_only_to_an_online_node_that_has_caught_up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
