// The times, limits and atomicity of sign-up links and their requests.
#include "place.h"

#include "store/signin/signups.h"
#include "wire/user_room_change.h"

#define NOW INT64_C(1800000000000)

enum { LINK = 100, GROUP = 200, ROOM = 201 };

static struct store *store_of(void **state) {
    return ((struct place *)*state)->store;
}

static struct change by_admin(enum change_kind kind, unsigned number, int64_t at_ms) {
    return (struct change){
        .kind = kind, .uuid = change_of(kind, number).uuid, .at_ms = at_ms, .machine = true};
}

// The link lasts 100 days, has two uses, and names GROUP.
static enum outcome add_link(struct store *store, uint8_t number, enum signup_approval approval,
                             int64_t at_ms) {
    const struct signup_terms terms = {.secret = {{number}},
                                       .uses = 2,
                                       .expires_ms = at_ms + 100 * SIGNUP_DAY_MS,
                                       .approval = approval,
                                       .groups = {1, {change_of(CHANGE_GROUP_ADD, GROUP).uuid}}};
    struct change add = by_admin(CHANGE_SIGNUP_ADD, number, at_ms);
    struct buf value = {0};
    assert_int_equal(signup_terms_encode(&terms, &add, &value), 0);
    enum outcome outcome = apply_to(store, &add, NULL);
    buf_free(&value);
    return outcome;
}

static struct change use(const char *login, unsigned number, int64_t at_ms) {
    static struct uuid link;
    struct change change = change_creating(login, number);
    link = change_of(CHANGE_SIGNUP_ADD, LINK).uuid;
    change.kind = CHANGE_SIGNUP_USE;
    change.at_ms = at_ms;
    change.value = (struct str){(const char *)link.bytes, sizeof link.bytes};
    return change;
}

// A refused change must leave the database as it was.
static void expect(struct store *store, struct change change, enum outcome outcome) {
    if (outcome == OUTCOME_DONE)
        assert_int_equal(apply_to(store, &change, NULL), outcome);
    else
        assert_refused(store, &change, NULL, outcome);
}

static int64_t ask(struct store *store, const char *sql) {
    int64_t number;
    assert_int_equal(store_ask(store, sql, &number, NULL), 0);
    return number;
}

static void a_link_works_until_it_expires_or_is_used_up_after_a_migration(void **state) {
    undo_migrations_after_19(store_of(state));
    assert_int_equal(store_exec(store_of(state), "PRAGMA user_version = 19", NULL), 0);
    place_reopen(*state);
    struct store *store = store_of(state);
    expect(store, use("ann", 1, NOW), OUTCOME_CREDENTIAL);
    assert_int_equal(add_link(store, LINK, APPROVAL_NEVER, NOW), OUTCOME_DONE);
    expect(store, use("ann", 1, NOW + 100 * SIGNUP_DAY_MS), OUTCOME_CREDENTIAL);
    expect(store, use("ann", 1, NOW + 100 * SIGNUP_DAY_MS - 1), OUTCOME_DONE);
    expect(store, use("ANN", 2, NOW), OUTCOME_TAKEN);
    expect(store, use("bob", 2, NOW), OUTCOME_DONE);
    expect(store, use("cem", 3, NOW), OUTCOME_CREDENTIAL);
    assert_int_equal(count_of(store), 2);
}

