// The numbering of Unix accounts at its limits, and the changes that only apply can refuse.
#include "place.h"

#include "store/directory/unix_entries.h"
#include "store/journal.h"

static struct store *store_of(void **state) {
    return ((struct place *)*state)->store;
}

// Creates an account and gives it an automatic number. Returns that number, or 0 after the expected refusal.
static uint32_t add(struct store *store, const char *login, bool by_machine, enum outcome expected) {
    struct change create = change_creating(login, (unsigned)login[0]);
    struct change change = {.kind = CHANGE_UNIX_ADD, .member = create.uuid, .machine = by_machine};
    struct unix_entry entry = {.fields = {.name = {login[0]}, .home = {'/', login[0]}}};
    struct buf value = {0};
    assert_int_equal(apply_to(store, &create, NULL), OUTCOME_DONE);
    assert_int_equal(unix_fields_encode(&entry.fields, &value), 0);
    change.value = buf_str(&value);
    assert_int_equal(apply_to(store, &change, NULL), expected);
    buf_free(&value);
    assert_int_equal(store_unix_of(store, &create.uuid, &entry, NULL), expected == OUTCOME_DONE);
    return entry.fields.number;
}

static void numbers_start_after_a_migration_and_end_at_59999(void **state) {
    undo_migrations_after_20(store_of(state));
    assert_int_equal(store_exec(store_of(state), "PRAGMA user_version = 20", NULL), 0);
    place_reopen(*state);
    struct store *store = store_of(state);
    assert_int_equal(add(store, "ann", false, OUTCOME_FORBIDDEN), 0);
    assert_int_equal(add(store, "bob", true, OUTCOME_DONE), UNIX_NUMBER_FIRST);
    assert_int_equal(store_exec(store, "UPDATE unix_numbering SET next = 59999", NULL), 0);
    assert_int_equal(add(store, "carl", true, OUTCOME_DONE), UNIX_NUMBER_LAST);
    assert_int_equal(add(store, "dora", true, OUTCOME_FULL), 0);
}

static void recover(struct store *store) {
    assert_int_equal(store_begin(store, NULL), 0);
    assert_int_equal(store_epoch_begin(store, 1, NULL), 0);
    assert_int_equal(store_commit(store, NULL), 0);
}

static void a_series_of_recoveries_skips_at_most_three_thousand_numbers(void **state) {
    struct store *store = store_of(state);
    for (int i = 0; i < 5; i++) recover(store);
    assert_int_equal(add(store, "ann", true, OUTCOME_DONE), 23000);
    recover(store);
    assert_int_equal(add(store, "bob", true, OUTCOME_DONE), 24001);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        STORY(numbers_start_after_a_migration_and_end_at_59999),
        STORY(a_series_of_recoveries_skips_at_most_three_thousand_numbers),
    };
    return cmocka_run_group_tests_name("Unix entries", tests, NULL, NULL);
}
