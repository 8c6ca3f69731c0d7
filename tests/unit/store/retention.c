// Eviction, expiry and bulk deletion of room messages.
#include "chat.h"

#include "store/messages/retention.h"

#define ROOM group_room(CLASS)
#define HOUR 3600000u

static uint64_t due_of(struct store *store) {
    uint64_t ms;
    assert_int_equal(store_history_due(store, &ms, NULL), 0);
    return ms;
}

static int64_t count(struct store *store, const char *sql) {
    int64_t number;
    assert_int_equal(store_ask(store, sql, &number, NULL), 0);
    return number;
}

static void a_flood_evicts_only_the_flooders_messages(void **state) {
    struct store *store = store_of(state);
    set(store, "herald.history.size", "64KiB");
    post(store, ANN, ROOM, "kept");
    uint64_t first = done(store, posting(DAN, general_room(), "first", "k"));
    flood(store, DAN, general_room(), "spam", 1000);
    assert_in_range(history_of(store).bytes, 60 << 10, 64 << 10);
    assert_history(store, BOB, ROOM, "kept ");
    assert_int_equal(view_of(store, BOB, ROOM).lost, 0);
    assert_int_equal(view_of(store, BOB, general_room()).lost, first + history_of(store).evicted - 1);
    done(store, posting(DAN, general_room(), "the key is free again", "k"));
}

static void the_newest_account_loses_a_tie_and_a_lower_limit_applies_without_a_new_message(void **state) {
    struct store *store = store_of(state);
    post(store, BOB, ROOM, "b");
    post(store, ANN, ROOM, "a");
    assert_int_equal(due_of(store), UINT64_MAX);
    set(store, "herald.history.size", "200");
    assert_int_equal(due_of(store), 0);
    tick(store, 1000);
    assert_history(store, BOB, ROOM, "a ");
}

static void invalid_settings_mean_the_defaults(void **state) {
    struct store *store = store_of(state);
    struct room_settings settings;
    set(store, "herald.history.size", "0");
    set(store, "herald.history.rate", "fast");
    set(store, "herald.history.age", "30");
    set(store, "herald.direct", "");
    assert_int_equal(store_room_settings(store, &settings, NULL), 0);
    assert_int_equal(settings.size, 1 << 30);
    assert_int_equal(settings.rate, 2 << 20);
    assert_int_equal(settings.age_ms, 0);
    assert_int_equal(settings.direct, DIRECT_ANYONE);
    assert_int_equal(store_begin(store, NULL), 0);
    store_lift_default_size(store);
    assert_int_equal(store_commit(store, NULL), 0);
    assert_int_equal(store_room_settings(store, &settings, NULL), 0);
    assert_int_equal(settings.size, HISTORY_UNLIMITED);
}

static void messages_expire_by_elapsed_time_and_the_rooms_own_age_wins(void **state) {
    struct store *store = store_of(state);
    uint64_t old = post(store, ANN, ROOM, "old");
    post(store, ANN, general_room(), "general");
    tick(store, HOUR);
    struct change future = posting(ANN, ROOM, "new", "");
    future.at_ms += INT64_C(1000) * HOUR;
    done(store, future);
    set(store, "herald.history.age", "1d");
    assert_int_equal(due_of(store), 23 * HOUR);
    set_options(store, CLASS, ROOM_SETS_MAX_AGE, (struct room_options){.max_age_ms = UINT64_C(2) * HOUR});
    assert_int_equal(due_of(store), HOUR);
    tick(store, HOUR - 1000);
    assert_history(store, BOB, ROOM, "old new ");
    tick(store, 1000);
    assert_history(store, BOB, ROOM, "new ");
    assert_int_equal(view_of(store, BOB, ROOM).lost, old);
    assert_history(store, BOB, general_room(), "general ");
    tick(store, 22 * HOUR);
    assert_int_equal(history_of(store).rows, 0);
    assert_int_equal(due_of(store), UINT64_MAX);
    post(store, ANN, ROOM, "again");
    assert_int_equal(due_of(store), 2 * HOUR);
}

// Only the coordinator logs time, so a tick can cover time that passed before another node's message.
static void in_a_cluster_no_message_expires_early(void **state) {
    struct store *store = store_of(state);
    assert_int_equal(store_exec(store, "UPDATE journal SET identity = 'cluster'", NULL), 0);
    set_options(store, CLASS, ROOM_SETS_MAX_AGE, (struct room_options){.max_age_ms = 10000});
    post(store, ANN, ROOM, "first");
    tick(store, 60000);
    assert_history(store, BOB, ROOM, "first ");
    post(store, ANN, ROOM, "second");
    tick(store, 1500);
    tick(store, 8400);
    assert_history(store, BOB, ROOM, "first second ");
    tick(store, 1500);
    assert_history(store, BOB, ROOM, "first second ");
    tick(store, 600);
    assert_history(store, BOB, ROOM, "");
}

static void a_tick_removes_at_most_a_thousand_rows(void **state) {
    struct store *store = store_of(state);
    flood(store, ANN, ROOM, "x", 2500);
    set(store, "herald.history.age", "1s");
    for (uint64_t left = 1500; left <= 1500; left -= 1000) {
        tick(store, 1000);
        assert_int_equal(history_of(store).rows, left);
        assert_int_equal(due_of(store), 0);
    }
    tick(store, 1000);
    assert_int_equal(history_of(store).rows, 0);
}

static void finish_removals(struct store *store) {
    assert_int_equal(due_of(store), 0);
    for (int ticks = 0; ticks < 5 && due_of(store) == 0; ticks++) tick(store, 1000);
    assert_int_equal(due_of(store), UINT64_MAX);
}

