// Which accounts another server knows: those made while it was known here.
#include "tree/peer_accounts.h"

#include "fault.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

// The accounts of clocks 1 to 9 that it knows, as digits.
static const char *known(struct peer_accounts *acquaint, const char *id, uint64_t clock) {
    static char digits[10];
    const struct acquaintance *one = peer_accounts_here(acquaint, str_of(id), clock, 0);
    size_t count = 0;
    assert_non_null(one);
    assert_true(peer_accounts_knows(one->ranges, 0)); // anonymous
    for (uint64_t created = 1; created < 10; created++) {
        if (peer_accounts_knows(one->ranges, created)) digits[count++] = (char)('0' + created);
    }
    digits[count] = '\0';
    return digits;
}

static void those_made_while_it_is_here(void **state) {
    (void)state;
    struct peer_accounts acquaint = {0};
    assert_string_equal(known(&acquaint, "w", 3), "456789");
    assert_string_equal(known(&acquaint, "w", 5), "456789");
    peer_accounts_gone(&acquaint, STR("w"), 5);
    assert_string_equal(known(&acquaint, "w", 7), "4589");
    assert_string_equal(known(&acquaint, "other", 8), "9");
    peer_accounts_fini(&acquaint);
}

static void being_away_costs_nothing_while_none_is_made(void **state) {
    (void)state;
    struct peer_accounts acquaint = {0};
    for (uint64_t clock = 2; clock < 9; clock++) {
        assert_string_equal(known(&acquaint, "w", clock), "3456789");
        peer_accounts_gone(&acquaint, STR("w"), clock + 1);
        assert_string_equal(known(&acquaint, "w", clock + 1), "3456789");
    }
    peer_accounts_fini(&acquaint);
}

static void only_servers_that_were_linked_since_the_lock_know_its_account(void **state) {
    (void)state;
    struct peer_accounts acquaint = {0};
    static const char *const early[] = {"stays", "returns", "leaves"};
    for (size_t i = 0; i < 3; i++) assert_non_null(peer_accounts_here(&acquaint, str_of(early[i]), 1, 6));
    // Lock 7 arrives.
    peer_accounts_gone(&acquaint, STR("returns"), 1);
    static const char *const late[] = {"stays", "returns", "joins"};
    for (size_t i = 0; i < 3; i++) assert_non_null(peer_accounts_here(&acquaint, str_of(late[i]), 1, 7));
    peer_accounts_gone(&acquaint, STR("leaves"), 2);
    peer_accounts_leave_out(&acquaint, 2, 7);
    peer_accounts_leave_out(&acquaint, 3, 8);
    assert_string_equal(known(&acquaint, "stays", 3), "23456789");
    assert_string_equal(known(&acquaint, "returns", 3), "3456789");
    assert_string_equal(known(&acquaint, "joins", 3), "3456789");
    assert_string_equal(known(&acquaint, "leaves", 3), "456789");
    peer_accounts_fini(&acquaint);
}

static void after_forgetting_only_linked_servers_learn_new_accounts(void **state) {
    (void)state;
    struct peer_accounts acquaint = {0};
    known(&acquaint, "linked", 1);
    known(&acquaint, "gone", 1);
    peer_accounts_gone(&acquaint, STR("gone"), 3);
    peer_accounts_forget(&acquaint, 5);
    assert_string_equal(known(&acquaint, "linked", 7), "6789");
    assert_string_equal(known(&acquaint, "gone", 7), "89");
    peer_accounts_fini(&acquaint);
}

static void but_not_those_that_nobody_was_told_of(void **state) {
    (void)state;
    struct peer_accounts acquaint = {0};
    assert_string_equal(known(&acquaint, "w", 1), "23456789");
    static const struct {
        uint64_t alone;
        const char *rest;
    } steps[] = {{2, "3456789"}, {6, "345789"}, {7, "34589"}, {5, "3489"}, {3, "489"}, {1, "489"}, {4, "89"}};
    for (size_t i = 0; i < sizeof steps / sizeof *steps; i++) {
        peer_accounts_leave_out(&acquaint, steps[i].alone, PEER_ACCOUNTS_NO_LOCK);
        assert_string_equal(known(&acquaint, "w", 7), steps[i].rest);
    }
    for (uint64_t created = 10; created < 40; created += 2)
        peer_accounts_leave_out(&acquaint, created, PEER_ACCOUNTS_NO_LOCK);
    const struct acquaintance *one = peer_accounts_here(&acquaint, STR("w"), 50, 0);
    for (uint64_t created = 10; created < 40; created += 2)
        assert_false(peer_accounts_knows(one->ranges, created));
    assert_true(peer_accounts_knows(one->ranges, 39));
    assert_true(peer_accounts_knows(one->ranges, 100));
    peer_accounts_fini(&acquaint);
}