static void a_request_expires_after_30_days_and_the_next_sign_in_deletes_it(void **state) {
    struct store *store = store_of(state);
    const int64_t later = NOW + SIGNUP_REQUEST_MS;
    struct change sign_in = by_admin(CHANGE_SESSION_ADD, 9, later);
    assert_int_equal(add_link(store, LINK, APPROVAL_ALWAYS, NOW), OUTCOME_DONE);
    expect(store, use("ann", 1, NOW), OUTCOME_DONE);
    expect(store, use("bob", 2, NOW), OUTCOME_DONE);
    expect(store, change_of(CHANGE_SIGNUP_APPROVE, 1), OUTCOME_FORBIDDEN);
    expect(store, by_admin(CHANGE_SIGNUP_APPROVE, 1, later - 1), OUTCOME_DONE);
    expect(store, by_admin(CHANGE_SIGNUP_APPROVE, 2, later), OUTCOME_ABSENT);
    assert_int_equal(store_count_signup_requests(store, later, NULL), 0);
    sign_in.session = SESSION_BROWSER;
    sign_in.member = change_of(CHANGE_CREATE, 1).uuid;
    expect(store, sign_in, OUTCOME_DONE);
    assert_int_equal(ask(store, "SELECT count(*) FROM signup_requests"), 0);
}

static void begin_batch(struct store *store, int64_t elapsed_ms, bool has_level) {
    assert_int_equal(store_begin(store, NULL), 0);
    assert_int_equal(store_tick(store, (uint32_t)elapsed_ms, NULL), 0);
    assert_int_equal(store_choose_signup_ageing(store, has_level, NULL), 0);
    assert_int_equal(store_commit(store, NULL), 0);
}

static void migrated_and_new_requests_expire_by_elapsed_time_from_level_19(void **state) {
    const int64_t wrong_time = NOW + 2 * SIGNUP_REQUEST_MS;
    assert_int_equal(add_link(store_of(state), LINK, APPROVAL_ALWAYS, NOW), OUTCOME_DONE);
    expect(store_of(state), use("ann", 1, NOW), OUTCOME_DONE);
    undo_migrations_after_21(store_of(state));
    assert_int_equal(store_exec(store_of(state), "PRAGMA user_version = 21", NULL), 0);
    place_reopen(*state);
    struct store *store = store_of(state);
    begin_batch(store, SIGNUP_REQUEST_MS, false);
    begin_batch(store, SIGNUP_REQUEST_MS, true);
    assert_int_equal(ask(store, "SELECT elapsed_ms FROM meta"), 0); // An older node would not count either.
    begin_batch(store, SIGNUP_DAY_MS, true);
    expect(store, use("bob", 2, wrong_time), OUTCOME_DONE);
    assert_int_equal(store_count_signup_requests(store, 2 * wrong_time, NULL), 2);
    begin_batch(store, SIGNUP_REQUEST_MS - 1, true);
    assert_int_equal(store_count_signup_requests(store, NOW, NULL), 2);
    begin_batch(store, 1, false); // A node that has just started does not know the level yet.
    expect(store, by_admin(CHANGE_SIGNUP_APPROVE, 1, NOW), OUTCOME_ABSENT);
    assert_int_equal(store_has_signup_requests(store, NULL), 1);
    begin_batch(store, SIGNUP_REQUEST_MS - 1, true);
    assert_int_equal(store_has_signup_requests(store, NULL), 0);
}

static void a_registration_lock_or_a_full_group_refuses_the_whole_write(void **state) {
    struct store *store = store_of(state);
    struct change group = change_creating("choir", GROUP);
    group.kind = CHANGE_GROUP_ADD;
    expect(store, group, OUTCOME_DONE);
    assert_int_equal(add_link(store, LINK, APPROVAL_ALWAYS, NOW), OUTCOME_DONE);
    expect(store, use("ann", 1, NOW), OUTCOME_DONE);
    expect(store, change_reserving(CHANGE_RESERVE, "ann", 7, 1000), OUTCOME_DONE);
    expect(store, change_reserving(CHANGE_RESERVE, "bob", 8, 1000), OUTCOME_DONE);
    expect(store, by_admin(CHANGE_SIGNUP_APPROVE, 1, NOW), OUTCOME_TAKEN);
    expect(store, use("bob", 2, NOW), OUTCOME_TAKEN);
    assert_int_equal(store_exec(store, "UPDATE groups SET members = 100000", NULL), 0);
    expect(store, by_admin(CHANGE_SIGNUP_APPROVE, 1, NOW), OUTCOME_FULL);
    expect(store, use("cem", 3, NOW), OUTCOME_FULL);
}

