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

// Each letter is one version of a slot, from 2 on: a tick, a write, a damaged batch or a gap.
static int read_letters(void *log, int (*each)(void *context, const struct wal_batch *batch, struct err *err),
                        void *context, struct err *err) {
    const char *letters = *(const char **)log;
    int rc = 0;
    for (size_t i = 0; rc == 0 && letters[i] != '\0'; i++) {
        struct proposal write = {.change = {.kind = CHANGE_EPOCH, .epoch = 1, .clock = 1}};
        struct batch batch = {.first = letters[i] == 'w' ? &write : NULL};
        if (letters[i] != 'd')
            assert_int_equal(batch_encode(&batch, &(struct batch_header){.level = BATCH_LEVEL}), 0);
        struct wal_batch entry = {.member = MEMBER, .version = i + 2, .bytes = buf_str(&batch.bytes)};
        if (letters[i] != 'g') rc = each(context, &entry, err);
        buf_free(&batch.bytes);
    }
    return rc;
}

static void only_writes_and_unknown_batches_continue_a_log_after_a_position(void **state) {
    (void)state;
    static const struct {
        const char *log;
        uint64_t applied;
        bool ends;
    } cases[] = {{"ww", 3, true},     {"w", 2, true},    {"gdtt", 5, true},  {"www", 3, false},
                 {"wwtwt", 6, false}, {"wwd", 3, false}, {"wwgt", 3, false}, {"wwt", 5, false}};
    const struct store_slot position = {.member = MEMBER, .version = 3};
    struct scratch scratch;
    assert_int_equal(scratch_make(&scratch), 0);
    struct store *store = store_open_writer(scratch.root, NULL);
    assert_int_equal(order_begin(store, MEMBER MEMBER, false, NULL), 0);
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        const char *log = cases[i].log;
        assert_int_equal(store_begin(store, NULL), 0);
        assert_int_equal(store_journal_on(store, &(struct store_slot){MEMBER, 0, cases[i].applied}, 1, NULL),
                         0);
        assert_int_equal(order_remains_end_at(read_letters, (void *)&log, store, &position, 1),
                         cases[i].ends);
        store_rollback(store);
    }
    store_close(store);
    scratch_remove(&scratch);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_is_damaged_is_taken_elsewhere_or_told),
        cmocka_unit_test(only_writes_and_unknown_batches_continue_a_log_after_a_position)};
    return cmocka_run_group_tests_name("remains", tests, NULL, NULL);
}
