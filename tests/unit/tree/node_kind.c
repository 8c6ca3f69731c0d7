// Servers of others that want `server` in LOCK_ALLOWED, and those that close when they see it.
#include "stage.h"

// Link 1 wants it, 2 does not, 3 has answered nothing yet; all have announced themselves: "one", "two", "new".
static struct stage *three_kinds(enum lock_allowed_server policy) {
    struct stage *stage = begin();
    stage->settings.lock_allowed_server = policy;
    for (uint32_t link = 1; link <= 3; link++) plain_child(stage, link);
    say(stage, 1, ANNOUNCE("one"));
    say(stage, 2, ANNOUNCE("two"));
    say(stage, 3, ANNOUNCE("new"));
    say(stage, 1, SIGNED("x", "one"));
    say(stage, 2, ALLOWED("x"));
    forget_acts(stage);
    return stage;
}

static void who_signs_is_told_who_allowed(void **state) {
    (void)state;
    struct stage *stage = three_kinds(LOCK_SERVER_AUTO);
    say(stage, 2, ANNOUNCE("behind"));
    say(stage, 1, REQUEST("al"));
    assert_int_equal(acts_with(stage, "send 1 " SIGNED("al", "m")), 1);
    forget_acts(stage);
    say(stage, 2, ALLOWED("al"));
    say(stage, 2, ALLOWED("al"));
    say(stage, 3, ALLOWED("al"));
    assert_acts(stage, "send 1 " SIGNED("al", "two") "\nsend 1 " SIGNED("al", "behind") "\nsend 1 " SIGNED(
                           "al", "new") "\n");
    end(stage);
}

// An answer without a name is given one behind its link, which may turn out to be another's.
static void each_is_named_once(void **state) {
    (void)state;
    struct stage *stage = three_kinds(LOCK_SERVER_AUTO);
    say(stage, 2, ANNOUNCE("behind"));
    say(stage, 1, REQUEST("al"));
    forget_acts(stage);
    say(stage, 2, ALLOWED("al"));
    say(stage, 2, SIGNED("al", "two"));
    assert_acts(stage, "send 1 " SIGNED("al", "two") "\nsend 1 " SIGNED("al", "behind") "\n");
    end(stage);
}

static void who_has_not_announced_itself_is_told_as_us(void **state) {
    (void)state;
    struct stage *stage = three_kinds(LOCK_SERVER_AUTO);
    plain_child(stage, 4);
    say(stage, 1, REQUEST("al"));
    forget_acts(stage);
    say(stage, 4, ALLOWED("al"));
    assert_acts(stage, "send 1 " SIGNED("al", "m") "\n");
    end(stage);
}

static void others_are_spared_it(void **state) {
    (void)state;
    struct stage *stage = three_kinds(LOCK_SERVER_AUTO);
    for (uint32_t link = 2; link <= 3; link++) {
        char name[2] = {(char)('0' + link), '\0'}, line[200], told[200];
        snprintf(line, sizeof line, REQUEST("%s"), name);
        snprintf(told, sizeof told, "send %u " ALLOWED("%s") "\n", link, name);
        say(stage, link, line);
        assert_int_equal(acts_with(stage, told), 1);
        forget_acts(stage);
        snprintf(line, sizeof line, SIGNED("%s", "one"), name);
        say(stage, 1, line);
        assert_acts(stage, told);
    }
    end(stage);
}

static void an_option_decides_for_all(void **state) {
    (void)state;
    struct stage *stage = three_kinds(LOCK_SERVER_YES);
    say(stage, 2, REQUEST("al"));
    forget_acts(stage);
    say(stage, 3, ALLOWED("al"));
    assert_acts(stage, "send 2 " SIGNED("al", "new") "\n");
    stage->settings.lock_allowed_server = LOCK_SERVER_NO;
    say(stage, 1, SIGNED("al", "one"));
    assert_acts(stage, "send 2 " ALLOWED("al") "\n");
    end(stage);
}

static void between_heralds_it_is_as_it_came(void **state) {
    (void)state;
    struct stage *stage = three_kinds(LOCK_SERVER_AUTO);
    herald_child(stage, 4, "herald");
    say(stage, 4, REQUEST("al"));
    forget_acts(stage);
    say(stage, 2, ALLOWED("al"));
    say(stage, 1, SIGNED("al", "one"));
    assert_acts(stage, "send 4 " ALLOWED("al") "\nsend 4 " SIGNED("al", "one") "\n");
    end(stage);
}

