// The queues of proposals: account changes go first, and room messages and uploads are bounded per batch and per second.
#include "cluster/log/propose_queue.h"

#include "cluster/log/order_batch.h"
#include "store/messages/messages.h"
#include "wire/file_change.h"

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
    queue_set_rates(&queue, 100000, 0);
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
    queue_set_rates(&queue, 2u << 20, 0);
    assert_true(queue_is_congested(&queue, START));
    queue_set_rates(&queue, 0, 0);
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

// --- uploads ----------------------------------------------------------------------------------------------

static struct proposal *add_chunks(size_t count, uint8_t uploader) {
    for (size_t i = 0; i < count; i++) {
        proposals[used] = (struct proposal){
            .change = {.kind = CHANGE_FILE_WRITE, .member.bytes = {uploader}, .value.len = FILE_CHUNK_MAX},
            .proposed_us = START};
        assert_null(queue_refusal(&queue, &proposals[used]));
        queue_add(&queue, &proposals[used++]);
    }
    return &proposals[used - count];
}

static struct proposal *take_one(void) {
    struct proposal_list batch = queue_take_batch(&queue, START);
    assert_int_equal(batch.count, 1);
    return batch.first;
}

static void uploaders_take_turns_and_keep_the_order_of_their_chunks(void **state) {
    (void)state;
    struct proposal *ann = add_chunks(100, 1);
    assert_ptr_equal(take_one(), ann++);
    struct proposal *bob = add_chunks(3, 2), *cat = add_chunks(1, 3);
    assert_ptr_equal(take_one(), ann++);
    assert_ptr_equal(take_one(), bob++);
    assert_ptr_equal(take_one(), cat);
    for (int round = 0; round < 2; round++) {
        assert_ptr_equal(take_one(), ann++);
        assert_ptr_equal(take_one(), bob++);
    }
    while (queue_length(&queue) > 0) assert_ptr_equal(take_one(), ann++);
}

static void an_uploader_that_returns_at_once_does_not_starve_a_backlog(void **state) {
    (void)state;
    struct proposal *ann = add_chunks(10, 1);
    for (int round = 0; round < 10; round++) {
        struct proposal *bob = add_chunks(1, 2);
        assert_ptr_equal(take_one(), ann++);
        assert_ptr_equal(take_one(), bob);
    }
}

static void a_message_or_an_account_change_overtakes_chunks_and_takes_none_along(void **state) {
    (void)state;
    struct proposal *chunk = add_chunks(10, 1);
    for (int round = 0; round < 10; round++) {
        assert_int_equal(queue_gathered(&queue, START), 0);
        assert_int_equal(queue_available(&queue, START), 1);
        struct proposal *other = add(1, round % 2 == 0 ? CHANGE_MESSAGE : CHANGE_CREATE, 1);
        assert_int_equal(queue_available(&queue, START), 1);
        assert_ptr_equal(take_one(), other);
        assert_ptr_equal(take_one(), chunk++);
    }
}

static void every_fourth_batch_of_a_flood_has_a_chunk(void **state) {
    (void)state;
    add(1500, CHANGE_CREATE, 0);
    add(12, CHANGE_MESSAGE, STORED_MESSAGE_MAX);
    struct proposal *chunk = add_chunks(10, 1);
    for (unsigned number = 1; number <= 12; number++) {
        struct proposal_list batch = queue_take_batch(&queue, START);
        assert_int_equal(batch.first->change.kind, CHANGE_CREATE);
        assert_int_equal(queue.messages.count, 12 - number);
        assert_int_equal(queue.chunks.count, 10 - number / 4);
        if (number % 4 == 0) assert_ptr_equal(batch.last, chunk++);
        assert_true(size_of(batch) <= BATCH_BYTES);
    }
}

static void the_upload_rate_delays_only_chunks(void **state) {
    uint64_t now = START, taken = 0;
    (void)state;
    queue_set_rates(&queue, 100000, 10 * (FILE_CHUNK_MAX + QUEUE_CHUNK_OVERHEAD));
    add_chunks(111, 1);
    while (queue_available(&queue, now) > 0) taken += queue_take_batch(&queue, now).count;
    assert_int_equal(taken, 10 + 1); // a second's burst, and the chunk that exceeds it
    for (unsigned i = 0; i < 2 * QUEUE_UPLOAD_PATIENCE; i++) {
        struct proposal *message = add(1, CHANGE_MESSAGE, 1);
        assert_false(queue_is_congested(&queue, now));
        assert_ptr_equal(take_one(), message);
    }
    while (queue_length(&queue) > 0) {
        now = queue_throttled_until(&queue, now);
        assert_int_equal(queue_take_batch(&queue, now).count, 1);
    }
    assert_int_equal(now - START, 10 * SECOND);
    add_chunks(1, 1);
    assert_int_equal(queue_available(&queue, now), 0);
    queue_set_rates(&queue, 100000, 1 << 20);
    assert_int_equal(queue_available(&queue, now), 1);
}

// Commits a chunk that has taken `took_us` until `now_us`, and returns the pause before the next one.
static uint64_t pause_after_chunk(uint64_t took_us, uint64_t now_us) {
    struct proposal chunk = {
        .change.kind = CHANGE_FILE_WRITE, .proposed_us = now_us - took_us - 7, .waited_us = 7};
    queue_note_commit(&queue, &chunk, false, now_us);
    uint64_t until_us = queue_throttled_until(&queue, now_us);
    return until_us == UINT64_MAX ? 0 : until_us - now_us;
}

