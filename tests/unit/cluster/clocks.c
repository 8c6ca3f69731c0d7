// Which clocks outvote a node's own clock (rule 1 of member_clock.h).
#include "cluster/members/member_clock.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define RIGHT INT64_C(1800000000000)
#define FAST  (RIGHT + 60000)
#define OUTVOTE(own, ...)                                                                                    \
    clocks_outvote(own, (int64_t[]){__VA_ARGS__}, sizeof(int64_t[]){__VA_ARGS__} / sizeof(int64_t),          \
                   CLOCK_WRONG_MS)

static void two_agreeing_nodes_outvote_a_clock_that_is_a_minute_off(void **state) {
    (void)state;
    assert_int_equal(OUTVOTE(FAST, RIGHT, RIGHT - 9000), RIGHT);
    assert_int_equal(OUTVOTE(RIGHT - 60000, RIGHT, RIGHT), RIGHT);
    assert_int_equal(OUTVOTE(RIGHT + 58000, RIGHT, RIGHT), 0);
    assert_int_equal(OUTVOTE(FAST, RIGHT, RIGHT - 10000), 0);
}

static void a_minority_or_a_tie_outvotes_no_clock(void **state) {
    (void)state;
    assert_int_equal(OUTVOTE(RIGHT, FAST), 0);
    assert_int_equal(OUTVOTE(RIGHT, FAST, RIGHT), 0);
    assert_int_equal(OUTVOTE(RIGHT, FAST, FAST, RIGHT), 0);
    assert_int_equal(OUTVOTE(RIGHT, FAST, FAST, RIGHT, RIGHT), 0);
    assert_int_equal(OUTVOTE(FAST, FAST, RIGHT, RIGHT, RIGHT), RIGHT);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(two_agreeing_nodes_outvote_a_clock_that_is_a_minute_off),
        cmocka_unit_test(a_minority_or_a_tie_outvotes_no_clock),
    };
    return cmocka_run_group_tests_name("clocks", tests, NULL, NULL);
}
