// Merging the files of an abandoned database's messages into the cluster's database.
#include "cluster/merge/merge_files.h"

#include "../store/file_changes.h"
#include "../store/user_room_changes.h"
#include "base/clock.h"
#include "cluster/log/order.h"
#include "cluster/merge/conflicts.h"
#include "cluster/merge/merge.h"
#include "store/backup/image.h"
#include "store/files/file_bytes.h"
#include "store/files/files_private.h"

#define LARGE_SIZE (40 * FILE_CHUNK_MAX + 5) // more than two steps of the merge

// One data directory plays both sides, as on a node: it has the node's database, and after `rejoin` the cluster's.
static struct place *place;
static struct store *store;
static char home[128], fork_path[128];
static uint64_t shared;
static int64_t now_us;

static struct change at_next_moment(struct change change) {
    change.message.now_us = (uint64_t)(now_us += 1500);
    change.at_ms = now_us / 1000;
    return change;
}

static uint64_t act(struct change change) {
    return done(store, at_next_moment(change));
}

static void upload_now(unsigned number, const char *bytes) {
    act(announcing(ANN, number, strlen(bytes)));
    if (bytes[0] != '\0') act(writing(ANN, number, 0, bytes));
}

// Posts a message with the files from `first` to `last`.
static uint64_t attach(unsigned first, unsigned last) {
    struct change change = posting(ANN, group_room(CLASS), "{}", "");
    for (unsigned i = first; i <= last; i++)
        change.message.files.ids[change.message.files.count++] = uuid_of(i);
    return act(change);
}

static int setup(void **state) {
    (void)chat_setup(state);
    place = *state;
    store = place->store;
    now_us = clock_wall_us() - 60000000;
    set(store, "herald.files.size", "1GiB");
    assert_int_equal(order_begin(store, "11111111111111111111111111111111", false, NULL), 0);
    return mkdir(scratch_file(&place->scratch, "cluster", home), 0700);
}

// Saves the cluster's database, and lets this side begin its own generation.
static void split(void) {
    assert_int_equal(store_image_make(place->scratch.directory,
                                      scratch_file(&place->scratch, "fork", fork_path), NULL, NULL),
                     0);
    shared = clock_of(store);
    assert_int_equal(order_begin(store, "22222222222222222222222222222222", true, NULL), 0);
    now_us = clock_wall_us() + 1000;
}

static void rejoin(void) {
    char saved[CONFLICTS_PATH];
    uint64_t count;
    assert_int_equal(conflicts_keep(home, place->scratch.directory, 1, clock_of(store), SAVED_REJOIN, NULL),
                     0);
    assert_int_equal(store_image_take(store, fork_path, NULL), 0);
    assert_int_equal(conflicts_note(home, shared, saved, &count, NULL), 0);
}

struct faults {
    unsigned crash_after; // The attempt ends after this many proposals, unless it is 0.
    unsigned
        busy_until; // Among this many FILE_ADDs and FILE_WRITEs, the cluster refuses every seventh as busy.
};
static uint64_t uploaded; // bytes of the FILE_WRITEs that were applied

