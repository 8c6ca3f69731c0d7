// The search for users ignores the width of characters, also after a migration.
#include "place.h"
#include "schema_12.h"

static bool accept_account(const struct account *account, void *context) {
    (void)account, (void)context;
    return true;
}

static int count_found(struct store *store, const char *query) {
    return store_search_with_email(store, str_of(query), 0, 100, accept_account, NULL, NULL);
}

static void add_user(struct store *store, unsigned number, const char *login, const char *name) {
    struct change create = change_creating(login, number), rename = change_calling(number, name);
    assert_done(store, &create, NULL);
    assert_done(store, &rename, NULL);
}

static void a_migration_renews_the_words_of_indexed_accounts(void **state) {
    struct place *place = *state;
    int64_t indexed;
    add_user(place->store, 1, "taro", "ﾔﾏﾀﾞ　Ｔ－Ｒｅｘ");
    add_user(place->store, 2, "hana", "ヤマダ");
    grow_old(place->store);
    add_user(place->store, 3, "ﾔﾏﾀﾞ", "Too new for the index");
    const char *sql = "INSERT OR REPLACE INTO found (rowid, words) VALUES (1, 'taro ﾔﾏﾀﾞ ｔ－ｒｅｘ ')";
    assert_int_equal(store_exec(place->store, sql, NULL), 0);
    assert_int_equal(count_found(place->store, "ヤマダ"), 2);

    undo_migrations_after_12(place->store);
    assert_int_equal(store_exec(place->store, "PRAGMA user_version = 12", NULL), 0);
    place_reopen(place);
    assert_int_equal(count_found(place->store, "ヤマダ"), 3);
    assert_int_equal(count_found(place->store, "ﾔﾏﾀﾞ"), 3);
    assert_int_equal(count_found(place->store, "rex ＴＡ"), 1);
    assert_int_equal(store_ask(place->store, "SELECT count(*) FROM found_docsize", &indexed, NULL), 0);
    assert_int_equal(indexed, 2);
}

static void both_apostrophes_match_also_in_the_index_of_schema_17(void **state) {
    struct place *place = *state;
    add_user(place->store, 1, "sean", "O’Brien");
    add_user(place->store, 2, "orla", "O'Brien");
    grow_old(place->store);
    const char *sql =
        "INSERT OR REPLACE INTO found (rowid, words) VALUES (1, 'sean o’brien '); PRAGMA user_version = 17";
    assert_int_equal(store_exec(place->store, sql, NULL), 0);
    assert_int_equal(count_found(place->store, "o'b"), 1);
    undo_migrations_after_18(place->store);
    place_reopen(place);
    assert_int_equal(count_found(place->store, "o'b"), 2);
    assert_int_equal(count_found(place->store, "o’b"), 2);
}

static bool accept_key(uint64_t key, void *count) {
    (void)key;
    ++*(int *)count;
    return true;
}

static int count_keys(struct store *store, const char *prefix) {
    int count = 0;
    assert_int_equal(store_keys_by_name(store, str_of(prefix), 0, accept_key, &count, NULL), 1);
    return count;
}

static void a_migration_indexes_a_last_name_outside_the_full_name(void **state) {
    struct place *place = *state;
    struct change create = change_creating("nora", 1);
    create.attributes = STR("last_name=van der Veen\n");
    assert_true(str_copy(STR("Nora"), create.name, sizeof create.name));
    assert_done(place->store, &create, NULL);
    grow_old(place->store);
    const char *sql =
        "INSERT OR REPLACE INTO found (rowid, words) VALUES (1, 'nora '); PRAGMA user_version = 31";
    assert_int_equal(store_exec(place->store, sql, NULL), 0);
    assert_int_equal(count_keys(place->store, "van der V"), 0);
    undo_migrations_after_31(place->store);
    place_reopen(place);
    assert_int_equal(count_keys(place->store, "van der V"), 1);
    assert_int_equal(count_found(place->store, "veen"), 0);
    assert_int_equal(count_found(place->store, "nora"), 1);
}

static void a_migration_indexes_compatibility_characters_only_for_ldap(void **state) {
    struct place *place = *state;
    struct change by_name = change_creating("ann", 1), by_attribute = change_creating("bob", 2),
                  by_login = change_creating("\u0133s", 3);
    assert_true(str_copy(STR("So\ufb01e"), by_name.name, sizeof by_name.name));
    by_attribute.attributes = STR("last_name=Louis \u216b\n");
    assert_done(place->store, &by_name, NULL);
    assert_done(place->store, &by_attribute, NULL);
    assert_done(place->store, &by_login, NULL);
    assert_int_equal(count_keys(place->store, "xii") + count_keys(place->store, "ijs"), 2);
    grow_old(place->store);
    const char *sql = "INSERT OR REPLACE INTO found (rowid, words) VALUES (1, 'a '), (2, 'b '), (3, 'c '); "
                      "PRAGMA user_version = 36";
    assert_int_equal(store_exec(place->store, sql, NULL), 0);
    undo_migrations_after_36(place->store);
    place_reopen(place);
    const char *const prefixes[] = {"sofi", "so\ufb01", "louis xii", "ijs", "\u0133"};
    for (size_t i = 0; i < sizeof prefixes / sizeof *prefixes; i++)
        assert_int_equal(count_keys(place->store, prefixes[i]), 1);
    assert_int_equal(count_found(place->store, "ijs"), 0);
    assert_int_equal(count_found(place->store, "\u0133s"), 1);
}

// The keys of 1,200 accounts do not fit into one list of outdated accounts.
static void one_transaction_renames_and_deletes_many_indexed_accounts(void **state) {
    struct store *store = ((struct place *)*state)->store;
    struct answer answer;
    char login[16];
    for (int step = 0; step < 2; step++) {
        assert_int_equal(store_begin(store, NULL), 0);
        for (unsigned number = 1200; number > 0; number--) {
            (void)snprintf(login, sizeof login, "%s%u", step == 0 ? "old" : "new", number);
            struct change change =
                step == 0 ? change_creating(login, number) : change_renaming(number, login);
            struct change deletion = change_of(CHANGE_DELETE, number);
            assert_int_equal(store_apply(store, &change, &answer, NULL), OUTCOME_DONE);
            if (step == 1 && number % 3 == 0)
                assert_int_equal(store_apply(store, &deletion, &answer, NULL), OUTCOME_DONE);
        }
        assert_int_equal(store_commit(store, NULL), 0);
        if (step == 0) grow_old(store);
    }
    assert_int_equal(count_keys(store, "old"), 0);
    assert_int_equal(count_keys(store, "new"), 800);
}

static void a_full_width_query_finds_an_email_address(void **state) {
    struct place *place = *state;
    struct change change = change_of(CHANGE_MODIFY, 1);
    change.sets = CHANGE_SETS_EMAIL;
    assert_int_equal(email_parse(STR("office@example.org"), &change.email, NULL), 0);
    add_user(place->store, 1, "taro", "Taro");
    assert_done(place->store, &change, NULL);
    assert_int_equal(count_found(place->store, "Ｏｆｆｉｃｅ＠"), 1);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        STORY(a_migration_renews_the_words_of_indexed_accounts),
        STORY(both_apostrophes_match_also_in_the_index_of_schema_17),
        STORY(a_migration_indexes_a_last_name_outside_the_full_name),
        STORY(a_migration_indexes_compatibility_characters_only_for_ldap),
        STORY(one_transaction_renames_and_deletes_many_indexed_accounts),
        STORY(a_full_width_query_finds_an_email_address),
    };
    return cmocka_run_group_tests_name("account_search", tests, NULL, NULL);
}