// --- learning it -------------------------------------------------------------------------------------------

// What link 3 was asked for.
static void asked_for(struct stage *stage, char name[80]) {
    static const char told[] = "send 3 {\"command\":\"LOCK_REQUEST\",\"username\":\"";
    const char *at = strstr(stage->transcript, told);
    assert_non_null(at);
    assert_int_equal(acts_with(stage, "LOCK_REQUEST"), 1);
    size_t len = strcspn(at + strlen(told), "\"");
    assert_int_equal(len, LOGIN_MAX_CHARS + 1); // no Herald keeps it
    memcpy(name, at + strlen(told), len);
    name[len] = '\0';
}

// A quarter of an hour in which all announce themselves.
static void live_on(struct stage *stage) {
    for (int i = 0; i < 180; i++) {
        pass(stage, INTERVAL);
        say(stage, 1, ANNOUNCE("one"));
        say(stage, 2, ANNOUNCE("two"));
        say(stage, 3, ANNOUNCE("new"));
        assert_int_equal(acts_with(stage, "LOCK_"), 0);
        forget_acts(stage);
    }
}

static void a_newcomer_is_asked_for_a_name_once_and_never_told_a_denial(void **state) {
    (void)state;
    for (int signs = 0; signs < 2; signs++) {
        struct stage *stage = three_kinds(LOCK_SERVER_AUTO);
        char name[80], line[256];
        pass(stage, NODE_KIND_MS);
        asked_for(stage, name);
        forget_acts(stage);
        snprintf(line, sizeof line, "{\"command\":\"LOCK_ALLOWED\",\"username\":\"%s\",\"secret\":\"s\"%s}",
                 name, signs ? ",\"server\":\"new\"" : "");
        say(stage, 3, line);
        assert_acts(stage, "");
        say(stage, 3, REQUEST("al"));
        assert_int_equal(acts_with(stage, signs ? "send 3 " SIGNED("al", "m") : "send 3 " ALLOWED("al")), 1);
        forget_acts(stage);
        live_on(stage);
        end(stage);
    }
}

static void nor_when_it_does_not_answer(void **state) {
    (void)state;
    struct stage *stage = three_kinds(LOCK_SERVER_AUTO);
    pass(stage, NODE_KIND_MS);
    char name[80];
    asked_for(stage, name);
    forget_acts(stage);
    live_on(stage);
    end(stage);
}

static void a_parent_that_minds_no_member_is_given_it(void **state) {
    (void)state;
    struct stage *stage = begin_with("p");
    pass(stage, 0);
    node_linked_out(&stage->node, 1, "192.0.2.2:3780", stage->now);
    say(stage, 1, ANNOUNCE("one"));
    forget_acts(stage);
    say(stage, 1, REQUEST("al"));
    assert_acts(stage, "send 1 " SIGNED("al", "m") "\n");
    say(stage, 1, ALLOWED("bo")); // it does without
    say(stage, 1, REQUEST("cy"));
    assert_acts(stage, "send 1 " ALLOWED("cy") "\n");
    end(stage);
}

static void one_that_refused_our_greeting_is_not(void **state) {
    (void)state;
    struct stage *stage = begin_with("p");
    pass(stage, 0);
    node_linked_out(&stage->node, 1, "192.0.2.2:3780", stage->now);
    say(stage, 1, INVALID("unknown field herald"));
    pass(stage, 0);
    node_linked_out(&stage->node, 2, "192.0.2.2:3780", stage->now);
    say(stage, 2, ANNOUNCE("one"));
    forget_acts(stage);
    say(stage, 2, REQUEST("al"));
    assert_acts(stage, "send 2 " ALLOWED("al") "\n");
    end(stage);
}

// --- those that are gone -----------------------------------------------------------------------------------

