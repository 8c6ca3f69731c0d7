// Registration locks on links: who is told what, in which form, and who is waited for. The rules: locks.c.
#include "stage.h"

// Link 1 is Herald's, 2 plain, 3 plain and has signed before.
static struct stage *three_links(enum lock_allowed_server policy) {
    struct stage *stage = begin();
    stage->settings.lock_allowed_server = policy;
    herald_child(stage, 1, "a");
    plain_child(stage, 2);
    plain_child(stage, 3);
    say(stage, 3, SIGNED("x", "c"));
    forget_acts(stage);
    return stage;
}

static void answers_are_signed_where_the_peer_signs(void **state) {
    (void)state;
    struct stage *stage = three_links(LOCK_SERVER_AUTO);
    say(stage, 1, REQUEST("al"));
    assert_acts(stage, "send 2 " REQUEST("al") "\nsend 3 " REQUEST("al") "\nsend 1 " SIGNED("al", "m") "\n");
    say(stage, 2, REQUEST("bo"));
    assert_acts(stage, "send 1 " REQUEST("bo") "\nsend 3 " REQUEST("bo") "\nsend 2 " ALLOWED("bo") "\n");
    say(stage, 3, REQUEST("cy"));
    assert_acts(stage, "send 1 " REQUEST("cy") "\nsend 2 " REQUEST("cy") "\nsend 3 " SIGNED("cy", "m") "\n");
    end(stage);
}

static void or_everywhere(void **state) {
    (void)state;
    struct stage *stage = three_links(LOCK_SERVER_YES);
    say(stage, 2, REQUEST("al"));
    assert_int_equal(acts_with(stage, "send 2 " SIGNED("al", "m")), 1);
    end(stage);
}

static void or_nowhere(void **state) {
    (void)state;
    struct stage *stage = three_links(LOCK_SERVER_NO);
    say(stage, 1, REQUEST("al"));
    say(stage, 3, REQUEST("bo"));
    assert_int_equal(acts_with(stage, "send 1 " ALLOWED("al")), 1);
    assert_int_equal(acts_with(stage, "send 3 " ALLOWED("bo")), 1);
    end(stage);
}

static void the_signature_of_another_is_kept(void **state) {
    (void)state;
    struct stage *stage = three_links(LOCK_SERVER_AUTO);
    say(stage, 3, REQUEST("al"));
    forget_acts(stage);
    say(stage, 1, SIGNED("al", "far"));
    assert_acts(stage, "send 3 " SIGNED("al", "far") "\n");
    end(stage);
}

static void denials_go_to_all_others_and_answers_to_who_asked(void **state) {
    (void)state;
    struct stage *stage = three_links(LOCK_SERVER_AUTO);
    say(stage, 2, DENIED("al"));
    assert_acts(stage, "send 1 " DENIED("al") "\nsend 3 " DENIED("al") "\n");
    say(stage, 2, ALLOWED("bo"));
    assert_acts(stage, "");
    say(stage, 1, REQUEST("cy"));
    forget_acts(stage);
    say(stage, 2, ALLOWED("cy"));
    say(stage, 1, ALLOWED("cy"));
    assert_acts(stage, "send 1 " ALLOWED("cy") "\n");
    end(stage);
}

static void a_register_waits_for_all_that_are_known(void **state) {
    (void)state;
    struct stage *stage = begin();
    herald_child(stage, 1, "a");
    say(stage, 1, ANNOUNCE("a"));
    say(stage, 1, ANNOUNCE("behind"));
    plain_child(stage, 2); // has not announced itself: waited for all the same
    assert_int_equal(enrol(stage, "al"), LOCKS_OK);
    say(stage, 1, SIGNED("al", "a"));
    say(stage, 2, ALLOWED("al"));
    assert_int_equal(acts_with(stage, "granted"), 0);
    say(stage, 1, SIGNED("al", "behind"));
    assert_int_equal(acts_with(stage, "granted al"), 1);
    end(stage);
}

