// Tests how CREATE, MODIFY and DELETE treat user attributes, and the migration that adds their table.
#include "place.h"
#include "schema_12.h"

#define BOTH "first_name=Nora\nlast_name=van der Veen\n"

static struct change with(struct change change, const char *list) {
    change.attributes = str_of(list);
    if (change.kind == CHANGE_MODIFY) change.sets |= CHANGE_SETS_ATTRIBUTES;
    change.machine = true;
    return change;
}

// Applies the change, and compares both its answer and the stored account.
static void assert_gives(struct store *store, struct change change, const char *name, const char *list) {
    struct answer answer;
    struct account account;
    assert_done(store, &change, &answer);
    assert_int_equal(store_find_uuid(store, &change.uuid, &account, NULL, NULL), 1);
    assert_string_equal(account.name, name);
    assert_string_equal(account.attributes, list);
    assert_string_equal(answer.account.name, name);
    assert_string_equal(answer.account.attributes, list);
}

static struct change creating_nora(void) {
    struct change change = with(change_creating("nora", 1), BOTH);
    change.name[0] = '\0';
    return change;
}

static int64_t count_rows(struct store *store) {
    int64_t count;
    assert_int_equal(store_ask(store, "SELECT count(*) FROM attributes", &count, NULL), 0);
    return count;
}

static void only_a_different_full_name_without_a_part_removes_the_parts(void **state) {
    struct store *store = ((struct place *)*state)->store;
    assert_gives(store, creating_nora(), "Nora van der Veen", BOTH);
    assert_gives(store, change_calling(1, "Nora van der Veen"), "Nora van der Veen", BOTH);
    assert_gives(store, change_renaming(1, "nveen"), "Nora van der Veen", BOTH);
    assert_gives(store, with(change_calling(1, "Nora Smit"), "last_name=Smit\n"), "Nora Smit",
                 "first_name=Nora\nlast_name=Smit\n");
    assert_gives(store, with(change_of(CHANGE_MODIFY, 1), "first_name=\n"), "Nora Smit", "last_name=Smit\n");
    assert_gives(store, change_calling(1, ""), "", "");
    assert_int_equal(count_rows(store), 0);
    assert_gives(store, with(change_of(CHANGE_MODIFY, 1), "first_name=Nora\n"), "Nora", "first_name=Nora\n");
}

static void a_user_cannot_change_their_own_first_name(void **state) {
    struct store *store = ((struct place *)*state)->store;
    struct change own = with(change_of(CHANGE_MODIFY, 1), "first_name=Admin\n");
    own.machine = false;
    own.credential = 1;
    assert_gives(store, creating_nora(), "Nora van der Veen", BOTH);
    assert_refused(store, &own, NULL, OUTCOME_FORBIDDEN);
}

static void a_repeated_request_returns_the_attributes_after_the_account_is_deleted(void **state) {
    struct store *store = ((struct place *)*state)->store;
    struct change create = creating_nora(), delete = change_of(CHANGE_DELETE, 1);
    struct answer answer;
    request(&create, 1, "key", 1);
    assert_done(store, &create, NULL);
    assert_int_equal(count_rows(store), 2);
    assert_done(store, &delete, NULL);
    assert_int_equal(count_rows(store), 0);
    assert_refused(store, &create, &answer, OUTCOME_REPEATED);
    assert_string_equal(answer.account.attributes, BOTH);
}

// Nodes migrate at different revisions, so the result must not depend on whether a change came before the migration.
static void a_database_of_schema_11_is_migrated_to_the_same_state(void **state) {
    struct place *place = *state;
    struct change create = change_creating("nora", 1), rename = change_calling(1, "Nora V");
    request(&rename, 1, "key", 1);
    assert_done(place->store, &create, NULL);
    assert_done(place->store, &rename, NULL);
    assert_int_equal(store_exec(place->store, "UPDATE history SET predates_user_rooms = 1", NULL), 0);
    struct secret_digest before = digest_of(place->store);
    undo_migrations_after_12(place->store);
    assert_int_equal(
        store_exec(
            place->store,
            "DROP TABLE attributes; ALTER TABLE requests DROP COLUMN attributes; PRAGMA user_version = 11",
            NULL),
        0);
    place_reopen(place);
    struct secret_digest after = digest_of(place->store);
    assert_memory_equal(&after, &before, sizeof after);
    assert_refused(place->store, &rename, NULL, OUTCOME_REPEATED);
    assert_gives(place->store, with(change_of(CHANGE_MODIFY, 1), BOTH), "Nora V", BOTH);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        STORY(only_a_different_full_name_without_a_part_removes_the_parts),
        STORY(a_user_cannot_change_their_own_first_name),
        STORY(a_repeated_request_returns_the_attributes_after_the_account_is_deleted),
        STORY(a_database_of_schema_11_is_migrated_to_the_same_state),
    };
    return cmocka_run_group_tests_name("attributes", tests, NULL, NULL);
}
