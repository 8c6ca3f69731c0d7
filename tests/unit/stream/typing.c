// The interval at which typing is forwarded.
#include "stream/rooms/typing.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static void each_user_is_forwarded_once_per_interval_and_room(void **state) {
    (void)state;
    static struct typing_throttle
        throttle; // Its key is zero, so the three pairs have different slots in every run.
    const struct uuid ann = {{1}}, bob = {{2}}, room = {{3}}, other = {{4}};
    const uint64_t start = UINT32_MAX - 1000; // The stored time wraps around during the first interval.
    assert_true(typing_throttle_admit(&throttle, &ann, &room, start));
    assert_true(typing_throttle_admit(&throttle, &bob, &room, start));
    assert_true(typing_throttle_admit(&throttle, &ann, &other, start));
    assert_false(typing_throttle_admit(&throttle, &ann, &room, start));
    assert_false(typing_throttle_admit(&throttle, &ann, &room, start + 2999));
    assert_true(typing_throttle_admit(&throttle, &ann, &room, start + 3000));
    assert_false(typing_throttle_admit(&throttle, &ann, &room, start + 3001));
}

int main(void) {
    const struct CMUnitTest tests[] = {cmocka_unit_test(each_user_is_forwarded_once_per_interval_and_room)};
    return cmocka_run_group_tests_name("typing", tests, NULL, NULL);
}
