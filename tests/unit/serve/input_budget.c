// Which connection loses its unfinished input when the shared memory runs out.
#include "serve/input_budget.h"

#include "fault.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define MIB   ((size_t)1 << 20)
#define COUNT 8

static struct loop *loop;
static struct input_owner owner;
static struct input_charge charges[COUNT];
static unsigned evicted; // one bit for each charge

static void on_evict(struct input_charge *charge) {
    evicted |= 1U << (charge - charges);
}

static int open_owner(void **state) {
    (void)state;
    input_budget_configure(MIB);
    loop = loop_open(NULL);
    return input_owner_init(&owner, loop, on_evict);
}

static int close_owner(void **state) {
    (void)state;
    for (int i = 0; i < COUNT; i++) input_charge_release(&charges[i]);
    input_owner_fini(&owner);
    loop_close(loop);
    return 0;
}

static void update(int index, size_t bytes, const char *host, bool authenticated, uint64_t now_ms) {
    struct address address;
    assert_true(address_parse(host, 1, &address));
    input_charge_update(&charges[index], &owner, bytes, &address, authenticated, now_ms);
}

// A connection has received data and now holds `bytes`. `host` is NULL if it is unauthenticated.
static void receive(int index, size_t bytes, const char *host, uint64_t now_ms) {
    charges[index].received = true;
    update(index, bytes, host != NULL ? host : "10.0.0.9", host != NULL, now_ms);
}

static unsigned take_evictions(void) {
    evicted = 0;
    loop_turn(loop, false);
    return evicted;
}

static void unauthenticated_input_gets_a_quarter(void **state) {
    (void)state;
    receive(0, 40 * MIB, "10.0.0.1", 1);
    receive(1, 8 * MIB, NULL, 2);
    receive(2, 8 * MIB, NULL, 3);
    receive(3, INPUT_FREE, NULL, 4);
    assert_int_equal(take_evictions(), 0);
    receive(1, 8 * MIB, NULL, 5);
    receive(3, INPUT_FREE + 1, NULL, 6);
    assert_int_equal(take_evictions(), 1U << 2);
}

static void only_received_data_counts_as_activity(void **state) {
    (void)state;
    receive(0, 8 * MIB, NULL, 1);
    receive(1, 8 * MIB, NULL, 2);
    update(0, 7 * MIB, "10.0.0.9", false, 3);
    receive(2, 2 * MIB, NULL, 4);
    assert_int_equal(take_evictions(), 1U << 0);
}

static void a_login_moves_the_charge_out_of_the_quarter(void **state) {
    (void)state;
    receive(0, 16 * MIB, NULL, 1);
    receive(0, 16 * MIB, "10.0.0.1", 2);
    receive(1, 16 * MIB, NULL, 3);
    assert_int_equal(take_evictions(), 0);
}

static void the_address_with_the_most_loses_unless_another_has_stalled(void **state) {
    (void)state;
    receive(0, 20 * MIB, "10.0.0.1", 1);
    for (int i = 1; i <= 3; i++) receive(i, 15 * MIB, "10.0.0.2", INPUT_STALLED_MS);
    assert_int_equal(take_evictions(), 1U << 1);
    receive(4, 15 * MIB, "10.0.0.2", 1 + INPUT_STALLED_MS);
    assert_int_equal(take_evictions(), 1U << 0);
}

static void an_unauthenticated_flood_spares_a_client_that_is_about_to_sign_in(void **state) {
    (void)state;
    receive(0, 30 * MIB, "10.0.0.1", 1);
    update(1, 2 * INPUT_FREE, "10.0.0.1", false, 1);
    receive(2, 8 * MIB, NULL, 2);
    receive(3, 8 * MIB, NULL, 3);
    assert_int_equal(take_evictions(), 1U << 2);
}

static void older_unauthenticated_input_makes_way_for_users(void **state) {
    (void)state;
    receive(0, 10 * MIB, NULL, 1);
    receive(1, 30 * MIB, "10.0.0.1", 2);
    receive(2, 30 * MIB, "10.0.0.1", 3);
    assert_int_equal(take_evictions(), 1U << 0);
}

static void a_message_of_the_maximum_size_always_fits(void **state) {
    (void)state;
    input_budget_configure(64 * MIB);
    receive(0, 128 * MIB, NULL, 1); // Buffers grow by doubling.
    receive(1, 128 * MIB, "10.0.0.1", 2);
    assert_int_equal(take_evictions(), 0);
}

static void a_connection_that_finishes_in_time_is_not_evicted(void **state) {
    (void)state;
    receive(0, 8 * MIB, NULL, 1);
    receive(1, 8 * MIB, NULL, 2);
    receive(2, 16 * MIB, NULL, 3);
    receive(0, 0, NULL, 4);
    receive(1, 9 * MIB, NULL, 5);
    assert_int_equal(take_evictions(), 1U << 1);
}

static void reads_are_small_while_memory_is_scarce(void **state) {
    (void)state;
    receive(0, 8 * MIB, NULL, 1);
    assert_int_equal(input_read_size(false, MIB), MIB);
    receive(0, 9 * MIB, NULL, 2);
    assert_int_equal(input_read_size(false, MIB), INPUT_FREE);
    assert_int_equal(input_read_size(true, MIB), MIB);
    receive(1, 24 * MIB, "10.0.0.1", 3);
    assert_int_equal(input_read_size(true, MIB), INPUT_FREE);
    input_charge_release(&charges[0]);
    assert_int_equal(input_read_size(false, MIB), MIB);
}

static void a_charge_counts_even_if_an_allocation_fails(void **state) {
    (void)state;
    bool failed = true;
    for (long n = 1; failed; n++) {
        fault_after(n);
        receive(0, 40 * MIB, "10.0.0.1", 1);
        failed = fault_off();
        receive(1, 40 * MIB, "10.0.0.2", 2);
        assert_int_equal(take_evictions(), 1U << 0);
        input_charge_release(&charges[1]);
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, open_owner, close_owner)

int main(void) {
    const struct CMUnitTest tests[] = {
        TEST(unauthenticated_input_gets_a_quarter),
        TEST(only_received_data_counts_as_activity),
        TEST(a_login_moves_the_charge_out_of_the_quarter),
        TEST(the_address_with_the_most_loses_unless_another_has_stalled),
        TEST(an_unauthenticated_flood_spares_a_client_that_is_about_to_sign_in),
        TEST(older_unauthenticated_input_makes_way_for_users),
        TEST(a_message_of_the_maximum_size_always_fits),
        TEST(a_connection_that_finishes_in_time_is_not_evicted),
        TEST(reads_are_small_while_memory_is_scarce),
        TEST(a_charge_counts_even_if_an_allocation_fails),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
