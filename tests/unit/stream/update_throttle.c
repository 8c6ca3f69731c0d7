// The interval between the updates of a message, and the cursors that record postponed updates.
#include "stream/rooms/update_throttle.h"

#include "stream/rooms/room_cursor.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static struct update_throttle throttle;

struct sender {
    enum update_release result;
    uint64_t notice;
};

static enum update_release record(uint64_t notice, void *context) {
    struct sender *sender = context;
    assert_int_equal(sender->notice, 0);
    assert_true(update_throttle_sent_through(&throttle, UINT64_MAX, false) < notice);
    sender->notice = notice;
    return sender->result;
}

// Returns the only notice that is due, or 0.
static uint64_t release(uint64_t now_ms, enum update_release result) {
    struct sender sender = {.result = result};
    update_throttle_release(&throttle, now_ms, record, &sender);
    return sender.notice;
}

static void the_first_notice_is_sent_at_once_and_the_latest_after_the_interval(void **state) {
    (void)state;
    assert_false(update_throttle_postpone(&throttle, 1, 10, 0));
    assert_false(update_throttle_postpone(&throttle, 2, 20, 100));
    assert_int_equal(throttle.due_ms, 0);
    assert_true(update_throttle_postpone(&throttle, 2, 30, 200));
    assert_true(update_throttle_postpone(&throttle, 1, 40, 300));
    assert_true(update_throttle_postpone(&throttle, 1, 50, 400));
    assert_int_equal(throttle.due_ms, 1000);
    assert_int_equal(release(999, UPDATE_SENT), 0);
    assert_int_equal(release(1000, UPDATE_RETRY), 50);
    assert_int_equal(release(1000, UPDATE_SENT), 50);
    assert_int_equal(update_throttle_sent_through(&throttle, 50, false), 29);
    assert_int_equal(release(1100, UPDATE_OBSOLETE), 30);
    assert_int_equal(update_throttle_sent_through(&throttle, 50, false), 50);
    assert_int_equal(throttle.due_ms, 0);
    assert_false(update_throttle_postpone(&throttle, 2, 60, 1200));
    assert_true(update_throttle_postpone(&throttle, 1, 70, 1200));
    update_throttle_clear(&throttle);
    assert_int_equal(throttle.due_ms, 0);
}

static void messages_beyond_the_limit_are_not_throttled(void **state) {
    (void)state;
    uint64_t id = 1;
    for (; id <= THROTTLED_MESSAGES_MAX; id++) assert_false(update_throttle_postpone(&throttle, id, id, 0));
    assert_false(update_throttle_postpone(&throttle, id, id, 0));
    assert_false(update_throttle_postpone(&throttle, id, id + 1, 0));
    assert_int_equal(release(1000, UPDATE_SENT), 0);
    assert_null(throttle.messages);
}

static void a_cursor_has_a_lag_only_while_updates_are_missing(void **state) {
    (void)state;
    char text[ROOM_CURSOR_SIZE];
    struct room_position position;
    assert_false(room_cursor_parse(STR("a-5-0-6"), &position));
    assert_false(room_cursor_parse(STR("a-5-1-2"), &position));
    assert_true(room_cursor_parse(STR("a-5-0-2"), &position));
    room_position_advance(&position, 9, 1);
    assert_string_equal(room_cursor_format(&position, text).ptr, "a-9-0-6");
    room_position_limit(&position, 7);
    assert_string_equal(room_cursor_format(&position, text).ptr, "a-7-0-4");
    room_position_advance(&position, 4, 8);
    assert_string_equal(room_cursor_format(&position, text).ptr, "a-7");
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_first_notice_is_sent_at_once_and_the_latest_after_the_interval),
        cmocka_unit_test(messages_beyond_the_limit_are_not_throttled),
        cmocka_unit_test(a_cursor_has_a_lag_only_while_updates_are_missing),
    };
    return cmocka_run_group_tests_name("update_throttle", tests, NULL, NULL);
}
