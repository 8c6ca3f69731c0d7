// What members say of themselves to all on their network: the rules of wire/beacon.h.
#include "cluster/members/member.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define OURS "SHA256:ours"

static bool read_text(const char *text, struct beacon *beacon) {
    struct parser *parser = parser_open(1024, 4);
    assert_non_null(parser);
    bool read = beacon_read(parser, str_of(text), beacon);
    parser_close(parser);
    return read;
}

static struct member_view view_of(const char *coordinator) {
    struct member_view view = {.reached = true, .self = "a", .roster.count = 1};
    view.roster.members[0] = (struct roster_member){
        .id = "a", .rank = 2, .clock = 314, .http = "10.0.0.2:3781", .stream = "10.0.0.2:3780"};
    assert_true(str_copy(str_of(coordinator), view.roster.coordinator, sizeof view.roster.coordinator));
    return view;
}

static void what_is_said_is_understood(void **state) {
    (void)state;
    struct member_view view = view_of("a");
    struct beacon said, heard;
    struct buf text = {0};
    assert_true(beacon_tell(&view, OURS, "10.0.0.2:3782", BEACON_MASTER, &said));
    assert_int_equal(beacon_write(&said, &text) | buf_append(&text, "", 1), 0);
    assert_string_equal(text.data, "{\"herald\":\"MASTER\",\"cluster\":\"" OURS "\",\"rank\":2,\"clock\":314,"
                                   "\"address\":\"10.0.0.2:3782\",\"http\":\"10.0.0.2:3781\","
                                   "\"stream\":\"10.0.0.2:3780\"}");
    assert_true(read_text(text.data, &heard));
    assert_memory_equal(&heard, &said, sizeof said);
    buf_free(&text);
}

static void rule_2_who_says_what(void **state) {
    (void)state;
    struct beacon beacon;
    struct member_view leads = view_of("a"), follows = view_of("b"), lost = view_of("a");
    lost.reached = false;
    assert_true(beacon_tell(&leads, OURS, "x:1", BEACON_MASTER, &beacon));
    assert_false(beacon_tell(&follows, OURS, "x:1", BEACON_MASTER, &beacon));
    assert_false(beacon_tell(&lost, OURS, "x:1", BEACON_NEWMASTER, &beacon));
    assert_true(beacon_tell(&follows, OURS, "x:1", BEACON_RANK, &beacon));
    assert_true(beacon_tell(&lost, OURS, "x:1", BEACON_RANK, &beacon));
    lost.roster.count = 0; // it has just started
    assert_true(beacon_tell(&lost, OURS, "x:1", BEACON_RANK, &beacon));
    assert_string_equal(beacon.address, "x:1");
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_is_said_is_understood),
        cmocka_unit_test(rule_2_who_says_what),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
