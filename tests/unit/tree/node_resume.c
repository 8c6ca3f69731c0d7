// What is said again between Heralds, as drawn in tree/node_resume.c. Whole trees: tests/sim/activity.c.
#include "stage.h"

#include "tree/watermarks.h"

#define RESUMES(id)                                                                                          \
    "{\"command\":\"AUTHENTICATE\",\"secret\":\"" SECRET "\",\"herald\":{\"version\":1,\"id\":\"" id         \
    "\",\"resume\":1}}"
#define HEARD(list) "{\"command\":\"HERALD\",\"heard\":" list "}"
#define LOST(list)  "{\"command\":\"HERALD\",\"lost\":" list "}"
#define ACTIVITY(name)                                                                                       \
    "{\"command\":\"ACTIVITY_BROADCAST\"," name "\"activity\":{\"authenticated_user\":\"u\"}}"
#define NAMED(id, n) ACTIVITY("\"origin\":\"" id "\",\"sequence\":" n ",")
#define RUN          (UINT64_C(1) << 32)

static void each_says_its_list_and_waits_for_the_other(void **state) {
    (void)state;
    struct stage *stage = begin();
    stage->number = 3;
    arrive(stage, 1, RESUMES("a"));
    assert_int_equal(acts_with(stage, "\nwait 1\nsend 1 " HEARD("[[\"m\",3]]") "\n"), 1);
    forget_acts(stage);
    say(stage, 1, "{\"command\":\"HERALD\",\"heard\":[[\"a\",7],[\"m\",2]],\"more\":true}");
    assert_acts(stage, "");
    say(stage, 1, HEARD("[[\"far\",4294967297,8589934593]]"));
    assert_acts(stage, "resume 1 m:2 a:7 far:8589934593 far:4294967297\n");
    say(stage, 1, HEARD("[]"));
    assert_acts(stage, "send 1 " INVALID(
                           "the field heard is not expected") "\ncut 1 the field heard is not expected\n");
    end(stage);
}

static void an_older_herald_is_told_nothing_of_it(void **state) {
    (void)state;
    struct stage *stage = begin();
    arrive(stage, 1, HELLO_AS("a"));
    assert_int_equal(acts_with(stage, "heard\":") + acts_with(stage, "wait"), 0);
    forget_acts(stage);
    say(stage, 1, HEARD("[]"));
    assert_int_equal(acts_with(stage, "cut 1"), 1);
    end(stage);
}

static void one_neighbour_at_a_time_is_asked(void **state) {
    (void)state;
    struct stage *stage = begin();
    for (uint32_t link = 1; link <= 3; link++)
        arrive(stage, link, link == 1 ? RESUMES("a") : link == 2 ? RESUMES("b") : RESUMES("c"));
    assert_int_equal(acts_with(stage, "\"heard\""), 1);
    say(stage, 1, HEARD("[[\"a\",2]]"));
    say(stage, 1, NAMED("a", "1"));
    forget_acts(stage);
    say(stage, 1, NAMED("a", "2")); // all that the first one has
    assert_acts(stage, "publish 1 a 2 u\nsend 2 " HEARD("[[\"a\",2]]") "\n");
    pass(stage, NODE_LIST_MS - 1);
    assert_int_equal(acts_with(stage, "\"heard\""), 0);
    pass(stage, 1); // the second one says nothing
    assert_int_equal(acts_with(stage, "send 3 " HEARD("[[\"a\",2]]")), 1);
    end(stage);
}