static void the_shortest_stretch_is_forgotten(void **state) {
    (void)state;
    struct peer_accounts acquaint = {0};
    struct acquaintance copy;
    static const uint64_t stretches[][2] = {{10, 30}, {40, 41}, {50, 60}, {70, 80}, {90, 100}};
    for (size_t i = 0; i < sizeof stretches / sizeof *stretches; i++) {
        const struct acquaintance *one = peer_accounts_here(&acquaint, STR("w"), stretches[i][0], 0);
        assert_true(peer_accounts_knows(one->ranges, stretches[i][0] + 1));
        peer_accounts_gone(&acquaint, STR("w"), stretches[i][1]);
        copy = *one;
    }
    for (size_t i = 0; i < sizeof stretches / sizeof *stretches; i++)
        assert_int_equal(peer_accounts_knows(copy.ranges, stretches[i][1]), i != 1);
    peer_accounts_fini(&acquaint);
}

static void it_is_the_same_after_a_restart(void **state) {
    (void)state;
    struct peer_accounts before = {0}, after = {0};
    struct buf text = {0};
    known(&before, "w", 1);
    peer_accounts_gone(&before, STR("w"), 3);
    known(&before, "w", 4);
    known(&before, "an id of = words", 2);
    known(&before, "new", 6);
    assert_int_equal(peer_accounts_write(&before, 6, &text), 0);
    peer_accounts_read(&after, buf_str(&text));
    assert_string_equal(known(&after, "w", 6), "2356789");
    assert_string_equal(known(&after, "an id of = words", 7), "3456"
                                                              "89");
    assert_string_equal(known(&after, "new", 7), "89");
    assert_string_equal(known(&after, "stranger", 7), "89");
    buf_free(&text);
    peer_accounts_fini(&before);
    peer_accounts_fini(&after);
}

static void what_is_malformed_is_left_out(void **state) {
    (void)state;
    struct peer_accounts acquaint = {0};
    peer_accounts_read(&acquaint,
                       STR("\n1\n1-\n1-5\n1-5 \n5-1 a\n5-5 b\nw\n-1-5 c\n1-18446744073709551615 d\n"
                           "1-99999999999999999999999 e\n0-1 2-3 4-5 6-7 8-9 f\n1-5 g"));
    char text[400];
    snprintf(text, sizeof text, "1-5 %0300d", 0);
    peer_accounts_read(&acquaint, str_of(text));
    assert_string_equal(known(&acquaint, "g", 9), "2345");
    assert_int_equal(HASH_COUNT(acquaint.table), 2); // g, and "8-9 f"
    peer_accounts_fini(&acquaint);
}

static void so_many_are_remembered(void **state) {
    (void)state;
    struct peer_accounts acquaint = {0};
    char id[80];
    for (unsigned i = 0; i < PEER_ACCOUNTS_MAX; i++) {
        snprintf(id, sizeof id, "%u", i);
        assert_non_null(peer_accounts_here(&acquaint, str_of(id), 1, 0));
    }
    assert_null(peer_accounts_here(&acquaint, STR("one more"), 1, 0));
    assert_non_null(peer_accounts_here(&acquaint, STR("7"), 1, 0));
    peer_accounts_fini(&acquaint);
}

static void without_memory_it_knows_nobody(void **state) {
    (void)state;
    for (long n = 1;; n++) {
        struct peer_accounts acquaint = {0};
        fault_after(n);
        const struct acquaintance *one = peer_accounts_here(&acquaint, STR("w"), 1, 0);
        bool failed = fault_off();
        assert_int_equal(one == NULL, failed);
        peer_accounts_fini(&acquaint);
        if (!failed) break;
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(those_made_while_it_is_here),
        cmocka_unit_test(being_away_costs_nothing_while_none_is_made),
        cmocka_unit_test(only_servers_that_were_linked_since_the_lock_know_its_account),
        cmocka_unit_test(after_forgetting_only_linked_servers_learn_new_accounts),
        cmocka_unit_test(but_not_those_that_nobody_was_told_of),
        cmocka_unit_test(the_shortest_stretch_is_forgotten),
        cmocka_unit_test(it_is_the_same_after_a_restart),
        cmocka_unit_test(what_is_malformed_is_left_out),
        cmocka_unit_test(so_many_are_remembered),
        cmocka_unit_test(without_memory_it_knows_nobody),
    };
    return cmocka_run_group_tests_name("acquaint", tests, NULL, NULL);
}
