// The pacer groups the batches of a busy writer, but spares short bursts and writers that wait for this node.
#include "etcd/journal_pacer.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define START_MS 1000
#define PACED_MS (START_MS + PACER_SUSPEND_MS)

// Adds one batch per millisecond from `from_ms` until before `to_ms`, and returns the number of announcements.
static unsigned write_busily(struct pacer *pacer, uint64_t from_ms, uint64_t to_ms) {
    unsigned announcements = 0;
    for (uint64_t now = from_ms; now < to_ms; now++) {
        pacer_add(pacer, now);
        assert_true(pacer_due(pacer) < now + PACER_INTERVAL_MS);
        if (pacer_due(pacer) > now) continue;
        pacer_announced(pacer, now);
        announcements++;
    }
    return announcements;
}

static void a_busy_writer_is_announced_once_per_interval(void **state) {
    struct pacer pacer = {0};
    (void)state;
    (void)write_busily(&pacer, START_MS, PACED_MS);
    assert_int_equal(write_busily(&pacer, PACED_MS, PACED_MS + 50 * PACER_INTERVAL_MS), 50);
}

static void a_short_burst_is_not_delayed(void **state) {
    struct pacer pacer = {0};
    uint64_t later_ms = PACED_MS + PACER_GAP_MS;
    (void)state;
    assert_int_equal(write_busily(&pacer, START_MS, PACED_MS), PACER_SUSPEND_MS);
    assert_int_equal(pacer_due(&pacer), UINT64_MAX);
    assert_int_equal(write_busily(&pacer, later_ms, later_ms + PACER_SUSPEND_MS), PACER_SUSPEND_MS);
}

static void a_writer_that_waits_for_this_node_is_rarely_delayed(void **state) {
    struct pacer pacer = {0};
    unsigned delays = 0;
    (void)state;
    for (uint64_t now = START_MS; now < START_MS + 10 * PACER_SUSPEND_MS; now++) {
        pacer_add(&pacer, now);
        if (pacer_due(&pacer) > now) {
            now = pacer_due(&pacer);
            delays++;
        }
        pacer_announced(&pacer, now);
    }
    assert_in_range(delays, 2 * PACER_LONE_MAX, 10 * PACER_LONE_MAX); // Pacing resumes after each suspension.
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_short_burst_is_not_delayed),
        cmocka_unit_test(a_busy_writer_is_announced_once_per_interval),
        cmocka_unit_test(a_writer_that_waits_for_this_node_is_rarely_delayed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
