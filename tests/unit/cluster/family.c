// The order in which members look for a parent: the rules of tree/cluster_peers.h.
#include "cluster/members/member.h"
#include "tree/cluster_peers.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

// Four members, s1 to s4, whose servers are called a to d; `self` looks.
static struct member_view seen_by(unsigned self, const char *coordinator) {
    struct member_view view = {.reached = true, .roster.count = 4};
    for (unsigned i = 0; i < 4; i++) {
        struct roster_member *member = &view.roster.members[i];
        *member = (struct roster_member){.rank = i + 1, .server = {(char)('a' + i)}};
        snprintf(member->id, sizeof member->id, "s%u", i + 1);
        snprintf(member->address, sizeof member->address, "10.0.0.%u:3782", i + 1);
        view.there[i] = true;
    }
    snprintf(view.self, sizeof view.self, "s%u", self);
    snprintf(view.roster.coordinator, sizeof view.roster.coordinator, "%s", coordinator);
    return view;
}

// Those before it, a stroke, and the others.
static void assert_family(const struct member_view *view, const char *expected) {
    struct cluster_peers cluster;
    char found[CLUSTER_PEERS_MAX + 2] = "", *end = found;
    assert_true(cluster_peers_of(view, &cluster));
    for (size_t i = 0; i <= cluster.count; i++) {
        if (i == cluster.above) *end++ = '|';
        if (i < cluster.count) *end++ = cluster.others[i].id[0];
    }
    assert_string_equal(found, expected);
}

static void who_coordinates_comes_first_then_the_one_admitted_first(void **state) {
    (void)state;
    const char *expected[][3] = {
        {"|bcd", "a|cd", "abc|"}, {"c|bd", "|abd", "cab|"}, {"|bcd", "ab|d", "abc|"}};
    const char *coordinators[] = {"s1", "s3", ""};
    const unsigned selves[][3] = {{1, 2, 4}, {1, 3, 4}, {1, 3, 4}};
    for (int row = 0; row < 3; row++)
        for (int i = 0; i < 3; i++) {
            struct member_view view = seen_by(selves[row][i], coordinators[row]);
            assert_family(&view, expected[row][i]);
        }
}

static void one_list_for_all_makes_no_circle(void **state) {
    (void)state;
    for (unsigned coordinator = 0; coordinator <= 4; coordinator++) {
        char name[8];
        unsigned parents = 0;
        snprintf(name, sizeof name, "s%u", coordinator);
        for (unsigned self = 1; self <= 4; self++) {
            struct member_view view = seen_by(self, name);
            struct cluster_peers cluster;
            assert_true(cluster_peers_of(&view, &cluster));
            assert_int_equal(cluster.count, 3);
            parents += (unsigned)cluster.above;
        }
        assert_int_equal(parents, 0 + 1 + 2 + 3); // each has another place
    }
}

static void who_is_away_or_has_not_said_where_it_is_is_left_out(void **state) {
    (void)state;
    struct member_view view = seen_by(3, "s1");
    view.there[0] = false;
    view.roster.members[3].server[0] = '\0'; // of an earlier version, or just starting
    assert_family(&view, "b|");
    struct cluster_peers cluster;
    assert_true(cluster_peers_of(&view, &cluster));
    assert_string_equal(cluster.others[0].target.host, "10.0.0.2");
    assert_int_equal(cluster.others[0].target.port, 3782);
    assert_true(cluster.others[0].target.member);
}

static void without_a_majority_nobody_knows(void **state) {
    (void)state;
    struct member_view view = seen_by(3, "s1");
    struct cluster_peers cluster;
    view.reached = false;
    assert_false(cluster_peers_of(&view, &cluster));
    view.reached = true;
    view.roster.members[2].server[0] = '\0'; // this one: the others do not know it yet
    assert_false(cluster_peers_of(&view, &cluster));
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(who_coordinates_comes_first_then_the_one_admitted_first),
        cmocka_unit_test(one_list_for_all_makes_no_circle),
        cmocka_unit_test(who_is_away_or_has_not_said_where_it_is_is_left_out),
        cmocka_unit_test(without_a_majority_nobody_knows),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
