// Merging the saves, unread marks and reactions of an abandoned database's messages.
#include "message_sides.h"
#include "store/internal.h"
#include "store/messages/habits.h"

// A `thread` other than 0 sets the mark of that thread.
static void act(struct store *store, enum change_kind kind, unsigned account, uint64_t id, uint64_t thread) {
    struct change change = message_change(kind, account, kind == CHANGE_REACT ? "+" : "");
    change.message.room.uuid = uuid_of(TEAM);
    change.message.id = id;
    change.extension.thread = thread;
    apply(store, change);
}

static uint64_t number_in_cluster(const char *sql) {
    sqlite3_stmt *query;
    assert_int_equal(sqlite3_prepare_v2(cluster->db, sql, -1, &query, NULL), SQLITE_OK);
    assert_int_equal(sqlite3_step(query), SQLITE_ROW);
    uint64_t number = (uint64_t)sqlite3_column_int64(query, 0);
    sqlite3_finalize(query);
    return number;
}

static void saves_marks_and_reactions_follow_a_merged_message_to_its_id(void **state) {
    const struct uuid bob = uuid_of(BOB);
    (void)state;
    uint64_t old = post(cluster, TEAM, ANN, "shared");
    act(cluster, CHANGE_SAVE, BOB, old, 0);
    act(cluster, CHANGE_MARK, ANN, old, 0);
    split();
    uint64_t taken = post(cluster, TEAM, BOB, "theirs");
    now_us -= 1500;
    assert_int_equal(post(alone, TEAM, ANN, "ours"), taken);
    act(cluster, CHANGE_UNSAVE, BOB, old, 0);
    act(cluster, CHANGE_MARK, ANN, 0, 0);
    act(alone, CHANGE_SAVE, BOB, taken, 0);
    act(alone, CHANGE_MARK, BOB, taken, 0);
    act(alone, CHANGE_MARK, ANN, taken, taken);
    act(alone, CHANGE_REACT, BOB, taken, 0);
    assert_int_equal(merge().messages, 1);
    assert_int_equal(store_is_saved(cluster, &bob, taken + 1, NULL), 1);
    // The sums also show that the cluster's removals have stayed.
    assert_int_equal(number_in_cluster("SELECT sum(message) FROM saved"), taken + 1);
    assert_int_equal(number_in_cluster("SELECT sum(marked) FROM reads"), taken + 1);
    assert_int_equal(number_in_cluster("SELECT sum(marked) FROM follows"), taken + 1);
    assert_int_equal(number_in_cluster("SELECT sum(message) FROM reactions WHERE emoji = '+'"), taken + 1);
}

static void merged_reactions_keep_their_order(void **state) {
    (void)state;
    split();
    uint64_t id = post(alone, TEAM, ANN, "ours");
    for (const char *const *emoji = (const char *[]){"2", "3", "1", NULL}; *emoji != NULL; emoji++) {
        struct change change = message_change(CHANGE_REACT, BOB, *emoji);
        change.message.id = id;
        apply(alone, change);
    }
    merge();
    assert_int_equal(
        number_in_cluster("SELECT group_concat(emoji, '') FROM (SELECT * FROM reactions ORDER BY serial)"),
        231);
}

static void more_saved_messages_than_one_page_holds_are_merged(void **state) {
    (void)state;
    split();
    for (unsigned i = 0; i < 150; i++) {
        uint64_t id = post(alone, TEAM, ANN, "ours");
        act(alone, CHANGE_SAVE, ANN, id, 0);
        act(alone, CHANGE_SAVE, BOB, id, 0);
    }
    merge();
    assert_int_equal(number_in_cluster("SELECT count(*) FROM saved"), 300);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        TEST(saves_marks_and_reactions_follow_a_merged_message_to_its_id),
        TEST(merged_reactions_keep_their_order),
        TEST(more_saved_messages_than_one_page_holds_are_merged),
    };
    assert_int_equal(secret_init(NULL), 0);
    return cmocka_run_group_tests_name("merging saves, marks and reactions", tests, NULL, NULL);
}
