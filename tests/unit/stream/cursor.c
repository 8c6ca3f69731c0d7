// Cursors as text: what was written is read, and what was damaged is none.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "frames.h"
#include "stream/ring/cursor.h"

static struct str write_cursor(struct buf *text, size_t runs, struct str behind) {
    struct buf raw = {0};
    buf_truncate(text, 0);
    cursor_begin(&raw);
    for (size_t i = 0; i < runs; i++)
        assert_int_equal(cursor_add(&raw, cursor_tag(STR("east"), i), (uint32_t)(i * i * i * 977)), 0);
    assert_int_equal(cursor_end(&raw, behind, text), 0);
    buf_free(&raw);
    return buf_str(text);
}

static void what_was_written_is_read(void **state) {
    (void)state;
    struct buf text = {0};
    for (size_t runs = 0; runs < 200; runs++) {
        struct cursor cursor;
        assert_int_equal(cursor_read(write_cursor(&text, runs, (struct str){0}), &cursor), 0);
        assert_int_equal(cursor.count, runs);
        assert_int_equal(cursor.behind.len, 0);
        for (size_t i = 0; i < runs; i++) {
            const struct cursor_run *run = cursor_find(&cursor, cursor_tag(STR("east"), i));
            assert_non_null(run);
            assert_int_equal(run->place, (uint32_t)(i * i * i * 977));
        }
        assert_null(cursor_find(&cursor, cursor_tag(STR("west"), 1)));
        cursor_free(&cursor);
    }
    buf_free(&text);
}

// Others keep cursors from one release to the next.
static void it_is_spelled_for_ever(void **state) {
    (void)state;
    struct buf text = {0}, raw = {0};
    cursor_begin(&raw);
    assert_int_equal(cursor_add(&raw, cursor_tag(STR("east"), 418000), 300), 0);
    assert_int_equal(cursor_end(&raw, STR("rooms.1"), &text), 0);
    assert_int_equal(buf_append(&text, "", 1), 0);
    assert_string_equal(text.data, "AWJjBKtcrAKyrQ.rooms.1");
    buf_free(&raw);
    buf_free(&text);
}

static void what_stands_behind_a_dot_is_given_back(void **state) {
    (void)state;
    struct buf text = {0}, again = {0};
    struct cursor cursor;
    struct str behind = STR("of-later.Heralds_");
    assert_int_equal(cursor_read(write_cursor(&text, 3, behind), &cursor), 0);
    assert_true(str_equal(cursor.behind, behind));
    assert_true(str_equal(write_cursor(&again, 3, cursor.behind), buf_str(&text)));
    cursor_free(&cursor);
    buf_free(&text);
    buf_free(&again);
}

// With too many servers some are left out; what stands behind the dot is not.
static void none_is_too_long(void **state) {
    (void)state;
    struct buf text = {0};
    struct cursor cursor;
    char behind[CURSOR_MAX];
    memset(behind, 'x', sizeof behind);
    for (size_t len = 0; len <= CURSOR_MAX - 5; len += len < 8 || len > CURSOR_MAX - 32 ? 1 : 257) {
        struct str written = write_cursor(&text, 2000, (struct str){behind, len});
        assert_true(written.len <= CURSOR_MAX && written.len + 16 > CURSOR_MAX);
        assert_int_equal(cursor_read(written, &cursor), 0);
        assert_int_equal(cursor.behind.len, len);
        assert_true(len > 100 || cursor.count > 300);
        cursor_free(&cursor);
    }
    assert_int_equal(buf_append(&text, behind, 17), 0);
    assert_int_equal(cursor_read(buf_str(&text), &cursor), -1);
    buf_free(&text);
}

static void a_damaged_one_is_none(void **state) {
    (void)state;
    struct dice dice;
    dice_seed(&dice, seed_of_this_run());
    struct buf text = {0};
    struct cursor cursor;
    write_cursor(&text, 5, (struct str){0});
    for (size_t len = 0; len < text.len; len++) {
        assert_int_equal(cursor_read((struct str){text.data, len}, &cursor), -1);
        assert_null(cursor.runs);
    }
    unsigned taken = 0;
    for (unsigned i = 0; i < 100000; i++) {
        size_t at = dice_below(&dice, text.len);
        char was = text.data[at];
        text.data[at] = (char)dice_below(&dice, 256);
        if (text.data[at] != was && text.data[at] != '.' && cursor_read(buf_str(&text), &cursor) == 0) {
            taken++;
            cursor_free(&cursor);
        }
        text.data[at] = was;
    }
    assert_true(taken < 20); // a check of two bytes
    assert_int_equal(cursor_read(STR("5m"), &cursor), -1);
    assert_int_equal(cursor_read(STR("AQ\nid: x"), &cursor), -1);
    buf_free(&text);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_was_written_is_read),
        cmocka_unit_test(it_is_spelled_for_ever),
        cmocka_unit_test(what_stands_behind_a_dot_is_given_back),
        cmocka_unit_test(none_is_too_long),
        cmocka_unit_test(a_damaged_one_is_none),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
