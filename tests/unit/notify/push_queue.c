// The limits of the queue of pushes. The sender's thread never starts, so nothing is sent.
#include "notify/push_queue.h"

#include "../store/place.h"

#include <stdio.h>

// Offers a message in each of `count` rooms to the one device at a service.
static void offer(struct push_queue *queue, uint8_t service, uint64_t message, unsigned count) {
    struct push_subscription subscription = {.id = {{service}}, .until_ms = INT64_MAX};
    (void)snprintf(subscription.device.endpoint, sizeof subscription.device.endpoint,
                   "http://127.0.0.%u/send", service);
    for (unsigned room = 1; room <= count; room++)
        push_queue_offer(&(struct push_offer){&subscription, room, message, message}, queue);
}

static void a_full_queue_drops_new_pushes_and_still_replaces_waiting_ones(void **state) {
    const struct place *place = *state;
    const struct push_settings settings = {.origins = "http://127.0.0.*"};
    struct push_queue queue = {.sender = sender_open(place->scratch.directory, NULL, NULL, NULL),
                               .settings = &settings};
    assert_non_null(queue.sender);
    offer(&queue, 1, 1, PUSH_PER_SERVICE_MAX + 1);
    assert_int_equal(queue.counters.pending, PUSH_PER_SERVICE_MAX);
    assert_int_equal(queue.counters.dropped, 1);
    offer(&queue, 2, 1, PUSH_QUEUE_MAX - PUSH_PER_SERVICE_MAX - 1);
    offer(&queue, 3, 1, 2);
    assert_int_equal(queue.counters.dropped, 2);
    offer(&queue, 1, 2, 1);
    assert_int_equal(queue.counters.pending, PUSH_QUEUE_MAX);
    assert_int_equal(queue.counters.dropped, 2);
    push_queue_clear(&queue);
    sender_close(queue.sender);
}

int main(void) {
    const struct CMUnitTest tests[] = {STORY(a_full_queue_drops_new_pushes_and_still_replaces_waiting_ones)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
