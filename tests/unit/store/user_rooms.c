// The limits of user rooms, and the refusals that requests over HTTP cannot provoke.
#include "chat.h"
#include "earlier_levels.h"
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
            "INSERT INTO user_rooms SELECT -i, 0, CAST(format('%016d', i) AS BLOB), i, i, 0, 0, 0, 0, 0, 0, "
            "0 FROM n",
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

// Applies the change as a batch of this level would carry it, and returns the kind that the room then has.
static enum room_kind kind_after(struct store *store, struct change change, enum room_kind kind,
                                 uint8_t level) {
    struct buf bytes = {0};
    struct user_room room;
    change.extension.room_kind = kind;
    choose_rules_of_level(&change, level);
    assert_true(change_extension_level(&change.extension) <= level);
    assert_true(change_encode(&change, &bytes) == 0 && change_decode(buf_str(&bytes), &change) == 0);
    done(store, change);
    buf_free(&bytes);
    assert_int_equal(store_user_room(store, &change.uuid, &room, NULL), 1);
    return room.kind;
}

static void a_room_stores_its_kind_from_level_32_on_and_no_migration_gives_it_one(void **state) {
    struct place *place = *state;
    assert_int_equal(
        kind_after(place->store, creating_room(ANN, LUNCH, "room-111111", true), ROOM_KIND_CONVERSATION, 31),
        ROOM_KIND_UNKNOWN);
    assert_int_equal(kind_after(place->store, renaming_room(LUNCH, "room-222222"), ROOM_KIND_NAMED, 31),
                     ROOM_KIND_UNKNOWN);
    const struct secret_digest before = digest_of(place->store);
    undo_migrations_after_36(place->store);
    assert_int_equal(store_exec(place->store, "PRAGMA user_version = 36", NULL), 0);
    place_reopen(place);
    const struct secret_digest after = digest_of(place->store);
    assert_memory_equal(&before, &after, sizeof after);
    assert_int_equal(kind_after(place->store, renaming_room(LUNCH, "lunch"), ROOM_KIND_NAMED, 32),
                     ROOM_KIND_NAMED);
    assert_int_equal(
        kind_after(place->store, creating_room(ANN, MANY, "room-333333", true), ROOM_KIND_CONVERSATION, 32),
        ROOM_KIND_CONVERSATION);
    assert_int_equal(kind_after(place->store, renaming_room(MANY, "plans"), ROOM_KIND_NAMED, 31),
                     ROOM_KIND_UNKNOWN);
}

static void a_change_with_an_invalid_kind_of_room_is_not_decoded(void **state) {
    struct change change = with_kind(creating_room(ANN, LUNCH, "lunch", true), ROOM_KIND_NAMED);
    struct buf bytes = {0};
    (void)state;
    assert_int_equal(change_encode(&change, &bytes), 0);
    for (char kind = 0; kind <= 3; kind++) {
        bytes.data[bytes.len - 1] = kind;
        assert_int_equal(change_decode(buf_str(&bytes), &change), kind == 1 || kind == 2 ? 0 : -1);
    }
    buf_free(&bytes);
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
        CHAT_TEST(a_room_stores_its_kind_from_level_32_on_and_no_migration_gives_it_one),
        cmocka_unit_test(a_change_with_an_invalid_kind_of_room_is_not_decoded),
    };
    return cmocka_run_group_tests_name("user rooms", tests, NULL, NULL);
}
