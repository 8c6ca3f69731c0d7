// What a session says that it has missed.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "client/resume_point.h"

#include <string.h>

#define HERE  STR("here")
#define THERE STR("there")

static void hear(struct resume_point *tally, int count) {
    for (int i = 0; i < count; i++) resume_point_hear(tally);
}

// Logs in where the next activity is `next` of `id`. Returns what was missed.
static uint64_t enter(struct resume_point *tally, struct str id, uint64_t next) {
    resume_point_enter(tally);
    return resume_point_place(tally, id, next);
}

static void what_came_between_two_logins_was_missed(void **state) {
    struct resume_point tally = {0};
    (void)state;
    assert_int_equal(enter(&tally, HERE, 100), 0); // before the first login nothing was missed
    hear(&tally, 3);
    assert_int_equal(enter(&tally, HERE, 107), 4);
    assert_int_equal(enter(&tally, HERE, 107), 0); // told once
    hear(&tally, 1);
    assert_int_equal(enter(&tally, HERE, 108), 0);
}

static void of_another_server_nothing_is_known(void **state) {
    struct resume_point tally = {0};
    (void)state;
    enter(&tally, HERE, 1);
    assert_int_equal(enter(&tally, THERE, 1000), 0);
    hear(&tally, 10);
    assert_int_equal(enter(&tally, HERE, 500), 0); // what was heard there may be the same
}

static void a_server_that_says_no_place_ends_the_count(void **state) {
    struct resume_point tally = {0};
    (void)state;
    enter(&tally, HERE, 1);
    resume_point_enter(&tally);
    hear(&tally, 1);
    assert_int_equal(enter(&tally, HERE, 500), 0);
}

static void a_login_that_was_cut_short_changes_nothing(void **state) {
    struct resume_point tally = {0};
    (void)state;
    enter(&tally, HERE, 1);
    resume_point_enter(&tally); // lost before the place came
    assert_int_equal(enter(&tally, HERE, 5), 4);
}

static void what_a_server_should_not_say_is_no_number(void **state) {
    struct resume_point tally = {0};
    (void)state;
    enter(&tally, HERE, 50);
    assert_int_equal(enter(&tally, HERE, 10), 0);                // back
    assert_int_equal(resume_point_place(&tally, HERE, 1000), 0); // unasked
    assert_int_equal(enter(&tally, STR("an id that is longer than any of ours is"), 1), 0);
    assert_int_equal(enter(&tally, STR("an id that is longer than any of ours is"), 9), 0);
    assert_int_equal(enter(&tally, STR(""), 1), 0);
    assert_int_equal(enter(&tally, STR(""), 9), 0);
}

// --- cursors -----------------------------------------------------------------------------------------------

// Logs in with what is known, and hears a first word with `cursor`. Returns whether something may be missing.
static int go_on(struct resume_point *tally, bool says_since, const char *cursor) {
    tally->goes_on = says_since && tally->since.len > 0;
    resume_point_enter(tally);
    int gap = resume_point_follow(tally, str_of(cursor));
    (void)resume_point_place(tally, HERE, 1);
    return gap;
}

static void the_last_cursor_is_where_it_goes_on(void **state) {
    struct resume_point tally = {.wants = true};
    (void)state;
    assert_int_equal(go_on(&tally, true, "c1"), 0);
    assert_int_equal(resume_point_follow(&tally, STR("c2")), 0);
    assert_true(str_equal_text(buf_str(&tally.since), "c2"));
    assert_int_equal(go_on(&tally, true, "c3"), 0);
    assert_true(str_equal_text(buf_str(&tally.since), "c3"));
    resume_point_fini(&tally);
}

static void where_it_does_not_go_on_that_is_told_once(void **state) {
    struct resume_point tally = {.wants = true};
    (void)state;
    go_on(&tally, true, "c1");
    assert_int_equal(go_on(&tally, true, ""), 1); // it knows no cursors
    assert_int_equal(resume_point_follow(&tally, STR("")), 0);
    assert_int_equal(tally.since.len, 0); // what is heard here would be heard again
    assert_int_equal(go_on(&tally, true, ""), 0);
    assert_int_equal(go_on(&tally, true, "c1"), 0);
    assert_int_equal(go_on(&tally, false, "c2"), 1); // it was not told
    resume_point_fini(&tally);
}

static void a_cursor_has_an_end(void **state) {
    struct resume_point tally = {.wants = true};
    static char cursor[RESUME_POINT_CURSOR + 2];
    (void)state;
    memset(cursor, 'c', RESUME_POINT_CURSOR);
    assert_int_equal(go_on(&tally, true, cursor), 0);
    assert_int_equal(tally.since.len, RESUME_POINT_CURSOR);
    cursor[RESUME_POINT_CURSOR] = 'c';
    assert_int_equal(resume_point_follow(&tally, str_of(cursor)), 0);
    assert_int_equal(tally.since.len, 0);
    resume_point_fini(&tally);
}

static void who_wants_no_cursors_keeps_none(void **state) {
    struct resume_point tally = {0};
    (void)state;
    assert_int_equal(go_on(&tally, true, "c1"), 0);
    assert_int_equal(tally.since.len, 0);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_came_between_two_logins_was_missed),
        cmocka_unit_test(of_another_server_nothing_is_known),
        cmocka_unit_test(a_server_that_says_no_place_ends_the_count),
        cmocka_unit_test(a_login_that_was_cut_short_changes_nothing),
        cmocka_unit_test(what_a_server_should_not_say_is_no_number),
        cmocka_unit_test(the_last_cursor_is_where_it_goes_on),
        cmocka_unit_test(where_it_does_not_go_on_that_is_told_once),
        cmocka_unit_test(a_cursor_has_an_end),
        cmocka_unit_test(who_wants_no_cursors_keeps_none),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
