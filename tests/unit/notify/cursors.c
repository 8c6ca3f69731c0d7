// The sender's cursors: collecting them in memory, their encoding, and their table.
#include "../store/place.h"
#include "notify/cursor_saver.h"
#include "store/send_cursors.h"

static const struct uuid first = {{1}}, second = {{2}};

static void set(struct cursor_saver *saver, const struct uuid *id, uint64_t position) {
    assert_int_equal(cursor_saver_set(saver, &(struct send_cursor){.id = *id, .position = position}), 0);
}

// Applies the saver's next change after a trip through the encoding of the replicated log.
static void save(struct store *store, struct cursor_saver *saver) {
    struct buf value = {0}, bytes = {0};
    struct change change;
    struct answer answer;
    assert_int_equal(cursor_saver_take(saver, &value), 0);
    assert_int_equal(
        change_encode(&(struct change){.kind = CHANGE_SEND_PROGRESS, .value = buf_str(&value)}, &bytes), 0);
    assert_int_equal(change_decode(buf_str(&bytes), &change), 0);
    assert_int_equal(store_apply(store, &change, &answer, NULL), OUTCOME_DONE);
    assert_int_equal(answer.clock, 0);
    buf_free(&value);
    buf_free(&bytes);
}

static void a_saved_cursor_keeps_its_status_and_never_moves_back(void **state) {
    struct store *store = ((struct place *)*state)->store;
    struct cursor_saver saver = {0};
    struct send_cursor cursor = {first, 20, "it failed", 1, 2, 3}, stored;
    assert_int_equal(store_begin(store, NULL), 0);
    assert_int_equal(send_cursor_start(store, &first, 10, NULL), 0);
    assert_int_equal(cursor_saver_set(&saver, &cursor), 0);
    save(store, &saver);
    set(&saver, &first, 19);
    save(store, &saver);
    assert_int_equal(store_send_cursor(store, &first, &stored, NULL), 1);
    assert_memory_equal(&stored, &cursor, sizeof cursor);
    store_rollback(store);
    cursor_saver_fini(&saver);
}

static void progress_does_not_revive_a_deleted_cursor(void **state) {
    struct store *store = ((struct place *)*state)->store;
    struct cursor_saver saver = {0};
    struct send_cursor stored;
    assert_int_equal(store_begin(store, NULL), 0);
    assert_int_equal(send_cursor_start(store, &first, 10, NULL), 0);
    assert_int_equal(send_cursor_delete(store, &first, NULL), 0);
    set(&saver, &first, 11);
    save(store, &saver);
    assert_int_equal(store_send_cursor(store, &first, &stored, NULL), 0);
    store_rollback(store);
    cursor_saver_fini(&saver);
}

static void a_cursor_is_forgotten_only_when_its_latest_value_is_saved(void **state) {
    struct cursor_saver saver = {0};
    struct buf value = {0};
    (void)state;
    set(&saver, &first, 1);
    set(&saver, &second, 1);
    assert_int_equal(cursor_saver_take(&saver, &value), 0);
    cursor_saver_settle(&saver, false);
    assert_non_null(cursor_saver_find(&saver, &first));
    assert_int_equal(cursor_saver_take(&saver, &value), 0);
    set(&saver, &second, 2);
    cursor_saver_settle(&saver, true);
    assert_null(cursor_saver_find(&saver, &first));
    assert_int_equal(cursor_saver_find(&saver, &second)->position, 2);
    buf_free(&value);
    cursor_saver_fini(&saver);
}

static void cursors_that_exceed_one_change_wait_for_the_next(void **state) {
    struct cursor_saver saver = {0};
    struct send_cursor cursor = {0};
    struct buf value = {0};
    (void)state;
    memset(cursor.error, 'x', sizeof cursor.error - 1);
    for (unsigned i = 0; i < 500; i++) {
        memcpy(cursor.id.bytes, &i, sizeof i);
        assert_int_equal(cursor_saver_set(&saver, &cursor), 0);
    }
    assert_int_equal(cursor_saver_take(&saver, &value), 0);
    assert_true(value.len <= CHANGE_VALUE_MAX && send_cursors_are_valid(buf_str(&value)));
    assert_false(send_cursors_are_valid((struct str){value.data, value.len - 1}));
    assert_false(send_cursors_are_valid((struct str){0}));
    cursor_saver_settle(&saver, true);
    assert_non_null(cursor_saver_find(&saver, &cursor.id));
    buf_free(&value);
    cursor_saver_fini(&saver);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        STORY(a_saved_cursor_keeps_its_status_and_never_moves_back),
        STORY(progress_does_not_revive_a_deleted_cursor),
        cmocka_unit_test(a_cursor_is_forgotten_only_when_its_latest_value_is_saved),
        cmocka_unit_test(cursors_that_exceed_one_change_wait_for_the_next),
    };
    return cmocka_run_group_tests_name("notify cursors", tests, NULL, NULL);
}
