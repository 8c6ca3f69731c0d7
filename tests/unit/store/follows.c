// The limits of followed threads, the removal of their rows, the backfill, and database failures.
#include "store/messages/follows.h"

#include "chat.h"
#include "earlier_schemas.h"
#include "step_fault.h"

static struct change replying(unsigned author, uint64_t root, bool adds_followers) {
    struct change change = posting(author, group_room(CLASS), "text", "");
    message_change_set_thread(&change, root);
    change.extension.adds_followers = adds_followers;
    return change;
}

static struct change choosing(enum change_kind kind, unsigned account, uint64_t root) {
    return (struct change){.kind = kind,
                           .message = {.author = uuid_of(account), .room = group_room(CLASS), .id = root}};
}

static int64_t count_follows(struct store *store) {
    int64_t count;
    assert_int_equal(store_ask(store, "SELECT count(*) FROM follows WHERE following", &count, NULL), 0);
    return count;
}

// Ann writes the roots, and Bob one reply to each. Returns the last root.
static uint64_t add_threads(struct store *store, unsigned count, bool adds_followers) {
    struct change root = replying(ANN, 0, false);
    struct answer answer = {0};
    assert_int_equal(store_begin(store, NULL), 0);
    while (count-- > 0) {
        assert_int_equal(store_apply(store, &root, &answer, NULL), OUTCOME_DONE);
        struct change reply = replying(BOB, answer.message, adds_followers);
        assert_int_equal(store_apply(store, &reply, &(struct answer){0}, NULL), OUTCOME_DONE);
    }
    assert_int_equal(store_commit(store, NULL), 0);
    return answer.message;
}

static void run(struct store *store, int (*work)(struct store *store, struct err *err)) {
    assert_int_equal(store_begin(store, NULL), 0);
    assert_int_equal(work(store, NULL), 0);
    assert_int_equal(store_commit(store, NULL), 0);
}

static bool keep_first(const struct room_view *view, const struct thread_state *state, void *first) {
    (void)view;
    *(struct thread_state *)first = *state;
    return false;
}

static int list_first(struct store *store, uint64_t *position, struct thread_state *first) {
    const struct uuid ann = uuid_of(ANN);
    return store_followed_threads(store, &ann, ROOMS_ALL, false, position, keep_first, first, NULL);
}

static int count_row(const struct changed_follow *follow, void *count, struct err *err) {
    (void)follow, (void)err;
    ++*(unsigned *)count;
    return 0;
}

static void a_full_thread_takes_replies_but_no_followers(void **state) {
    struct store *store = store_of(state);
    uint64_t root = add_threads(store, 1, true);
    const char *fill =
        "WITH n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 998) INSERT INTO follows "
        "SELECT room, thread, 1000 + i, 1, 0, 1, 0, NULL FROM n, (SELECT * FROM follows LIMIT 1)";
    assert_int_equal(store_exec(store, fill, NULL), 0);
    done(store, joining(group_room(CLASS), CEM));
    done(store, replying(CEM, done(store, replying(BOB, root, true)), true));
    run(store, store_backfill_follows);
    expect(store, choosing(CHANGE_FOLLOW, CEM, root), OUTCOME_FULL);
    done(store, choosing(CHANGE_FOLLOW, BOB, root));
    done(store, choosing(CHANGE_UNFOLLOW, BOB, root));
    done(store, choosing(CHANGE_FOLLOW, CEM, root));
    assert_int_equal(count_follows(store), FOLLOWERS_MAX);
    expect(store, choosing(CHANGE_FOLLOW, DAN, root), OUTCOME_ABSENT);
    done(store, disabling(BOB, true));
    expect(store, choosing(CHANGE_FOLLOW, BOB, root), OUTCOME_CREDENTIAL);
}

static void the_first_unread_reply_is_found_beyond_the_highest_count(void **state) {
    struct store *store = store_of(state);
    struct thread_state first;
    uint64_t reply = done(store, replying(BOB, done(store, replying(ANN, 0, false)), true));
    for (unsigned i = 0; i < UNREAD_MAX; i++) done(store, replying(BOB, reply, true));
    assert_int_equal(list_first(store, &(uint64_t){MESSAGE_ID_MAX}, &first), 0);
    assert_int_equal(first.unread, UNREAD_MAX);
    assert_int_equal(first.first_unread, reply);
}

static void the_lists_examine_a_bounded_number_of_rows(void **state) {
    struct store *store = store_of(state);
    struct thread_state first = {0};
    uint64_t root = add_threads(store, FOLLOWS_SCAN + 1, true), position = MESSAGE_ID_MAX, serial = 0;
    assert_int_equal(list_first(store, &position, &first), 0);
    assert_int_equal(first.thread, root);
    sqlite3_stmt *list = store->statements[STATEMENT_FOLLOWS_OF_ACCOUNT];
    assert_in_range(sqlite3_stmt_status(list, SQLITE_STMTSTATUS_VM_STEP, false), 1, 100);

    unsigned rows = 0, pauses = 0;
    while (store_follows_after(store, &serial, count_row, &rows, NULL) == 1) pauses++;
    assert_true(rows == count_follows(store) && pauses == 2);

    struct change leaving = joining(group_room(CLASS), ANN);
    leaving.kind = CHANGE_MEMBER_REMOVE;
    done(store, leaving);
    position = MESSAGE_ID_MAX;
    first.thread = 0;
    assert_true(list_first(store, &position, &first) == 0 && position != 0);
    assert_true(list_first(store, &position, &first) == 0 && position == 0 && first.thread == 0);
}