// Returns the result of the last step.
static int attempt_merge(struct faults faults, struct merger_sum *sum) {
    struct merger *merger;
    struct proposal *wanted;
    struct err err = {0};
    unsigned count = 0, uploads = 0;
    int more = 1;
    assert_int_equal(merger_open(&merger, home, place->scratch.directory, &err), 1);
    while ((faults.crash_after == 0 || count < faults.crash_after) &&
           (more = merger_step(merger, &wanted, &err)) > 0) {
        size_t bytes = 0;
        assert_int_equal(store_begin(store, NULL), 0);
        for (; wanted != NULL; wanted = wanted->next, count++) {
            struct buf encoded = {0};
            struct change change;
            assert_int_equal(change_encode(&wanted->change, &encoded), 0);
            assert_int_equal(change_decode(buf_str(&encoded), &change), 0);
            bool is_upload = change.kind == CHANGE_FILE_ADD || change.kind == CHANGE_FILE_WRITE;
            bytes += change.value.len;
            uploads += is_upload;
            if (is_upload && uploads <= faults.busy_until && uploads % 7 == 1) {
                wanted->answer.outcome = OUTCOME_FAILED;
                (void)err_set(&wanted->err, ERR_BUSY, "etcd is too large");
            } else {
                wanted->answer.outcome = store_apply(store, &change, &wanted->answer, NULL);
            }
            if (change.kind == CHANGE_FILE_WRITE) uploaded += change.value.len;
            merger_take(merger, wanted);
            buf_free(&encoded);
        }
        assert_int_equal(store_commit(store, NULL), 0);
        assert_true(bytes <= 1 << 20);
    }
    *sum = merger_sum(merger);
    merger_close(merger);
    return more;
}

static struct merger_sum merge(struct faults faults) {
    struct merger_sum sum;
    assert_int_equal(attempt_merge(faults, &sum), 0);
    return sum;
}

// Checks that the cluster has exactly these files, all complete and attached.
static void assert_attached(const unsigned *numbers, size_t count) {
    assert_int_equal(history_of(store).files, count);
    for (size_t i = 0; i < count; i++) {
        struct stored_file file;
        const struct uuid id = uuid_of(numbers[i]);
        assert_int_equal(store_file(store, &id, &file, NULL), 1);
        assert_true(file.role == FILE_ATTACHED && file.received == file.size);
    }
}
#define ASSERT_ATTACHED(...)                                                                                 \
    assert_attached((unsigned[]){__VA_ARGS__}, sizeof(unsigned[]){__VA_ARGS__} / sizeof(unsigned))

static void upload_large(unsigned number) {
    static char chunk[FILE_CHUNK_MAX + 1];
    act(announcing(ANN, number, LARGE_SIZE));
    for (size_t at = 0; at < LARGE_SIZE; at += FILE_CHUNK_MAX) {
        struct change change =
            writing(ANN, number, at, memset(chunk, 'A' + (int)(at / FILE_CHUNK_MAX), FILE_CHUNK_MAX));
        if (at + FILE_CHUNK_MAX > LARGE_SIZE) change.value.len = LARGE_SIZE - at;
        act(change);
    }
}

static void files_keep_their_ids_and_ignore_quotas_although_the_cluster_is_busy(void **state) {
    struct stored_file before, after;
    const struct uuid id = uuid_of(51);
    (void)state;
    split();
    upload_now(50, "");
    upload_large(51);
    upload_now(52, "second");
    upload_now(53, "unattached");
    attach(50, 51);
    act(posting(BOB, group_room(CLASS), "between", ""));
    attach(52, 52);
    assert_int_equal(store_file(store, &id, &before, NULL), 1);
    rejoin();
    set(store, "herald.files.size", "0");
    assert_int_equal(merge((struct faults){.busy_until = 100}).messages, 3);
    ASSERT_ATTACHED(50, 51, 52);
    assert_history(store, BOB, group_room(CLASS), "{} between {} ");
    assert_int_equal(store_file(store, &id, &after, NULL), 1);
    assert_true(after.crc == before.crc && after.created_ms == before.created_ms);
    assert_string_equal(after.name, before.name);
}

static void an_interrupted_merge_resumes_its_upload_and_brings_back_no_deleted_file(void **state) {
    struct merger_sum sum;
    (void)state;
    split();
    upload_now(50, "first");
    attach(50, 50);
    upload_large(51);
    attach(51, 51);
    rejoin();
    uploaded = 0;
    assert_int_equal(attempt_merge((struct faults){.crash_after = 10}, &sum), 1);
    assert_true(uploaded > 5 && uploaded < LARGE_SIZE);
    act(file_change(CHANGE_FILE_DELETE, ANN, 50));
    (void)merge((struct faults){0});
    ASSERT_ATTACHED(51);
    assert_int_equal(uploaded, LARGE_SIZE + 5);
}

