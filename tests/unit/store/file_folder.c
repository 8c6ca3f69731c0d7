// The folder of files: unlinking, unnamed files, repairs, and chunks that a full disk refuses.
#include "file_changes.h"

#include "base/atomic_file.h"
#include "store/files/full_disk.h"
#include "store/files/missing_files.h"
#include "store/files/staged_files.h"
#include "store/files/unnamed_files.h"

#include <signal.h>
#include <sys/resource.h>
#include <unistd.h>

#define TODAY_MS INT64_C(1800000000000)

enum { FIRST = 1000, SECOND, THIRD };

static const char *path_of(struct store *store, unsigned number) {
    static char path[FILE_PATH_SIZE];
    struct uuid id = uuid_of(number);
    file_path(store->directory, &id, path);
    return path;
}

static bool exists(struct store *store, unsigned number) {
    return access(path_of(store, number), F_OK) == 0;
}

static void put(const char *path, const char *bytes) {
    assert_int_equal(atomic_file_write(path, 0600, str_of(bytes), NULL), 0);
}

static bool is_missing(unsigned number) {
    struct uuid id = uuid_of(number);
    return missing_files_has(&id);
}

static int64_t count_deleted(struct store *store) {
    int64_t count;
    assert_int_equal(store_ask(store, "SELECT count(*) FROM deleted_files", &count, NULL), 0);
    return count;
}

// Runs a step without waiting for its time, and returns whether another one is needed.
static bool step_now(struct store *store) {
    store->unlinking.due_ms = 0;
    return file_unlink_step(store) != UINT64_MAX;
}

static void finish_unlinking(struct store *store) {
    for (unsigned steps = 0; step_now(store); steps++) assert_true(steps < 1000);
}

static void unlinking_takes_bounded_steps_and_then_rests(void **state) {
    struct store *store = store_of(state);
    for (unsigned i = 0; i < 300; i++) {
        upload(store, ANN, FIRST + i, "abc");
        done(store, file_change(CHANGE_FILE_DELETE, ANN, FIRST + i));
    }
    assert_true(step_now(store));
    assert_in_range(count_deleted(store), 300 - 256, 299);
    finish_unlinking(store);
    for (unsigned i = 0; i < 300; i++) assert_false(exists(store, FIRST + i));
    assert_int_equal(count_deleted(store), 0);
}

static void a_hold_delays_unlinking_and_a_file_that_is_added_again_stays(void **state) {
    struct store *store = store_of(state);
    upload(store, ANN, FIRST, "abc");
    upload(store, ANN, SECOND, "abc");
    finish_unlinking(store);
    file_unlink_hold();
    done(store, file_change(CHANGE_FILE_DELETE, ANN, FIRST));
    done(store, file_change(CHANGE_FILE_DELETE, ANN, SECOND));
    assert_true(step_now(store));
    assert_true(exists(store, FIRST));
    upload(store, ANN, SECOND, "abc");
    file_unlink_release();
    finish_unlinking(store);
    assert_true(!exists(store, FIRST) && exists(store, SECOND));
}

// After a failed sync, the next sync needs a complete checkpoint, which an older reader prevents.
static void no_file_is_unlinked_before_its_deletion_is_synced(void **state) {
    struct store *store = store_of(state), *reader = store_open_reader(store->directory, NULL);
    upload(store, ANN, FIRST, "abc");
    assert_int_equal(store_exec(reader, "BEGIN; SELECT * FROM files", NULL), 0);
    done(store, file_change(CHANGE_FILE_DELETE, ANN, FIRST));
    store->doubted = true;
    assert_true(step_now(store) && exists(store, FIRST));
    store_close(reader);
    finish_unlinking(store);
    assert_false(exists(store, FIRST));
}

