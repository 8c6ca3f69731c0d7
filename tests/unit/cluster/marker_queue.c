// Read markers wait for their release, and changes with room fields need the batch level of messages.
#include "cluster/log/marker_queue.h"
#include "cluster/log/order_batch.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

// Takes everything off the queue, frees the bundles, and returns the number of markers.
static unsigned drain(struct propose_queue *queue) {
    struct read_marker marker;
    unsigned count = 0;
    for (struct proposal *next, *each = queue_take_all(queue); each; each = next) {
        next = each->next;
        for (struct str value = each->change.value; read_marker_next(&value, &marker);) count++;
        if (each->mail.deliver) each->mail.deliver(&each->mail, NULL);
    }
    return count;
}

static void markers_are_released_together_once_a_second(void **state) {
    struct marker_queue markers = {0};
    struct propose_queue queue = {0};
    struct proposal awaited = {.change.kind = CHANGE_READ};
    (void)state;
    assert_int_equal(marker_queue_due(&markers), UINT64_MAX);
    assert_true(marker_queue_add(&markers, &(struct read_marker){.id = 1}, 500));
    assert_true(marker_queue_due(&markers) <= 500);
    marker_queue_release(&markers, &queue, 500);
    assert_int_equal(drain(&queue), 1);

    marker_queue_hold(&markers, &awaited);
    for (uint64_t id = 2; id <= 4; id++)
        assert_true(marker_queue_add(&markers, &(struct read_marker){.id = id}, 600));
    assert_int_equal(marker_queue_due(&markers), 500 + MARKER_INTERVAL_US);
    marker_queue_release(&markers, &queue, 500 + MARKER_INTERVAL_US);
    assert_int_equal(queue_length(&queue), 2);
    assert_int_equal(drain(&queue), 3);
}

static void the_number_of_waiting_markers_is_limited(void **state) {
    struct marker_queue markers = {0};
    struct propose_queue queue = {0};
    const struct read_marker marker = {.id = 1};
    (void)state;
    for (unsigned i = 0; i < MARKER_BUNDLES_MAX * READ_MARKERS_MAX; i++)
        assert_true(marker_queue_add(&markers, &marker, 0));
    assert_false(marker_queue_add(&markers, &marker, 0));
    marker_queue_release(&markers, &queue, 0);
    assert_int_equal(drain(&queue), MARKER_BUNDLES_MAX * READ_MARKERS_MAX);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(markers_are_released_together_once_a_second),
        cmocka_unit_test(the_number_of_waiting_markers_is_limited),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
