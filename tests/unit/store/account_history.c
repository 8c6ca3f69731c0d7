// The limits of an account's history. Each change is also applied with a failure at each of its SQL steps.
#include "store/directory/account_history.h"

#include "chat.h"
#include "signin_changes.h"

static void record(struct store *store, struct change change, unsigned day, unsigned host) {
    change.at_ms = (int64_t)day * DAY_MS + 1;
    change.extension.recorded = true;
    (void)snprintf(change.extension.address, sizeof change.extension.address, "192.0.2.%u", host);
    done(store, change);
}

static struct change signing_in(unsigned number) {
    struct change change = change_of(CHANGE_SESSION_ADD, number);
    change.session = SESSION_BROWSER;
    change.member = uuid_of(ANN);
    change.credential = change.lasts_ms = 1;
    change.token = lookup_of(number);
    return change;
}

struct tally {
    enum account_event_kind kind;
    uint64_t rows, events;
    char oldest[256];
};

static bool count_event(const struct account_event *event, void *context) {
    struct tally *tally = context;
    const struct account_action *action = &event->action;
    if (action->kind != tally->kind) return true;
    tally->rows++;
    tally->events += event->count;
    (void)snprintf(tally->oldest, sizeof tally->oldest, "%.*s %.*s>%.*s", (int)action->address.len,
                   action->address.ptr, (int)action->previous.len, action->previous.ptr,
                   (int)action->value.len, action->value.ptr);
    return true;
}

static struct tally tally_of(struct store *store, enum account_event_kind kind) {
    struct tally tally = {.kind = kind};
    struct uuid ann = uuid_of(ANN);
    assert_int_equal(store_account_history(store, &ann, 0, count_event, &tally, NULL), 0);
    return tally;
}

static int64_t stored_rows(struct store *store) {
    int64_t rows;
    assert_int_equal(store_ask(store, "SELECT count(*) FROM account_history", &rows, NULL), 0);
    return rows;
}

static void pass_days(struct store *store, unsigned days) {
    while (days-- > 0) tick(store, DAY_MS);
}

static void a_change_without_the_flag_records_nothing(void **state) {
    struct store *store = store_of(state);
    done(store, signing_in(100));
    done(store, disabling(ANN, true));
    done(store, change_of(CHANGE_GROUP_DELETE, CLASS));
    assert_int_equal(stored_rows(store), 0);
}

static void repeated_actions_fold_but_the_first_renames_keep_their_values(void **state) {
    struct store *store = store_of(state);
    for (unsigned i = 0; i < 30; i++) {
        char login[16];
        (void)snprintf(login, sizeof login, "ann%u", i);
        record(store, change_renaming(ANN, login), 1, 66);
    }
    struct tally tally = tally_of(store, HISTORY_login_changed);
    assert_true(tally.rows == 3 && tally.events == 30);
    assert_string_equal(tally.oldest, "192.0.2.66 ann>ann0");

    record(store, change_renaming(ANN, "another.day"), 2, 66);
    record(store, change_renaming(ANN, "another.address"), 2, 67);
    record(store, from_machine(change_renaming(ANN, "another.actor")), 2, 67);
    assert_int_equal(tally_of(store, HISTORY_login_changed).rows, 6);
}

static void the_addresses_of_one_ipv6_network_displace_nothing(void **state) {
    struct store *store = store_of(state);
    record(store, signing_in(100), 1, 66);
    for (unsigned host = 1; host <= 24; host++) {
        struct change change = signing_in(100 + host);
        change.extension.recorded = true;
        (void)snprintf(change.extension.address, sizeof change.extension.address, "2001:db8:0:%u::%u",
                       host % 2, host);
        done(store, change);
    }
    struct tally tally = tally_of(store, HISTORY_signed_in);
    assert_true(tally.rows == 3 && tally.events == 25);
    assert_string_equal(tally.oldest, "192.0.2.66 >");
}