static void a_file_that_cannot_be_unlinked_is_retried_and_delays_no_other(void **state) {
    struct store *store = store_of(state);
    upload(store, ANN, FIRST, "");
    upload(store, ANN, SECOND, "abc");
    assert_int_equal(mkdir(path_of(store, FIRST), 0700), 0);
    done(store, file_change(CHANGE_FILE_DELETE, ANN, FIRST));
    done(store, file_change(CHANGE_FILE_DELETE, ANN, SECOND));
    for (unsigned i = 0; i < 6; i++) assert_true(step_now(store));
    assert_false(exists(store, SECOND));
    assert_int_equal(rmdir(path_of(store, FIRST)), 0);
    finish_unlinking(store);
    assert_int_equal(count_deleted(store), 0);
}

static int sweep(struct store *store, int64_t now_ms) {
    static const atomic_bool stop;
    return unnamed_files_sweep(store, now_ms, &stop, NULL);
}

static void unnamed_files_go_after_30_days_and_foreign_names_never(void **state) {
    struct store *store = store_of(state);
    char foreign[FILE_PATH_SIZE];
    upload(store, ANN, FIRST, "abc");
    (void)snprintf(foreign, sizeof foreign, "%s/files/ABCDEF00-0000-4000-8000-000000000000",
                   store->directory);
    put(foreign, "upper case");
    assert_int_equal(symlink(foreign, path_of(store, THIRD)), 0);
    assert_int_equal(sweep(store, TODAY_MS), 0);
    put(path_of(store, SECOND), "unnamed");
    assert_int_equal(sweep(store, TODAY_MS), 1);
    assert_int_equal(sweep(store, TODAY_MS + UNNAMED_FILES_MS - 1), 1);
    file_unlink_hold();
    assert_int_equal(sweep(store, TODAY_MS + UNNAMED_FILES_MS), 1);
    file_unlink_release();
    assert_true(exists(store, SECOND));
    assert_int_equal(sweep(store, TODAY_MS + UNNAMED_FILES_MS), 0);
    assert_true(exists(store, FIRST) && !exists(store, SECOND) && exists(store, THIRD));
}

static void the_wait_begins_again_with_a_further_file_another_epoch_or_a_clock_that_was_set(void **state) {
    struct store *store = store_of(state);
    upload(store, ANN, FIRST, "abc");
    put(path_of(store, SECOND), "unnamed");
    assert_int_equal(sweep(store, 1000), 1);
    assert_int_equal(sweep(store, TODAY_MS), 1);
    put(path_of(store, THIRD), "unnamed");
    assert_int_equal(sweep(store, TODAY_MS + UNNAMED_FILES_MS), 1);
    assert_int_equal(store_exec(store, "UPDATE meta SET epoch = epoch + 1", NULL), 0);
    assert_int_equal(sweep(store, TODAY_MS + 2 * UNNAMED_FILES_MS), 1);
    assert_true(exists(store, SECOND) && exists(store, THIRD));
    assert_int_equal(sweep(store, TODAY_MS + 3 * UNNAMED_FILES_MS), 0);
}

static void a_repair_is_dropped_if_the_file_has_grown_or_is_deleted(void **state) {
    struct store *store = store_of(state);
    const struct staging staging = {store->directory, STAGING_REPAIR};
    const struct uuid id = uuid_of(FIRST);
    struct stored_file verified;
    done(store, announcing(ANN, FIRST, 6));
    done(store, writing(ANN, FIRST, 0, "abc"));
    assert_int_equal(unlink(path_of(store, FIRST)), 0);
    assert_int_equal(store_file(store, &id, &verified, NULL), 1);
    assert_int_equal(close(staged_create(staging, &id)), 0);
    done(store, writing(ANN, FIRST, 3, "def"));
    assert_int_equal(staged_end_repair(store, &verified, true, NULL), 0);
    assert_true(is_missing(FIRST) && !exists(store, FIRST));
    assert_int_equal(store_file(store, &id, &verified, NULL), 1);
    done(store, file_change(CHANGE_FILE_DELETE, ANN, FIRST));
    assert_int_equal(staged_end_repair(store, &verified, true, NULL), 0);
    assert_true(!is_missing(FIRST) && !exists(store, FIRST));
}

