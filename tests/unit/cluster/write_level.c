// The rules of presence_level: up to which batch level the first of three nodes may write.
#include "cluster/members/member_presence.h"

#include "wire/batch_rules.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static struct roster roster;
static struct presence presence;
static uint64_t now_ms;
static const struct roster_member *oldest;

// The first node's own report is still that of its old release. The second node is upgraded, and the third is not.
static int setup(void **state) {
    (void)state;
    now_ms = 10000;
    presence = (struct presence){0};
    roster = (struct roster){.count = 3,
                             .members = {{.id = "1", .rank = 1, .report = 1, .level = BATCH_FLOOR - 1},
                                         {.id = "2", .rank = 2, .report = 1, .level = BATCH_LEVEL},
                                         {.id = "3", .rank = 3, .report = 1, .level = BATCH_FLOOR - 1}}};
    return 0;
}

// Meanwhile, all nodes report except the one with the rank `silent`.
static void pass(uint64_t ms, unsigned silent) {
    for (uint64_t end_ms = now_ms + ms; now_ms < end_ms; now_ms += 500) {
        for (size_t i = 0; i < roster.count; i++)
            roster.members[i].report += roster.members[i].rank != silent;
        presence_hear(&presence, &roster, now_ms);
    }
}

static unsigned level_of_first(bool writes) {
    return presence_level(&presence, &roster, "1", writes, now_ms, &oldest);
}

static void a_node_that_has_never_reported_limits_no_level(void **state) {
    (void)state;
    roster.members[2] = (struct roster_member){.id = "3", .rank = 3};
    pass(500, 3);
    assert_int_equal(level_of_first(false), BATCH_LEVEL);
    assert_null(oldest);
}

static void an_online_node_below_the_floor_is_named_until_any_node_writes(void **state) {
    (void)state;
    pass(1000, 0);
    assert_int_equal(level_of_first(false), 0);
    pass(60000, 0);
    assert_int_equal(level_of_first(false), BATCH_FLOOR - 1);
    assert_ptr_equal(oldest, &roster.members[2]);
    roster.members[2].level = 0; // The oldest reports have no level.
    assert_int_equal(level_of_first(false), 1);
    assert_int_equal(level_of_first(true), BATCH_LEVEL);
    roster.members[1].floor = BATCH_FLOOR - 1;
    assert_int_equal(level_of_first(false), 1);
    roster.members[1].floor = BATCH_FLOOR;
    assert_int_equal(level_of_first(false), BATCH_LEVEL);
    assert_null(oldest);
}

static void a_dead_node_below_the_floor_is_never_named_and_delays_writes_only_briefly(void **state) {
    (void)state;
    for (uint64_t ms = 500; ms < PRESENCE_GONE_MS; ms += 500) {
        pass(500, 3);
        assert_int_equal(level_of_first(false), 0);
        assert_null(oldest);
    }
    pass(500, 3);
    assert_int_equal(level_of_first(false), BATCH_LEVEL);
}

static void a_node_below_the_floor_is_not_taken_for_dead_after_a_loss_of_quorum(void **state) {
    (void)state;
    pass(10000, 0);
    now_ms += 60000;
    pass(4000, 3);
    assert_int_equal(level_of_first(false), 0);
    pass(500, 0);
    assert_int_equal(level_of_first(false), BATCH_FLOOR - 1);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(a_node_that_has_never_reported_limits_no_level, setup),
        cmocka_unit_test_setup(an_online_node_below_the_floor_is_named_until_any_node_writes, setup),
        cmocka_unit_test_setup(a_dead_node_below_the_floor_is_never_named_and_delays_writes_only_briefly,
                               setup),
        cmocka_unit_test_setup(a_node_below_the_floor_is_not_taken_for_dead_after_a_loss_of_quorum, setup),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
