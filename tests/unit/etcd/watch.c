// What a watch says, message by message, also what a real etcd says once in a year.
#include "etcd/journal_private.h"

#include "../wire/guard.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define KEY "log/00112233445566aa/1"

static struct etcd_journal journal;
static struct buf message;
static struct proto proto;

static int begin(void **state) {
    (void)state;
    journal = (struct etcd_journal){.following = {.asked = 10, .last = 10, .cluster = 7}};
    feed_init(&journal.feed);
    journal.following.number = feed_follow(&journal.feed);
    proto = (struct proto){&message, false};
    return 0;
}

static int finish(void **state) {
    (void)state;
    feed_fini(&journal.feed);
    buf_free(&message);
    return 0;
}

static void head(uint64_t cluster) {
    size_t begun = proto_begin(&proto, 1);
    proto_number(&proto, 1, cluster);
    proto_end(&proto, begun);
}

static void event(const char *key, uint64_t revision, uint64_t version, bool deleted) {
    size_t begun = proto_begin(&proto, 11);
    proto_number(&proto, 1, deleted);
    size_t pair = proto_begin(&proto, 2);
    proto_text(&proto, 1, key);
    proto_number(&proto, 3, revision);
    proto_number(&proto, 4, version);
    proto_text(&proto, 5, "batch");
    proto_end(&proto, pair);
    proto_end(&proto, begun);
}

static bool take(void) {
    bool goes_on = following_take(&journal, buf_str(&message));
    message.len = 0;
    return goes_on;
}

static uint64_t next_revision(void) {
    struct journal_event next;
    bool eased;
    if (!feed_take(&journal.feed, &next, &eased)) return 0;
    assert_int_equal(next.kind, JOURNAL_BATCH);
    assert_string_equal(next.member, "00112233445566aa");
    assert_int_equal(next.slot, 1);
    assert_true(str_equal_text(next.bytes, "batch"));
    return next.revision;
}

static void what_is_older_or_deleted_is_passed_over(void **state) {
    (void)state;
    head(7);
    event(KEY, 9, 3, false);
    event(KEY, 10, 4, false);
    event(KEY, 11, 5, false);
    event(KEY, 12, 0, true);
    event(KEY, 14, 1, false);
    event(KEY, 13, 6, false);
    assert_true(take());
    assert_int_equal(next_revision(), 11);
    assert_int_equal(next_revision(), 14);
    assert_int_equal(next_revision(), 0);
    head(7); // a sign of life
    assert_true(take());
}

static void another_cluster_is_not_followed(void **state) {
    (void)state;
    head(8);
    assert_false(take());
    assert_int_equal(journal.following.end.kind, JOURNAL_BROKEN);
    assert_string_equal(journal.following.end.text, "the etcd cluster ID has changed");
}

static void what_came_before_the_end_is_good(void **state) {
    (void)state;
    head(7);
    event(KEY, 11, 5, false);
    proto_number(&proto, 4, 1);
    proto_number(&proto, 5, 20);
    assert_false(take());
    assert_int_equal(journal.following.end.kind, JOURNAL_GONE);
    assert_int_equal(next_revision(), 11);
    head(7);
    proto_number(&proto, 4, 1);
    assert_false(take());
    assert_int_equal(journal.following.end.kind, JOURNAL_BROKEN);
}

static void a_key_that_is_no_slot_ends_it(void **state) {
    (void)state;
    static const char *const keys[] = {"log/00112233445566aa/2",  "log/00112233445566aa/",
                                       "log/00112233445566aa/10", "log/00112233445566a/1",
                                       "log/00112233445566aa-1",  ""};
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
        head(7);
        event(keys[i], 11, 5, false);
        assert_false(take());
        assert_memory_equal(journal.following.end.text, "a newer Herald", 14);
    }
    assert_int_equal(next_revision(), 0);
}

static void a_message_that_is_cut_anywhere_has_whole_events(void **state) {
    (void)state;
    head(7);
    event(KEY, 11, 5, false);
    event(KEY, 12, 6, false);
    struct guard guard = guard_open(message.len);
    size_t whole = 0;
    for (size_t len = 0; len <= message.len; len++) {
        journal.following.last = 10;
        if (following_take(&journal, guard_copy(&guard, message.data, len))) whole++;
        for (uint64_t revision, expected = 11; (revision = next_revision()) != 0; expected++)
            assert_int_equal(revision, expected);
    }
    assert_int_equal(whole, 3); // with none, one and two of them
    guard_close(&guard);
}

int main(void) {
    const struct CMUnitTest tests[] = {
#define STORY(name) cmocka_unit_test_setup_teardown(name, begin, finish)
        STORY(what_is_older_or_deleted_is_passed_over),
        STORY(another_cluster_is_not_followed),
        STORY(what_came_before_the_end_is_good),
        STORY(a_key_that_is_no_slot_ends_it),
        STORY(a_message_that_is_cut_anywhere_has_whole_events),
    };
    return cmocka_run_group_tests_name("watch", tests, NULL, NULL);
}