static void announce_servers(struct stage *stage, uint32_t link) {
    char line[200];
    for (unsigned i = 0; i < PEERS_MAX_PER_LINK; i++) {
        snprintf(line, sizeof line, ANNOUNCE("%u-%u"), link, i, link, i);
        say(stage, link, line);
        forget_acts(stage);
    }
}

static void the_responses_of_the_largest_tree_are_all_forwarded(void **state) {
    (void)state;
    char line[200];
    struct stage *stage = begin();
    herald_child(stage, 1, "1-0");
    herald_child(stage, 2, "2-0");
    herald_child(stage, 3, "requester");
    announce_servers(stage, 1);
    announce_servers(stage, 2);
    assert_int_equal(peers_count(&stage->node.peers), PEERS_MAX);
    say(stage, 3, REQUEST("al"));
    for (unsigned i = 0; i < PEERS_MAX; i++) {
        forget_acts(stage);
        snprintf(line, sizeof line, SIGNED("al", "%u-%u"), 1 + i % 2, i / 2);
        say(stage, 1 + i % 2, line);
        if (acts_with(stage, "send 3 ") != 1) fail_msg("response %u was not forwarded", i + 1);
    }
    end(stage);
}

static void alone_nobody_is_waited_for(void **state) {
    (void)state;
    struct stage *stage = begin_with("p"); // a link that still greets is nobody yet
    pass(stage, 0);
    node_linked_out(&stage->node, 1, "192.0.2.2:3780", stage->now);
    forget_acts(stage);
    stage->settle = true;
    assert_int_equal(enrol(stage, "al"), LOCKS_OK);
    assert_acts(stage, "granted al\n");
    strcpy(stage->account, "al");
    assert_int_equal(enrol(stage, "AL"), LOCKS_TAKEN);
    end(stage);
}

static void a_link_that_goes_down_is_not_waited_for(void **state) {
    (void)state;
    struct stage *stage = begin();
    herald_child(stage, 1, "a");
    say(stage, 1, ANNOUNCE("a"));
    say(stage, 1, ANNOUNCE("behind"));
    plain_child(stage, 2);
    enrol(stage, "al");
    node_link_down(&stage->node, 1, "closed", stage->now);
    assert_int_equal(acts_with(stage, "granted"), 0);
    node_link_down(&stage->node, 2, "closed", stage->now);
    assert_int_equal(acts_with(stage, "granted al"), 1);
    end(stage);
}

static void a_server_that_is_forgotten_is_not_waited_for(void **state) {
    (void)state;
    struct stage *stage = begin();
    stage->settings.register_timeout_ms = 10 * INTERVAL;
    node_settings_changed(&stage->node, stage->now);
    herald_child(stage, 1, "a");
    say(stage, 1, ANNOUNCE("a"));
    say(stage, 1, ANNOUNCE("dead"));
    enrol(stage, "al");
    say(stage, 1, SIGNED("al", "a"));
    for (int i = 0; i < 6; i++) {
        assert_int_equal(acts_with(stage, "granted"), 0);
        pass(stage, INTERVAL / 2);
        say(stage, 1, ANNOUNCE("a"));
    }
    assert_int_equal(acts_with(stage, "granted al"), 1);
    end(stage);
}

static void a_register_ends_with_the_timeout(void **state) {
    (void)state;
    struct stage *stage = begin();
    plain_child(stage, 2);
    enrol(stage, "al");
    pass(stage, stage->settings.register_timeout_ms - 1);
    forget_acts(stage);
    pass(stage, 1);
    assert_int_equal(acts_with(stage, "send 2 " DENIED("al")), 1);
    assert_int_equal(acts_with(stage, "timed out al"), 1);
    end(stage);
}

// --- without a name, without a secret ----------------------------------------------------------------------

#define BARE(command, name) "{\"command\":\"LOCK_" command "\",\"username\":\"" name "\"}"

