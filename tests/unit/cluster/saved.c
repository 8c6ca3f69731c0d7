// The database that a node saved when it rejoined is merged, and then deleted. The merge undoes nothing in the cluster.
#include "cluster/merge/conflicts.h"

#include "../store/chat.h"
#include "../store/user_room_changes.h"
#include "cluster/log/order.h"
#include "cluster/log/order_batch.h"
#include "cluster/merge/merge.h"
#include "store/backup/image.h"

// One directory plays both sides: it has the node's database until that is saved, and then the cluster's.
struct split {
    struct place place;
    char home[128], fork[128], saved[CONFLICTS_PATH];
    uint64_t first, last; // the IDs of two messages that both sides have
};
static struct split split;

// The messages exceed the lowest size limit.
static void fill(struct store *store) {
    char text[4000] = {0};
    flood(store, BOB, group_room(CLASS), memset(text, 'x', sizeof text - 1), 20);
}

enum { LUNCH = 30 };

static void begin(void) {
    place_open(&split.place);
    struct store *store = split.place.store;
    populate(store);
    assert_int_equal(order_begin(store, "11111111111111111111111111111111", false, NULL), 0);
    set(store, "colour", "red");
    done(store, creating_room(ANN, LUNCH, "lunch", false));
    struct change addition = about_member(CHANGE_ROOM_MEMBER_SET, ANN, LUNCH, CEM);
    addition.moderation.enforced = true;
    done(store, addition);
    split.first = post(store, ANN, group_room(CLASS), "first");
    fill(store);
    post(store, ANN, direct_room(BOB), "direct");
    split.last = post(store, ANN, group_room(CLASS), "last");
    assert_int_equal(mkdir(scratch_file(&split.place.scratch, "cluster", split.home), 0700), 0);
    scratch_file(&split.place.scratch, "fork", split.fork);
    assert_int_equal(store_image_make(split.place.scratch.directory, split.fork, NULL, NULL), 0);
}

static void save(enum saved_reason reason) {
    assert_int_equal(conflicts_keep(split.home, split.place.scratch.directory, 1, clock_of(split.place.store),
                                    reason, NULL),
                     0);
}

static void become_cluster(void) {
    assert_int_equal(store_image_take(split.place.store, split.fork, NULL), 0);
    assert_int_equal(order_begin(split.place.store, "22222222222222222222222222222222", true, NULL), 0);
}

static void note(void) {
    uint64_t count;
    assert_int_equal(conflicts_note(split.home, 0, split.saved, &count, NULL), 0);
}

static void rejoin(void) {
    save(SAVED_REJOIN);
    become_cluster();
    note();
}

static void merge(void) {
    struct merger *merger;
    struct proposal *wanted;
    int more;
    assert_int_equal(merger_open(&merger, split.home, split.place.scratch.directory, NULL), 1);
    while ((more = merger_step(merger, &wanted, &(struct err){0})) > 0)
        for (; wanted != NULL; wanted = wanted->next) {
            batch_choose_rules(&wanted->change, true);
            wanted->answer.outcome = apply_to(split.place.store, &wanted->change, &wanted->answer);
            merger_take(merger, wanted);
        }
    merger_close(merger);
    assert_int_equal(more, 0);
}

// Returns true if the saved database has been deleted.
static bool finish(void) {
    bool is_deleted = access(split.saved, F_OK) != 0;
    place_close(&split.place);
    return is_deleted;
}

static const char *saved_file(const char *name) {
    static char path[CONFLICTS_PATH + 32];
    (void)snprintf(path, sizeof path, "%s/abandoned-1/%s", split.home, name);
    return path;
}

enum action {
    POST,
    EDIT,
    ERASE,
    PURGE,
    CLEAR,
    DROP_ROOM,
    IMPORT,
    RENAME,
    ERASE_USER,
    DELETE,
    SET,
    LEAVE,
    POST_IN_USER_ROOM,
    JOIN_USER_ROOM,
    DROP_USER_ROOM,
    RESTRICT_GENERAL,
    EVICT,
    EXPIRE,
    HIDE,
    ACTION_COUNT
};

static struct change old_import(void) {
    struct change change = posting(ANN, group_room(CLASS), "imported", "");
    change.kind = CHANGE_IMPORT;
    change.message.sent_us = split.first - 1000;
    assert_true(message_change_set_name(&change, STR("elsewhere"), 7));
    return change;
}

// Expires all messages by the rules of batch level 9.
static void hide_and_remove(struct store *store) {
    set(store, "herald.history.age", "1h");
    tick(store, 7200000);
    assert_int_equal(store_begin(store, NULL), 0);
    assert_int_equal(store_adopt_hiding(store, NULL), 0);
    assert_int_equal(store_tick(store, 7200000, NULL), 0);
    assert_int_equal(store_remove_rows(store, NULL), 0);
    assert_int_equal(store_commit(store, NULL), 0);
    assert_int_equal(history_of(store).rows, 0);
}

