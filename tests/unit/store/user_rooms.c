// The limits of user rooms, and the refusals that requests over HTTP cannot provoke.
#include "chat.h"
#include "earlier_schemas.h"
#include "store/internal.h"
#include "user_room_changes.h"

enum { LUNCH = 900, MANY = 1000 };

static enum outcome outcome_of(struct store *store, struct change change, const char *refusal) {
    struct answer answer;
    enum outcome outcome = store_apply(store, &change, &answer, NULL);
    if (outcome == OUTCOME_FULL) assert_non_null(strstr(answer.refusal, refusal));
    return outcome;
}

static enum outcome create(struct store *store, unsigned actor, unsigned number, const char *refusal) {
    char name[16];
    (void)snprintf(name, sizeof name, "room %u", number);
    return outcome_of(store, creating_room(actor, MANY + number, name, false), refusal);
}

static void an_account_creates_a_limited_number_of_rooms_until_one_is_deleted(void **state) {
    struct store *store = store_of(state);
    assert_int_equal(store_begin(store, NULL), 0);
    for (unsigned i = 0; i < CREATED_ROOMS_MAX; i++)
        assert_int_equal(create(store, ANN, i, ""), OUTCOME_DONE);
    assert_int_equal(outcome_of(store, about_member(CHANGE_ROOM_MEMBER_LEAVE, ANN, MANY, ANN), ""),
                     OUTCOME_DONE);
    assert_int_equal(create(store, ANN, CREATED_ROOMS_MAX, "at most 100 rooms"), OUTCOME_FULL);
    assert_int_equal(outcome_of(store, about_member(CHANGE_USER_ROOM_DELETE, 0, MANY, 0), ""), OUTCOME_DONE);
    assert_int_equal(create(store, ANN, CREATED_ROOMS_MAX, ""), OUTCOME_DONE);
    store_rollback(store);
}

static void an_account_joins_a_limited_number_of_rooms(void **state) {
    struct store *store = store_of(state);
    assert_int_equal(store_begin(store, NULL), 0);
    for (unsigned i = 0; i <= JOINED_ROOMS_MAX; i++) {
        assert_int_equal(create(store, 0, i, ""), OUTCOME_DONE);
        assert_int_equal(outcome_of(store, joining_room(MANY + i, ANN), "at most 1000 user rooms"),
                         i < JOINED_ROOMS_MAX ? OUTCOME_DONE : OUTCOME_FULL);
    }
    assert_int_equal(create(store, ANN, JOINED_ROOMS_MAX + 1, "at most 1000 user rooms"), OUTCOME_FULL);
    assert_int_equal(outcome_of(store, about_member(CHANGE_ROOM_MEMBER_REMOVE, 0, MANY, ANN), ""),
                     OUTCOME_DONE);
    assert_int_equal(outcome_of(store, joining_room(MANY + JOINED_ROOMS_MAX, ANN), ""), OUTCOME_DONE);
    store_rollback(store);
}

static void a_room_and_the_database_have_limited_sizes(void **state) {
    static_assert(ROOM_MEMBERS_MAX == 100000 && USER_ROOMS_MAX == 100000, "the statements need these values");
    struct store *store = store_of(state);
    done(store, creating_room(ANN, LUNCH, "lunch", false));
    assert_int_equal(store_begin(store, NULL), 0);
    assert_int_equal(
        store_exec(
            store,
            "UPDATE user_rooms SET members = 100000;"
            "WITH RECURSIVE n (i) AS (SELECT 3 UNION ALL SELECT i + 1 FROM n WHERE i < 100000) "
            "INSERT INTO user_rooms SELECT -i, 0, CAST(format('%016d', i) AS BLOB), i, i, 0, 0, 0, 0, 0, 0 "
            "FROM n",
            NULL),
        0);
    assert_int_equal(outcome_of(store, joining_room(LUNCH, BOB), "at most 100000 members"), OUTCOME_FULL);
    assert_int_equal(create(store, BOB, 0, ""), OUTCOME_DONE);
    assert_int_equal(create(store, BOB, 1, "at most 100000 user rooms"), OUTCOME_FULL);
    store_rollback(store);
}

