// The database repeats the checks of the routes, because the node that accepted a request may have been behind.
#include "signin_fixture.h"

static void an_application_acts_as_a_user_but_never_as_an_admin(void **state) {
    struct store *store = store_of(state);
    expect(store, app_acting_as(CHANGE_APP_ADD, CHAT, 0, ROOT), FORBIDDEN);
    expect(store, app_acting_as(CHANGE_APP_MODIFY, WIKI, 0, ROOT), FORBIDDEN);
    expect(store, app_acting_as(CHANGE_APP_MODIFY, WIKI, 0, BOB), DONE);
    expect(store, grant(GRANT, LAPTOP, 0), CREDENTIAL);
}

static void a_code_stays_used_for_as_long_as_its_grant_exists(void **state) {
    struct store *store = store_of(state);
    expect(store, grant(GRANT, LAPTOP, 0), DONE);
    wait_ms(store, SINGLE_USE_MS);
    expect(store, grant(GRANT, LAPTOP, SCOPE_OFFLINE), TAKEN);
}

static void a_change_without_an_author_cannot_rename_an_admin(void **state) {
    expect(store_of(state), change_renaming(ROOT, "chief"), FORBIDDEN);
}

static void an_old_password_or_a_disabled_user_changes_no_credentials(void **state) {
    struct store *store = store_of(state);
    struct change removal = own(store, change_removing(id_of(40), ANN), ANN);
    expect(store, change_credential(CREDENTIAL_PASSKEY, 40, ANN), DONE);
    expect(store, own(store, change_securing(ANN, "$new"), ANN), DONE);
    expect(store, change_credential(CREDENTIAL_PASSKEY, 50, ANN), CREDENTIAL);
    expect(store, removal, CREDENTIAL);
    expect(store, disabling(BOB), DONE);
    expect(store, change_credential(CREDENTIAL_PASSKEY, 50, BOB), CREDENTIAL);
}

static void a_verification_link_must_be_mailed_to_the_address_of_its_user(void **state) {
    struct store *store = store_of(state);
    expect(store, own(store, link_for(ANN, SESSION_VERIFY, "ann@example.org"), ANN), FORBIDDEN);
    expect(store, addressing(ANN, "ann@example.org", false), DONE);
    expect(store, own(store, link_for(ANN, SESSION_VERIFY, NULL), ANN), FORBIDDEN);
}

static void a_mailed_reset_link_sets_only_the_password_of_its_own_user(void **state) {
    struct store *store = store_of(state);
    expect(store, addressing(ANN, "ann@example.org", true), DONE);
    expect(store, link_for(ANN, SESSION_LINK, "ann@example.org"), DONE);
    expect(store, through_link(store, change_securing(BOB, "$new")), FORBIDDEN);
    expect(store, through_link(store, addressing(ANN, "eve@example.org", false)), FORBIDDEN);
    expect(store, through_link(store, change_securing(ANN, "$new")), DONE);
}

// A cluster omits the `strict` flag while a node joins, so these changes do not delete the link.
static void a_link_stops_working_when_its_admin_is_dismissed_disabled_or_deleted(void **state) {
    struct store *store = store_of(state);
    struct change link = from_machine(link_for(ANN, SESSION_LINK, NULL));
    const struct change ends[] = {setting_admin(ROOT, false), disabling(ROOT),
                                  from_machine(change_of(CHANGE_DELETE, ROOT))};
    struct stored_session found;
    struct account owner;
    uuid_format(&ends[0].uuid, link.label);
    expect(store, link, DONE);
    expect(store, setting_admin(BOB, true), DONE);
    for (size_t i = 0; i < sizeof ends / sizeof *ends; i++) {
        assert_int_equal(store_find_session(store, &link.token, &found, &owner, NULL), 1);
        assert_int_equal(store_begin(store, NULL), 0);
        assert_int_equal(store_apply(store, &ends[i], &last_answer, NULL), OUTCOME_DONE);
        assert_int_equal(store_find_session(store, &link.token, &found, &owner, NULL), 0);
        store_rollback(store);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        TEST(an_application_acts_as_a_user_but_never_as_an_admin),
        TEST(a_code_stays_used_for_as_long_as_its_grant_exists),
        TEST(a_change_without_an_author_cannot_rename_an_admin),
        TEST(an_old_password_or_a_disabled_user_changes_no_credentials),
        TEST(a_verification_link_must_be_mailed_to_the_address_of_its_user),
        TEST(a_mailed_reset_link_sets_only_the_password_of_its_own_user),
        TEST(a_link_stops_working_when_its_admin_is_dismissed_disabled_or_deleted),
    };
    return secret_init(NULL) != 0 || cmocka_run_group_tests(tests, NULL, NULL);
}
