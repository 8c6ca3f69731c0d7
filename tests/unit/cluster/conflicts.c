// What an abandoned side had is listed, also when both sides had a change at the same clock; what both have is not.
#include "cluster/merge/conflicts.h"

#include "sides.h"

static bool remember(const struct conflict *conflict, void *context) {
    *(enum change_kind *)context = conflict->logged->kind;
    return true;
}

static void what_only_the_abandoned_side_has_is_listed(void **state) {
    const struct change changes[] = {
        change_creating("eve", 4),
        change_calling(1, "Ann"),
        change_renaming(1, "anna"),
        change_of(CHANGE_DELETE, 1),
        change_setting(CHANGE_SETTING_PUT, "colour", "blue"),
        change_setting(CHANGE_SETTING_PUT, "shape", "round"),
        change_setting(CHANGE_SETTING_DELETE, "colour", ""),
        change_token(CHANGE_TOKEN_ADD, 5),
        change_token(CHANGE_TOKEN_REVOKE, 3),
    };
    (void)state;
    for (size_t i = 0; i < sizeof changes / sizeof *changes; i++) {
        struct sides sides;
        struct err err = {0};
        uint64_t count = 0, epoch;
        enum change_kind listed = CHANGE_RELEASE; // never
        begin(&sides);
        struct store *before = store_open_writer(sides.before, &err);
        assert_non_null(before);
        apply(before, changes[i]);
        store_close(before);
        apply(sides.now,
              change_creating("dan", 9)); // in the log of who founds the next generation, and nowhere else
        found_next(sides.now);
        char path[CONFLICTS_PATH];
        if (conflicts_note(sides.home, SHARED + 1, path, &count, &err) != 0) fail_msg("%s", err.text);
        assert_string_equal(path, sides.before);
        if (count != 1)
            fail_msg("%s (row %zu): %d conflicts", change_kind_name(changes[i].kind), i, (int)count);
        assert_int_equal(conflicts_read(sides.home, remember, &listed, &epoch, &err), 0);
        assert_int_equal(listed, changes[i].kind);
        end(&sides);
    }
}

static void what_was_changed_later_is_no_conflict(void **state) {
    struct sides sides;
    struct err err = {0};
    uint64_t count = 7;
    (void)state;
    begin(&sides);
    found_next(sides.now);
    apply(sides.now, change_renaming(1, "anna"));
    apply(sides.now, change_of(CHANGE_DELETE, 2));
    apply(sides.now, change_setting(CHANGE_SETTING_PUT, "colour", "blue"));
    apply(sides.now, change_setting(CHANGE_SETTING_DELETE, "size", ""));
    apply(sides.now, change_token(CHANGE_TOKEN_REVOKE, 3));
    store_close(sides.now); // as when a member starts
    sides.now = NULL;
    char path[CONFLICTS_PATH];
    if (conflicts_note(sides.home, SHARED, path, &count, &err) != 0) fail_msg("%s", err.text);
    assert_int_equal(count, 0);
    end(&sides);
}

// A bad disk may make one every ten minutes.
static void of_rolls_that_were_wrong_the_last_ones_are_kept(void **state) {
    struct sides sides;
    struct err err = {0};
    uint64_t count;
    char path[CONFLICTS_PATH], first[CONFLICTS_PATH];
    (void)state;
    begin(&sides);
    found_next(sides.now);
    assert_int_equal(conflicts_note(sides.home, SHARED, path, &count, &err), 0);
    for (unsigned i = 0; i < CONFLICTS_WRONG + 2; i++) {
        if (conflicts_keep(sides.home, sides.scratch.directory, 2, SHARED, SAVED_DIVERGENCE, &err) != 0 ||
            conflicts_note(sides.home, SHARED, path, &count, &err) != 0)
            fail_msg("%s", err.text);
        if (i == 0) memcpy(first, path, sizeof first);
        assert_int_equal(access(path, F_OK), 0);
        assert_int_equal(access(first, F_OK) == 0, i < CONFLICTS_WRONG);
    }
    assert_int_equal(access(sides.before, F_OK), 0); // of a generation that was left
    end(&sides);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_only_the_abandoned_side_has_is_listed),
        cmocka_unit_test(what_was_changed_later_is_no_conflict),
        cmocka_unit_test(of_rolls_that_were_wrong_the_last_ones_are_kept),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
