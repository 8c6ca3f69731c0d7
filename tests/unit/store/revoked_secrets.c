// A revoked secret never returns (store/signin/revoked_secrets.h).
#include "secret_changes.h"

#include "earlier_schemas.h"
#include "step_fault.h"

enum { FIRST = 100, SECOND = 110, THIRD = 120, LEVEL_BEFORE = 29 };

static void assert_revoked(struct store *store, struct change change) {
    assert_int_equal(write_at_level(store, change, BATCH_LEVEL), OUTCOME_FORBIDDEN);
    assert_string_equal(last_answer.refusal, SECRET_IS_REVOKED);
}

static void nothing_can_get_the_secret_of_a_deleted_object(void **state) {
    struct store *store = store_of(state);
    write_done(store, giving(HOLDER_APP, THIRD, THIRD));
    for (enum holder holder = 0; holder < HOLDER_COUNT; holder++) {
        write_done(store, giving(holder, FIRST, holder));
        write_done(store, deleting(holder, FIRST, false));
        for (enum holder next = 0; next < HOLDER_COUNT; next++)
            assert_revoked(store, giving(next, SECOND, holder));
        assert_revoked(store, replacing_secret(THIRD, holder));
        assert_int_equal(count_holders(store, holder), 0);
    }
    assert_int_equal(is_revoked(store, THIRD), 0);
}

static void only_a_different_client_secret_revokes_the_current_one(void **state) {
    struct store *store = store_of(state);
    write_done(store, giving(HOLDER_APP, FIRST, 1));
    write_done(store, replacing_secret(FIRST, 1));
    assert_int_equal(is_revoked(store, 1), 0);
    write_done(store, replacing_secret(FIRST, 2));
    assert_revoked(store, replacing_secret(FIRST, 1));
}

static void a_change_that_keeps_its_secret_or_has_an_earlier_level_revokes_nothing(void **state) {
    struct store *store = store_of(state);
    for (enum holder holder = 0; holder < HOLDER_COUNT; holder++) {
        write_done(store, giving(holder, FIRST, holder));
        write_done(store, deleting(holder, FIRST, true));
        write_done(store, giving(holder, SECOND, holder));
        assert_int_equal(write_at_level(store, deleting(holder, SECOND, false), LEVEL_BEFORE), OUTCOME_DONE);
        assert_int_equal(is_revoked(store, holder), 0);
    }
}

static int is_retired(struct store *store, unsigned secret) {
    const struct secret_digest digest = secret_number(secret);
    return store_retired_secret(store, STR("app100"), &digest, NULL);
}

static void only_an_earlier_level_forgets_the_oldest_secret_of_linux_hosts(void **state) {
    struct store *store = store_of(state);
    struct change app = change_app(CHANGE_APP_ADD, FIRST, APP_UNIX, 0);
    app.token = secret_number(0);
    write_done(store, app);
    const struct change unflagged = replacing_secret(FIRST, 1);
    assert_int_equal(apply_to(store, &unflagged, NULL), OUTCOME_DONE);
    assert_int_equal(is_retired(store, 0), 0);
    write_done(store, replacing_secret(FIRST, 2));
    const char *fill = "WITH n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 998) "
                       "INSERT INTO retired_secrets SELECT 1000000 + i, 'other', randomblob(32) FROM n";
    assert_int_equal(store_exec(store, fill, NULL), 0);
    assert_int_equal(write_at_level(store, replacing_secret(FIRST, 3), LEVEL_BEFORE), OUTCOME_DONE);
    write_done(store, replacing_secret(FIRST, 4));
    assert_int_equal(is_retired(store, 1), 1);
    assert_int_equal(write_at_level(store, replacing_secret(FIRST, 5), LEVEL_BEFORE), OUTCOME_DONE);
    assert_true(!is_retired(store, 1) && !is_retired(store, 2) && is_retired(store, 3));
}

static void a_database_of_schema_34_gains_the_table_and_the_digest_covers_it(void **state) {
    struct place *place = *state;
    write_done(place->store, giving(HOLDER_TOKEN, FIRST, 1));
    const struct secret_digest before = digest_of(place->store);
    undo_migrations_after_34(place->store);
    assert_int_equal(store_exec(place->store, "PRAGMA user_version = 34", NULL), 0);
    place_reopen(place);
    struct secret_digest after = digest_of(place->store);
    assert_memory_equal(&before, &after, sizeof after);
    write_done(place->store, (struct change){.kind = CHANGE_SECRET_REVOKE, .token = secret_number(2)});
    after = digest_of(place->store);
    assert_memory_not_equal(&before, &after, sizeof after);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        TEST(nothing_can_get_the_secret_of_a_deleted_object),
        TEST(only_a_different_client_secret_revokes_the_current_one),
        TEST(a_change_that_keeps_its_secret_or_has_an_earlier_level_revokes_nothing),
        TEST(only_an_earlier_level_forgets_the_oldest_secret_of_linux_hosts),
        TEST(a_database_of_schema_34_gains_the_table_and_the_digest_covers_it),
    };
    return cmocka_run_group_tests_name("revoked_secrets", tests, NULL, NULL);
}