static void renaming_reserves_a_limited_number_of_names(void **state) {
    struct store *store = store_of(state);
    char name[16];
    done(store, creating_room(ANN, LUNCH, "lunch", false));
    assert_int_equal(store_begin(store, NULL), 0);
    for (unsigned i = 0; i <= FORMER_ROOM_NAMES_MAX; i++) {
        (void)snprintf(name, sizeof name, "name %u", i);
        assert_int_equal(outcome_of(store, renaming_room(LUNCH, name), "at most 20 reserved"),
                         i < FORMER_ROOM_NAMES_MAX ? OUTCOME_DONE : OUTCOME_FULL);
    }
    assert_int_equal(outcome_of(store, renaming_room(LUNCH, "lunch"), ""), OUTCOME_DONE);
    assert_int_equal(outcome_of(store, about_member(CHANGE_USER_ROOM_DELETE, 0, LUNCH, 0), ""), OUTCOME_DONE);
    store_rollback(store);
}

static void an_actor_needs_current_credentials_and_cannot_act_as_another_user(void **state) {
    struct store *store = store_of(state);
    done(store, creating_room(ANN, LUNCH, "lunch", false));
    expect(store, creating_room(ANN, LUNCH, "same uuid", false), OUTCOME_TAKEN);
    expect(store, changing_room(CHANGE_USER_ROOM_ADD, BOB, MANY, ANN, named("for ann")), OUTCOME_FORBIDDEN);
    expect(store, about_member(CHANGE_ROOM_MEMBER_LEAVE, BOB, LUNCH, ANN), OUTCOME_FORBIDDEN);
    expect(store, changing_room(CHANGE_ROOM_NAME_RELEASE, ANN, 0, 0, named("lunch")), OUTCOME_FORBIDDEN);
    expect(store,
           changing_room(CHANGE_ROOM_MEMBER_LEAVE, ANN, LUNCH, ANN,
                         (struct user_room_change){.sets = USER_ROOM_SETS_MUTED}),
           OUTCOME_FORBIDDEN);
    expect(
        store,
        changing_room(CHANGE_ROOM_MEMBER_SET, BOB, LUNCH, BOB, (struct user_room_change){.credential = 77}),
        OUTCOME_CREDENTIAL);
}

static void deleting_a_room_leaves_only_its_reserved_name(void **state) {
    struct store *store = store_of(state);
    const struct room_ref lunch = {.uuid = id_of(LUNCH)};
    int64_t rows;
    struct user_room_change fields = named("lunch");
    (void)strcpy(fields.topic, "Where?");
    done(store, changing_room(CHANGE_USER_ROOM_ADD, 0, LUNCH, 0, fields));
    done(store, joining_room(LUNCH, ANN));
    done(store, about_member(CHANGE_ROOM_MEMBER_REMOVE, 0, LUNCH, BOB));
    post(store, ANN, lunch, "{}");
    done(store, about_member(CHANGE_USER_ROOM_DELETE, 0, LUNCH, 0));
    assert_int_equal(
        store_ask(store,
                  "SELECT (SELECT count(*) FROM user_room_members) + (SELECT count(*) FROM messages) + "
                  "(SELECT count(*) FROM topics) + (SELECT count(*) FROM rooms, room_names WHERE id = room)",
                  &rows, NULL),
        0);
    assert_int_equal(rows, 0);
}

static void the_migration_makes_no_room_temporary_and_the_digest_covers_the_flag(void **state) {
    struct place *place = *state;
    done(place->store, creating_room(ANN, LUNCH, "lunch", false));
    const struct secret_digest before = digest_of(place->store);
    undo_migrations_after_29(place->store);
    assert_int_equal(store_exec(place->store, "PRAGMA user_version = 29", NULL), 0);
    place_reopen(place);
    struct secret_digest after = digest_of(place->store);
    assert_memory_equal(&before, &after, sizeof after);
    expect(place->store, about_member(CHANGE_USER_ROOM_DELETE, ANN, LUNCH, 0), OUTCOME_FORBIDDEN);
    assert_int_equal(store_exec(place->store, "UPDATE user_rooms SET temporary = 1", NULL), 0);
    after = digest_of(place->store);
    assert_memory_not_equal(&before, &after, sizeof after);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        CHAT_TEST(an_account_creates_a_limited_number_of_rooms_until_one_is_deleted),
        CHAT_TEST(an_account_joins_a_limited_number_of_rooms),
        CHAT_TEST(a_room_and_the_database_have_limited_sizes),
        CHAT_TEST(renaming_reserves_a_limited_number_of_names),
        CHAT_TEST(an_actor_needs_current_credentials_and_cannot_act_as_another_user),
        CHAT_TEST(deleting_a_room_leaves_only_its_reserved_name),
        CHAT_TEST(the_migration_makes_no_room_temporary_and_the_digest_covers_the_flag),
    };
    return cmocka_run_group_tests_name("user rooms", tests, NULL, NULL);
}
