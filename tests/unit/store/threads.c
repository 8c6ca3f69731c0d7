// Counting and folding the replies in threads, and the column that stores them.
#include "store/messages/threads.h"

#include "chat.h"
#include "earlier_schemas.h"
#include "step_fault.h"

static struct change replying(unsigned author, uint64_t root, const char *body) {
    struct change change = posting(author, group_room(CLASS), body, "");
    message_change_set_thread(&change, root);
    return change;
}

static uint64_t reply_often(struct store *store, unsigned author, uint64_t root, unsigned count) {
    struct change change = replying(author, root, "many");
    struct answer answer = {0};
    assert_int_equal(store_begin(store, NULL), 0);
    while (count-- > 0) assert_int_equal(store_apply(store, &change, &answer, NULL), OUTCOME_DONE);
    assert_int_equal(store_commit(store, NULL), 0);
    return answer.message;
}

static void assert_replies(struct store *store, uint64_t root, uint64_t count, uint64_t last) {
    struct room_view view = view_of(store, ANN, group_room(CLASS));
    struct reply_counter counter = {0};
    assert_int_equal(store_count_replies(store, &view, root, &counter, NULL), 0);
    assert_int_equal(counter.count, count);
    assert_int_equal(counter.last, last);
}

// Returns the number of calls that the query needs.
static unsigned assert_folded(struct store *store, const char *expected) {
    struct room_view view = view_of(store, ANN, group_room(CLASS));
    struct message_query query = {.kinds = MESSAGES_HISTORY, .scan_max = 10000, .fold = MESSAGE_ID_MAX};
    struct buf text = {0};
    unsigned calls = 0;
    for (; !query.finished; calls++)
        assert_true(store_messages_in(store, &view, 1, &query, append_body, &text, NULL) >= 0);
    assert_text(&text, expected);
    return calls;
}

static void counting_and_folding_a_long_thread_are_bounded(void **state) {
    struct store *store = store_of(state);
    uint64_t root = done(store, replying(ANN, 0, "root"));
    assert_replies(store, root, 100, reply_often(store, BOB, root, 2 * FOLD_SCAN_ROWS));
    done(store, replying(ANN, 0, "next"));
    assert_int_equal(assert_folded(store, "root next "), 3);
}

static void a_bulk_deletion_applies_before_its_rows_are_removed(void **state) {
    struct store *store = store_of(state);
    uint64_t root = done(store, replying(ANN, 0, "root")), kept = done(store, replying(ANN, root, "kept"));
    uint64_t purged = reply_often(store, BOB, root, 1200);
    done(store, replying(ANN, done(store, replying(BOB, 0, "purged")), "orphan"));
    done(store, erasing_all(ERASE_AUTHOR, BOB, (struct room_ref){0}));
    assert_true(history_of(store).rows > 100);
    assert_replies(store, root, 1, kept);
    assert_folded(store, "root orphan ");
    expect(store, replying(ANN, purged, "late"), OUTCOME_ABSENT);
}

// Eviction removes a row in the same way.
static void replies_appear_when_their_root_expires_and_stay_after_its_removal(void **state) {
    struct store *store = store_of(state);
    uint64_t root = done(store, replying(ANN, 0, "root"));
    set_options(store, CLASS, ROOM_SETS_MAX_AGE, (struct room_options){.max_age_ms = 100000});
    tick(store, 60000);
    done(store, replying(BOB, root, "reply"));
    for (uint64_t rows = 2; rows > 0; rows--) {
        assert_int_equal(store_begin(store, NULL), 0);
        assert_int_equal((rows == 2 ? store_adopt_hiding : store_remove_rows)(store, NULL), 0);
        assert_int_equal(store_commit(store, NULL), 0);
        tick(store, 45000);
        assert_int_equal(history_of(store).rows, rows);
        assert_folded(store, "reply ");
        expect(store, replying(ANN, root, "late"), OUTCOME_ABSENT);
    }
}

static void a_series_of_counts_skips_the_messages_between_roots(void **state) {
    struct store *store = store_of(state);
    struct reply_counter counter = {0};
    uint64_t ids[21];
    for (size_t i = 0; i < 21; i++) ids[i] = done(store, replying(ANN, 0, "message"));
    for (size_t i = 0; i < 21; i += 10) done(store, replying(BOB, ids[i], "reply"));
    struct room_view view = view_of(store, ANN, group_room(CLASS));
    for (size_t step = 0; step < 41; step++) { // forwards and then backwards
        size_t i = step <= 20 ? step : 40 - step;
        assert_int_equal(store_count_replies(store, &view, ids[i], &counter, NULL), 0);
        assert_int_equal(counter.count, i % 10 == 0);
    }
    assert_int_equal(
        sqlite3_stmt_status(store->statements[STATEMENT_THREAD_NEWEST], SQLITE_STMTSTATUS_RUN, false), 8);
}

static void a_database_failure_is_reported(void **state) {
    struct store *store = store_of(state);
    struct change reply = replying(BOB, done(store, replying(ANN, 0, "root")), "reply");
    assert_fails_with_each_step(store, &reply);
    uint64_t last = done(store, reply);
    struct room_view view = view_of(store, ANN, group_room(CLASS));
    const struct message_query queries[] = {
        {.fold = last}, {.fold = last, .author = &reply.message.author}, {.thread = reply.extension.thread}};
    for (size_t i = 0; i < sizeof queries / sizeof *queries; i++)
        for (unsigned step = 1, failed = true; failed; step++) {
            struct message_query query = queries[i];
            query.scan_max = 10;
            step_fault_at(step);
            int count = store_messages_in(store, &view, 1, &query, append_body, NULL, NULL);
            failed = step_fault_off();
            assert_int_equal(count, failed ? -1 : 0);
        }
}

static void a_migrated_database_equals_a_new_one_and_the_digest_covers_threads(void **state) {
    struct place *place = *state;
    struct secret_digest before, after;
    uint64_t root = done(place->store, replying(ANN, 0, "root"));
    done(place->store, editing(ANN, root, "edited"));
    assert_int_equal(store_digest(place->store, &before, NULL), 0);
    undo_migrations_after_25(place->store);
    assert_int_equal(store_exec(place->store, "PRAGMA user_version = 25", NULL), 0);
    place_reopen(place);
    assert_int_equal(store_digest(place->store, &after, NULL), 0);
    assert_memory_equal(&before, &after, sizeof after);

    assert_replies(place->store, root, 1, done(place->store, replying(BOB, root, "reply")));
    assert_int_equal(store_digest(place->store, &before, NULL), 0);
    assert_int_equal(store_exec(place->store, "UPDATE messages SET thread = NULL", NULL), 0);
    assert_int_equal(store_digest(place->store, &after, NULL), 0);
    assert_memory_not_equal(&before, &after, sizeof after);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        CHAT_TEST(counting_and_folding_a_long_thread_are_bounded),
        CHAT_TEST(a_bulk_deletion_applies_before_its_rows_are_removed),
        CHAT_TEST(replies_appear_when_their_root_expires_and_stay_after_its_removal),
        CHAT_TEST(a_series_of_counts_skips_the_messages_between_roots),
        CHAT_TEST(a_database_failure_is_reported),
        CHAT_TEST(a_migrated_database_equals_a_new_one_and_the_digest_covers_threads),
    };
    return cmocka_run_group_tests_name("threads", tests, NULL, NULL);
}