// Returns a change that adds LINK for guests in ROOM, and borrows the bytes of `value`.
static struct change guest_link(enum signup_approval approval, struct buf *value) {
    const struct signup_terms terms = {.uses = 2,
                                       .expires_ms = NOW + SIGNUP_DAY_MS,
                                       .approval = approval,
                                       .guest = true,
                                       .rooms = {1, {change_of(CHANGE_USER_ROOM_ADD, ROOM).uuid}}};
    struct change add = by_admin(CHANGE_SIGNUP_ADD, LINK, NOW);
    assert_int_equal(signup_terms_encode(&terms, &add, value), 0);
    return add;
}

static void a_full_room_refuses_the_whole_write(void **state) {
    struct store *store = store_of(state);
    struct change room = by_admin(CHANGE_USER_ROOM_ADD, ROOM, NOW);
    const struct user_room_change fields = {.sets = USER_ROOM_SETS_NAME, .name = {"@atlas", "@atlas"}};
    struct buf of_room = {0}, of_link = {0};
    assert_int_equal(user_room_change_encode(&fields, &of_room), 0);
    room.value = buf_str(&of_room);
    expect(store, room, OUTCOME_DONE);
    expect(store, guest_link(APPROVAL_ALWAYS, &of_link), OUTCOME_DONE);
    expect(store, use("ann", 1, NOW), OUTCOME_DONE);
    assert_int_equal(store_exec(store, "UPDATE user_rooms SET members = 100000", NULL), 0);
    expect(store, by_admin(CHANGE_SIGNUP_APPROVE, 1, NOW), OUTCOME_FULL);
    expect(store, use("bob", 2, NOW), OUTCOME_FULL);
    assert_int_equal(store_exec(store, "UPDATE user_rooms SET members = 99999", NULL), 0);
    expect(store, by_admin(CHANGE_SIGNUP_APPROVE, 1, NOW), OUTCOME_DONE);
    assert_int_equal(ask(store, "SELECT members + guest FROM user_rooms, accounts"), ROOM_MEMBERS_MAX + 1);
    buf_free(&of_room);
    buf_free(&of_link);
}

static void a_link_for_guests_needs_level_34_and_both_of_its_flags(void **state) {
    static const struct uuid too_many[SIGNUP_LIST_MAX + 1];
    struct buf value = {0}, bytes = {0};
    struct change decoded, add = guest_link(APPROVAL_NEVER, &value), wrong[] = {add, add, add, add};
    struct signup_terms terms;
    (void)state;
    assert_int_equal(change_extension_level(&add.extension), 34);
    assert_int_equal(change_encode(&add, &bytes), 0);
    assert_int_equal(change_decode(buf_str(&bytes), &decoded), 0);
    assert_true(signup_terms_decode(&decoded, &terms) && terms.guest);
    assert_true(str_equal(signup_list_bytes(&terms.rooms), add.extension.rooms));
    wrong[0].extension.sets_guest = wrong[1].extension.guest = wrong[2].extension.sets_rooms = false;
    wrong[3].extension.rooms = (struct str){(const char *)too_many, sizeof too_many};
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++)
        assert_false(signup_terms_decode(&wrong[i], &terms));
    bytes.data[bytes.len - 1] = 0; // extension.guest
    assert_int_equal(change_decode(buf_str(&bytes), &decoded), -1);
    buf_free(&value);
    buf_free(&bytes);
}

