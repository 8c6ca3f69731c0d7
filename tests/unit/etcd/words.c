// The lines of an etcd, as an operator reads them.
#include "etcd/child.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

static struct words *words;
static char said[4096]; // what the log got of the last line

static int begin(void **state) {
    (void)state;
    words = words_open();
    return words ? 0 : -1;
}

static int finish(void **state) {
    (void)state;
    words_close(words);
    return 0;
}

static const char *take(const char *line, bool quiet, uint64_t now_ms) {
    int ends[2], before = dup(2);
    if (before < 0 || pipe(ends) != 0) abort();
    dup2(ends[1], 2);
    words_take(words, str_of(line), quiet, now_ms);
    dup2(before, 2);
    close(before);
    close(ends[1]);
    ssize_t len = read(ends[0], said, sizeof said - 1);
    close(ends[0]);
    said[len > 0 ? len : 0] = '\0';
    return said;
}

#define UNREACHED(port)                                                                                      \
    "{\"level\":\"warn\",\"msg\":\"failed to reach the peer URL\",\"address\":\"https://127.0.0.1:" port     \
    "/version\",\"error\":\"connection refused\"}"

static void a_known_text_is_told_in_ours_once_a_minute(void **state) {
    (void)state;
    assert_non_null(strstr(take(UNREACHED("1"), false, 1000), "etcd on another node does not respond"));
    assert_non_null(strstr(said, "address=127.0.0.1:1 "));
    assert_non_null(strstr(said, "connection refused"));
    assert_string_equal(take(UNREACHED("1"), false, 60000), "");
    assert_non_null(strstr(take(UNREACHED("2"), false, 60000), "address=127.0.0.1:2 ")); // another server
    assert_non_null(strstr(take(UNREACHED("1"), false, 61000), "does not respond"));
}

static void an_unknown_text_is_passed_on(void **state) {
    (void)state;
    const char *line = "{\"level\":\"error\",\"msg\":\"something new\",\"error\":\"its cause\"}";
    assert_non_null(strstr(take(line, false, 1), "\"etcd: something new\""));
    assert_non_null(strstr(said, "its cause"));
    assert_string_equal(take(line, false, 2), "");
}

static void what_is_no_news_is_not_told(void **state) {
    (void)state;
    assert_string_equal(
        take("{\"level\":\"warn\",\"msg\":\"simple token is not cryptographically signed\"}", false, 1), "");
    assert_string_equal(take("{\"level\":\"warn\",\"msg\":\"request stats\"}", false, 1), "");
    assert_string_equal(take(UNREACHED("3"), true, 1), ""); // both are starting
    assert_non_null(strstr(take(UNREACHED("3"), false, 2), "does not respond"));
    assert_string_equal(take("", false, 3), "");
    assert_string_equal(take("{\"level\":", false, 4), "");
}

static enum child_state end(const char *line, int status, char why[240]) {
    words_begin(words);
    take("{\"level\":\"warn\",\"msg\":\"before\",\"error\":\"nothing\"}", true, 1);
    take(line, true, 1);
    take("{\"level\":\"warn\",\"msg\":\"after\",\"error\":\"nothing\"}", true, 1);
    return words_end(words, status, why, 240);
}

static void its_last_words_decide(void **state) {
    (void)state;
    char why[240];
    assert_int_equal(
        end("{\"level\":\"warn\",\"msg\":\"the member has been permanently removed from the cluster\"}", 0,
            why),
        CHILD_REMOVED);
    assert_int_equal(
        end("{\"level\":\"fatal\",\"msg\":\"x\",\"error\":\"write: no space left on device\"}", 1 << 8, why),
        CHILD_WAITS);
    assert_string_equal(
        why, "the disk is full: etcd restarts when space is available: write: no space left on device");
    assert_int_equal(end("panic: write wal: read-only file system", 2 << 8, why), CHILD_WAITS);
    assert_non_null(strstr(why, "the disk is read-only"));
    assert_int_equal(end("panic: tocommit(9) is out of range", 2 << 8, why), CHILD_DAMAGED);
    assert_int_equal(
        end("{\"level\":\"error\",\"msg\":\"x\",\"error\":\"new\",\"stacktrace\":\"gopanic\"}", 1 << 8, why),
        CHILD_RUNS);
    assert_string_equal(why, "etcd exited with status 1: new");
    assert_int_equal(end("fatal error: out of memory", 2 << 8, why), CHILD_RUNS);
    assert_string_equal(why, "etcd exited with status 2: fatal error: out of memory");
    assert_int_equal(end("", SIGKILL, why), CHILD_RUNS);
    assert_string_equal(why, "etcd was killed by signal 9");
}

int main(void) {
    const struct CMUnitTest tests[] = {
#define STORY(name) cmocka_unit_test_setup_teardown(name, begin, finish)
        STORY(a_known_text_is_told_in_ours_once_a_minute),
        STORY(an_unknown_text_is_passed_on),
        STORY(what_is_no_news_is_not_told),
        STORY(its_last_words_decide),
    };
    return cmocka_run_group_tests_name("words", tests, NULL, NULL);
}
