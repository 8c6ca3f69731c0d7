// The rules of recover_standing.h, by their numbers.
#include "cluster/members/recover_decide.h"

#include "cluster/members/recover.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>

#include <cmocka.h>

#define OLD        "old"
#define NEW        "new"
#define HAS(count) .holdings = {HOLDINGS_READ, {count, count, 0}}

static const struct standing own = {.address = "b:1", .journal = OLD, .generation = 1, .root = 1, HAS(100)};

static struct outlook judge(const struct standing *others, size_t count, uint64_t alone_ms) {
    return standing_judge(&own, others, count, alone_ms, 0);
}

static void rule_1_who_was_taken_out_goes(void **state) {
    const struct standing others[] = {{.journal = OLD, .generation = 1, .root = 1, .member = true},
                                      {.journal = OLD, .generation = 1, .root = 1, .reached = true}};
    (void)state;
    assert_int_equal(judge(others, 2, 0).move, MOVE_GO);
    // One that has no majority may know an old roster.
    assert_int_equal(judge(others, 1, UINT64_MAX).move, MOVE_STAY);
    const struct standing unknowing = {.journal = OLD, .generation = 1, .root = 1};
    assert_int_equal(judge(&unknowing, 1, UINT64_MAX).move, MOVE_STAY);
}

static void rule_2_a_later_generation_is_joined_when_the_own_one_does_not_come(void **state) {
    const struct standing others[] = {{.journal = NEW, .generation = 2, .root = 2, .reached = true},
                                      {.journal = "newer", .generation = 3, .root = 3, .reached = true},
                                      {.journal = "newest", .generation = 4, .root = 4}};
    (void)state;
    assert_int_equal(judge(others, 3, STANDING_PATIENCE_MS - 1).move, MOVE_STAY);
    struct outlook outlook = judge(others, 3, STANDING_PATIENCE_MS);
    assert_int_equal(outlook.move, MOVE_JOIN);
    assert_ptr_equal(outlook.other, &others[1]);
    const struct standing earlier = {.journal = "first", .generation = 0, .root = 0, .reached = true};
    assert_int_equal(judge(&earlier, 1, UINT64_MAX).move, MOVE_STAY);
}

static void rule_3_the_next_generation_begins_where_most_is(void **state) {
    const struct standing behind = {.journal = OLD, .generation = 1, .root = 1, HAS(99), .member = true};
    const struct standing equal = {.journal = OLD, .generation = 1, .root = 1, HAS(100), .member = true};
    const struct standing others[] = {
        {.journal = OLD, .generation = 1, .root = 1, HAS(101), .member = true},
        {.journal = OLD, .generation = 1, .root = 1, HAS(103), .member = true},
        {.journal = OLD, .generation = 1, .root = 1, HAS(102), .member = true},
        {.journal = OLD, .generation = 1, .root = 1, HAS(5), .reached = true, .member = true},
        {.journal = OLD, .generation = 1, .root = 1, HAS(999), .member = true}};
    (void)state;
    assert_null(judge(NULL, 0, 0).better);
    assert_null(judge(&behind, 1, 0).better);
    assert_null(judge(&equal, 1, 0).better);
    assert_ptr_equal(judge(others, 3, 0).better, &others[1]);
    assert_ptr_equal(judge(others, 5, 0).better, &others[3]);
}

static void rule_3_a_later_generation_has_more_unless_its_node_lacks_the_database(void **state) {
    struct standing other = {.journal = NEW, .generation = 2, .root = 2, HAS(1)};
    (void)state;
    assert_ptr_equal(judge(&other, 1, 0).better, &other);
    other.holdings.end = (struct log_end){0};
    assert_null(judge(&other, 1, 0).better);
    other = (struct standing){.journal = NEW, .generation = 1, .root = 1, HAS(1000)}; // a parallel log
    assert_null(judge(&other, 1, 0).better);
}

static void rule_3_nodes_are_compared_by_the_ends_of_their_logs(void **state) {
    static const struct {
        struct log_end longer, shorter;
    } rows[] = {
        {{3, 20, 2}, {3, 3, 0}},   // The other node has lost its log.
        {{3, 20, 2}, {15, 15, 0}}, // Its database is newer than that of the better node.
        {{21, 21, 0}, {3, 20, 2}}, // A standby has applied more than a voter has received.
        {{3, 5, 3}, {3, 7, 2}},    // A former leader has entries that were never committed.
        {{9, 9, 2}, {3, 5, 3}},    // The term does not outweigh applied batches.
    };
    struct standing one = own, other = own;
    (void)state;
    one.survives = other.survives = true;
    other.address = "a:1"; // A lower address does not outweigh missing messages.
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        one.holdings.end = rows[i].longer;
        other.holdings.end = rows[i].shorter;
        assert_int_equal(standing_judge(&one, &other, 1, 5000, 5000).move, MOVE_FOUND);
        assert_int_equal(standing_judge(&other, &one, 1, 5000, 5000).move, MOVE_STAY);
        assert_ptr_equal(standing_judge(&other, &one, 1, 5000, 5000).better, &one);
    }
}