static void we_allow_for_those_who_were_announced_and_are_gone(void **state) {
    (void)state;
    struct stage *stage = three_kinds(LOCK_SERVER_AUTO);
    say(stage, 3, ANNOUNCE("behind"));
    node_link_down(&stage->node, 3, "closed", stage->now);
    forget_acts(stage);
    say(stage, 1, REQUEST("al"));
    assert_int_equal(acts_with(stage, "send 1 " SIGNED("al", "m")), 1);
    assert_int_equal(acts_with(stage, "send 1 " SIGNED("al", "new")), 1);
    assert_int_equal(acts_with(stage, "send 1 " SIGNED("al", "behind")), 1);
    forget_acts(stage);
    say(stage, 2, REQUEST("bo"));
    assert_int_equal(acts_with(stage, "send 2 " ALLOWED("bo")), 3);
    plain_child(stage, 4);
    say(stage, 4, ANNOUNCE("behind")); // it is back, by another way
    forget_acts(stage);
    say(stage, 1, REQUEST("cy"));
    assert_int_equal(acts_with(stage, "send 1 " SIGNED("cy", "new")), 1);
    assert_int_equal(acts_with(stage, "send 1 " SIGNED("cy", "behind")), 0);
    forget_acts(stage);
    say(stage, 4, REQUEST("di")); // it was never told of "new"
    assert_int_equal(acts_with(stage, "send 4 " ALLOWED("di")), 1);
    end(stage);
}

// --- one answer for all ------------------------------------------------------------------------------------

#define ANNOUNCE_TEXT(id)                                                                                    \
    "{\"command\":\"SERVER_ANNOUNCE\",\"id\":\"" id "\",\"load\":2,\"hostname\":\"" id "\",\"port\":"        \
    "\"3780\"}"

static void who_wants_one_answer_is_told_when_all_have_allowed(void **state) {
    (void)state;
    struct stage *stage = three_kinds(LOCK_SERVER_AUTO);
    plain_child(stage, 4);
    say(stage, 4, ANNOUNCE_TEXT("text"));
    say(stage, 4, ANNOUNCE("behind it"));
    say(stage, 2, ANNOUNCE("behind two"));
    say(stage, 4, REQUEST("al"));
    say(stage, 1, SIGNED("al", "one"));
    say(stage, 2, ALLOWED("al"));
    say(stage, 3, ALLOWED("al"));
    assert_int_equal(acts_with(stage, "send 4 " ALLOWED("al")), 0);
    say(stage, 2, ALLOWED("al"));
    assert_int_equal(acts_with(stage, "send 4 " ALLOWED("al")), 1);
    say(stage, 1, SIGNED("al", "newcomer"));
    node_link_down(&stage->node, 3, "closed", stage->now);
    say(stage, 4, REQUEST("bo"));
    say(stage, 1, SIGNED("bo", "one"));
    say(stage, 2, DENIED("bo"));
    assert_int_equal(acts_with(stage, "send 4 {\"command\":\"LOCK_ALLOWED\""), 1);
    end(stage);
}

// --- a server that answers for the servers behind it -------------------------------------------------------

// Copies the name of the probe that was sent on link 1.
static void probe_name(struct stage *stage, char name[80]) {
    const char *at = strstr(stage->transcript, "herald-asks-");
    assert_non_null(at);
    assert_true(str_copy((struct str){at, strcspn(at, "\"")}, name, 80));
    forget_acts(stage);
}

static void allow_probe(struct stage *stage, const char *name) {
    char line[256];
    snprintf(line, sizeof line, ALLOWED("%s"), name);
    say(stage, 1, line);
}

static void wait_for_the_count(struct stage *stage) {
    pass(stage, stage->settings.register_timeout_ms / 4);
}

// Link 1 leads to "x" and "far", and link 2 to a Herald server. The probe on link 1 has had one answer.
static struct stage *probed_subtree(char name[80]) {
    struct stage *stage = begin();
    plain_child(stage, 1);
    herald_child(stage, 2, "herald");
    say(stage, 1, ANNOUNCE("x"));
    say(stage, 1, ANNOUNCE("far"));
    pass(stage, NODE_KIND_MS);
    probe_name(stage, name);
    allow_probe(stage, name);
    return stage;
}

// Returns how many answers the Herald server on link 2 gets for one answer from link 1.
static size_t answers_forwarded(struct stage *stage, const char *name) {
    char line[256];
    snprintf(line, sizeof line, REQUEST("%s"), name);
    say(stage, 2, line);
    forget_acts(stage);
    allow_probe(stage, name);
    return (size_t)acts_with(stage, "send 2 {\"command\":\"LOCK_ALLOWED\"");
}

static void one_answer_counts_for_the_subtree_after_the_probe(void **state) {
    (void)state;
    char name[80];
    struct stage *stage = probed_subtree(name);
    assert_int_equal(answers_forwarded(stage, "al"), 1);
    wait_for_the_count(stage);
    assert_int_equal(answers_forwarded(stage, "bo"), 2);
    assert_int_equal(acts_with(stage, "send 2 " SIGNED("bo", "far")), 1);
    end(stage);
}

