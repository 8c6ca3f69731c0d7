// The last activity of accounts. Rule numbers refer to store/directory/last_active.h.
#include "store/directory/last_active.h"
#include "signin_fixture.h"

enum { TODAY = 21000, NEVER = -1, NEWCOMER = 5 };

static int64_t noon_of(int64_t day) {
    return day * 86400000 + 43200000;
}

static void apply_on(struct store *store, int64_t day, struct change change) {
    change.at_ms = noon_of(day);
    change.extension.recorded = change.kind != CHANGE_LAST_ACTIVE;
    assert_done(store, &change, NULL);
}

static void report(struct store *store, int64_t today, unsigned account, int64_t day) {
    struct buf value = {0};
    account_use_code(&(struct coder){.out = &value}, &(struct account_use){id_of(account), day});
    apply_on(store, today, (struct change){.kind = CHANGE_LAST_ACTIVE, .value = buf_str(&value)});
    buf_free(&value);
}

static struct last_active read_on(struct store *store, int64_t today, unsigned number) {
    struct last_active last;
    const struct account account = account_of(store, number);
    assert_int_equal(store_last_active(store, &account, noon_of(today), &last, NULL), 0);
    return last;
}

static int64_t day_of(struct store *store, unsigned account) {
    const struct last_active last = read_on(store, TODAY + 1000, account);
    return last.is_known ? last.day : NEVER;
}

static void rule_1_a_new_database_has_no_older_account(void **state) {
    struct store *store = store_of(state);
    assert_int_equal(store_last_active_needs_start(store, NULL), 0);
    apply_on(store, TODAY, change_creating("ann", ANN));
    assert_false(read_on(store, TODAY, ANN).is_older);
    assert_int_equal(day_of(store, ANN), NEVER);
}

static void rule_1_the_accounts_of_an_upgraded_database_are_older(void **state) {
    struct store *store = store_of(state);
    struct change same_day = change_creating("early", NEWCOMER + 1),
                  merged = change_creating("m", NEWCOMER + 2);
    same_day.at_ms = noon_of(TODAY);
    assert_done(store, &same_day, NULL);
    assert_true(read_on(store, TODAY, ANN).is_older);
    assert_int_equal(store_last_active_needs_start(store, NULL), 1);
    apply_on(store, TODAY, (struct change){.kind = CHANGE_LAST_ACTIVE});
    assert_int_equal(store_last_active_needs_start(store, NULL), 0);
    apply_on(store, TODAY + 1, change_creating("new", NEWCOMER));
    merged.moved = true;
    merged.created_ms = noon_of(TODAY - 1);
    apply_on(store, TODAY + 1, merged);
    assert_int_equal(read_on(store, TODAY + 9, ANN).start_day, TODAY);
    for (unsigned i = 0; i < 3; i++)
        assert_int_equal(read_on(store, TODAY + 9, NEWCOMER + i).is_older, i > 0);
}

static void rule_2_recorded_sessions_and_grants_are_uses_but_links_are_not(void **state) {
    struct store *store = store_of(state);
    apply_on(store, TODAY, from_machine(link_for(ANN, SESSION_LINK, NULL)));
    assert_int_equal(day_of(store, ANN), NEVER);
    apply_on(store, TODAY, session(store, PHONE, ANN));
    assert_int_equal(day_of(store, ANN), TODAY);
    apply_on(store, TODAY + 1, grant(GRANT, PHONE, 0));
    assert_int_equal(day_of(store, ANN), TODAY + 1);
    assert_int_equal(day_of(store, BOB), NEVER);
}

static void rule_3_a_use_only_raises_the_day_and_changes_no_account(void **state) {
    struct store *store = store_of(state);
    const struct account before = account_of(store, ANN);
    report(store, TODAY, ANN, TODAY - 1);
    report(store, TODAY, ANN, TODAY - 2);
    report(store, TODAY, BOB, TODAY + 5);
    assert_int_equal(day_of(store, ANN), TODAY - 1);
    assert_int_equal(day_of(store, BOB), TODAY);
    assert_int_equal(store_use_is_news(store, &(struct account_use){id_of(ANN), TODAY}, noon_of(TODAY), NULL),
                     1);
    assert_int_equal(store_use_is_news(store, &(struct account_use){id_of(BOB), TODAY}, noon_of(TODAY), NULL),
                     0);
    assert_int_equal(account_of(store, ANN).version, before.version);
    assert_int_equal(account_of(store, ANN).modified_ms, before.modified_ms);
}

static void rule_4_a_use_replaces_only_its_own_future_day(void **state) {
    struct store *store = store_of(state);
    report(store, TODAY + 500, ANN, TODAY + 500);
    report(store, TODAY + 1, BOB, TODAY + 1);
    assert_int_equal(read_on(store, TODAY, ANN).day, TODAY + 500);
    apply_on(store, TODAY, change_creating("new", NEWCOMER));
    assert_false(read_on(store, TODAY + 1, NEWCOMER).is_older);
    report(store, 0, ANN, 0);
    assert_int_equal(day_of(store, ANN), TODAY + 500);
    report(store, TODAY, ANN, TODAY);
    report(store, TODAY, BOB, TODAY);
    report(store, TODAY - 200, ROOT, TODAY - 200);
    apply_on(store, TODAY - 200, (struct change){.kind = CHANGE_LAST_ACTIVE});
    assert_int_equal(day_of(store, ANN), TODAY);
    assert_int_equal(day_of(store, BOB), TODAY + 1);
}

static void a_deleted_account_keeps_and_gains_no_row(void **state) {
    struct store *store = store_of(state);
    int64_t rows;
    report(store, TODAY, BOB, TODAY);
    expect(store, from_machine(change_of(CHANGE_DELETE, BOB)), DONE);
    report(store, TODAY + 1, BOB, TODAY + 1);
    assert_int_equal(store_ask(store, "SELECT count(*) FROM last_active", &rows, NULL), 0);
    assert_int_equal(rows, 0);
}

static void days_are_utc_dates(void **state) {
    (void)state;
    char text[DAY_TEXT_SIZE];
    day_format(utc_day(INT64_C(1767225599999)), text);
    assert_string_equal(text, "2025-12-31");
    day_format(utc_day(INT64_MAX), text);
    assert_string_equal(text, "9999-12-31");
    assert_int_equal(utc_day(INT64_MIN), 0);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        STORY(rule_1_a_new_database_has_no_older_account),
        TEST(rule_1_the_accounts_of_an_upgraded_database_are_older),
        TEST(rule_2_recorded_sessions_and_grants_are_uses_but_links_are_not),
        TEST(rule_3_a_use_only_raises_the_day_and_changes_no_account),
        TEST(rule_4_a_use_replaces_only_its_own_future_day),
        TEST(a_deleted_account_keeps_and_gains_no_row),
        cmocka_unit_test(days_are_utc_dates),
    };
    return cmocka_run_group_tests_name("last_active", tests, NULL, NULL);
}
