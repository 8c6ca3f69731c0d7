// The limits and the migration of the user rooms that groups name, and what requests over HTTP cannot provoke.
#include "chat.h"
#include "earlier_schemas.h"
#include "user_room_changes.h"

enum { STAFF = 800, LUNCH = 900, NEWS, HIDDEN, OLD, ABSENT };

static int64_t ask(struct store *store, const char *sql) {
    int64_t number;
    assert_int_equal(store_ask(store, sql, &number, NULL), 0);
    return number;
}

static bool is_member(struct store *store, unsigned room, unsigned account) {
    const struct uuid room_id = id_of(room), account_id = id_of(account);
    struct room_member member;
    assert_int_equal(store_room_member(store, &room_id, &account_id, &member, NULL), 0);
    return member.joined != 0;
}

static struct store *with_staff_and_rooms(void **state) {
    struct store *store = store_of(state);
    add_group(store, STAFF, "staff of the test");
    done(store, joining(group_room(STAFF), ANN));
    done(store, joining(group_room(STAFF), BOB));
    done(store, creating_room(0, LUNCH, "lunch", false));
    done(store, creating_room(0, NEWS, "news", false));
    return store;
}

static void a_room_that_has_closed_since_the_request_was_checked_is_skipped(void **state) {
    struct store *store = with_staff_and_rooms(state);
    done(store, creating_room(0, HIDDEN, "hidden", true));
    done(store, creating_room(0, OLD, "old", false));
    done(store, flagging_room(OLD, USER_ROOM_SETS_ARCHIVED));
    done(store, NAMING_ROOMS(STAFF, HIDDEN, OLD, ABSENT, NEWS, NEWS));
    assert_int_equal(ask(store, "SELECT count(*) FROM group_rooms"), 1);
    assert_true(is_member(store, NEWS, ANN) && !is_member(store, HIDDEN, ANN) && !is_member(store, OLD, ANN));
    done(store, change_of(CHANGE_GROUP_DELETE, STAFF));
    assert_int_equal(ask(store, "SELECT count(*) FROM group_rooms"), 0);
}

static void a_full_room_takes_the_earliest_members_and_the_group_still_admits_users(void **state) {
    struct store *store = with_staff_and_rooms(state);
    static_assert(ROOM_MEMBERS_MAX == 100000, "the statement needs this value");
    assert_int_equal(store_exec(store, "UPDATE user_rooms SET members = 99999 WHERE name = '@lunch'", NULL),
                     0);
    done(store, NAMING_ROOMS(STAFF, LUNCH, NEWS));
    done(store, joining(group_room(STAFF), CEM));
    assert_true(is_member(store, LUNCH, ANN) && !is_member(store, LUNCH, BOB) &&
                !is_member(store, LUNCH, CEM));
    assert_true(is_member(store, NEWS, BOB) && is_member(store, NEWS, CEM));
    assert_int_equal(ask(store, "SELECT max(members) FROM user_rooms"), ROOM_MEMBERS_MAX);
}

static void a_user_joins_no_more_than_the_limit_of_rooms(void **state) {
    struct store *store = with_staff_and_rooms(state);
    static_assert(JOINED_ROOMS_MAX == 1000, "the statement needs this value");
    const char *sql = "WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 999) "
                      "INSERT INTO user_room_members (account, room, joined, muted, moderator, removed) "
                      "SELECT created, -i, 1, 0, 0, 0 FROM n, accounts WHERE login = 'ann'";
    assert_int_equal(store_exec(store, sql, NULL), 0);
    done(store, NAMING_ROOMS(STAFF, LUNCH, NEWS));
    assert_true(is_member(store, LUNCH, ANN) && !is_member(store, NEWS, ANN) && is_member(store, NEWS, BOB));
}

// A node of the previous release keeps no such row.
static void leaving_a_room_that_no_group_names_leaves_no_row(void **state) {
    struct store *store = with_staff_and_rooms(state);
    done(store, joining_room(LUNCH, ANN));
    done(store, about_member(CHANGE_ROOM_MEMBER_LEAVE, ANN, LUNCH, ANN));
    assert_int_equal(ask(store, "SELECT count(*) FROM user_room_members"), 0);
}

static void migrated_members_get_the_positions_that_a_new_node_would_give_them(void **state) {
    struct place *place = *state;
    struct store *store = with_staff_and_rooms(state);
    done(store, joining_room(LUNCH, BOB));
    done(store, joining_room(LUNCH, ANN));
    done(store, flagging_member(LUNCH, BOB, USER_ROOM_SETS_MUTED, true));
    done(store, about_member(CHANGE_ROOM_MEMBER_REMOVE, 0, LUNCH, CEM));
    const struct secret_digest before = digest_of(store);
    undo_migrations_after_37(store);
    assert_int_equal(store_exec(store, "PRAGMA user_version = 37", NULL), 0);
    place_reopen(place);
    const struct secret_digest after = digest_of(place->store);
    assert_memory_equal(&before, &after, sizeof after);
}

static void a_list_with_part_of_a_uuid_is_not_decoded(void **state) {
    struct change change = NAMING_ROOMS(STAFF, LUNCH);
    struct buf bytes = {0};
    (void)state;
    assert_int_equal(change_extension_level(&change.extension), 33);
    assert_int_equal(change_encode(&change, &bytes), 0);
    assert_int_equal(change_decode(buf_str(&bytes), &change), 0);
    bytes.data[bytes.len - sizeof(struct uuid) - 4]--;
    assert_int_equal(change_decode((struct str){bytes.data, bytes.len - 1}, &change), -1);
    buf_free(&bytes);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        CHAT_TEST(a_room_that_has_closed_since_the_request_was_checked_is_skipped),
        CHAT_TEST(a_full_room_takes_the_earliest_members_and_the_group_still_admits_users),
        CHAT_TEST(a_user_joins_no_more_than_the_limit_of_rooms),
        CHAT_TEST(leaving_a_room_that_no_group_names_leaves_no_row),
        CHAT_TEST(migrated_members_get_the_positions_that_a_new_node_would_give_them),
        cmocka_unit_test(a_list_with_part_of_a_uuid_is_not_decoded),
    };
    return cmocka_run_group_tests_name("rooms of groups", tests, NULL, NULL);
}
