// Backups with uploaded files: what they contain, and what a restore does with them.
#include "backup_file.h"
#include "file_changes.h"
#include "store/backup/backup_files.h"
#include "store/files/file_bytes.h"
#include "store/files/file_unlink.h"
#include "store/files/missing_files.h"

#include <dirent.h>
#include <signal.h>
#include <sys/wait.h>

enum { SMALL = 50, LARGE = 51, PARTIAL = 52, EMPTY = 53 };
#define LARGE_SIZE (3 * FILE_CHUNK_MAX + 5)

static struct scratch target;
static char path[128], large[LARGE_SIZE + 1];

static int setup(void **state) {
    if (chat_setup(state) != 0 || scratch_make(&target) != 0) return -1;
    struct place *place = *state;
    (void)snprintf(path, sizeof path, "%s/backup", target.root);
    set(place->store, "herald.files.size", "1GiB");
    upload(place->store, ANN, SMALL, "small");
    upload(place->store, ANN, EMPTY, "");
    done(place->store, announcing(ANN, PARTIAL, 8));
    done(place->store, writing(ANN, PARTIAL, 0, "half"));
    done(place->store, announcing(ANN, LARGE, LARGE_SIZE));
    for (size_t at = 0; at < LARGE_SIZE; at += FILE_CHUNK_MAX) {
        struct change change = writing(ANN, LARGE, at, large + at);
        if (change.value.len > FILE_CHUNK_MAX) change.value.len = FILE_CHUNK_MAX;
        done(place->store, change);
    }
    return 0;
}

static int teardown(void **state) {
    missing_files_listen(NULL, NULL);
    scratch_remove(&target);
    return place_teardown(state);
}

static const char *path_of(const char *directory, unsigned number) {
    static char found[FILE_PATH_SIZE];
    const struct uuid id = uuid_of(number);
    file_path(directory, &id, found);
    return found;
}

// `expected` is NULL if the directory must lack the file.
static void assert_file(const char *directory, unsigned number, const char *expected) {
    struct buf bytes = {0};
    assert_int_equal(atomic_file_read(path_of(directory, number), true, &bytes, NULL),
                     expected != NULL ? 0 : -1);
    assert_true(expected == NULL || str_equal_text(buf_str(&bytes), expected));
    buf_free(&bytes);
}

static void overwrite(const char *directory, unsigned number, const char *bytes) {
    assert_int_equal(atomic_file_write(path_of(directory, number), 0600, str_of(bytes), NULL), 0);
}

static unsigned count_entries(const char *directory, const char *folder) {
    char name[200];
    unsigned count = 0;
    (void)snprintf(name, sizeof name, "%s/%s", directory, folder);
    DIR *listing = opendir(name);
    if (listing == NULL) return 0;
    for (const struct dirent *entry; (entry = readdir(listing)) != NULL;) count += entry->d_name[0] != '.';
    closedir(listing);
    return count;
}

static struct backup_stream *open_backup(const struct place *place, bool files) {
    const struct backup_request request = {
        .directory = place->scratch.directory, .path = path, .files = files};
    struct store_backup made;
    (void)unlink(path);
    struct backup_stream *stream = store_backup_open(&request, &made, NULL);
    assert_non_null(stream);
    return stream;
}

static struct backup_summary back_up(const struct place *place, bool files) {
    return save_stream(open_backup(place, files), path);
}

static int try_restore(bool (*on)(void *, uint64_t, const char *), struct store_restored *restored,
                       struct err *err) {
    const struct store_restore how = {.from = open(path, O_RDONLY), .directory = target.directory, .on = on};
    int rc = store_restore(&how, restored, err);
    close(how.from);
    return rc;
}

static void restore(uint64_t files, uint64_t missing) {
    struct store_restored restored;
    struct err err = {0};
    if (try_restore(NULL, &restored, &err) != 0) fail_msg("%s", err.text);
    assert_int_equal(restored.files, files);
    assert_int_equal(restored.missing_files, missing);
}

static void remove_restored_database(void) {
    char name[200];
    (void)snprintf(name, sizeof name, "%s/" STORE_FILE, target.directory);
    assert_int_equal(unlink(name), 0);
}

static void assert_refused_without_a_trace(struct str backup) {
    struct store_restored restored;
    struct err err = {0};
    int fd = open(path, O_WRONLY | O_TRUNC);
    assert_int_equal(atomic_file_write_all(fd, backup), 0);
    close(fd);
    assert_int_equal(try_restore(NULL, &restored, &err), -1);
    assert_int_equal(err.code, ERR_INVALID);
    assert_int_equal(count_entries(target.directory, "."), 1); // the lock
}