static void what_is_lost_is_noted_once(void **state) {
    (void)state;
    struct stage *stage = begin();
    stage->number = 9;
    arrive(stage, 1, RESUMES("a"));
    say(stage, 1, HEARD("[]"));
    say(stage, 1, NAMED("far", "1"));
    forget_acts(stage);
    say(stage, 1, LOST("[[\"far\",4],[\"m\",12],[\"new\",2],[\"far\",3]]"));
    assert_acts(stage, "lose 1 far 2..4\nlose 1 new 1..2\n");
    say(stage, 1, NAMED("far", "4"));
    say(stage, 1, NAMED("far", "7")); // nobody told of 5 and 6
    assert_acts(stage, "lose 1 far 5..6\npublish 1 far 7 u\n");
    stage->busy = true;
    assert_int_equal(say(stage, 1, NAMED("far", "9")), NODE_AGAIN);
    assert_int_equal(say(stage, 1, NAMED("far", "9")), NODE_AGAIN);
    assert_acts(stage, "lose 1 far 8..8\n");
    end(stage);
}

// It says nothing again after a link has broken, and announces itself anew.
static void a_jump_of_an_older_herald_is_told_to_clients(void **state) {
    (void)state;
    struct stage *stage = begin();
    for (uint32_t link = 1; link <= 2; link++) {
        arrive(stage, link, HELLO_AS("a"));
        say(stage, link, ANNOUNCE("a"));
        forget_acts(stage);
        say(stage, link, link == 1 ? NAMED("a", "3") : NAMED("a", "6"));
        assert_acts(stage, link == 1 ? "lose 1 a 1..2 quietly\npublish 1 a 3 u\n"
                                     : "lose 2 a 4..5\npublish 2 a 6 u\n");
        node_link_down(&stage->node, link, "closed", stage->now);
    }
    end(stage);
}

static void our_earlier_runs_are_heard_like_anybody_s(void **state) {
    (void)state;
    struct stage *stage = begin();
    stage->node.first = 2 * RUN + 1;
    arrive(stage, 1, RESUMES("a"));
    say(stage, 1, HEARD("[]"));
    forget_acts(stage);
    say(stage, 1, NAMED("m", "4294967297"));
    say(stage, 1, NAMED("m", "8589934593")); // of this run
    assert_acts(stage, "publish 1 m 4294967297 u\n");
    end(stage);
}

// By a plain server its words came without their names.
static void who_is_announced_without_it_is_wanted_from_now_on(void **state) {
    (void)state;
    struct stage *stage = begin();
    plain_child(stage, 1);
    say(stage, 1, ANNOUNCE("far"));
    node_link_down(&stage->node, 1, "closed", stage->now);
    forget_acts(stage);
    arrive(stage, 2, RESUMES("far"));
    assert_int_equal(acts_with(stage, "send 2 " HEARD("[[\"far\"]]")), 1);
    forget_acts(stage);
    say(stage, 2, HEARD("[[\"far\",40]]"));
    assert_acts(stage, "lose 2 far 1..40 quietly\nresume 2 far:40\n");
    say(stage, 2, NAMED("far", "41"));
    assert_acts(stage, "publish 2 far 41 u\n");
    end(stage);
}

static void who_wants_us_from_now_on_lacks_nothing_older(void **state) {
    (void)state;
    struct stage *stage = begin();
    stage->number = 5;
    arrive(stage, 1, RESUMES("a"));
    stage->number = 8; // said since
    forget_acts(stage);
    say(stage, 1, HEARD("[[\"m\"]]"));
    assert_acts(stage, "resume 1 m:5\n");
    end(stage);
}

// Over a slow path the other side took us for a plain server, and says it again with its name.
static void what_comes_without_a_name_before_the_list_is_not_taken(void **state) {
    (void)state;
    struct stage *stage = begin();
    arrive(stage, 1, RESUMES("a"));
    forget_acts(stage);
    say(stage, 1, ACTIVITY(""));
    say(stage, 1, HEARD("[]"));
    say(stage, 1, ACTIVITY(""));
    assert_acts(stage, "resume 1\npublish 1 m 0 u\n");
    end(stage);
}