static void a_server_that_forwards_answers_represents_no_other_server(void **state) {
    (void)state;
    for (int late = 0; late < 2; late++) {
        char name[80];
        struct stage *stage = probed_subtree(name);
        if (late) wait_for_the_count(stage);
        allow_probe(stage, name);
        if (!late) wait_for_the_count(stage);
        assert_int_equal(answers_forwarded(stage, "al"), 1);
        end(stage);
    }
}

static void a_represented_server_that_answers_is_waited_for_again(void **state) {
    (void)state;
    char name[80];
    struct stage *stage = probed_subtree(name);
    wait_for_the_count(stage);
    assert_int_equal(answers_forwarded(stage, "al"), 2);
    say(stage, 1, ALLOWED("al"));
    assert_int_equal(answers_forwarded(stage, "bo"), 1);
    end(stage);
}

static void a_server_that_joins_later_is_waited_for_until_it_was_probed(void **state) {
    (void)state;
    char name[80];
    struct stage *stage = probed_subtree(name);
    wait_for_the_count(stage);
    say(stage, 1, ANNOUNCE("later"));
    assert_int_equal(answers_forwarded(stage, "al"), 1);
    pass(stage, 0);
    probe_name(stage, name);
    allow_probe(stage, name);
    wait_for_the_count(stage);
    assert_int_equal(answers_forwarded(stage, "bo"), 3);
    end(stage);
}

// Returns how many answers the parent on link 1 gets when the child on link 2 allows the name too.
static size_t answers_to_parent(struct stage *stage, const char *name) {
    char line[256];
    forget_acts(stage);
    snprintf(line, sizeof line, REQUEST("%s"), name);
    say(stage, 1, line);
    snprintf(line, sizeof line, ALLOWED("%s"), name);
    say(stage, 2, line);
    return (size_t)acts_with(stage, "send 1 {\"command\":\"LOCK_ALLOWED\"");
}

static void a_parent_behind_a_forwarded_port_gets_the_answers_that_it_expects(void **state) {
    (void)state;
    for (size_t answers = 1; answers <= 2; answers++) {
        char name[80];
        struct stage *stage = begin_with("p");
        pass(stage, 0);
        node_linked_out(&stage->node, 1, "192.0.2.2:9000", stage->now);
        say(stage, 1, ANNOUNCE("number"));
        say(stage, 1, ANNOUNCE_TEXT("text"));
        plain_child(stage, 2);
        say(stage, 2, ANNOUNCE("child"));
        assert_int_equal(answers_to_parent(stage, "al"), 1);
        pass(stage, NODE_KIND_MS);
        probe_name(stage, name);
        for (size_t i = 0; i < answers; i++) allow_probe(stage, name);
        wait_for_the_count(stage);
        assert_int_equal(answers_to_parent(stage, "bo"), answers);
        end(stage);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(who_signs_is_told_who_allowed),
        cmocka_unit_test(each_is_named_once),
        cmocka_unit_test(who_has_not_announced_itself_is_told_as_us),
        cmocka_unit_test(others_are_spared_it),
        cmocka_unit_test(an_option_decides_for_all),
        cmocka_unit_test(between_heralds_it_is_as_it_came),
        cmocka_unit_test(a_newcomer_is_asked_for_a_name_once_and_never_told_a_denial),
        cmocka_unit_test(nor_when_it_does_not_answer),
        cmocka_unit_test(a_parent_that_minds_no_member_is_given_it),
        cmocka_unit_test(one_that_refused_our_greeting_is_not),
        cmocka_unit_test(we_allow_for_those_who_were_announced_and_are_gone),
        cmocka_unit_test(who_wants_one_answer_is_told_when_all_have_allowed),
        cmocka_unit_test(one_answer_counts_for_the_subtree_after_the_probe),
        cmocka_unit_test(a_server_that_forwards_answers_represents_no_other_server),
        cmocka_unit_test(a_represented_server_that_answers_is_waited_for_again),
        cmocka_unit_test(a_server_that_joins_later_is_waited_for_until_it_was_probed),
        cmocka_unit_test(a_parent_behind_a_forwarded_port_gets_the_answers_that_it_expects),
    };
    return cmocka_run_group_tests_name("node's kinds", tests, NULL, NULL);
}