// Returns the offset of the first record.
static size_t read_backup(struct buf *bytes) {
    assert_int_equal(atomic_file_read(path, true, bytes, NULL), 0);
    return (size_t)backup_database_size(bytes->data) + BACKUP_MARK_SIZE;
}

static void seal_again(struct buf *bytes) {
    static struct backup_seal seal;
    memset(&seal, 0, sizeof seal);
    backup_seal_add(&seal, (struct str){bytes->data, bytes->len - BACKUP_SEAL_SIZE});
    backup_seal_end(&seal, bytes->data + bytes->len - BACKUP_SEAL_SIZE);
}

// --- backing up and restoring --------------------------------------------------------------------------------

static void complete_and_unfinished_files_are_restored_as_they_were(void **state) {
    struct place *place = *state;
    struct backup_stream *stream = open_backup(place, true);
    done(place->store, writing(ANN, PARTIAL, 4, "more"));
    upload(place->store, ANN, 60, "later");
    struct backup_summary files = save_stream(stream, path);
    assert_true(files.saved == 4 && files.missing == 0);
    restore(4, 0);
    assert_file(target.directory, SMALL, "small");
    assert_file(target.directory, LARGE, large);
    assert_file(target.directory, PARTIAL, "half");
    assert_int_equal(count_entries(target.directory, FILES_FOLDER), 3);
}

static void a_backup_without_files_is_a_database_and_its_checksum(void **state) {
    struct place *place = *state;
    struct buf bytes = {0};
    (void)back_up(place, false);
    assert_int_equal(read_backup(&bytes) - BACKUP_MARK_SIZE + BACKUP_SEAL_SIZE, bytes.len);
    restore(1, 3);
    struct change all = file_change(CHANGE_FILE_DELETE, ANN, 0);
    all.uuid = (struct uuid){0};
    done(place->store, all);
    (void)back_up(place, true);
    buf_truncate(&bytes, 0);
    size_t first = read_backup(&bytes);
    assert_int_equal(first - BACKUP_MARK_SIZE + BACKUP_SEAL_SIZE, bytes.len);
    buf_free(&bytes);
}

static void missing_and_damaged_files_are_counted_reported_and_not_restored(void **state) {
    struct place *place = *state;
    const char *directory = place->scratch.directory;
    upload(place->store, ANN, 60, "intact");
    assert_int_equal(unlink(path_of(directory, SMALL)), 0);
    overwrite(directory, PARTIAL, "hXlf");
    struct backup_stream *stream = open_backup(place, true);
    overwrite(directory, SMALL, "small"); // Neither a repair nor a loss may change the announced size.
    assert_int_equal(truncate(path_of(directory, LARGE), 70000), 0);
    struct backup_summary files = save_stream(stream, path);
    assert_true(files.saved == 2 && files.missing == 3);
    assert_int_equal(missing_files_count(NULL), 3);
    restore(2, 3);
    assert_file(target.directory, 60, "intact");
    assert_int_equal(count_entries(target.directory, FILES_FOLDER), 1);
}

static void a_restore_in_place_repairs_files_and_destroys_none(void **state) {
    struct place *place = *state;
    int64_t pending;
    upload(place->store, ANN, 60, "deleted");
    done(place->store, file_change(CHANGE_FILE_DELETE, ANN, 60));
    (void)back_up(place, true);
    restore(4, 0);
    remove_restored_database();
    overwrite(target.directory, SMALL, "smXll");
    overwrite(target.directory, PARTIAL, "halfmore");
    overwrite(target.directory, 60, "deleted");
    restore(4, 0);
    assert_file(target.directory, SMALL, "small");
    assert_file(target.directory, PARTIAL, "halfmore");
    assert_file(target.directory, 60, "deleted");
    struct store *restored = place_writer(&target);
    assert_int_equal(store_ask(restored, "SELECT count(*) FROM deleted_files", &pending, NULL), 0);
    assert_int_equal(pending, 0);
    store_close(restored);
}

static void a_damaged_or_truncated_backup_restores_nothing(void **state) {
    struct buf bytes = {0};
    (void)back_up(*state, true);
    size_t first = read_backup(&bytes), summary = bytes.len - BACKUP_SEAL_SIZE - BACKUP_RECORD_SIZE;
    const size_t places[] = {first - 1,
                             first,
                             first + 16,
                             first + 23,
                             first + 31,
                             first + 33,
                             (first + 4096) / 512 * 512,
                             summary,
                             summary + 20,
                             summary + BACKUP_RECORD_SIZE,
                             bytes.len - 1};
    for (size_t i = 0; i < sizeof places / sizeof *places; i++) {
        assert_refused_without_a_trace((struct str){bytes.data, places[i]});
        bytes.data[places[i]] ^= 1;
        assert_refused_without_a_trace(buf_str(&bytes));
        bytes.data[places[i]] ^= 1;
    }
    buf_free(&bytes);
}

