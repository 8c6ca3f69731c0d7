// A saved database is deleted only if the node saved it when it rejoined, and it has nothing of its own.
#include "cluster/merge/conflicts.h"

#include "../store/chat.h"
#include "../store/user_room_changes.h"
#include "cluster/log/order.h"
#include "store/backup/image.h"

// One directory plays both sides: it has the node's database until that is saved, and then the cluster's.
struct split {
    struct place place;
    char home[128], fork[128], saved[CONFLICTS_PATH];
    uint64_t first, last; // the IDs of two messages that both sides have
};
static struct split split;
static atomic_bool stop;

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

static void save(enum saved_reason reason, bool merges) {
    assert_int_equal(conflicts_keep(split.home, split.place.scratch.directory, 1, clock_of(split.place.store),
                                    reason, merges, NULL),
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
    save(SAVED_REJOIN, false);
    become_cluster();
    note();
}

// Returns the result of conflicts_drop_if_redundant.
static int finish(void) {
    struct err err = {0};
    int dropped = conflicts_drop_if_redundant(split.saved, split.place.scratch.directory, &stop, &err);
    assert_int_equal(access(split.saved, F_OK) != 0, dropped == 1);
    place_close(&split.place);
    return dropped;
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

static void it_is_deleted_if_the_cluster_has_everything(void **state) {
    (void)state;
    begin();
    rejoin();
    act(ERASE);
    assert_int_equal(finish(), 1);
}

static void later_changes_of_the_cluster_do_not_keep_it(void **state) {
    (void)state;
    for (enum action action = 0; action <= ACTION_COUNT; action++) {
        begin();
        rejoin();
        act(action);
        if (finish() != 1) fail_msg("it was kept after action %d of the cluster", (int)action);
    }
}

static void a_conversation_that_the_cluster_has_erased_does_not_keep_it(void **state) {
    const struct change erasure = {.kind = CHANGE_USER_ERASE,
                                   .uuid = uuid_of(BOB),
                                   .machine = true,
                                   .extension.erases_conversations = true};
    (void)state;
    begin();
    rejoin();
    act(CLEAR); // No shared message remains, so the conversation cannot count as evicted.
    assert_int_equal(apply_to(split.place.store, &erasure, &(struct answer){0}), OUTCOME_DONE);
    assert_int_equal(finish(), 1);
}

static void any_change_of_its_own_keeps_it(void **state) {
    (void)state;
    for (enum action action = 0; action < ACTION_COUNT; action++) {
        begin();
        act(action);
        rejoin();
        if (finish() != 0) fail_msg("it was not kept after its own action %d", (int)action);
    }
}

static void its_own_message_keeps_it_after_the_cluster_has_evicted_others(void **state) {
    (void)state;
    begin();
    act(POST);
    rejoin();
    fill(split.place.store);
    act(EVICT);
    assert_int_equal(finish(), 0);
}

// Elapsed time stands still on a stopped node, so its new message can seem old to the cluster.
static void its_own_message_keeps_it_although_the_cluster_has_run_for_longer(void **state) {
    (void)state;
    begin();
    post(split.place.store, ANN, group_room(CLASS), "more");
    rejoin();
    act(EXPIRE);
    assert_int_equal(finish(), 0);
}

static void a_difference_that_no_log_explains_keeps_it(void **state) {
    static const char *const statements[] = {
        "UPDATE messages SET body = x'41' WHERE id = (SELECT min(id) FROM messages)",
        "UPDATE messages SET id = 5 WHERE id = (SELECT min(id) FROM messages)",
        "UPDATE accounts SET name = 'Other' WHERE login = 'dan'",
        "UPDATE groups SET name = 'other'",
        "UPDATE settings SET value = x'41'",
        "UPDATE membership SET moderator = 1",
        "UPDATE user_rooms SET private_since = 1",
        "UPDATE user_room_members SET muted = 1",
        "UPDATE user_room_members SET locks = 1",
        "UPDATE user_rooms SET locks = 32",
        "UPDATE user_rooms SET archived = 1",
        "UPDATE membership SET locks = 1",
        "UPDATE membership SET grp = 0 WHERE grp = (SELECT min(created) FROM groups)",
        "UPDATE general SET speakers = zeroblob(16)",
        "UPDATE room_joins SET revision = 1",
        "INSERT INTO tokens VALUES (1, zeroblob(16), 'token', zeroblob(32), 0, 0, 0)",
        "INSERT INTO apps VALUES (1, 1, zeroblob(16), 'wiki', zeroblob(32), 1, 0, 0, 0, x'')",
        "INSERT INTO keys VALUES (1, 1, zeroblob(16), 0, 0, x'41')",
        "INSERT INTO credentials VALUES (1, zeroblob(16), 1, 2, 'passkey', zeroblob(32), 1, 0, x'41', 0)",
    };
    (void)state;
    for (size_t i = 0; i < sizeof statements / sizeof *statements; i++) {
        begin();
        assert_int_equal(store_exec(split.place.store, statements[i], NULL), 0);
        rejoin();
        act(RENAME);
        if (finish() != 0) fail_msg("it was not kept after %s", statements[i]);
    }
}

// A node can rejoin before it has replaced its diverged database, and then saves that database again.
static void divergence_damage_and_an_unknown_reason_keep_it(void **state) {
    static const enum saved_reason reasons[] = {SAVED_DIVERGENCE, SAVED_DAMAGE, SAVED_UNKNOWN};
    (void)state;
    for (size_t i = 0; i < sizeof reasons / sizeof *reasons; i++) {
        begin();
        save(reasons[i], false);
        if (reasons[i] == SAVED_UNKNOWN) assert_int_equal(unlink(saved_file("reason")), 0);
        rejoin();
        assert_int_equal(saved_reason(split.saved), reasons[i]);
        assert_int_equal(finish(), 0);
    }
}

static void a_merge_keeps_a_diverged_database(void **state) {
    struct merging merging;
    (void)state;
    begin();
    save(SAVED_DIVERGENCE, false);
    save(SAVED_REJOIN, true);
    become_cluster();
    note();
    assert_int_equal(merging_find(split.home, &merging), 1);
    assert_int_equal(merging_keep(&merging, true, NULL), 0);
    merging_free(&merging);
    assert_int_equal(finish(), 0);
}

static void it_is_kept_until_the_comparison_is_possible(void **state) {
    (void)state;
    begin(); // The cluster's database has not been installed.
    save(SAVED_REJOIN, false);
    note();
    assert_int_equal(finish(), 0);

    begin(); // A merge is unfinished.
    save(SAVED_REJOIN, true);
    become_cluster();
    note();
    assert_int_equal(finish(), 0);

    begin(); // A separate server runs on it.
    rejoin();
    struct store *server = store_open_writer(split.saved, NULL);
    assert_int_equal(finish(), -1);
    store_close(server);
}

static void a_failed_or_stopped_comparison_keeps_it(void **state) {
    struct stat file;
    (void)state;
    begin();
    rejoin();
    assert_int_equal(stat(saved_file(STORE_FILE), &file), 0);
    assert_int_equal(truncate(saved_file(STORE_FILE), file.st_size - 8192), 0);
    assert_int_equal(finish(), -1);

    begin();
    rejoin();
    assert_int_equal(truncate(saved_file(STORE_FILE), 0), 0);
    assert_int_not_equal(finish(), 1);

    begin();
    rejoin();
    stop = true;
    assert_int_equal(finish(), -1);
    stop = false;
}

// With an argument, it runs the slow tests, which try every kind of change.
int main(int argc, char **argv) {
    (void)argv;
    const struct CMUnitTest slow[] = {
        cmocka_unit_test(later_changes_of_the_cluster_do_not_keep_it),
        cmocka_unit_test(any_change_of_its_own_keeps_it),
        cmocka_unit_test(a_difference_that_no_log_explains_keeps_it),
    };
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_is_deleted_if_the_cluster_has_everything),
        cmocka_unit_test(a_conversation_that_the_cluster_has_erased_does_not_keep_it),
        cmocka_unit_test(its_own_message_keeps_it_after_the_cluster_has_evicted_others),
        cmocka_unit_test(its_own_message_keeps_it_although_the_cluster_has_run_for_longer),
        cmocka_unit_test(divergence_damage_and_an_unknown_reason_keep_it),
        cmocka_unit_test(a_merge_keeps_a_diverged_database),
        cmocka_unit_test(it_is_kept_until_the_comparison_is_possible),
        cmocka_unit_test(a_failed_or_stopped_comparison_keeps_it),
    };
    return argc > 1 ? cmocka_run_group_tests(slow, NULL, NULL) : cmocka_run_group_tests(tests, NULL, NULL);
}