static void act(enum action action) {
    struct store *store = split.place.store;
    struct change leaving = joining(group_room(CLASS), BOB), edit = editing(ANN, split.first, "edited");
    const struct change erasure = {.kind = CHANGE_USER_ERASE, .uuid = uuid_of(ANN), .machine = true};
    const struct change restriction = {.kind = CHANGE_GROUP_MODIFY,
                                       .uuid = room_general,
                                       .sets = CHANGE_SETS_SPEAKERS,
                                       .speakers = uuid_of(CLASS),
                                       .moderation.enforced = true};
    leaving.kind = CHANGE_MEMBER_REMOVE;
    switch (action) {
    case POST: post(store, ANN, group_room(CLASS), "more"); break;
    case EDIT: done(store, edit); break;
    case ERASE: done(store, erasing(ANN, split.last)); break;
    case PURGE: done(store, erasing_all(ERASE_AUTHOR, ANN, group_room(CLASS))); break;
    case CLEAR: done(store, erasing_all(ERASE_ROOM, ANN, group_room(CLASS))); break;
    case DROP_ROOM: done(store, change_of(CHANGE_GROUP_DELETE, CLASS)); break;
    case IMPORT: done(store, old_import()); break;
    case RENAME: done(store, change_renaming(CEM, "kim")); break;
    case DELETE: done(store, change_of(CHANGE_DELETE, BOB)); break;
    case ERASE_USER: assert_int_equal(apply_to(store, &erasure, &(struct answer){0}), OUTCOME_DONE); break;
    case SET: set(store, "colour", "blue"); break;
    case LEAVE: done(store, leaving); break;
    case POST_IN_USER_ROOM: post(store, ANN, group_room(LUNCH), "more"); break;
    case JOIN_USER_ROOM: done(store, joining_room(LUNCH, BOB)); break;
    case DROP_USER_ROOM: done(store, about_member(CHANGE_USER_ROOM_DELETE, 0, LUNCH, 0)); break;
    case RESTRICT_GENERAL: done(store, restriction); break;
    case EVICT: set(store, "herald.history.size", "64KiB"); break;
    case EXPIRE: set(store, "herald.history.age", "1h"); break;
    case HIDE: hide_and_remove(store); break;
    case ACTION_COUNT: break;
    }
    tick(store, 7200000);
    if (action == EXPIRE) tick(store, 7200000); // In a cluster, a long tick first dates the newest rows.
}

static int64_t ask(const char *sql) {
    int64_t number;
    assert_int_equal(store_ask(split.place.store, sql, &number, NULL), 0);
    return number;
}

static int64_t count_messages(void) {
    return ask("SELECT count(*) FROM messages WHERE kind = 1");
}

static bool merge_changes_nothing(void) {
    struct secret_digest before, after;
    int64_t messages = count_messages();
    assert_int_equal(store_digest(split.place.store, &before, NULL), 0);
    merge();
    assert_int_equal(store_digest(split.place.store, &after, NULL), 0);
    return memcmp(&before, &after, sizeof before) == 0 && count_messages() == messages;
}

static void a_node_that_was_only_behind_undoes_no_later_change(void **state) {
    (void)state;
    for (enum action action = 0; action <= ACTION_COUNT; action++) {
        begin();
        rejoin();
        act(action);
        if (!merge_changes_nothing() || !finish()) fail_msg("action %d of the cluster", (int)action);
    }
}

static void a_conversation_that_the_cluster_has_erased_does_not_return(void **state) {
    const struct change erasure = {.kind = CHANGE_USER_ERASE,
                                   .uuid = uuid_of(BOB),
                                   .machine = true,
                                   .extension.erases_conversations = true};
    (void)state;
    begin();
    rejoin();
    act(CLEAR); // No shared message remains.
    assert_int_equal(apply_to(split.place.store, &erasure, &(struct answer){0}), OUTCOME_DONE);
    assert_true(merge_changes_nothing());
    assert_true(finish());
}

// Elapsed time stands still on a stopped node, so its new message can seem old to the cluster.
static void its_own_message_returns_although_the_cluster_has_run_for_longer(void **state) {
    (void)state;
    begin();
    post(split.place.store, ANN, group_room(CLASS), "more");
    rejoin();
    tick(split.place.store, 7200000);
    int64_t before = count_messages();
    merge();
    assert_int_equal(count_messages(), before + 1);
    assert_true(finish());
}

static void the_file_signouts_of_release_0_7_0_starts_a_full_merge(void **state) {
    char merging[CONFLICTS_PATH + 32];
    (void)state;
    begin();
    act(RENAME);
    rejoin();
    (void)snprintf(merging, sizeof merging, "%s", saved_file("merging"));
    assert_int_equal(rename(merging, saved_file("signouts")), 0);
    merge();
    assert_int_equal(ask("SELECT count(*) FROM accounts WHERE login = 'kim'"), 1);
    assert_true(finish());
}

// A node can rejoin before it has replaced its diverged database, and then saves that database again.
static void a_merge_keeps_a_diverged_or_damaged_database(void **state) {
    (void)state;
    for (enum saved_reason reason = SAVED_DIVERGENCE; reason <= SAVED_DAMAGE; reason++) {
        begin();
        save(reason);
        rejoin();
        assert_int_equal(saved_reason(split.saved), reason);
        merge();
        assert_false(finish());
    }
}

static void a_database_that_only_diverged_is_not_merged(void **state) {
    struct merging merging;
    (void)state;
    begin();
    save(SAVED_DIVERGENCE);
    note();
    assert_int_equal(merging_find(split.home, &merging), 0);
    assert_false(finish());
}

// With an argument, it runs the slow test, which tries every kind of change.
int main(int argc, char **argv) {
    (void)argv;
    const struct CMUnitTest slow[] = {cmocka_unit_test(a_node_that_was_only_behind_undoes_no_later_change)};
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_conversation_that_the_cluster_has_erased_does_not_return),
        cmocka_unit_test(its_own_message_returns_although_the_cluster_has_run_for_longer),
        cmocka_unit_test(the_file_signouts_of_release_0_7_0_starts_a_full_merge),
        cmocka_unit_test(a_merge_keeps_a_diverged_or_damaged_database),
        cmocka_unit_test(a_database_that_only_diverged_is_not_merged),
    };
    return argc > 1 ? cmocka_run_group_tests(slow, NULL, NULL) : cmocka_run_group_tests(tests, NULL, NULL);
}
