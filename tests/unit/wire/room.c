// The lines of rooms: each is read as it was written.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "wire/room.h"

#include <string.h>

#define GROUP "01020000-0000-0000-0000-000000000000"

static struct parser *parser;
static struct buf out;

static int set_up(void **state) {
    (void)state;
    parser = parser_open(1 << 20, 8);
    return parser ? 0 : -1;
}

static int tear_down(void **state) {
    (void)state;
    parser_close(parser);
    buf_free(&out);
    return 0;
}

// What was written last; `line` NULL: whatever it is.
static struct message written(const char *line) {
    struct message message;
    struct err err;
    assert_int_equal(out.data[--out.len], '\n');
    if (line != NULL && !str_equal_text(buf_str(&out), line))
        fail_msg("%.*s where %s belongs", (int)out.len, out.data, line);
    assert_int_equal(message_parse(parser, buf_str(&out), &message, &err), 0);
    buf_truncate(&out, 0);
    return message;
}

static void a_live_message_on_a_link_keeps_its_header(void **state) {
    (void)state;
    for (int direct = 0; direct < 2; direct++) {
        struct live_header sent = {{{1, 2}}, {{3}}, 77, 812, 9000, direct}, read;
        assert_int_equal(room_write_live(&out, &sent, 5, 9, STR("{\"n\":1}")), 0);
        struct message message = written(NULL);
        assert_true(room_read_live(&message, &read) && message.sequence == 5 && message.at_ms == 9);
        assert_true(read.generation == 77 && read.clock == 812 && read.run == 9000 && read.direct == direct);
        assert_memory_equal(&read.room, &sent.room, sizeof read.room);
        assert_memory_equal(&read.author, &sent.author, sizeof read.author);
    }
}

static void a_room_message_from_an_earlier_release_is_not_a_live_message(void **state) {
    (void)state;
    struct live_header header;
    assert_int_equal(buf_append_text(&out,
                                     "{\"command\":\"ROOM_BROADCAST\",\"to\":\"" GROUP "\",\"clock\":812,"
                                     "\"origin\":\"east\",\"sequence\":5,\"by\":7,\"activity\":{}}\n"),
                     0);
    struct message message = written(NULL);
    assert_false(room_read_live(&message, &header));
}

static void every_event_has_a_cursor_and_keeps_names_as_text(void **state) {
    (void)state;
    struct room_event event = {.room_name = STR("7\"b\\"),
                               .id = 5,
                               .name = {STR("log.rooms"), 5},
                               .activity = STR("{}"),
                               .key = STR("k\n")};
    for (event.kind = ROOM_EVENT_MESSAGE; event.kind <= ROOM_EVENT_HEARTBEAT; event.kind++) {
        assert_int_equal(room_write_line(&out, &event, STR("A.B")), 0);
        struct message message = written(NULL);
        assert_true(str_equal_text(message.cursor, "A.B"));
        if (event.kind <= ROOM_EVENT_READ) assert_true(str_equal(message.to, event.room_name));
        if (event.kind <= ROOM_EVENT_DELETED) assert_int_equal(message.message_id, 5);
        if (event.kind == ROOM_EVENT_STORED)
            assert_true(message.stored == 5 && str_equal(message.key, event.key));
        assert_int_equal(message.missed_rooms, event.kind == ROOM_EVENT_MISSED);
    }
}

static void a_refusal_names_its_message(void **state) {
    (void)state;
    assert_int_equal(room_write_refused(&out, &(struct room_refusal){"no", "group_absent", 3}), 0);
    struct message message =
        written("{\"command\":\"HERALD\",\"refused\":\"no\",\"code\":\"group_absent\",\"number\":3}");
    assert_true(str_equal_text(message.code, "group_absent") && message.number == 3);
}

// Or it would be taken for a public one, by whoever looks at `to` alone.
static void a_word_without_its_group_is_a_wrong_message(void **state) {
    (void)state;
    static const char *const lines[] = {
        "{\"command\":\"ROOM_MESSAGE\",\"username\":\"x\",\"activity\":{\"to\":\"7b\"}}",
        "{\"command\":\"ROOM_MESSAGE\",\"username\":\"x\",\"to\":[\"7b\"],\"activity\":{}}",
        "{\"command\":\"ROOM_BROADCAST\",\"to\":null,\"activity\":{}}"};
    for (size_t i = 0; i < sizeof lines / sizeof *lines; i++) {
        struct message message;
        struct err err;
        assert_int_equal(message_parse(parser, str_of(lines[i]), &message, &err), -1);
        assert_non_null(strstr(err.text, "the field to "));
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_live_message_on_a_link_keeps_its_header),
        cmocka_unit_test(a_room_message_from_an_earlier_release_is_not_a_live_message),
        cmocka_unit_test(every_event_has_a_cursor_and_keeps_names_as_text),
        cmocka_unit_test(a_refusal_names_its_message),
        cmocka_unit_test(a_word_without_its_group_is_a_wrong_message),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