static void rule_3_a_node_with_an_unknown_end_prevents_a_recovery(void **state) {
    struct standing other = {.address = "c:1", .journal = OLD, .generation = 1, .root = 1};
    (void)state;
    other.holdings.state = HOLDINGS_READ;
    holdings_read(NULL, &other.holdings); // The response has no holdings.
    assert_int_equal(other.holdings.state, HOLDINGS_UNREAD);
    for (int survives = 0; survives < 2; survives++) {
        other.survives = survives;
        struct outlook outlook = standing_judge(&own, &other, 1, 5000 + STANDING_PATIENCE_MS, 5000);
        assert_int_equal(outlook.move, MOVE_STAY);
        assert_ptr_equal(outlook.unknown, &other);
    }
}

static void rule_4_who_shall_survive_founds_when_a_person_might(void **state) {
    const struct standing behind = {
        .address = "a:1", .journal = OLD, HAS(99), .member = true, .survives = true};
    struct standing equal = {.address = "c:1", .journal = OLD, HAS(100), .member = true, .survives = true};
    const struct standing ahead = {.address = "c:1", .journal = OLD, HAS(101), .member = true},
                          there = {.address = "c:1", .journal = OLD, .reached = true, .member = true};
    (void)state;
    assert_int_equal(standing_judge(&own, NULL, 0, 5000, 0).move, MOVE_STAY);
    assert_int_equal(standing_judge(&own, NULL, 0, 4999, 5000).move, MOVE_STAY);
    assert_int_equal(standing_judge(&own, NULL, 0, 5000, 5000).move, MOVE_FOUND);
    assert_int_equal(standing_judge(&own, &behind, 1, 5000, 5000).move, MOVE_FOUND);
    assert_int_equal(standing_judge(&own, &ahead, 1, 5000, 5000).move, MOVE_STAY);
    assert_int_equal(standing_judge(&own, &there, 1, 5000, 5000).move, MOVE_STAY);
    assert_int_equal(standing_judge(&own, &equal, 1, 5000, 5000).move, MOVE_FOUND);
    equal.address = "a:1";
    assert_int_equal(standing_judge(&own, &equal, 1, 5000, 5000).move, MOVE_STAY);
    equal.survives = false; // it waits for a person
    assert_int_equal(standing_judge(&own, &equal, 1, 5000, 5000).move, MOVE_FOUND);
}

static void rule_5_what_went_on_by_itself_gives_way(void **state) {
    const struct standing alone = {.journal = "b", .generation = 2, .root = 1, .reached = true};
    const struct {
        struct standing other;
        bool yields;
    } rows[] = {
        {{.journal = "c", .generation = 1, .root = 1, .reached = true},
         true},                                                // those from whom it was cut off
        {{.journal = "c", .generation = 1, .root = 1}, false}, // they have no majority
        {{.journal = "c", .generation = 2, .root = 2, .reached = true}, true}, // a person has said so
        {{.journal = "a", .generation = 2, .root = 1, .reached = true}, true}, // another one that went on so
        {{.journal = "c", .generation = 2, .root = 1, .reached = true}, false},
        {{.journal = "a", .generation = 3, .root = 1, .reached = true}, false},
        {{.journal = "b", .generation = 2, .root = 1, .reached = true}, false}, // one of its own
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        assert_int_equal(standing_yields(&alone, &rows[i].other), rows[i].yields);
        assert_false(standing_yields(&own, &rows[i].other)); // a majority that nobody has left never does
        if (rows[i].yields) assert_false(standing_yields(&rows[i].other, &alone));
    }
    // Without a majority it goes to an earlier one, too.
    struct outlook outlook = standing_judge(&alone, &rows[0].other, 1, STANDING_PATIENCE_MS, 0);
    assert_int_equal(outlook.move, MOVE_JOIN);
}

static void rule_6_a_node_that_abstains_joins_at_once_unless_its_own_generation_prevails(void **state) {
    const struct standing others[] = {
        {.journal = NEW, .generation = 2, .root = 1, .reached = true},
        {.journal = OLD, .generation = 1, .root = 1, .reached = true, .member = true},
        {.journal = "manual", .generation = 2, .root = 2, .reached = true}};
    struct standing abstaining = own;
    (void)state;
    abstaining.abstains = true;
    assert_int_equal(standing_judge(&abstaining, NULL, 0, 0, 0).move, MOVE_STAY);
    assert_int_equal(standing_judge(&abstaining, others, 1, 0, 0).move, MOVE_JOIN);
    assert_int_equal(standing_judge(&abstaining, others, 2, 0, 0).move, MOVE_RESUME);
    assert_int_equal(standing_judge(&abstaining, others + 1, 1, 0, 0).move, MOVE_RESUME);
    assert_ptr_equal(standing_judge(&abstaining, others, 3, 0, 0).other, &others[2]);
    assert_int_equal(judge(others, 2, 0).move, MOVE_STAY);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(rule_1_who_was_taken_out_goes),
        cmocka_unit_test(rule_2_a_later_generation_is_joined_when_the_own_one_does_not_come),
        cmocka_unit_test(rule_3_the_next_generation_begins_where_most_is),
        cmocka_unit_test(rule_3_a_later_generation_has_more_unless_its_node_lacks_the_database),
        cmocka_unit_test(rule_3_nodes_are_compared_by_the_ends_of_their_logs),
        cmocka_unit_test(rule_3_a_node_with_an_unknown_end_prevents_a_recovery),
        cmocka_unit_test(rule_4_who_shall_survive_founds_when_a_person_might),
        cmocka_unit_test(rule_5_what_went_on_by_itself_gives_way),
        cmocka_unit_test(rule_6_a_node_that_abstains_joins_at_once_unless_its_own_generation_prevails),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