static void an_upload_from_before_the_split_is_completed_unless_the_cluster_deleted_it(void **state) {
    (void)state;
    act(announcing(ANN, 50, 8));
    act(writing(ANN, 50, 0, "half"));
    upload_now(51, "whole");
    upload_now(52, "deleted");
    split();
    act(writing(ANN, 50, 4, "more"));
    attach(50, 52);
    rejoin();
    act(file_change(CHANGE_FILE_DELETE, ANN, 52));
    (void)merge((struct faults){0});
    ASSERT_ATTACHED(50, 51);
}

static void a_deletion_of_a_file_on_either_side_wins(void **state) {
    (void)state;
    for (unsigned i = 50; i <= 52; i++) upload_now(i, "shared");
    attach(50, 52);
    split();
    act(file_change(CHANGE_FILE_DELETE, ANN, 50));
    rejoin();
    act(file_change(CHANGE_FILE_DELETE, ANN, 51));
    upload_now(53, "only in the cluster");
    attach(53, 53);
    (void)merge((struct faults){0});
    ASSERT_ATTACHED(52, 53);
}

// The saved database keeps such messages, and this node has the only copy of their files.
static void the_files_of_a_room_that_the_cluster_lacks_are_neither_uploaded_nor_unlinked(void **state) {
    enum { CONTESTED = 70, MERGED, RIVAL };
    struct uuid unlinked;
    (void)state;
    split();
    act(creating_room(ANN, CONTESTED, "lunch", false));
    act(creating_room(ANN, MERGED, "dinner", false));
    for (unsigned i = 50; i <= 52; i++) upload_now(i, "contents");
    attach(50, 50);
    act(attaching(ANN, group_room(CONTESTED), 51, ""));
    act(attaching(ANN, group_room(MERGED), 52, ""));
    rejoin();
    act(change_of(CHANGE_GROUP_DELETE, CLASS));
    act(creating_room(BOB, RIVAL, "lunch", false));
    assert_int_equal(merge((struct faults){0}).messages_left, 2);
    ASSERT_ATTACHED(52);
    assert_int_equal(deleted_files_list(store, &(struct uuid){0}, &unlinked, 1, NULL), 0);
}

static void missing_truncated_and_damaged_files_are_left_out_of_their_message(void **state) {
    char paths[3][FILE_PATH_SIZE];
    (void)state;
    split();
    for (unsigned i = 50; i <= 53; i++) upload_now(i, "contents");
    attach(50, 53);
    rejoin();
    for (unsigned i = 0; i < 3; i++) {
        const struct uuid id = uuid_of(50 + i);
        file_path(place->scratch.directory, &id, paths[i]);
    }
    assert_int_equal(unlink(paths[0]) | truncate(paths[1], 3) | truncate(paths[2], 3) | truncate(paths[2], 8),
                     0);
    struct merger_sum sum = merge((struct faults){0});
    assert_true(sum.messages == 1 && sum.files_left == 3);
    ASSERT_ATTACHED(53);
}

int main(void) {
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, place_teardown)
    const struct CMUnitTest tests[] = {
        TEST(files_keep_their_ids_and_ignore_quotas_although_the_cluster_is_busy),
        TEST(an_interrupted_merge_resumes_its_upload_and_brings_back_no_deleted_file),
        TEST(an_upload_from_before_the_split_is_completed_unless_the_cluster_deleted_it),
        TEST(a_deletion_of_a_file_on_either_side_wins),
        TEST(the_files_of_a_room_that_the_cluster_lacks_are_neither_uploaded_nor_unlinked),
        TEST(missing_truncated_and_damaged_files_are_left_out_of_their_message),
    };
    if (secret_init(NULL) != 0) return 1;
    return cmocka_run_group_tests_name("merging files", tests, NULL, NULL);
}
