// The record of former logins and deleted accounts, with and without an application.
#include "earlier_schemas.h"
#include "signin_fixture.h"
#include "store/internal.h"

static struct change remembered(struct change change) {
    change.extension.remembers_login = true;
    return from_machine(change);
}

static struct change releasing(const char *login) {
    struct change change = from_machine(change_creating(login, 0));
    return (struct change){.kind = CHANGE_LOGIN_RELEASE, .machine = true, .login = change.login};
}

static struct store *without_application(void **state) {
    expect(store_of(state), from_machine(change_of(CHANGE_APP_DELETE, WIKI)), DONE);
    return store_of(state);
}

// Returns "free", "recorded" or "reserved".
static const char *state_of(struct store *store, const char *login) {
    struct former_login former;
    int found = store_former_login(store, login, &former, NULL);
    assert_true(found >= 0);
    return found == 0 ? "free" : former.reserved ? "reserved" : "recorded";
}

// Returns what must be released before an import accepts the account's UUID, or an empty text.
static const char *to_release(struct store *store, unsigned account) {
    static char release[LOGIN_MAX_BYTES + 1];
    const struct uuid uuid = id_of(account);
    int found = store_deleted_account(store, &uuid, release, NULL);
    assert_true(found >= 0);
    return found == 1 ? release : "";
}

static void a_change_without_the_flag_records_nothing_without_an_application(void **state) {
    struct store *store = without_application(state);
    expect(store, from_machine(change_renaming(BOB, "robert")), DONE);
    expect(store, from_machine(change_of(CHANGE_DELETE, BOB)), DONE);
    assert_string_equal(state_of(store, "bob"), "free");
    assert_string_equal(state_of(store, "robert"), "free");
    assert_string_equal(to_release(store, BOB), "");
}

static void the_next_account_clears_a_recorded_login_but_not_the_uuid(void **state) {
    struct store *store = without_application(state);
    char uuid[UUID_TEXT_SIZE];
    expect(store, remembered(change_renaming(BOB, "robert")), DONE);
    assert_string_equal(to_release(store, BOB), "");
    expect(store, remembered(change_of(CHANGE_DELETE, BOB)), DONE);
    assert_string_equal(state_of(store, "bob"), "recorded");
    assert_string_equal(to_release(store, BOB), "robert");
    expect(store, change_creating("robert", 4), DONE);
    expect(store, from_machine(change_renaming(ANN, "Bob")), DONE);
    assert_string_equal(state_of(store, "bob"), "free");
    assert_string_equal(state_of(store, "robert"), "free");
    const struct uuid deleted = id_of(BOB);
    uuid_format(&deleted, uuid);
    assert_string_equal(to_release(store, BOB), uuid);
    struct change anonymous = releasing(uuid);
    anonymous.machine = false;
    expect(store, anonymous, FORBIDDEN);
    expect(store, releasing(uuid), DONE);
    expect(store, releasing(uuid), ABSENT);
    assert_string_equal(to_release(store, BOB), "");
}

static void a_rename_by_the_user_keeps_the_record_of_another_account(void **state) {
    struct store *store = without_application(state);
    expect(store, remembered(change_renaming(BOB, "robert")), DONE);
    expect(store, own(store, change_renaming(BOB, "bob"), BOB), DONE);
    assert_string_equal(state_of(store, "bob"), "free");
    expect(store, remembered(change_of(CHANGE_DELETE, BOB)), DONE);
    expect(store, own(store, change_renaming(ANN, "bob"), ANN), DONE);
    assert_string_equal(state_of(store, "bob"), "recorded");
    expect(store, own(store, remembered(change_renaming(ANN, "anna")), ANN), DONE);
    expect(store, own(store, remembered(change_renaming(ANN, "bob")), ANN), DONE);
    assert_string_equal(to_release(store, BOB), "bob");
}