// Link 1 is Herald's, 2 plain and leaves secrets out, 3 plain. Returns what 3 was told as the secret.
static struct stage *asked_without_secret(char made[64]) {
    struct stage *stage = begin();
    herald_child(stage, 1, "a");
    plain_child(stage, 2);
    plain_child(stage, 3);
    say(stage, 2, BARE("REQUEST", "al"));
    static const char told[] = "send 3 {\"command\":\"LOCK_REQUEST\",\"username\":\"al\",\"secret\":\"";
    const char *at = strstr(stage->transcript, told);
    assert_non_null(at);
    at += strlen(told);
    size_t len = strcspn(at, "\"");
    assert_in_range(len, 26, 63);
    memcpy(made, at, len);
    made[len] = '\0';
    assert_int_equal(acts_with(stage, "send 1 " BARE("REQUEST", "al")), 1);
    assert_int_equal(acts_with(stage, "send 2 " BARE("ALLOWED", "al")), 1);
    forget_acts(stage);
    return stage;
}

static void plain_links_are_told_a_secret_that_we_made(void **state) {
    (void)state;
    char made[64], line[256];
    struct stage *stage = asked_without_secret(made);
    snprintf(line, sizeof line, "{\"command\":\"LOCK_ALLOWED\",\"username\":\"al\",\"secret\":\"%s\"}", made);
    say(stage, 3, line);
    assert_acts(stage, "send 2 " BARE("ALLOWED", "al") "\n");
    line[strlen(line) - 3] ^= 1;
    say(stage, 3, line);
    assert_acts(stage, "");
    end(stage);
}

static void and_a_denial_with_it_or_without_undoes_what_it_did(void **state) {
    (void)state;
    char made[64], line[256];
    struct stage *stage = asked_without_secret(made);
    snprintf(line, sizeof line, "{\"command\":\"LOCK_DENIED\",\"username\":\"al\",\"secret\":\"%s\"}", made);
    say(stage, 3, line);
    assert_acts(stage, "send 1 " BARE("DENIED", "al") "\nsend 2 " BARE("DENIED", "al") "\n");
    say(stage, 2, BARE("DENIED", "al"));
    assert_int_equal(acts_with(stage, "send 3 "), 1);
    assert_int_equal(acts_with(stage, line), 1);
    end(stage);
}

static void without_a_name_nothing_happens(void **state) {
    (void)state;
    struct stage *stage = three_links(LOCK_SERVER_AUTO);
    say(stage, 2, "{\"command\":\"LOCK_REQUEST\",\"username\":null,\"secret\":\"s\"}");
    say(stage, 2, "{\"command\":\"LOCK_DENIED\",\"username\":null}");
    assert_acts(stage, "");
    end(stage);
}

// --- who answers nothing -------------------------------------------------------------------------------

// Asks for a name that nobody but link 1 allows; true: it was granted at once.
static bool register_without_link_2(struct stage *stage, const char *name, bool announces) {
    char line[200];
    snprintf(line, sizeof line,
             "{\"command\":\"LOCK_ALLOWED\",\"username\":\"%s\",\"secret\":\"s\",\"server\":\"a\"}", name);
    forget_acts(stage);
    assert_int_equal(enrol(stage, name), LOCKS_OK);
    assert_int_equal(acts_with(stage, "send 2 {\"command\":\"LOCK_REQUEST\""), 1); // it is asked in any case
    say(stage, 1, line);
    bool granted = acts_with(stage, "granted") == 1;
    for (int i = 0; i < 2; i++) {
        say(stage, 1, ANNOUNCE("a"));
        if (announces) say(stage, 2, ANNOUNCE("b"));
        pass(stage, INTERVAL);
    }
    assert_int_equal(acts_with(stage, "timed out"), granted ? 0 : 1);
    return granted;
}

