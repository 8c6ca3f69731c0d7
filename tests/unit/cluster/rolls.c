// The rules of recover_rolls.h, by their numbers.
#include "cluster/members/recover_compare.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>

static struct roster roster;
static bool there[ROSTER_MEMBERS];

// Members by what each says: a letter is a digest, '!' a roll that cannot be read, '.' nothing for this moment; in upper case
// of another schema. A blank before it: it is away.
static void say(const char *rolls) {
    roster = (struct roster){0};
    bool away = false;
    for (; *rolls; rolls++) {
        struct roster_roll *roll = &roster.members[roster.count].roll;
        there[roster.count] = !away;
        away = *rolls == ' ';
        if (away) continue;
        roster.members[roster.count++].ready = true;
        *roll = (struct roster_roll){.moment = 7, .schema = *rolls >= 'A' && *rolls <= 'Z' ? 2 : 1};
        if (*rolls == '.') roll->moment = 6;
        snprintf(roll->digest, sizeof roll->digest, "%s",
                 *rolls == '!' ? ROLLS_UNREADABLE : (char[]){*rolls, '\0'});
    }
}

static void expect(const char *rolls, const enum rolls_stand *stands, size_t count) {
    say(rolls);
    assert_int_equal(count, roster.count);
    for (size_t i = 0; i < count; i++)
        if (rolls_judge(&roster, there, i) != stands[i])
            fail_msg("%s: member %zu stands %d", rolls, i, (int)rolls_judge(&roster, there, i));
}

#define EXPECT(rolls, ...)                                                                                   \
    expect(rolls, (const enum rolls_stand[]){__VA_ARGS__},                                                   \
           sizeof((const enum rolls_stand[]){__VA_ARGS__}) / sizeof(enum rolls_stand))
#define OPEN  ROLLS_OPEN
#define SAME  ROLLS_SAME
#define APART ROLLS_APART
#define SPLIT ROLLS_SPLIT

static void rule_1_only_digests_of_one_moment_and_one_schema_are_compared(void **state) {
    (void)state;
    EXPECT("aab", SAME, SAME, APART);
    EXPECT("aaB", SAME, SAME, OPEN);
    EXPECT("aB", OPEN, OPEN);
    EXPECT("aa.", SAME, SAME, OPEN); // it is on its way
    say("ab");
    roster.members[1].roll = (struct roster_roll){0}; // a member of before
    assert_int_equal(rolls_judge(&roster, there, 0), OPEN);
    assert_int_equal(rolls_judge(&roster, there, 1), OPEN);
}

static void rule_2_a_majority_is_one_of_all_members(void **state) {
    (void)state;
    EXPECT("aab . .", SPLIT, SPLIT, SPLIT, OPEN, OPEN);
    EXPECT("aab c", SPLIT, SPLIT, SPLIT, SPLIT);
    EXPECT("aab b b", APART, APART, SAME, SAME, SAME); // these have said so before they went
    EXPECT("aaab c", SAME, SAME, SAME, APART, APART);
    EXPECT("a", SAME);
}

static void rule_3_who_cannot_read_its_roll_is_wrong(void **state) {
    (void)state;
    EXPECT("aa!", SAME, SAME, APART);
    EXPECT("!!a", SPLIT, SPLIT, OPEN); // nobody takes theirs for equal
    EXPECT("!", SPLIT);
}

static void rule_4_nobody_says_that_it_cannot_be_told_before_all_have_answered(void **state) {
    (void)state;
    EXPECT("ab", SPLIT, SPLIT);
    EXPECT("ab.", OPEN, OPEN, OPEN);
    EXPECT("ab .", SPLIT, SPLIT, OPEN);
    say("ab");
    assert_int_equal(rolls_other(&roster, 0), 1);
    say("aB");
    assert_int_equal(rolls_other(&roster, 0), 2);
}

static void rule_5_a_moment_is_named_now_and_then_and_soon_for_who_had_none(void **state) {
    (void)state;
    say("aa");
    assert_false(rolls_due(&roster, there, COMPARE_MS - 1));
    assert_true(rolls_due(&roster, there, COMPARE_MS));
    roster.members[1].roll = (struct roster_roll){.schema = 1};
    assert_true(rolls_due(&roster, there, COMPARE_SOON_MS));
    assert_false(rolls_due(&roster, there, COMPARE_SOON_MS - 1));
    there[1] = false;
    assert_false(rolls_due(&roster, there, COMPARE_SOON_MS));
    there[1] = true;
    roster.members[1].roll.schema = 0; // A node without a database has no digest.
    assert_false(rolls_due(&roster, there, COMPARE_SOON_MS));
}

static unsigned faults_of(struct str report) {
    struct parser *parser = parser_open(4096, 8);
    roster = (struct roster){0};
    roster_add(&roster, parser,
               &(struct etcd_pair){.key = STR("at/0123456789abcdef"), .value = report, .modified = 1});
    parser_close(parser);
    assert_int_equal(roster.count, 1);
    return roster.members[0].faults;
}

static void a_report_carries_the_faults_of_the_database(void **state) {
    struct buf report = {0};
    (void)state;
    assert_int_equal(faults_of(STR("{}")), 0); // An old report in etcd lacks most fields.
    struct roster_member member = {.faults = ROSTER_DISPUTED, .trouble = "the database is damaged"};
    assert_int_equal(roster_write_report(&member, &report), 0);
    assert_int_equal(faults_of(buf_str(&report)), ROSTER_DISPUTED);
    buf_free(&report);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(rule_1_only_digests_of_one_moment_and_one_schema_are_compared),
        cmocka_unit_test(rule_2_a_majority_is_one_of_all_members),
        cmocka_unit_test(rule_3_who_cannot_read_its_roll_is_wrong),
        cmocka_unit_test(rule_4_nobody_says_that_it_cannot_be_told_before_all_have_answered),
        cmocka_unit_test(rule_5_a_moment_is_named_now_and_then_and_soon_for_who_had_none),
        cmocka_unit_test(a_report_carries_the_faults_of_the_database),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
