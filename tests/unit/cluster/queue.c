// The queues of proposals: account changes go first, and room messages are bounded per batch and per second.
#include "cluster/log/propose_queue.h"

#include "cluster/log/order_batch.h"
#include "store/messages/messages.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define SECOND UINT64_C(1000000)
#define START  (100 * SECOND)

static struct proposal proposals[2000];
static size_t used;
static struct propose_queue queue;

static int setup(void **state) {
    (void)state;
    used = 0;
    queue = (struct propose_queue){0};
    return 0;
}

// Adds `count` proposals and returns the first. The queue reads only the length of a value.
static struct proposal *add(size_t count, enum change_kind kind, size_t bytes) {
    for (size_t i = 0; i < count; i++) {
        proposals[used] =
            (struct proposal){.change = {.kind = kind, .value.len = bytes}, .proposed_us = START};
        queue_add(&queue, &proposals[used++]);
    }
    return &proposals[used - count];
}

static size_t size_of(struct proposal_list batch) {
    size_t size = 0;
    for (const struct proposal *p = batch.first; p; p = p->next) size += batch_room(p);
    return size;
}

static void an_account_change_overtakes_a_flood_and_takes_8_kib_of_it_along(void **state) {
    (void)state;
    struct proposal *messages = add(1000, CHANGE_MESSAGE, 1024 - MESSAGE_OVERHEAD);
    struct proposal *account = add(1, CHANGE_CREATE, 0);
    struct proposal_list batch = queue_take_batch(&queue, START);
    assert_ptr_equal(batch.first, account);
    assert_int_equal(batch.count, 1 + 8);
    for (const struct proposal *p = account->next; p; p = p->next) assert_ptr_equal(p, messages++);
    assert_ptr_equal(queue_take_batch(&queue, START).first, messages);
}

static void messages_yield_for_one_batch_after_an_account_change_on_another_node(void **state) {
    (void)state;
    add(1000, CHANGE_MESSAGE, 1024 - MESSAGE_OVERHEAD);
    assert_int_equal(queue_take_batch(&queue, START).count, 64);
    queue.clock++;
    assert_int_equal(queue_take_batch(&queue, START).count, 8);
    assert_int_equal(queue_take_batch(&queue, START).count, 64);
}

static void the_largest_message_shares_a_batch_with_a_flood_of_account_changes(void **state) {
    (void)state;
    add(1000, CHANGE_CREATE, 0);
    struct proposal *large = add(2, CHANGE_MESSAGE, STORED_MESSAGE_MAX);
    struct proposal_list batch = queue_take_batch(&queue, START);
    assert_ptr_equal(batch.last, large);
    assert_in_range(batch.count, 50, BATCH_CHANGES);
    assert_true(size_of(batch) <= BATCH_BYTES);
    assert_int_equal(queue.messages.count, 1);
}

static void the_rate_limit_delays_messages_but_not_account_changes(void **state) {
    uint64_t now = START, taken = 0;
    (void)state;
    queue.rate = 100000;
    add(1100, CHANGE_MESSAGE, 1000 - MESSAGE_OVERHEAD);
    while (queue_available(&queue, now) > 0) taken += queue_take_batch(&queue, now).count;
    assert_in_range(taken, 100, 100 + 65); // a second's burst, and the batch that exceeds it
    struct proposal *account = add(1, CHANGE_CREATE, 0);
    assert_int_equal(queue_available(&queue, now), 1);
    assert_ptr_equal(queue_take_batch(&queue, now).last, account);
    while (queue_length(&queue) > 0) {
        now = queue_throttled_until(&queue, now);
        assert_true(queue_take_batch(&queue, now).count > 0);
    }
    assert_in_range(now - START, 9 * SECOND, 10 * SECOND);
}

static void publishers_wait_when_the_queue_is_full_or_the_rate_is_used_up(void **state) {
    (void)state;
    add(3, CHANGE_MESSAGE, STORED_MESSAGE_MAX);
    add(1000, CHANGE_CREATE, 0);
    assert_false(queue_is_congested(&queue, START));
    queue.rate = 2u << 20;
    assert_true(queue_is_congested(&queue, START));
    queue.rate = 0;
    add(1, CHANGE_MESSAGE, STORED_MESSAGE_MAX);
    assert_true(queue_is_congested(&queue, START));
    (void)queue_take_batch(&queue, START);
    assert_false(queue_is_congested(&queue, START));
}

static void a_message_expires_only_while_no_batch_can_be_taken(void **state) {
    (void)state;
    struct proposal *message = add(1, CHANGE_MESSAGE, 1), *account = add(1, CHANGE_CREATE, 0);
    queue.ready_us = START + 4 * SECOND;
    assert_null(queue_take_expired(&queue, 5 * SECOND, START + 5 * SECOND - 1));
    assert_ptr_equal(queue_take_expired(&queue, 5 * SECOND, START + 8 * SECOND), account);
    assert_null(account->next);
    assert_int_equal(queue_next_expiry(&queue, 5 * SECOND), START + 9 * SECOND);
    assert_ptr_equal(queue_take_expired(&queue, 5 * SECOND, START + 9 * SECOND), message);
    assert_int_equal(queue.message_bytes, 0);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(an_account_change_overtakes_a_flood_and_takes_8_kib_of_it_along, setup),
        cmocka_unit_test_setup(messages_yield_for_one_batch_after_an_account_change_on_another_node, setup),
        cmocka_unit_test_setup(the_largest_message_shares_a_batch_with_a_flood_of_account_changes, setup),
        cmocka_unit_test_setup(the_rate_limit_delays_messages_but_not_account_changes, setup),
        cmocka_unit_test_setup(publishers_wait_when_the_queue_is_full_or_the_rate_is_used_up, setup),
        cmocka_unit_test_setup(a_message_expires_only_while_no_batch_can_be_taken, setup),
    };
    return cmocka_run_group_tests_name("proposal queues", tests, NULL, NULL);
}
