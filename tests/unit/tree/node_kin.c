// A server among members of its own cluster: the rules of tree/cluster_peers.h, as far as a node keeps them.
#include "stage.h"

static struct cluster_peers kin_of(const char *above, const char *below) {
    struct cluster_peers cluster = {.above = strlen(above), .count = strlen(above) + strlen(below)};
    cluster.follows = cluster.above > 0;
    for (size_t i = 0; i < cluster.count; i++) {
        struct cluster_peer *one = &cluster.others[i];
        const char *name = i < cluster.above ? &above[i] : &below[i - cluster.above];
        memcpy(one->id, name, 1);
        memcpy(one->target.host, name, 1);
        one->target.port = 3782;
        one->target.member = true;
    }
    return cluster;
}

static void meet(struct stage *stage, const char *above, const char *below) {
    struct cluster_peers cluster = kin_of(above, below);
    node_cluster_changed(&stage->node, &cluster, stage->now);
}

static void a_follower_dials_the_nodes_before_it_and_ignores_connect(void **state) {
    (void)state;
    struct stage *stage = begin_with("o");
    meet(stage, "ab", "z");
    pass(stage, 1);
    assert_acts(stage, "dial a\n");
    node_dial_failed(&stage->node, "no", stage->now);
    pass(stage, 100);
    assert_acts(stage, "dial b\n");
    node_dial_failed(&stage->node, "no", stage->now);
    pass(stage, 300);
    assert_acts(stage, "dial a\n");
    end(stage);
}

static void the_link_to_the_outside_moves_with_the_coordinator(void **state) {
    (void)state;
    struct stage *stage = begin_with("o");
    meet(stage, "", "a");
    herald_parent(stage, 1, "o");
    meet(stage, "a", "");
    assert_int_equal(acts_with(stage, "cut 1"), 1);
    pass(stage, 1);
    assert_int_equal(acts_with(stage, "dial a"), 1);
    node_linked_out(&stage->node, 2, "a", stage->now);
    say(stage, 2, HERALD("a"));
    forget_acts(stage);
    meet(stage, "a", "");
    assert_acts(stage, "");
    meet(stage, "", "a");
    assert_int_equal(acts_with(stage, "cut 2"), 1);
    pass(stage, 1);
    assert_int_equal(acts_with(stage, "dial o"), 1);
    end(stage);
}

static void the_coordinator_drops_a_connect_link_to_a_node_of_its_cluster(void **state) {
    (void)state;
    struct stage *stage = begin_with("a");
    herald_parent(stage, 1, "a");
    meet(stage, "", "a");
    assert_int_equal(acts_with(stage, "cut 1"), 1);
    end(stage);
}

static void the_root_goes_nowhere(void **state) {
    (void)state;
    struct stage *stage = begin();
    meet(stage, "", "ab");
    pass(stage, 4000);
    assert_acts(stage, "");
    end(stage);
}

static void it_does_not_dial_whom_it_reaches_already(void **state) {
    (void)state;
    struct stage *stage = begin();
    herald_child(stage, 1, "z");
    say(stage, 1, ANNOUNCE("a")); // behind it
    forget_acts(stage);
    meet(stage, "a", "z");
    pass(stage, 1000);
    assert_int_equal(acts_with(stage, "dial"), 0);
    node_link_down(&stage->node, 1, "gone", stage->now);
    pass(stage, 5000);
    assert_int_equal(acts_with(stage, "dial a"), 1);
    end(stage);
}

static void members_are_not_asked_for_names_and_others_are(void **state) {
    (void)state;
    struct stage *stage = begin();
    meet(stage, "", "z");
    herald_child(stage, 1, "z");
    say(stage, 1, ANNOUNCE("z"));
    forget_acts(stage);
    enrol(stage, "ann");
    assert_acts(stage, "granted ann\n");
    herald_child(stage, 2, "y");
    say(stage, 2, ANNOUNCE("y"));
    forget_acts(stage);
    enrol(stage, "bob");
    assert_int_equal(acts_with(stage, "granted"), 0);
    say(stage, 2, SIGNED("bob", "y"));
    assert_int_equal(acts_with(stage, "granted bob"), 1);
    end(stage);
}

static void who_is_no_longer_among_them_is_cut(void **state) {
    (void)state;
    struct stage *stage = begin();
    meet(stage, "", "yz");
    herald_child(stage, 1, "y");
    herald_child(stage, 2, "z");
    herald_child(stage, 3, "o"); // no member
    forget_acts(stage);
    meet(stage, "", "z");
    assert_int_equal(acts_with(stage, "cut 1"), 1);
    assert_int_equal(acts_with(stage, "cut"), 1);
    end(stage);
}

static void a_member_that_says_nothing_hangs(void **state) {
    (void)state;
    struct stage *stage = begin();
    meet(stage, "a", "");
    pass(stage, 1);
    forget_acts(stage);
    node_linked_out(&stage->node, 1, "a", stage->now);
    pass(stage, NODE_MEMBER_MS - 100);
    assert_int_equal(acts_with(stage, "up") + acts_with(stage, "cut"), 0);
    pass(stage, 200);
    assert_int_equal(acts_with(stage, "cut 1"), 1);
    end(stage);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_follower_dials_the_nodes_before_it_and_ignores_connect),
        cmocka_unit_test(the_link_to_the_outside_moves_with_the_coordinator),
        cmocka_unit_test(the_coordinator_drops_a_connect_link_to_a_node_of_its_cluster),
        cmocka_unit_test(the_root_goes_nowhere),
        cmocka_unit_test(it_does_not_dial_whom_it_reaches_already),
        cmocka_unit_test(members_are_not_asked_for_names_and_others_are),
        cmocka_unit_test(who_is_no_longer_among_them_is_cut),
        cmocka_unit_test(a_member_that_says_nothing_hangs),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