static void a_link_and_a_request_from_before_guests_create_full_users(void **state) {
    assert_int_equal(add_link(store_of(state), LINK, APPROVAL_ALWAYS, NOW), OUTCOME_DONE);
    expect(store_of(state), use("ann", 1, NOW), OUTCOME_DONE);
    undo_migrations_after_38(store_of(state));
    assert_int_equal(store_exec(store_of(state), "PRAGMA user_version = 38", NULL), 0);
    place_reopen(*state);
    struct store *store = store_of(state);
    expect(store, use("bob", 2, NOW), OUTCOME_DONE);
    expect(store, by_admin(CHANGE_SIGNUP_APPROVE, 1, NOW), OUTCOME_DONE);
    expect(store, by_admin(CHANGE_SIGNUP_APPROVE, 2, NOW), OUTCOME_DONE);
    assert_int_equal(ask(store, "SELECT count(*) FROM accounts WHERE NOT guest"), 2);
}

#define NUMBERS(count) "WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT " #count ") "

static void links_and_requests_are_limited(void **state) {
    struct store *store = store_of(state);
    assert_int_equal(add_link(store, LINK, APPROVAL_ALWAYS, NOW), OUTCOME_DONE);
    expect(store, use("ann", 1, NOW), OUTCOME_DONE);
    const char *copies =
        NUMBERS(999) "INSERT INTO signups SELECT 100 + i, randomblob(16), randomblob(32), 0, expires_ms, 1, "
                     "0, x'', NULL, 0, 0, 0, x'' FROM n, signups;" NUMBERS(
                         9999) "INSERT INTO signup_requests SELECT 100 + i, randomblob(16), signup, "
                               "created_ms, x'', i, i, '', '', '', '', x'', '', NULL, 0, x'', '', '', 0 FROM "
                               "n, signup_requests";
    assert_int_equal(store_exec(store, copies, NULL), 0);
    assert_int_equal(add_link(store, 5, APPROVAL_NEVER, NOW), OUTCOME_FULL);
    struct change refused = use("bob", 2, NOW);
    assert_int_equal(apply_to(store, &refused, NULL), OUTCOME_FULL);
    expect(store, use("ann", 2, NOW + SIGNUP_REQUEST_MS), OUTCOME_DONE);
    assert_int_equal(ask(store, "SELECT count(*) FROM signup_requests"), 1);
    assert_int_equal(add_link(store, 5, APPROVAL_NEVER, NOW), OUTCOME_DONE); // It replaces the used-up link.
    assert_int_equal(ask(store, "SELECT count(*) + sum(used) FROM signups"), SIGNUP_LINKS_MAX);
    assert_int_equal(add_link(store, 6, APPROVAL_NEVER, NOW + 130 * SIGNUP_DAY_MS), OUTCOME_DONE);
    assert_int_equal(ask(store, "SELECT count(*) FROM signups"), 1);
}

static void an_ended_link_admits_nobody_and_cannot_be_added_again(void **state) {
    struct store *store = store_of(state);
    expect(store, by_admin(CHANGE_SIGNUP_ADD, LINK, NOW), OUTCOME_FORBIDDEN); // It has no terms.
    assert_int_equal(add_link(store, LINK, APPROVAL_NEVER, NOW), OUTCOME_DONE);
    expect(store, by_admin(CHANGE_SIGNUPS_END, 0, NOW), OUTCOME_DONE);
    assert_int_equal(add_link(store, LINK, APPROVAL_NEVER, NOW), OUTCOME_TAKEN);
    expect(store, use("ann", 1, NOW), OUTCOME_CREDENTIAL);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        STORY(a_link_works_until_it_expires_or_is_used_up_after_a_migration),
        STORY(a_request_expires_after_30_days_and_the_next_sign_in_deletes_it),
        STORY(migrated_and_new_requests_expire_by_elapsed_time_from_level_19),
        STORY(a_registration_lock_or_a_full_group_refuses_the_whole_write),
        STORY(a_full_room_refuses_the_whole_write),
        STORY(a_link_for_guests_needs_level_34_and_both_of_its_flags),
        STORY(a_link_and_a_request_from_before_guests_create_full_users),
        STORY(links_and_requests_are_limited),
        STORY(an_ended_link_admits_nobody_and_cannot_be_added_again),
    };
    return cmocka_run_group_tests_name("sign-up links", tests, NULL, NULL);
}