static int count_step(void *steps) {
    ++*(unsigned *)steps;
    return 0;
}

static void an_old_marked_thread_is_found_without_a_scan_also_after_the_migration(void **state) {
    struct place *place = *state;
    const struct uuid ann = uuid_of(ANN);
    uint64_t root = add_threads(place->store, 1, true);
    struct change marking = choosing(CHANGE_MARK, ANN, root);
    marking.extension.thread = root;
    done(place->store, marking);
    add_threads(place->store, 500, true);
    undo_migrations_after_33(place->store);
    assert_int_equal(store_exec(place->store, "PRAGMA user_version = 33", NULL), 0);
    place_reopen(place);

    struct thread_state first = {0};
    uint64_t position = MESSAGE_ID_MAX;
    unsigned steps = 0;
    sqlite3_progress_handler(place->store->db, 1, count_step, &steps);
    int rc = store_followed_threads(place->store, &ann, ROOMS_ALL, true, &position, keep_first, &first, NULL);
    sqlite3_progress_handler(place->store->db, 0, NULL, NULL);
    assert_true(rc == 0 && first.thread == root && first.mark.id == root);
    assert_in_range(steps, 1, 1000);
}

static void rows_are_removed_with_the_last_message_of_their_thread(void **state) {
    struct store *store = store_of(state);
    for (unsigned order = 0; order < 2; order++) {
        uint64_t ids[2] = {done(store, replying(ANN, 0, false))};
        ids[1] = done(store, replying(ANN, ids[0], true));
        done(store, erasing(ANN, ids[order]));
        assert_int_equal(count_follows(store), 1);
        done(store, erasing(ANN, ids[1 - order]));
        assert_int_equal(count_follows(store), 0);
    }
    uint64_t root = add_threads(store, 3, true);
    run(store, store_adopt_hiding);
    tick(store, 60000);
    done(store, replying(BOB, root, true));
    set(store, "herald.history.age", "30s");
    run(store, store_remove_rows);
    assert_int_equal(count_follows(store), 2);
    done(store, erasing_all(ERASE_AUTHOR, BOB, (struct room_ref){0}));
    assert_int_equal(count_follows(store), 0);
    add_threads(store, 3, true);
    done(store, change_of(CHANGE_GROUP_DELETE, CLASS));
    assert_int_equal(count_follows(store), 0);
}

static void the_migration_fills_nothing_and_the_backfill_resumes(void **state) {
    struct place *place = *state;
    uint64_t last = add_threads(place->store, BACKFILL_THREADS + 2, false);
    const struct secret_digest before = digest_of(place->store);
    undo_migrations_after_28(place->store);
    assert_int_equal(store_exec(place->store, "PRAGMA user_version = 28", NULL), 0);
    place_reopen(place);
    const struct secret_digest after = digest_of(place->store);
    assert_memory_equal(&before, &after, sizeof after);

    run(place->store, store_backfill_follows);
    assert_int_equal(count_follows(place->store), 2 * BACKFILL_THREADS);
    done(place->store, choosing(CHANGE_UNFOLLOW, ANN, last));
    place_reopen(place);
    assert_int_equal(store_backfill_is_due(place->store, NULL), 1);
    run(place->store, store_backfill_follows);
    assert_int_equal(count_follows(place->store), 2 * BACKFILL_THREADS + 3);
    add_threads(place->store, 1, false); // from a node that has not learned the level yet
    assert_int_equal(count_follows(place->store), 2 * BACKFILL_THREADS + 5);
    assert_int_equal(store_backfill_is_due(place->store, NULL), 0);
}

static int list_threads(struct store *store, struct err *err) {
    (void)err;
    return list_first(store, &(uint64_t){MESSAGE_ID_MAX}, &(struct thread_state){0});
}

static int list_changes(struct store *store, struct err *err) {
    return store_follows_after(store, &(uint64_t){0}, count_row, &(unsigned){0}, err);
}

static void a_database_failure_is_reported(void **state) {
    struct store *store = store_of(state);
    uint64_t root = add_threads(store, 1, false);
    const struct change reply = replying(BOB, root, true), follow = choosing(CHANGE_FOLLOW, ANN, root);
    assert_fails_with_each_step(store, &reply);
    assert_fails_with_each_step(store, &follow);
    done(store, reply);
    int (*const works[])(struct store *, struct err *) = {list_threads, list_changes, store_backfill_follows};
    for (size_t i = 0; i < sizeof works / sizeof *works; i++)
        for (unsigned step = 1, failed = true; failed; step++) {
            assert_int_equal(store_begin(store, NULL), 0);
            step_fault_at(step);
            int rc = works[i](store, NULL);
            failed = step_fault_off();
            store_rollback(store);
            assert_int_equal(rc, failed ? -1 : 0);
        }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        CHAT_TEST(a_full_thread_takes_replies_but_no_followers),
        CHAT_TEST(the_first_unread_reply_is_found_beyond_the_highest_count),
        CHAT_TEST(the_lists_examine_a_bounded_number_of_rows),
        CHAT_TEST(an_old_marked_thread_is_found_without_a_scan_also_after_the_migration),
        CHAT_TEST(rows_are_removed_with_the_last_message_of_their_thread),
        CHAT_TEST(the_migration_fills_nothing_and_the_backfill_resumes),
        CHAT_TEST(a_database_failure_is_reported),
    };
    return cmocka_run_group_tests_name("follows", tests, NULL, NULL);
}
