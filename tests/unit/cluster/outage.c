// When a node reports that it cannot write: not during an election of etcd's leader, but after a second.
#include "cluster/log/propose_private.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#define NO_LEADER "etcd has no leader"

static struct order order;
static struct proposer proposer;

static int setup(void **state) {
    (void)state;
    proposer = (struct proposer){.replica = {.order = &order, .why = "the disk is full"}};
    return 0;
}

static const char *reported(uint64_t now_ms, const char *error) {
    snprintf(order.why, sizeof order.why, "%s", error);
    return proposer_lasting_trouble(&proposer, now_ms);
}

static void separate_elections_are_not_reported(void **state) {
    (void)state;
    for (uint64_t start_ms = 5000; start_ms < 9000; start_ms += 1000) {
        assert_string_equal(reported(start_ms, NO_LEADER), "");
        assert_string_equal(reported(start_ms + 500, NO_LEADER), "");
        assert_string_equal(reported(start_ms + 600, ""), "");
        assert_string_equal(reported(start_ms + 900, ""), "");
    }
}

static void an_outage_is_reported_after_a_second_and_until_it_ends(void **state) {
    (void)state;
    assert_string_equal(reported(5000, NO_LEADER), "");
    assert_string_equal(reported(5999, NO_LEADER), "");
    assert_string_equal(reported(6000, NO_LEADER), NO_LEADER);
    assert_string_equal(reported(6001, ""), "");
}

static void retries_do_not_hide_an_outage(void **state) {
    (void)state;
    for (uint64_t now_ms = 5000; now_ms < 7000; now_ms += 100) {
        assert_string_equal(reported(now_ms, NO_LEADER), now_ms < 6000 ? "" : NO_LEADER);
        assert_string_equal(reported(now_ms + 50, ""), "");
    }
}

static void a_local_failure_is_reported_at_once(void **state) {
    (void)state;
    proposer.replica.failing = true;
    assert_string_equal(reported(5000, NO_LEADER), "the disk is full");
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(separate_elections_are_not_reported, setup),
        cmocka_unit_test_setup(an_outage_is_reported_after_a_second_and_until_it_ends, setup),
        cmocka_unit_test_setup(retries_do_not_hide_an_outage, setup),
        cmocka_unit_test_setup(a_local_failure_is_reported_at_once, setup),
    };
    return cmocka_run_group_tests_name("outages of the replicated log", tests, NULL, NULL);
}
