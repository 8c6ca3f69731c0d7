// Which members clients are told of (stream/links/cluster_nodes.h).
#include "stream/links/cluster_nodes.h"

#include "cluster/members/member.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static struct member_view view;

static void add(const char *address, const char *stream, bool there) {
    struct roster_member *member = &view.roster.members[view.roster.count];
    (void)snprintf(member->id, sizeof member->id, "%zu", view.roster.count);
    assert_true(str_copy(str_of(address), member->address, sizeof member->address) &&
                str_copy(str_of(stream), member->stream, sizeof member->stream));
    view.there[view.roster.count++] = there;
}

static void begin(void) {
    view = (struct member_view){.self = "0"};
    add("10.0.0.1:3782", "10.0.0.1:3780", true); // ourselves
}

static void those_that_can_be_reached_are_told(void **state) {
    (void)state;
    char others[CLUSTER_NODES_SIZE];
    begin();
    cluster_nodes_of(&view, others);
    assert_string_equal(others, "");
    add("10.0.0.2:3782", "10.0.0.9:3780", true);
    add("10.0.0.3:3782", "10.0.0.3:3780", false);  // away
    add("10.0.0.4:3782", "0.0.0.0:4000", true);    // anywhere: where its members' port is
    add("[fe80::5]:3782", "[::]:3780", true);      // the same
    add("10.0.0.6:3782", "127.0.0.1:3780", true);  // for its own machine
    add("127.0.0.1:3792", "127.0.0.1:3790", true); // all on one
    add("10.0.0.7:3782", "", true);
    cluster_nodes_of(&view, others);
    assert_string_equal(others, "10.0.0.9:3780 10.0.0.4:4000 [fe80::5]:3780 127.0.0.1:3790");
}

static void where_there_is_no_room_none_is_cut(void **state) {
    (void)state;
    char others[CLUSTER_NODES_SIZE], stream[ROSTER_ADDRESS];
    begin();
    (void)memset(stream, '1', sizeof stream);
    memcpy(stream + sizeof stream - 6, ":3780", 6);
    while (view.roster.count < ROSTER_MEMBERS) add("10.0.0.2:3782", stream, true);
    cluster_nodes_of(&view, others);
    assert_int_equal((strlen(others) + 1) % sizeof stream, 0);
    assert_in_range(strlen(others), CLUSTER_NODES_SIZE - 2 * sizeof stream, CLUSTER_NODES_SIZE - 1);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(those_that_can_be_reached_are_told),
        cmocka_unit_test(where_there_is_no_room_none_is_cut),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