static void only_the_last_login_releases_the_uuid(void **state) {
    struct store *store = store_of(state);
    expect(store, remembered(change_renaming(BOB, "bobby")), DONE);
    expect(store, remembered(change_renaming(BOB, "robert")), DONE);
    expect(store, remembered(change_of(CHANGE_DELETE, BOB)), DONE);
    expect(store, releasing("bob"), DONE);
    assert_string_equal(to_release(store, BOB), "robert");
    expect(store, releasing("robert"), DONE);
    assert_string_equal(to_release(store, BOB), "");
    assert_string_equal(state_of(store, "bobby"), "reserved");
}

static void an_account_that_returns_is_no_longer_deleted(void **state) {
    struct store *store = store_of(state);
    struct change moved = from_machine(change_creating("robert", BOB));
    moved.moved = true;
    expect(store, remembered(change_of(CHANGE_DELETE, BOB)), DONE);
    expect(store, moved, DONE);
    assert_string_equal(to_release(store, BOB), "");
}

static void an_erasure_keeps_only_reserved_logins_and_the_uuid(void **state) {
    expect(store_of(state), remembered(change_renaming(BOB, "bobby")), DONE);
    struct store *store = without_application(state);
    expect(store, remembered(change_renaming(BOB, "robert")), DONE);
    expect(store, remembered(change_of(CHANGE_USER_ERASE, BOB)), DONE);
    assert_string_equal(state_of(store, "bob"), "reserved");
    assert_string_equal(state_of(store, "bobby"), "free");
    assert_string_equal(state_of(store, "robert"), "free");
    assert_int_equal(strlen(to_release(store, BOB)), UUID_TEXT_SIZE - 1);
}

static void renames_are_recorded_up_to_a_limit_and_the_deletion_always(void **state) {
    struct store *store = without_application(state);
    char login[16];
    for (unsigned i = 1; i <= 21; i++) {
        (void)snprintf(login, sizeof login, "bob%u", i);
        expect(store, remembered(change_renaming(BOB, login)), DONE);
    }
    expect(store, remembered(change_of(CHANGE_DELETE, BOB)), DONE);
    assert_string_equal(state_of(store, "bob"), "recorded");
    assert_string_equal(state_of(store, "bob19"), "recorded");
    assert_string_equal(state_of(store, "bob20"), "free");
    assert_string_equal(state_of(store, "bob21"), "recorded");
}

static void a_reservation_from_before_the_migration_shows_a_deleted_account(void **state) {
    struct place *place = *state;
    expect(place->store, from_machine(change_renaming(ANN, "anna")), DONE);
    expect(place->store, from_machine(change_of(CHANGE_DELETE, BOB)), DONE);
    const struct secret_digest before = digest_of(place->store);
    undo_migrations_after_30(place->store);
    assert_int_equal(store_exec(place->store, "PRAGMA user_version = 30", NULL), 0);
    place_reopen(place);
    const struct secret_digest after = digest_of(place->store);
    assert_memory_equal(&before, &after, sizeof after);
    assert_string_equal(state_of(place->store, "bob"), "reserved");
    assert_string_equal(to_release(place->store, ANN), "");
    assert_string_equal(to_release(place->store, BOB), "bob");
    expect(place->store, releasing("bob"), DONE);
    assert_string_equal(to_release(place->store, BOB), "");
}

int main(void) {
    const struct CMUnitTest tests[] = {
        TEST(a_change_without_the_flag_records_nothing_without_an_application),
        TEST(the_next_account_clears_a_recorded_login_but_not_the_uuid),
        TEST(a_rename_by_the_user_keeps_the_record_of_another_account),
        TEST(only_the_last_login_releases_the_uuid),
        TEST(an_account_that_returns_is_no_longer_deleted),
        TEST(an_erasure_keeps_only_reserved_logins_and_the_uuid),
        TEST(renames_are_recorded_up_to_a_limit_and_the_deletion_always),
        TEST(a_reservation_from_before_the_migration_shows_a_deleted_account),
    };
    return cmocka_run_group_tests_name("former logins", tests, NULL, NULL);
}
