// What is left of a log in which something is damaged: order_remains.c.
#include "cluster/log/order.h"
#include "etcd/wal.h"

#include "../store/scratch.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define MEMBER "00112233445566aa"

// Batches 2 to 5 of a slot; that one of them is damaged.
static int read_log(void *log, int (*each)(void *context, const struct wal_batch *batch, struct err *err),
                    void *context, struct err *err) {
    const uint64_t *damaged = log;
    for (uint64_t version = 2; version <= 5; version++) {
        struct wal_batch batch = {.member = MEMBER, .version = version, .bytes = STR("batch")};
        if (version == *damaged) batch.bytes = (struct str){0};
        if (each(context, &batch, err) != 0) return -1;
    }
    return 0;
}

// How many of them follow what the roll has, which is nothing; -1: `err`.
static int take(uint64_t damaged, const char *elsewhere, struct err *err) {
    struct scratch scratch;
    struct ordered ordered;
    int count = 0;
    assert_int_equal(scratch_make(&scratch), 0);
    struct store *store = store_open_writer(scratch.root, err);
    struct order *order = order_remains_of(read_log, &damaged, elsewhere, err);
    assert_true(store && order);
    int rc = order->ops->resume(order, store, err);
    while (rc == 0 && order->ops->next(order, &ordered) == ORDER_BATCH) count++;
    order->ops->close(order);
    store_close(store);
    scratch_remove(&scratch);
    return rc == 0 ? count : -1;
}

static void what_is_damaged_is_taken_elsewhere_or_told(void **state) {
    (void)state;
    struct err err = {0};
    assert_int_equal(take(0, "10.0.0.2:3782", &err), 4); // nothing is
    assert_int_equal(take(3, "", &err), 1);              // what came after it is not put into another order
    assert_int_equal(take(3, "10.0.0.2:3782", &err), -1);
    assert_string_equal(err.text, "3 batches of changes are unreadable in this node's etcd log: recover the "
                                  "cluster at 10.0.0.2:3782, or stop that server");
}

int main(void) {
    const struct CMUnitTest tests[] = {cmocka_unit_test(what_is_damaged_is_taken_elsewhere_or_told)};
    return cmocka_run_group_tests_name("remains", tests, NULL, NULL);
}