static void only_files_that_the_database_describes_are_restored(void **state) {
    struct buf bytes = {0};
    struct backup_record record;
    (void)back_up(*state, true);
    size_t first = read_backup(&bytes);
    assert_true(backup_record_decode(bytes.data + first, &record));
    // The first file gets other contents with a matching CRC, and the second file gets a path as its ID.
    char *contents = bytes.data + first + BACKUP_RECORD_SIZE;
    contents[0] ^= 1;
    record.crc = file_crc_add(0, (struct str){contents, (size_t)record.size});
    backup_record_encode(&record, bytes.data + first);
    (void)snprintf(contents + record.size, sizeof record.id, "../../state.db");
    seal_again(&bytes);
    assert_int_equal(atomic_file_write(path, 0600, buf_str(&bytes), NULL), 0);
    restore(2, 2);
    assert_int_equal(count_entries(target.directory, FILES_FOLDER), 1);
    buf_free(&bytes);
}

static unsigned reports_left;
static bool kill_at_the_last_report(void *context, uint64_t copied, const char *doing) {
    (void)context, (void)copied, (void)doing;
    return reports_left-- > 0 || raise(SIGKILL) != 0;
}

static void a_killed_restore_leaves_no_database_and_can_be_repeated(void **state) {
    int status = -1;
    unsigned waiting = 0;
    (void)back_up(*state, true);
    for (reports_left = 0; status != 0; reports_left += 2) {
        pid_t pid = fork();
        if (pid == 0)
            _exit(try_restore(kill_at_the_last_report, &(struct store_restored){0}, &(struct err){0}) != 0);
        assert_int_equal(waitpid(pid, &status, 0), pid);
        assert_true(status == 0 || WIFSIGNALED(status));
        assert_file(target.directory, SMALL, status == 0 ? "small" : NULL);
        waiting += count_entries(target.directory, FILES_FOLDER "/restoring");
    }
    assert_true(waiting > 0);
    assert_int_equal(count_entries(target.directory, FILES_FOLDER), 3);
}

// --- scheduled backups ---------------------------------------------------------------------------------------

// Adds a backup to a series that keeps one, and checks the end of its name and the number of backups that remain.
static void add(const struct place *place, bool files, const char *suffix, unsigned count) {
    char folder[140];
    static struct backup_watch watch;
    struct backup_added added;
    struct store_meta meta;
    struct err err = {0};
    (void)snprintf(folder, sizeof folder, "%s/scheduled", target.root);
    assert_int_equal(atomic_file_directory(folder, NULL) | store_meta(place->store, &meta, NULL), 0);
    struct backup_series series = {.directory = folder, .node = "0123abcd", .epoch = meta.epoch};
    const struct backup_order order = {
        .data = place->scratch.directory, .name = "a", .keep = 1, .files = files, .watch = &watch};
    if (backup_files_add(&series, &order, &added, &err) != 0) fail_msg("%s", err.text);
    assert_string_equal(strrchr(added.name, '-'), suffix);
    assert_int_equal(count_entries(folder, "."), count);
    assert_false(file_unlink_is_held());
}

static void rotation_spares_a_backup_until_a_newer_one_is_as_complete(void **state) {
    struct place *place = *state;
    add(place, true, "-1.backup", 1);
    add(place, false, "-2.nofiles.backup", 2);
    add(place, false, "-3.nofiles.backup", 2);
    overwrite(place->scratch.directory, SMALL, "smXll");
    add(place, true, "-4.incomplete.backup", 2);
    add(place, false, "-5.nofiles.backup", 3);
    overwrite(place->scratch.directory, SMALL, "small");
    add(place, true, "-6.backup", 1);
}

int main(void) {
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(complete_and_unfinished_files_are_restored_as_they_were),
        TEST(a_backup_without_files_is_a_database_and_its_checksum),
        TEST(missing_and_damaged_files_are_counted_reported_and_not_restored),
        TEST(a_restore_in_place_repairs_files_and_destroys_none),
        TEST(a_damaged_or_truncated_backup_restores_nothing),
        TEST(only_files_that_the_database_describes_are_restored),
        TEST(a_killed_restore_leaves_no_database_and_can_be_repeated),
        TEST(rotation_spares_a_backup_until_a_newer_one_is_as_complete),
    };
    if (secret_init(NULL) != 0) return 1;
    for (size_t i = 0; i < LARGE_SIZE; i++) large[i] = (char)('a' + i % 23);
    return cmocka_run_group_tests_name("backups with uploaded files", tests, NULL, NULL);
}