static void announces_tell_whether_names_are_kept(void **state) {
    (void)state;
    struct stage *stage = begin();
    for (uint32_t link = 1; link <= 2; link++) {
        arrive(stage, link, link == 1 ? RESUMES("a") : RESUMES("b"));
        say(stage, link, HEARD("[]"));
    }
    herald_child(stage, 3, "old");
    say(stage, 1,
        "{\"command\":\"SERVER_ANNOUNCE\",\"id\":\"x\",\"load\":2,\"hostname\":\"x\",\"port\":3780,"
        "\"resume\":1}");
    assert_int_equal(acts_with(stage, "send 2 {\"command\":\"SERVER_ANNOUNCE\",\"id\":\"x\",\"load\":2,"
                                      "\"hostname\":\"x\",\"port\":3780,\"resume\":1}\n"),
                     1);
    assert_int_equal(acts_with(stage, "send 3 " ANNOUNCE("x") "\n"), 1);
    say(stage, 3, ANNOUNCE("y"));
    assert_int_equal(acts_with(stage, "send 1 " ANNOUNCE("y") "\n"), 1);
    end(stage);
}

static void clients_are_let_in_when_one_neighbour_is_caught_up_with(void **state) {
    (void)state;
    struct stage *stage = begin();
    pass(stage, 0);
    assert_true(stage->open); // nobody has anything to say again
    end(stage);
    for (int answers = 0; answers < 2; answers++) {
        stage = begin_with("p");
        pass(stage, 0);
        node_linked_out(&stage->node, 1, "192.0.2.2:3780", stage->now);
        say(stage, 1, "{\"command\":\"HERALD\",\"version\":1,\"id\":\"p\",\"resume\":1}");
        if (answers) {
            say(stage, 1, HEARD("[[\"p\",1]]"));
            assert_false(stage->open);
            say(stage, 1, NAMED("p", "1"));
            assert_true(stage->open);
        }
        pass(stage, NODE_LIST_MS - 1);
        assert_int_equal(stage->open, answers);
        pass(stage, 1);
        assert_true(stage->open);
        end(stage);
    }
}

// --- heard.h -----------------------------------------------------------------------------------------------

static void the_latest_runs_are_remembered(void **state) {
    (void)state;
    struct watermarks heard = {0};
    assert_int_equal(watermarks_until(&heard, 5), 0);
    const uint64_t numbers[] = {3 * RUN + 4, 1 * RUN + 2, 3 * RUN + 3, 7, 9 * RUN + 1};
    for (size_t i = 0; i < 5; i++) watermarks_raise(&heard, numbers[i]);
    assert_int_equal(watermarks_until(&heard, 3 * RUN + 1), 3 * RUN + 4);
    assert_int_equal(watermarks_until(&heard, 2 * RUN + 9), 2 * RUN);
    assert_int_equal(watermarks_until(&heard, 1), 7);
    watermarks_raise(&heard, 4 * RUN + 1); // the fifth: the first one is closed
    assert_int_equal(watermarks_until(&heard, 8), UINT32_MAX);
    watermarks_raise(&heard, 8);
    assert_int_equal(heard.last[WATERMARKS_RUNS - 1], RUN + 2);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_says_its_list_and_waits_for_the_other),
        cmocka_unit_test(an_older_herald_is_told_nothing_of_it),
        cmocka_unit_test(one_neighbour_at_a_time_is_asked),
        cmocka_unit_test(what_is_lost_is_noted_once),
        cmocka_unit_test(a_jump_of_an_older_herald_is_told_to_clients),
        cmocka_unit_test(our_earlier_runs_are_heard_like_anybody_s),
        cmocka_unit_test(who_is_announced_without_it_is_wanted_from_now_on),
        cmocka_unit_test(who_wants_us_from_now_on_lacks_nothing_older),
        cmocka_unit_test(what_comes_without_a_name_before_the_list_is_not_taken),
        cmocka_unit_test(announces_tell_whether_names_are_kept),
        cmocka_unit_test(clients_are_let_in_when_one_neighbour_is_caught_up_with),
        cmocka_unit_test(the_latest_runs_are_remembered),
    };
    return cmocka_run_group_tests_name("node resumes", tests, NULL, NULL);
}