static void each_kind_keeps_its_latest_twenty_rows(void **state) {
    struct store *store = store_of(state);
    record(store, change_credential(CREDENTIAL_APP_PASSWORD, 50, ANN), 1, 66);
    for (unsigned host = 1; host <= 25; host++) record(store, signing_in(100 + host), 1, host);
    struct tally tally = tally_of(store, HISTORY_signed_in);
    assert_int_equal(tally.rows, 20);
    assert_string_equal(tally.oldest, "192.0.2.6 >");
    assert_int_equal(tally_of(store, HISTORY_credential_added).rows, 1);
}

static void sign_in_on_day(struct store *store, unsigned day, unsigned host) {
    struct change change = signing_in(100 + day);
    change.extension.spans_days = true;
    record(store, change, day, host);
}

static void daily_sign_ins_share_a_row_for_each_of_the_latest_100_addresses(void **state) {
    struct store *store = store_of(state);
    sign_in_on_day(store, 1, 200);
    for (unsigned day = 2; day <= 110; day++) sign_in_on_day(store, day, day % 99);
    struct tally tally = tally_of(store, HISTORY_signed_in);
    assert_true(tally.rows == 100 && tally.events == 110);
    assert_string_equal(tally.oldest, "192.0.2.200 >");
    sign_in_on_day(store, 111, 201);
    assert_int_equal(tally_of(store, HISTORY_signed_in).rows, 100);
}

static void sign_ins_last_90_days_and_changes_a_year_whatever_the_wall_clock_says(void **state) {
    struct store *store = store_of(state);
    record(store, signing_in(100), 1, 1);
    record(store, change_renaming(ANN, "anna"), 5000, 1);
    pass_days(store, 89);
    assert_int_equal(tally_of(store, HISTORY_signed_in).rows, 1);
    pass_days(store, 1);
    assert_int_equal(stored_rows(store), 1);
    pass_days(store, 274);
    assert_int_equal(tally_of(store, HISTORY_login_changed).rows, 1);
    pass_days(store, 1);
    assert_int_equal(store_has_account_history(store, NULL), 0);
}

static void readers_skip_expired_rows_that_await_their_removal(void **state) {
    struct store *store = store_of(state);
    record(store, signing_in(100), 1, 1);
    assert_int_equal(store_exec(store, "UPDATE meta SET elapsed_ms = elapsed_ms + 90 * 86400000", NULL), 0);
    assert_true(stored_rows(store) == 1 && tally_of(store, HISTORY_signed_in).rows == 0);
}

static void deleting_an_account_removes_only_its_history(void **state) {
    struct store *store = store_of(state);
    record(store, change_credential(CREDENTIAL_APP_PASSWORD, 50, ANN), 1, 1);
    record(store, change_removing(id_of(50), ANN), 1, 1);
    record(store, change_of(CHANGE_GROUP_DELETE, CLASS), 1, 1);
    assert_int_equal(stored_rows(store), 4);
    done(store, change_of(CHANGE_DELETE, ANN));
    assert_int_equal(stored_rows(store), 1);
}

static void a_database_of_schema_22_starts_with_an_empty_history(void **state) {
    struct place *place = *state;
    undo_migrations_after_22(place->store);
    assert_int_equal(store_exec(place->store, "PRAGMA user_version = 22", NULL), 0);
    place_reopen(place);
    record(place->store, signing_in(100), 1, 1);
    assert_int_equal(stored_rows(place->store), 1);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        CHAT_TEST(a_change_without_the_flag_records_nothing),
        CHAT_TEST(repeated_actions_fold_but_the_first_renames_keep_their_values),
        CHAT_TEST(the_addresses_of_one_ipv6_network_displace_nothing),
        CHAT_TEST(each_kind_keeps_its_latest_twenty_rows),
        CHAT_TEST(daily_sign_ins_share_a_row_for_each_of_the_latest_100_addresses),
        CHAT_TEST(sign_ins_last_90_days_and_changes_a_year_whatever_the_wall_clock_says),
        CHAT_TEST(readers_skip_expired_rows_that_await_their_removal),
        CHAT_TEST(deleting_an_account_removes_only_its_history),
        CHAT_TEST(a_database_of_schema_22_starts_with_an_empty_history),
    };
    return cmocka_run_group_tests_name("account_history", tests, NULL, NULL);
}
