// The limits and lifetimes of the rows behind back-channel logout. test_logout_causes.py tests what marks them.
#include "store/signin/logouts.h"
#include "earlier_schemas.h"
#include "signin_fixture.h"

static void set_url(struct store *store) {
    const struct app_settings settings = {
        .group_count = 1, .groups = {id_of(STAFF)}, .backchannel_logout = "https://example.org/logout"};
    expect(store, change_app_to(CHANGE_APP_MODIFY, WIKI, &settings), DONE);
}

static struct logout_counts counts_of(struct store *store) {
    const struct uuid account = id_of(ANN), app = id_of(WIKI);
    struct logout_counts counts;
    assert_int_equal(store_logouts_of(store, &account, &app, &counts, NULL), 0);
    return counts;
}

static int is_open(struct store *store, unsigned sid) {
    return store_has_open_logouts(store, &(struct logout_selection){id_of(ANN), id_of(WIKI), id_of(sid)},
                                  NULL);
}

static void wait_days(struct store *store, unsigned days) {
    for (; days > 20; days -= 20) wait_ms(store, 20 * DAY_MS);
    wait_ms(store, days * DAY_MS);
}

static void a_row_without_an_upgrade_lasts_400_days_from_the_last_refresh(void **state) {
    struct store *store = store_of(state);
    set_url(store);
    expect(store, grant(GRANT, LAPTOP, 0), DONE);
    wait_days(store, 20);
    expect(store, change_of(CHANGE_GRANT_REFRESH, GRANT), DONE);
    wait_days(store, 399);
    expect(store, change_of(CHANGE_GRANT_REFRESH, GRANT), ABSENT);
    assert_int_equal(is_open(store, LAPTOP), 1);
    wait_days(store, 1);
    assert_int_equal(store_has_logouts(store, NULL), 0);
}

static void begin_upgrades(struct store *store) {
    assert_int_equal(store_begin(store, NULL), 0);
    assert_int_equal(store_choose_logout_rules(store, true, NULL), 0);
    assert_int_equal(store_commit(store, NULL), 0);
}

static void an_upgraded_row_never_expires(void **state) {
    struct store *store = store_of(state);
    set_url(store);
    expect(store, grant(GRANT, LAPTOP, 0), DONE);
    wait_days(store, 399);
    begin_upgrades(store);
    expect(store, session(store, PHONE, ANN), DONE);
    expect(store, grant(GRANT + 1, PHONE, 0), DONE);
    wait_days(store, 1);
    expect(store, change_of(CHANGE_GRANT_REFRESH, GRANT + 1), DONE);
    wait_days(store, 1000);
    expect(store, disabling(ANN), DONE);
    assert_int_equal(counts_of(store).due, 2);
}

// Returns a database of schema 27 after its migration. The row of the laptop has offline_access, and still awaits its
// upgrade behind 1,000 older rows.
static struct store *migrate_with_backlog(void **state) {
    struct store *store = store_of(state);
    const char *backlog =
        "WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 1000) INSERT INTO logouts "
        "SELECT zeroblob(16), zeroblob(16), CAST(printf('%016d', i) AS BLOB), 0, 0, 0, i FROM n;"
        "PRAGMA user_version = 27";
    set_url(store);
    expect(store, grant(GRANT, LAPTOP, SCOPE_OFFLINE), DONE);
    undo_migrations_after_27(store);
    assert_int_equal(store_exec(store, backlog, NULL), 0);
    place_reopen(*state);
    begin_upgrades(store_of(state));
    return store_of(state);
}

static void a_sign_out_reaches_a_row_that_awaits_its_upgrade(void **state) {
    struct store *store = migrate_with_backlog(state);
    expect(store, change_of(CHANGE_SESSION_END, LAPTOP), DONE);
    assert_int_equal(counts_of(store).due, 1);
}

static void requiring_a_second_factor_reaches_a_row_that_awaits_its_upgrade(void **state) {
    struct store *store = migrate_with_backlog(state);
    const struct app_settings settings = {.flags = APP_EVERYONE | APP_SECOND_FACTOR,
                                          .backchannel_logout = "https://example.org/logout"};
    expect(store, change_app_to(CHANGE_APP_MODIFY, WIKI, &settings), DONE);
    assert_int_equal(counts_of(store).due, 1);
}

