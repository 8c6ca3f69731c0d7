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
static int take(uint64_t damaged, struct err *err) {
    struct scratch scratch;
    struct ordered ordered;
    int count = 0;
    assert_int_equal(scratch_make(&scratch), 0);
    struct store *store = store_open_writer(scratch.root, err);
    struct order *order = order_remains_of(read_log, &damaged, err);
    assert_true(store && order);
    int rc = order->ops->resume(order, store, err);
    while (rc == 0 && order->ops->next(order, &ordered) == ORDER_BATCH) count++;
    order->ops->close(order);
    store_close(store);
    scratch_remove(&scratch);
    return rc == 0 ? count : -1;
}

static void batches_after_a_damaged_one_are_not_applied(void **state) {
    (void)state;
    struct err err = {0};
    assert_int_equal(take(0, &err), 4);
    assert_int_equal(take(3, &err), 1);
}

// Each letter is one version of a slot, from 2 on: a tick, a write, a damaged batch, a gap or a write for another log.
// The term of a batch is its version.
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
        entry.term = entry.version;
        if (letters[i] == 'o') entry.identity = STR("another log");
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

static void the_end_of_a_log_is_the_last_batch_that_continues_the_database(void **state) {
    (void)state;
    static const struct {
        const char *log;
        uint64_t batches, term;
    } cases[] = {{"", 2, 0},      {"w", 2, 2},     {"wwwt", 4, 5},  {"gdww", 4, 5},
                 {"wwwdw", 3, 4}, {"wwwgw", 3, 4}, {"ggggw", 2, 0}, {"wwo", 2, 3}};
    struct scratch scratch;
    struct log_end end, witness = {0};
    assert_int_equal(scratch_make(&scratch), 0);
    struct store *store = store_open_writer(scratch.root, NULL);
    assert_int_equal(order_begin(store, MEMBER MEMBER, false, NULL), 0);
    assert_int_equal(store_begin(store, NULL), 0);
    assert_int_equal(store_journal_on(store, &(struct store_slot){MEMBER, 0, 3}, 1, NULL), 0);
    const char *log;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        log = cases[i].log;
        assert_int_equal(
            order_remains_measure(read_letters, (void *)&log, store, MEMBER MEMBER, &witness, &end, NULL), 0);
        assert_int_equal(end.applied, 2);
        assert_int_equal(end.batches, cases[i].batches);
        assert_int_equal(end.term, cases[i].term);
    }
    assert_int_equal(
        order_remains_measure(read_letters, (void *)&log, store, "a later log", &witness, &end, NULL), 0);
    assert_int_equal(end.batches, 0);

    // The witness has applied a third batch: first the one that follows in this log, and then another one.
    for (unsigned slot = 0; slot < 2; slot++) {
        const struct store_slot third = {MEMBER, slot, slot == 0 ? 4 : 2};
        log = "wwww";
        assert_int_equal(store_journal_on(store, &third, 1, NULL), 0);
        assert_int_equal(
            order_remains_measure(read_letters, (void *)&log, store, MEMBER MEMBER, &end, &witness, NULL), 0);
        assert_int_equal(
            store_journal_on(store, &(struct store_slot){MEMBER, slot, third.version - 1}, 1, NULL), 0);
        assert_int_equal(
            order_remains_measure(read_letters, (void *)&log, store, MEMBER MEMBER, &witness, &end, NULL), 0);
        assert_int_equal(end.batches, slot == 0 ? 4 : 2);
    }
    store_rollback(store);
    store_close(store);
    scratch_remove(&scratch);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(batches_after_a_damaged_one_are_not_applied),
        cmocka_unit_test(the_end_of_a_log_is_the_last_batch_that_continues_the_database),
        cmocka_unit_test(only_writes_and_unknown_batches_continue_a_log_after_a_position)};
    return cmocka_run_group_tests_name("remains", tests, NULL, NULL);
}
