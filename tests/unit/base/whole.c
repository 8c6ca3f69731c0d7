// Files that are there whole, the old one or the new one, and read only when nobody else may.
#include "base/atomic_file.h"

#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

struct place {
    char folder[64], path[80], fresh[84];
};

static int set_up(void **state) {
    struct place *place = calloc(1, sizeof *place);
    const char *somewhere = getenv("TMPDIR");
    assert_non_null(place);
    snprintf(place->folder, sizeof place->folder, "%.40s/herald-whole-XXXXXX",
             somewhere ? somewhere : "/tmp");
    assert_non_null(mkdtemp(place->folder));
    snprintf(place->path, sizeof place->path, "%s/file", place->folder);
    snprintf(place->fresh, sizeof place->fresh, "%s.new", place->path);
    *state = place;
    return 0;
}

static int tear_down(void **state) {
    struct place *place = *state;
    (void)unlink(place->path);
    assert_int_equal(rmdir(place->folder), 0); // and nothing was left beside it
    free(place);
    return 0;
}

static void write_words(const struct place *place, const char *words) {
    struct err err = {0};
    if (atomic_file_write(place->path, 0600, str_of(words), &err) != 0) fail_msg("%s", err.text);
}

static void assert_holds(const struct place *place, struct str words) {
    struct buf bytes = {0};
    struct err err = {0};
    if (atomic_file_read(place->path, true, &bytes, &err) != 0) fail_msg("%s", err.text);
    assert_true(str_equal(buf_str(&bytes), words));
    buf_free(&bytes);
}

static void what_is_written_is_read(void **state) {
    struct place *place = *state;
    write_words(place, "");
    assert_holds(place, STR(""));
    write_words(place, "hear ye");
    assert_holds(place, STR("hear ye"));
    assert_int_equal(atomic_file_write(place->fresh, 0600, STR("half a wo"), NULL),
                     0); // as an interrupted write leaves it
    write_words(place, "oyez");
    assert_holds(place, STR("oyez"));
}

static void a_write_that_fails_leaves_what_there_was(void **state) {
    struct place *place = *state;
    struct rlimit before, small = {0};
    struct err err = {0};
    static char much[100000];
    write_words(place, "hear ye");
    assert_int_equal(getrlimit(RLIMIT_FSIZE, &before), 0);
    small = (struct rlimit){.rlim_cur = 5000, .rlim_max = before.rlim_max};
    signal(SIGXFSZ, SIG_IGN);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &small), 0);
    int rc = atomic_file_write(place->path, 0600, (struct str){much, sizeof much}, &err);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &before), 0);
    assert_int_equal(rc, -1);
    assert_int_equal(err.code, ERR_SYSTEM);
    assert_holds(place, STR("hear ye"));
    assert_int_not_equal(access(place->fresh, F_OK), 0);
}

static void pieces_are_there_when_they_are_whole(void **state) {
    struct place *place = *state;
    static char much[300000]; // more than is written at once
    struct atomic_file whole, other;
    struct err err = {0};
    write_words(place, "hear ye");
    assert_int_equal(atomic_file_begin(&whole, place->path, NULL, &err), 0);
    assert_int_equal(atomic_file_begin(&other, place->path, NULL, &err), 0); // neither is in the other's way
    atomic_file_piece(&whole, STR("oy"));
    atomic_file_piece(&whole, (struct str){much, sizeof much});
    atomic_file_piece(&whole, STR("ez"));
    atomic_file_piece(&other, STR("half a wo"));
    assert_int_equal(atomic_file_sync(&whole, &err), 0);
    assert_holds(place, STR("hear ye"));
    assert_int_equal(atomic_file_commit(&whole, &err), 0);
    atomic_file_drop(&other);
    struct buf bytes = {0};
    assert_int_equal(atomic_file_read(place->path, true, &bytes, &err), 0);
    assert_int_equal(bytes.len, sizeof much + 4);
    assert_memory_equal(bytes.data, "oy", 3);
    assert_memory_equal(bytes.data + bytes.len - 3, "\0ez", 3);
    buf_free(&bytes);
}

static enum err_code fault_of(const struct place *place, bool secret) {
    struct buf bytes = {0};
    struct err err = {0};
    assert_int_equal(atomic_file_read(place->path, secret, &bytes, &err), -1);
    assert_int_equal(bytes.len, 0);
    buf_free(&bytes);
    return err.code;
}

static void what_cannot_be_read_is_told_apart(void **state) {
    struct place *place = *state;
    assert_int_equal(fault_of(place, false), ERR_ABSENT);
    write_words(place, "hear ye");
    assert_int_equal(chmod(place->path, 0604), 0);
    assert_int_equal(fault_of(place, true), ERR_INVALID);
    assert_int_equal(chmod(place->path, 0600), 0);
    assert_int_equal(truncate(place->path, ATOMIC_FILE_MAX + 1), 0);
    assert_int_equal(fault_of(place, false), ERR_LIMIT);
    assert_int_equal(truncate(place->path, ATOMIC_FILE_MAX), 0);
    struct buf bytes = {0};
    assert_int_equal(atomic_file_read(place->path, false, &bytes, NULL), 0);
    assert_int_equal(bytes.len, ATOMIC_FILE_MAX);
    buf_free(&bytes);
    assert_int_equal(unlink(place->path), 0);
    assert_int_equal(mkfifo(place->path, 0600), 0); // which nobody writes to
    assert_int_equal(fault_of(place, false), ERR_INVALID);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(what_is_written_is_read, set_up, tear_down),
        cmocka_unit_test_setup_teardown(pieces_are_there_when_they_are_whole, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_write_that_fails_leaves_what_there_was, set_up, tear_down),
        cmocka_unit_test_setup_teardown(what_cannot_be_read_is_told_apart, set_up, tear_down),
    };
    return cmocka_run_group_tests_name("base whole", tests, NULL, NULL);
}
