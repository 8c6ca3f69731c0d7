// A server keeps its id over restarts, and a copy of its directory gets another.
#include "stream/links/server_id.h"

#include "base/atomic_file.h"
#include "base/log.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#define NOW_MS INT64_C(1700000000000)

static char directories[2][32];

static const char *path_in(int which, const char *name) {
    static char path[256];
    snprintf(path, sizeof path, "%s/%s", directories[which], name);
    return path;
}

static void put(int which, const char *name, struct str text) {
    struct err err;
    assert_int_equal(atomic_file_write(path_in(which, name), 0600, text, &err), 0);
}

static int begin(void **state) {
    (void)state;
    log_configure(LOG_ERROR, LOG_TEXT);
    for (int i = 0; i < 2; i++) {
        strcpy(directories[i], "/tmp/herald-ident-XXXXXX");
        assert_non_null(mkdtemp(directories[i]));
        put(i, "lock", STR(""));
    }
    return 0;
}

static int end(void **state) {
    (void)state;
    for (int i = 0; i < 2; i++) {
        chmod(directories[i], 0700);
        unlink(path_in(i, "lock"));
        unlink(path_in(i, SERVER_ID_FILE));
        rmdir(directories[i]);
    }
    return 0;
}

static struct server_id take(int which, int64_t wall_ms) {
    struct server_id ident;
    server_id_take(directories[which], wall_ms, &ident);
    assert_int_equal(strlen(ident.id), SECRET_TOKEN_SIZE - 1);
    return ident;
}

static void the_id_stays_and_the_numbers_go_on(void **state) {
    (void)state;
    struct server_id first = take(0, NOW_MS);
    assert_int_equal(first.first, 1);
    struct server_id second = take(0, NOW_MS);
    assert_string_equal(second.id, first.id);
    assert_int_equal(second.first, NOW_MS * 1000 / SERVER_ID_STEP * SERVER_ID_STEP + 1);
    struct stat status;
    assert_int_equal(stat(path_in(0, SERVER_ID_FILE), &status), 0);
    assert_int_equal(status.st_mode & 0777, 0600);
}

static void also_when_the_clock_was_set_back(void **state) {
    (void)state;
    uint64_t last = 0;
    for (int i = 0; i < 4; i++) {
        struct server_id ident = take(0, i < 2 ? NOW_MS : i == 2 ? 1000 : -1);
        assert_true(ident.first > last);
        assert_int_equal(ident.first % SERVER_ID_STEP, 1);
        last = ident.first;
    }
}

// An older Herald began anywhere, and its run may have gone on into the next one.
static void a_run_that_others_may_have_heard_of_is_not_begun_again(void **state) {
    (void)state;
    char line[200], id[64], place[64];
    struct buf bytes = {0};
    struct err err;
    (void)take(0, NOW_MS);
    assert_int_equal(atomic_file_read(path_in(0, SERVER_ID_FILE), false, &bytes, &err), 0);
    assert_int_equal(buf_append(&bytes, "", 1), 0);
    assert_int_equal(sscanf(bytes.data, "%63s %63s", id, place), 2);
    buf_free(&bytes);
    uint64_t last = UINT64_C(500000) * SERVER_ID_STEP + SERVER_ID_STEP - 2;
    int len = snprintf(line, sizeof line, "%s %s %llu\n", id, place, (unsigned long long)last);
    put(0, SERVER_ID_FILE, (struct str){line, (size_t)len});
    struct server_id ident = take(0, NOW_MS);
    assert_string_equal(ident.id, id);
    assert_int_equal(ident.first, UINT64_C(500002) * SERVER_ID_STEP + 1);
}

static void a_copy_is_another_server(void **state) {
    (void)state;
    struct server_id original = take(0, NOW_MS);
    struct buf bytes = {0};
    struct err err;
    assert_int_equal(atomic_file_read(path_in(0, SERVER_ID_FILE), false, &bytes, &err), 0);
    put(1, SERVER_ID_FILE, buf_str(&bytes));
    buf_free(&bytes);
    struct server_id copy = take(1, NOW_MS);
    assert_string_not_equal(copy.id, original.id);
    assert_int_equal(copy.first, 1);
    struct server_id again = take(0, NOW_MS), copy_again = take(1, NOW_MS);
    assert_string_equal(again.id, original.id);
    assert_string_equal(copy_again.id, copy.id);
}

static void what_is_damaged_is_not_believed(void **state) {
    (void)state;
    static const char *const damaged[] = {
        "",
        "\n",
        "short 1.2.3 4\n",
        "aaaaaaaaaaaaaaaaaaaaaaaaaa\n",
        "aaaaaaaaaaaaaaaaaaaaaaaaaa 1.2.3 18446744073709551615\n",
        "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa 1.2.3 5\n"};
    for (size_t i = 0; i < sizeof damaged / sizeof *damaged; i++) {
        put(0, SERVER_ID_FILE, str_of(damaged[i]));
        struct server_id ident = take(0, NOW_MS);
        assert_null(strstr(ident.id, "aaaaaaaaaa"));
        assert_int_equal(ident.first, 1);
        assert_string_equal(take(0, NOW_MS).id, ident.id);
    }
}

static void what_cannot_be_kept_is_not_used_again(void **state) {
    (void)state;
    struct server_id kept = take(0, NOW_MS);
    assert_int_equal(mkdir(path_in(0, SERVER_ID_FILE ".new"), 0700), 0); // in the way of the next one
    struct server_id ident = take(0, NOW_MS);
    rmdir(path_in(0, SERVER_ID_FILE ".new"));
    assert_string_not_equal(ident.id, kept.id); // or the start after it would have the same numbers
    assert_int_equal(ident.first, 1);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_id_stays_and_the_numbers_go_on, begin, end),
        cmocka_unit_test_setup_teardown(a_run_that_others_may_have_heard_of_is_not_begun_again, begin, end),
        cmocka_unit_test_setup_teardown(also_when_the_clock_was_set_back, begin, end),
        cmocka_unit_test_setup_teardown(a_copy_is_another_server, begin, end),
        cmocka_unit_test_setup_teardown(what_is_damaged_is_not_believed, begin, end),
        cmocka_unit_test_setup_teardown(what_cannot_be_kept_is_not_used_again, begin, end),
    };
    struct err err;
    if (secret_init(&err) != 0) return 1;
    return cmocka_run_group_tests_name("ident", tests, NULL, NULL);
}
