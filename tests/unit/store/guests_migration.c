// The migration to schema 39, which adds guests.
#include "store/directory/guests.h"

#include "chat.h"
#include "signin_changes.h"

static bool is_everybody(struct store *store, unsigned number) {
    const struct uuid uuid = id_of(number);
    struct account account;
    assert_int_equal(store_find_uuid(store, &uuid, &account, NULL, NULL), 1);
    return account_is_everybody(&account);
}

static void every_account_of_schema_38_is_a_full_user_and_can_become_a_guest(void **state) {
    struct place *place = *state;
    struct change conversion = from_machine(change_of(CHANGE_MODIFY, ANN));
    conversion.extension.sets_guest = conversion.extension.guest = true;
    undo_migrations_after_38(place->store);
    assert_int_equal(store_exec(place->store, "PRAGMA user_version = 38", NULL), 0);
    place_reopen(place);
    assert_int_equal(store_prepare_all(place->store, NULL), 0);
    assert_true(is_everybody(place->store, ANN) && store_has_enabled_guests(place->store, NULL) == 0);
    done(place->store, conversion);
    place_reopen(place);
    assert_true(!is_everybody(place->store, ANN) && is_everybody(place->store, BOB));
    assert_int_equal(store_has_enabled_guests(place->store, NULL), 1);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        CHAT_TEST(every_account_of_schema_38_is_a_full_user_and_can_become_a_guest),
    };
    return cmocka_run_group_tests_name("guests_migration", tests, NULL, NULL);
}