static int is_witness(struct store *store, unsigned number, const char *journal, uint64_t revision) {
    struct store_journal before = {.revision = revision};
    struct uuid id = uuid_of(number);
    (void)str_copy(str_of(journal), before.identity, sizeof before.identity);
    return full_disk_is_witness(store, &id, &before, NULL);
}

static void a_witness_is_further_along_the_same_log_and_holds_or_has_deleted_the_file(void **state) {
    struct store *store = store_of(state);
    const struct uuid id = uuid_of(FIRST);
    upload(store, ANN, FIRST, "abc");
    assert_int_equal(store_exec(store, "UPDATE journal SET identity = 'log', revision = 8", NULL), 0);
    assert_true(is_witness(store, FIRST, "log", 7) == 1 && is_witness(store, SECOND, "log", 7) == 1);
    assert_true(is_witness(store, FIRST, "log", 8) == 0 && is_witness(store, SECOND, "log", 8) == 0);
    assert_int_equal(is_witness(store, FIRST, "other", 7), 0);
    assert_true(missing_files_report(&id));
    assert_int_equal(is_witness(store, FIRST, "log", 7), 0);
    missing_files_forget(&id);
    put(path_of(store, FIRST), "ab");
    assert_int_equal(is_witness(store, FIRST, "log", 7), 0);
}

static int give_verdict(void *verdict, const struct uuid *file, const struct store_journal *before,
                        struct err *err) {
    (void)file, (void)before, (void)err;
    return *(const int *)verdict;
}

// The limit on a file's size stands for a quota, which the free space does not show.
static enum outcome write_over_quota(struct store *store, int verdict) {
    const struct change change = writing(ANN, FIRST, 0, "abcdef");
    struct rlimit before;
    struct answer answer;
    assert_int_equal(getrlimit(RLIMIT_FSIZE, &before), 0);
    assert_int_equal(store_begin(store, NULL), 0);
    full_disk_use_witnesses(give_verdict, &verdict);
    (void)signal(SIGXFSZ, SIG_IGN);
    (void)setrlimit(RLIMIT_FSIZE, &(struct rlimit){2, before.rlim_max});
    enum outcome outcome = store_apply(store, &change, &answer, NULL);
    (void)setrlimit(RLIMIT_FSIZE, &before);
    full_disk_use_witnesses(NULL, NULL);
    return outcome;
}

static void a_refused_chunk_is_skipped_only_with_a_witness_and_leaves_no_hole(void **state) {
    struct store *store = store_of(state);
    const struct change next = writing(ANN, FIRST, 6, "ghi");
    struct stat found;
    done(store, announcing(ANN, FIRST, 9));
    assert_int_equal(write_over_quota(store, 0), OUTCOME_FAILED);
    store_rollback(store);
    assert_false(is_missing(FIRST));
    assert_int_equal(write_over_quota(store, 1), OUTCOME_DONE);
    assert_int_equal(store_apply(store, &next, &(struct answer){0}, NULL), OUTCOME_DONE);
    assert_int_equal(store_commit(store, NULL), 0);
    assert_true(is_missing(FIRST) && stat(path_of(store, FIRST), &found) == 0 && found.st_size == 2);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        CHAT_TEST(unlinking_takes_bounded_steps_and_then_rests),
        CHAT_TEST(a_hold_delays_unlinking_and_a_file_that_is_added_again_stays),
        CHAT_TEST(no_file_is_unlinked_before_its_deletion_is_synced),
        CHAT_TEST(a_file_that_cannot_be_unlinked_is_retried_and_delays_no_other),
        CHAT_TEST(unnamed_files_go_after_30_days_and_foreign_names_never),
        CHAT_TEST(the_wait_begins_again_with_a_further_file_another_epoch_or_a_clock_that_was_set),
        CHAT_TEST(a_repair_is_dropped_if_the_file_has_grown_or_is_deleted),
        CHAT_TEST(a_witness_is_further_along_the_same_log_and_holds_or_has_deleted_the_file),
        CHAT_TEST(a_refused_chunk_is_skipped_only_with_a_witness_and_leaves_no_hole),
    };
    return cmocka_run_group_tests_name("the folder of files", tests, NULL, NULL);
}