static void who_leaves_two_unanswered_is_not_waited_for(void **state) {
    (void)state;
    for (int announces = 0; announces < 2; announces++) {
        struct stage *stage = begin();
        stage->settle = true;
        herald_child(stage, 1, "a");
        say(stage, 1, ANNOUNCE("a"));
        plain_child(stage, 2);
        if (announces) say(stage, 2, ANNOUNCE("b"));
        assert_false(register_without_link_2(stage, "al", announces));
        assert_false(register_without_link_2(stage, "bo", announces));
        assert_true(register_without_link_2(stage, "cy", announces));
        say(stage, 2, ALLOWED("cy")); // it has woken up
        assert_false(register_without_link_2(stage, "di", announces));
        say(stage, 2, ALLOWED("di")); // late: in a row there was one
        assert_false(register_without_link_2(stage, "ed", announces));
        assert_false(register_without_link_2(stage, "flo", announces));
        assert_true(register_without_link_2(stage, "guy", announces));
        end(stage);
    }
}

// One answer for a whole subtree: as many are missing each time.
static void who_answers_for_others_too_is_not_waited_for_again_and_again(void **state) {
    (void)state;
    struct stage *stage = begin();
    stage->settle = true;
    plain_child(stage, 2);
    for (int i = 0; i < 5; i++) {
        char name[8], line[200];
        snprintf(name, sizeof name, "al%d", i);
        snprintf(line, sizeof line, "{\"command\":\"LOCK_ALLOWED\",\"username\":\"%s\",\"secret\":\"s\"}",
                 name);
        say(stage, 2, ANNOUNCE("b"));
        say(stage, 2, ANNOUNCE("behind"));
        say(stage, 2, ANNOUNCE("further"));
        forget_acts(stage);
        enrol(stage, name);
        say(stage, 2, line);
        assert_int_equal(acts_with(stage, "granted"), i < 2 ? 0 : 1);
        pass(stage, INTERVAL);
        say(stage, 2, ANNOUNCE("b"));
        say(stage, 2, ANNOUNCE("behind"));
        say(stage, 2, ANNOUNCE("further"));
        pass(stage, INTERVAL);
    }
    end(stage);
}

static void the_denial_of_who_is_not_waited_for_counts(void **state) {
    (void)state;
    struct stage *stage = begin();
    herald_child(stage, 1, "a");
    say(stage, 1, ANNOUNCE("a"));
    plain_child(stage, 2);
    register_without_link_2(stage, "al", false);
    register_without_link_2(stage, "bo", false);
    enrol(stage, "cy");
    say(stage, 2, DENIED("cy"));
    assert_int_equal(acts_with(stage, "refused cy"), 1);
    end(stage);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(answers_are_signed_where_the_peer_signs),
        cmocka_unit_test(or_everywhere),
        cmocka_unit_test(or_nowhere),
        cmocka_unit_test(the_signature_of_another_is_kept),
        cmocka_unit_test(denials_go_to_all_others_and_answers_to_who_asked),
        cmocka_unit_test(a_register_waits_for_all_that_are_known),
        cmocka_unit_test(the_responses_of_the_largest_tree_are_all_forwarded),
        cmocka_unit_test(alone_nobody_is_waited_for),
        cmocka_unit_test(a_link_that_goes_down_is_not_waited_for),
        cmocka_unit_test(a_server_that_is_forgotten_is_not_waited_for),
        cmocka_unit_test(a_register_ends_with_the_timeout),
        cmocka_unit_test(plain_links_are_told_a_secret_that_we_made),
        cmocka_unit_test(and_a_denial_with_it_or_without_undoes_what_it_did),
        cmocka_unit_test(without_a_name_nothing_happens),
        cmocka_unit_test(who_leaves_two_unanswered_is_not_waited_for),
        cmocka_unit_test(who_answers_for_others_too_is_not_waited_for_again_and_again),
        cmocka_unit_test(the_denial_of_who_is_not_waited_for_counts),
    };
    return cmocka_run_group_tests_name("node's locks", tests, NULL, NULL);
}