static void a_deleted_groups_messages_are_unreadable_at_once(void **state) {
    struct store *store = store_of(state);
    flood(store, ANN, ROOM, "x", 2500);
    assert_int_equal(
        store_exec(store, "INSERT INTO reads SELECT 1, max(id), 1, 1, NULL, NULL FROM rooms", NULL), 0);
    done(store, change_of(CHANGE_GROUP_DELETE, CLASS));
    assert_int_equal(history_of(store).rows, 1500);
    assert_live(store, 0, "");
    add_group(store, CLASS, "7b");
    done(store, joining(ROOM, ANN));
    set_options(store, CLASS, ROOM_SETS_PAST, (struct room_options){.past_all = true});
    assert_history(store, ANN, ROOM, "");
    finish_removals(store);
    assert_int_equal(history_of(store).rows, 0);
    assert_int_equal(count(store, "SELECT count(*) FROM rooms"), 2);
    assert_int_equal(count(store, "SELECT count(*) FROM reads"), 0);
}

static void clearing_a_room_needs_an_admin_and_tells_its_subscribers(void **state) {
    struct store *store = store_of(state);
    struct change clear = erasing_all(ERASE_ROOM, ANN, ROOM);
    flood(store, ANN, ROOM, "x", 1500);
    uint64_t last = post(store, ANN, general_room(), "general");
    clear.machine = false;
    expect(store, clear, OUTCOME_FORBIDDEN);
    expect(store, erasing_all(ERASE_ROOM, ANN, direct_room(BOB)), OUTCOME_ABSENT);
    done(store, erasing_all(ERASE_ROOM, ANN, ROOM));
    post(store, ANN, ROOM, "later");
    assert_history(store, BOB, ROOM, "later ");
    assert_true(view_of(store, BOB, ROOM).lost > last);
    finish_removals(store);
    assert_live(store, 0, "general later ");
    assert_int_equal(history_of(store).rows, 2);
}

static bool note_scope(const struct message_change *erase, void *scopes) {
    *(unsigned *)scopes |= 1u << erase->scope;
    return true;
}

static void an_authors_messages_can_be_deleted_after_the_account(void **state) {
    struct store *store = store_of(state);
    unsigned scopes = 0;
    flood(store, BOB, ROOM, "spam", 1500);
    post(store, BOB, general_room(), "general");
    uint64_t last = post(store, ANN, ROOM, "kept");
    done(store, change_of(CHANGE_DELETE, BOB));
    done(store, erasing_all(ERASE_AUTHOR_IN_ROOM, BOB, ROOM));
    assert_live(store, 0, "general kept ");
    assert_true(view_of(store, ANN, ROOM).lost > last);
    finish_removals(store);
    assert_int_equal(history_of(store).rows, 2);
    done(store, erasing_all(ERASE_AUTHOR, BOB, (struct room_ref){0}));
    assert_live(store, 0, "kept ");
    assert_int_equal(store_bulk_deletions(store, last, note_scope, &scopes, NULL), 2);
    assert_int_equal(scopes, 1u << ERASE_AUTHOR | 1u << ERASE_AUTHOR_IN_ROOM);
}

// The same changes and ticks, with a commit after each `per_commit` of them.
static struct secret_digest run_workload(unsigned per_commit) {
    struct place place;
    struct answer answer;
    place_open(&place);
    struct store *store = place.store;
    populate(store);
    set(store, "herald.history.size", "16KiB");
    set_options(store, CLASS, ROOM_SETS_MAX_AGE, (struct room_options){.max_age_ms = 3000});
    for (unsigned i = 0; i < 700; i++) {
        struct change change = posting(ANN + i % 3, i % 2 ? ROOM : general_room(), &"a message"[i % 7], "");
        if (i % 11 == 0) change = erasing(ANN, (uint64_t)NOW_US + i / 2);
        if (i == 400) change = change_setting(CHANGE_SETTING_PUT, "herald.history.size", "8KiB");
        if (i % per_commit == 0) assert_int_equal(store_begin(store, NULL), 0);
        assert_int_equal(store_tick(store, i % 60, NULL), 0);
        assert_int_not_equal(store_apply(store, &change, &answer, NULL), OUTCOME_FAILED);
        if ((i + 1) % per_commit == 0) assert_int_equal(store_commit(store, NULL), 0);
    }
    assert_true(history_of(store).evicted > 0);
    struct secret_digest digest = digest_of(store);
    place_close(&place);
    return digest;
}

static void the_result_does_not_depend_on_where_commits_fall(void **state) {
    struct secret_digest single = run_workload(1), grouped = run_workload(350);
    (void)state;
    assert_memory_equal(&single, &grouped, sizeof single);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        CHAT_TEST(a_flood_evicts_only_the_flooders_messages),
        CHAT_TEST(the_newest_account_loses_a_tie_and_a_lower_limit_applies_without_a_new_message),
        CHAT_TEST(invalid_settings_mean_the_defaults),
        CHAT_TEST(messages_expire_by_elapsed_time_and_the_rooms_own_age_wins),
        CHAT_TEST(in_a_cluster_no_message_expires_early),
        CHAT_TEST(a_tick_removes_at_most_a_thousand_rows),
        CHAT_TEST(a_deleted_groups_messages_are_unreadable_at_once),
        CHAT_TEST(clearing_a_room_needs_an_admin_and_tells_its_subscribers),
        CHAT_TEST(an_authors_messages_can_be_deleted_after_the_account),
        CHAT_TEST(the_result_does_not_depend_on_where_commits_fall),
    };
    return secret_init(NULL) != 0 || cmocka_run_group_tests(tests, NULL, NULL);
}