static void chunks_pause_only_in_a_cluster_that_has_other_writes(void **state) {
    (void)state;
    queue_note_commit(&queue, NULL, true, START);
    assert_int_equal(pause_after_chunk(1000, START), 0);
    queue_set_rates(&queue, 1 << 20, 1 << 20);
    assert_int_equal(pause_after_chunk(1000, START), QUEUE_PAUSE_FACTOR * 1000);
    add_chunks(1, 1);
    assert_int_equal(queue_available(&queue, START), 0);
    struct proposal *message = add(1, CHANGE_MESSAGE, 1);
    assert_ptr_equal(take_one(), message);
    assert_int_equal(pause_after_chunk(1000, START + QUEUE_BUSY_US), 0);
    queue_note_commit(&queue, message, true, START + SECOND);
    assert_int_equal(queue_available(&queue, START + SECOND), 1);
    assert_int_equal(pause_after_chunk(SECOND, START + SECOND), QUEUE_PAUSE_MAX_US);
}

static void messages_that_wait_for_their_rate_do_not_delay_chunks(void **state) {
    (void)state;
    queue_set_rates(&queue, 1000, 0);
    struct proposal *message = add(2, CHANGE_MESSAGE, STORED_MESSAGE_MAX), *chunk = add_chunks(2, 1);
    assert_ptr_equal(take_one(), message);
    assert_ptr_equal(take_one(), chunk);
    assert_ptr_equal(take_one(), chunk + 1);
}

static void waiting_chunks_are_bounded_and_do_not_slow_publishers(void **state) {
    struct proposal chunk = {.change = {.kind = CHANGE_FILE_WRITE, .member.bytes = {1}, .value.len = 1}};
    (void)state;
    add_chunks(QUEUE_OWN_CHUNKS_MAX, 1);
    assert_non_null(strstr(queue_refusal(&queue, &chunk), "128 chunks of your uploads"));
    for (uint8_t uploader = 2; queue_length(&queue) < QUEUE_CHUNKS_MAX; uploader++) add_chunks(64, uploader);
    chunk.change.member.bytes[0] = 99;
    assert_non_null(strstr(queue_refusal(&queue, &chunk), "1,024 chunks"));
    assert_false(queue_is_congested(&queue, START));
    assert_null(queue_refusal(&queue, &(struct proposal){.change.kind = CHANGE_MESSAGE}));
    assert_null(queue_refusal(&queue, &(struct proposal){.change.kind = CHANGE_FILE_DELETE}));
    assert_null(queue_refusal(&queue, &(struct proposal){.change.kind = CHANGE_FILE_WRITE})); // no value
    (void)take_one();
    assert_null(queue_refusal(&queue, &chunk));
}

static void chunks_expire_only_while_no_batch_can_be_taken(void **state) {
    (void)state;
    struct proposal *chunks = add_chunks(2, 1);
    assert_int_equal(queue_next_expiry(&queue, 5 * SECOND), START + 5 * SECOND);
    queue.ready_us = START + 60 * SECOND;
    assert_null(queue_take_expired(&queue, 5 * SECOND, START + 65 * SECOND - 1));
    assert_ptr_equal(queue_take_expired(&queue, 5 * SECOND, START + 65 * SECOND), chunks);
    assert_ptr_equal(chunks->next, chunks + 1);
    chunks = add_chunks(1, 1);
    assert_ptr_equal(queue_take_all(&queue), chunks);
    assert_int_equal(queue_length(&queue), 0);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(an_account_change_overtakes_a_flood_and_takes_8_kib_of_it_along, setup),
        cmocka_unit_test_setup(messages_yield_for_one_batch_after_an_account_change_on_another_node, setup),
        cmocka_unit_test_setup(the_largest_message_shares_a_batch_with_a_flood_of_account_changes, setup),
        cmocka_unit_test_setup(the_rate_limit_delays_messages_but_not_account_changes, setup),
        cmocka_unit_test_setup(publishers_wait_when_the_queue_is_full_or_the_rate_is_used_up, setup),
        cmocka_unit_test_setup(a_message_expires_only_while_no_batch_can_be_taken, setup),
        cmocka_unit_test_setup(uploaders_take_turns_and_keep_the_order_of_their_chunks, setup),
        cmocka_unit_test_setup(an_uploader_that_returns_at_once_does_not_starve_a_backlog, setup),
        cmocka_unit_test_setup(a_message_or_an_account_change_overtakes_chunks_and_takes_none_along, setup),
        cmocka_unit_test_setup(every_fourth_batch_of_a_flood_has_a_chunk, setup),
        cmocka_unit_test_setup(the_upload_rate_delays_only_chunks, setup),
        cmocka_unit_test_setup(chunks_pause_only_in_a_cluster_that_has_other_writes, setup),
        cmocka_unit_test_setup(messages_that_wait_for_their_rate_do_not_delay_chunks, setup),
        cmocka_unit_test_setup(waiting_chunks_are_bounded_and_do_not_slow_publishers, setup),
        cmocka_unit_test_setup(chunks_expire_only_while_no_batch_can_be_taken, setup),
    };
    return cmocka_run_group_tests_name("proposal queues", tests, NULL, NULL);
}
