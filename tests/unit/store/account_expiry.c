// The rules for expiry dates that only a race between two requests can reach, and the migration.
#include "store/directory/account_expiry.h"

#include "chat.h"
#include "signin_changes.h"

static struct change dated(struct change change, int64_t expires_ms) {
    change.extension.sets_expiry = true;
    change.extension.expires_ms = expires_ms;
    return change;
}

static void set_date(struct store *store, int64_t expires_ms) {
    done(store, dated(from_machine(change_of(CHANGE_MODIFY, ANN)), expires_ms));
}

static struct change expiring(int64_t expires_ms) {
    struct change change = disabling(ANN, true);
    change.extension = (struct change_extension){.expired = true, .expires_ms = expires_ms};
    return change;
}

static int count_due(struct store *store, int64_t until_ms) {
    return store_expiring_accounts(store, until_ms, &(struct expiring_account){0}, 1, NULL);
}

static void an_expiry_applies_once_and_only_to_the_date_that_it_names(void **state) {
    struct store *store = store_of(state);
    expect(store, expiring(1000), OUTCOME_VERSION);
    set_date(store, 2000);
    expect(store, expiring(1000), OUTCOME_VERSION);
    assert_true(count_due(store, 1999) == 0 && count_due(store, 2000) == 1);
    done(store, expiring(2000));
    expect(store, expiring(2000), OUTCOME_VERSION);
    assert_int_equal(count_due(store, 2000), 0);
}

static void a_date_needs_an_admin_whose_token_has_not_expired_by_the_time_of_the_change(void **state) {
    struct store *store = store_of(state);
    struct change token = dated(change_of(CHANGE_TOKEN_ADD, 700), 5000);
    struct change change = dated(change_of(CHANGE_MODIFY, ANN), 9000);
    done(store, token);
    expect(store, change, OUTCOME_FORBIDDEN);
    change.admin = token.uuid;
    change.at_ms = 5000;
    expect(store, change, OUTCOME_CREDENTIAL);
    change.at_ms = 4999;
    done(store, change);
}

static void a_database_of_schema_23_has_no_dates(void **state) {
    struct place *place = *state;
    undo_migrations_after_23(place->store);
    assert_int_equal(store_exec(place->store, "PRAGMA user_version = 23", NULL), 0);
    place_reopen(place);
    assert_int_equal(count_due(place->store, INT64_MAX), 0);
    set_date(place->store, 1000);
    assert_int_equal(count_due(place->store, INT64_MAX), 1);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        CHAT_TEST(an_expiry_applies_once_and_only_to_the_date_that_it_names),
        CHAT_TEST(a_date_needs_an_admin_whose_token_has_not_expired_by_the_time_of_the_change),
        CHAT_TEST(a_database_of_schema_23_has_no_dates),
    };
    return cmocka_run_group_tests_name("account_expiry", tests, NULL, NULL);
}