static void a_due_row_outlives_its_account_and_never_expires(void **state) {
    struct store *store = store_of(state);
    set_url(store);
    expect(store, grant(GRANT, LAPTOP, 0), DONE);
    wait_days(store, 399);
    expect(store, from_machine(change_of(CHANGE_DELETE, ANN)), DONE);
    wait_days(store, 401);
    assert_int_equal(counts_of(store).due, 1);
}

static void the_oldest_open_row_without_a_grant_is_evicted(void **state) {
    enum { FIRST = 1000, FIRST_GRANT = 2000 };
    struct store *store = store_of(state);
    set_url(store);
    expect(store, grant(GRANT, LAPTOP, 0), DONE);
    expect(store, session(store, PHONE, ANN), DONE);
    expect(store, grant(GRANT + 1, PHONE, 0), DONE);
    expect(store, change_of(CHANGE_SESSION_END, PHONE), DONE);
    assert_int_equal(store_begin(store, NULL), 0);
    for (unsigned i = 0; i < LOGOUTS_MOST - 1; i++) {
        const struct change changes[] = {session(store, FIRST + i, ANN), grant(FIRST_GRANT + i, FIRST + i, 0),
                                         change_of(CHANGE_SESSION_END, FIRST_GRANT + i)};
        assert_int_equal(store_tick(store, 1, NULL), 0);
        for (size_t k = 0; k < sizeof changes / sizeof *changes; k++)
            assert_int_equal(store_apply(store, &changes[k], &last_answer, NULL), OUTCOME_DONE);
    }
    assert_int_equal(store_commit(store, NULL), 0);
    assert_int_equal(counts_of(store).open, LOGOUTS_MOST - 1);
    assert_int_equal(counts_of(store).due, 1);
    assert_int_equal(is_open(store, LAPTOP), 1);
    assert_int_equal(is_open(store, FIRST), 0);
}

static void a_refresh_records_a_row_only_while_the_user_is_admitted(void **state) {
    struct store *store = store_of(state);
    struct change refresh = change_of(CHANGE_GRANT_REFRESH, GRANT);
    set_url(store);
    expect(store, grant(GRANT, LAPTOP, 0), DONE);
    expect(store, membership(CHANGE_MEMBER_REMOVE, ANN), DONE);
    refresh.at_ms++;
    expect(store, refresh, DONE);
    assert_int_equal(is_open(store, LAPTOP), 0);
    expect(store, membership(CHANGE_MEMBER_ADD, ANN), DONE);
    expect(store, refresh, DONE);
    assert_int_equal(is_open(store, LAPTOP), 1);
}

static void a_token_cannot_log_an_admin_out_after_the_sessions_have_expired(void **state) {
    struct store *store = store_of(state);
    struct change ending = change_of(CHANGE_SESSION_END, LAPTOP);
    ending.extension = (struct change_extension){.logs_out = true, .logouts.account = id_of(ANN)};
    set_url(store);
    expect(store, grant(GRANT, LAPTOP, 0), DONE);
    wait_days(store, 31);
    expect(store, setting_admin(ANN, true), DONE);
    expect(store, from_token(ending, TOKEN), FORBIDDEN);
    expect(store, setting_admin(ANN, false), DONE);
    expect(store, from_token(ending, TOKEN), DONE);
    assert_int_equal(counts_of(store).due, 1);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        TEST(a_row_without_an_upgrade_lasts_400_days_from_the_last_refresh),
        TEST(an_upgraded_row_never_expires),
        TEST(a_sign_out_reaches_a_row_that_awaits_its_upgrade),
        TEST(requiring_a_second_factor_reaches_a_row_that_awaits_its_upgrade),
        TEST(a_due_row_outlives_its_account_and_never_expires),
        TEST(the_oldest_open_row_without_a_grant_is_evicted),
        TEST(a_refresh_records_a_row_only_while_the_user_is_admitted),
        TEST(a_token_cannot_log_an_admin_out_after_the_sessions_have_expired),
    };
    return cmocka_run_group_tests_name("logouts", tests, NULL, NULL);
}
