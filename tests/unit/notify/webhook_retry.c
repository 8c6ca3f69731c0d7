// The retry policy of outgoing webhooks.
#include "notify/webhook_retry.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static void only_2xx_delivers_and_only_410_pauses(void **state) {
    (void)state;
    for (unsigned status = 0; status < 1000; status++) {
        enum webhook_verdict expected = status / 100 == 2 ? WEBHOOK_DELIVERED
                                        : status == 410   ? WEBHOOK_GONE
                                                          : WEBHOOK_RETRY;
        assert_int_equal(webhook_retry_judge(&(struct webhook_retry){0}, status, true), expected);
    }
}

static void the_pause_doubles_from_a_second_to_five_minutes_without_end(void **state) {
    static const unsigned seconds[] = {1, 2, 4, 8, 16, 32, 64, 128, 256};
    struct webhook_retry retry = {0};
    (void)state;
    for (size_t i = 0; i < 10000; i++) {
        assert_int_equal(webhook_retry_judge(&retry, i % 2 ? 500 : 0, true), WEBHOOK_RETRY);
        assert_int_equal(retry.pause_ms, 1000 * (i < sizeof seconds / sizeof *seconds ? seconds[i] : 300));
    }
    assert_int_equal(webhook_retry_judge(&retry, 200, true), WEBHOOK_DELIVERED);
    assert_int_equal(webhook_retry_judge(&retry, 500, true), WEBHOOK_RETRY);
    assert_int_equal(retry.pause_ms, 1000);
}

static void the_third_rejection_skips_a_message_event(void **state) {
    static const unsigned statuses[] = {400, 401, 403, 404, 413, 429, 500, 0};
    struct webhook_retry retry = {0};
    (void)state;
    for (int event = 0; event < 2; event++) {
        for (size_t i = 0; i < sizeof statuses / sizeof *statuses; i++)
            assert_int_equal(webhook_retry_judge(&retry, statuses[i], true), WEBHOOK_RETRY);
        assert_int_equal(webhook_retry_judge(&retry, 422, true), WEBHOOK_SKIP);
    }
}

static void other_events_are_never_skipped(void **state) {
    struct webhook_retry retry = {0};
    (void)state;
    for (int i = 0; i < 100; i++) assert_int_equal(webhook_retry_judge(&retry, 400, false), WEBHOOK_RETRY);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_2xx_delivers_and_only_410_pauses),
        cmocka_unit_test(the_pause_doubles_from_a_second_to_five_minutes_without_end),
        cmocka_unit_test(the_third_rejection_skips_a_message_event),
        cmocka_unit_test(other_events_are_never_skipped),
    };
    return cmocka_run_group_tests_name("notify webhook_retry", tests, NULL, NULL);
}
