// Backups with uploaded files: what they contain, and what a restore does with them.
#include "backup_file.h"
#include "file_changes.h"
#include "store/backup/backup_files.h"
#include "store/backup/shared_copies.h"
#include "store/files/file_bytes.h"
#include "store/files/file_unlink.h"
#include "store/files/missing_files.h"

#include <dirent.h>
#include <signal.h>
#include <sys/stat.h>
#include <sys/wait.h>

enum { SMALL = 50, LARGE = 51, PARTIAL = 52, EMPTY = 53 };
#define LARGE_SIZE (3 * FILE_CHUNK_MAX + 5)

static struct scratch target;
static char path[400], large[LARGE_SIZE + 1];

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
    const struct store_restore how = {
        .from = open(path, O_RDONLY), .path = path, .directory = target.directory, .on = on};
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

// Returns the offset of the first record. The backup is too large for atomic_file_read.
static size_t read_backup(struct buf *bytes) {
    struct stat status;
    int fd = open(path, O_RDONLY);
    assert_int_equal(fstat(fd, &status), 0);
    assert_int_equal(status.st_mode & 0077, 0);
    assert_int_equal(buf_reserve(bytes, (size_t)status.st_size), 0);
    assert_int_equal(read(fd, bytes->data, (size_t)status.st_size), status.st_size);
    bytes->len = (size_t)status.st_size;
    close(fd);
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
    size_t first = read_backup(&bytes);
    assert_int_equal(first - BACKUP_MARK_SIZE + BACKUP_SEAL_SIZE, bytes.len);
    restore(1, 3);
    struct change all = file_change(CHANGE_FILE_DELETE, ANN, 0);
    all.uuid = (struct uuid){0};
    done(place->store, all);
    (void)back_up(place, true);
    buf_truncate(&bytes, 0);
    first = read_backup(&bytes);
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

enum kind { NO_FILES, OWN_FILES, SHARED_FILES };
static char backup_dir[140];
static struct shared_folder shared;
static struct backup_health health;

// Adds a backup to the series, and sets `path`, `shared` and `health`.
static void add_keeping(const struct place *place, enum kind kind, unsigned keep) {
    static struct backup_watch watch;
    struct backup_added added;
    struct store_meta meta;
    struct err err = {0};
    (void)snprintf(backup_dir, sizeof backup_dir, "%s/scheduled", target.root);
    assert_int_equal(atomic_file_directory(backup_dir, NULL) | store_meta(place->store, &meta, NULL), 0);
    struct backup_series series = {.directory = backup_dir, .node = "0123abcd", .epoch = meta.epoch};
    const struct backup_order order = {.data = place->scratch.directory,
                                       .name = "a",
                                       .keep = keep,
                                       .files = kind != NO_FILES,
                                       .shared = kind == SHARED_FILES,
                                       .watch = &watch};
    if (backup_files_add(&series, &order, &added, &err) != 0 ||
        backup_files_health(&series, &health, &err) != 0)
        fail_msg("%s", err.text);
    assert_false(file_unlink_is_held());
    (void)snprintf(path, sizeof path, "%s/%s", backup_dir, added.name);
    shared_folder_locate(&shared, backup_dir, series.node, series.epoch);
}

// Adds a backup to a series that keeps one, and checks the end of its name and the number of entries that remain.
static void add(const struct place *place, enum kind kind, const char *suffix, unsigned count) {
    add_keeping(place, kind, 1);
    assert_string_equal(strrchr(path, '-'), suffix);
    assert_int_equal(count_entries(backup_dir, "."), count);
}

static void rotation_spares_a_backup_until_a_newer_one_is_as_complete(void **state) {
    struct place *place = *state;
    add(place, OWN_FILES, "-1.backup", 1);
    add(place, NO_FILES, "-2.nofiles.backup", 2);
    add(place, NO_FILES, "-3.nofiles.backup", 2);
    overwrite(place->scratch.directory, SMALL, "smXll");
    add(place, OWN_FILES, "-4.incomplete.backup", 2);
    add(place, NO_FILES, "-5.nofiles.backup", 3);
    overwrite(place->scratch.directory, SMALL, "small");
    add(place, OWN_FILES, "-6.backup", 1);
}

static void a_damaged_backup_does_not_replace_its_predecessor(void **state) {
    add_keeping(*state, OWN_FILES, 3);
    add_keeping(*state, OWN_FILES, 3);
    add_keeping(*state, OWN_FILES, 3);
    assert_int_equal(truncate(path, (off_t)file_length(path) - 1), 0);
    add(*state, NO_FILES, "-4.nofiles.backup", 3);
    add(*state, OWN_FILES, "-5.backup", 1);
}

// --- shared backups ------------------------------------------------------------------------------------------

static const char *copy_of(unsigned number, const char *bytes) {
    static struct shared_copy copy;
    char encoded[BACKUP_RECORD_SIZE];
    backup_record_encode(
        &(struct backup_record){uuid_of(number), strlen(bytes), file_crc_add(0, str_of(bytes))}, encoded);
    (void)shared_copy_find(&shared, encoded, &copy);
    return copy.path;
}

static void write_text(const char *name, const char *text) {
    assert_int_equal(atomic_file_write(name, 0600, str_of(text), NULL), 0);
}

static unsigned count_copies(void) {
    return count_entries(backup_dir, shared.name);
}

static void a_copy_stays_while_any_backup_lists_it(void **state) {
    struct place *place = *state;
    char renamed[sizeof path], foreign[sizeof path];
    add_keeping(place, SHARED_FILES, 1);
    (void)snprintf(renamed, sizeof renamed, "%s/before-upgrade.backup", backup_dir);
    assert_int_equal(rename(path, renamed), 0);
    done(place->store, writing(ANN, PARTIAL, 4, "more"));
    done(place->store, file_change(CHANGE_FILE_DELETE, ANN, SMALL));
    add_keeping(place, SHARED_FILES, 1);
    assert_int_equal(count_copies(), 4);
    memcpy(path, renamed, sizeof path);
    restore(4, 0);
    assert_file(target.directory, SMALL, "small");
    assert_file(target.directory, LARGE, large);
    assert_file(target.directory, PARTIAL, "half");
    (void)snprintf(foreign, sizeof foreign, "%s/%s/notes", backup_dir, shared.name);
    assert_int_equal(rename(renamed, foreign), 0);
    add_keeping(place, SHARED_FILES, 1);
    assert_int_equal(unlink(foreign), 0);
    assert_int_equal(count_copies(), 2);
}

static void no_copy_is_deleted_while_a_backup_is_unreadable(void **state) {
    struct place *place = *state;
    struct buf bytes = {0};
    add_keeping(place, SHARED_FILES, 2);
    done(place->store, file_change(CHANGE_FILE_DELETE, ANN, SMALL));
    add_keeping(place, SHARED_FILES, 2);
    size_t list = read_backup(&bytes);
    assert_refused_without_a_trace((struct str){bytes.data, list});
    assert_refused_without_a_trace((struct str){bytes.data, bytes.len - 1});
    bytes.data[list + BACKUP_FOLDER_SIZE + BACKUP_RECORD_SIZE - 1] ^= 1;
    assert_refused_without_a_trace(buf_str(&bytes));
    add_keeping(place, SHARED_FILES, 2);
    assert_non_null(strstr(health.unreadable, "-2.backup"));
    assert_int_equal(count_copies(), 3);
    add_keeping(place, SHARED_FILES, 2);
    assert_string_equal(health.unreadable, "");
    assert_int_equal(count_copies(), 2);
    buf_free(&bytes);
}

static void a_damaged_copy_is_replaced_only_with_verified_bytes(void **state) {
    struct place *place = *state;
    const char *directory = place->scratch.directory;
    char first[sizeof path];
    upload(place->store, ANN, 60, "both");
    upload(place->store, ANN, 61, "live");
    add_keeping(place, SHARED_FILES, 100);
    memcpy(first, path, sizeof path);
    done(place->store, writing(ANN, PARTIAL, 4, "more"));
    write_text(copy_of(SMALL, "small"), "smXll");
    write_text(copy_of(PARTIAL, "half"), "hXlf"); // Only the first backup lists this copy.
    write_text(copy_of(60, "both"), "bXth");
    overwrite(directory, 60, "boXh");
    overwrite(directory, 61, "lXve");
    for (unsigned i = 0; i < SHARED_PARTS; i++) add_keeping(place, SHARED_FILES, 100);
    assert_true(health.lost_copies == 1 && health.newest == BACKUP_INCOMPLETE);
    assert_int_equal(missing_files_count(NULL), 2);
    memcpy(path, first, sizeof path);
    restore(5, 1);
    assert_file(target.directory, SMALL, "small");
    assert_file(target.directory, PARTIAL, "half");
    assert_file(target.directory, 61, "live");

    char damaged[SHARED_PATH_SIZE + sizeof SHARED_DAMAGED];
    (void)snprintf(damaged, sizeof damaged, "%s" SHARED_DAMAGED, copy_of(60, "both"));
    write_text(damaged, "both"); // The read error was temporary.
    add_keeping(place, SHARED_FILES, 100);
    assert_true(health.lost_copies == 0 && health.newest == BACKUP_COMPLETE);
    assert_int_equal(count_copies(), 6);
}

static void an_unreadable_backup_of_any_name_protects_the_copies(void **state) {
    struct place *place = *state;
    static const char *const names[] = {"herald-before-upgrade.backup", "old.backup.sha256",
                                        "herald-20270131T031500Z-b-89abcdef-1-1.backup"};
    char other[sizeof path];
    add_keeping(place, SHARED_FILES, 1);
    done(place->store, file_change(CHANGE_FILE_DELETE, ANN, SMALL));
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        (void)snprintf(other, sizeof other, "%s/%s", backup_dir, names[i]);
        write_text(other, "unreadable");
        add_keeping(place, SHARED_FILES, 1);
        assert_string_equal(health.unreadable, i == 0 ? names[i] : "");
        assert_int_equal(count_copies(), i == 0 ? 3 : 2);
        assert_int_equal(unlink(other), 0);
    }
}

// In this test and the next, at most one of the two damaged copies has its regular turn.
static void a_copy_is_always_verified_if_its_original_is_lost(void **state) {
    struct place *place = *state;
    const struct uuid partial = uuid_of(PARTIAL);
    add_keeping(place, SHARED_FILES, 1);
    write_text(copy_of(SMALL, "small"), "smXll");
    write_text(copy_of(PARTIAL, "half"), "hXlf");
    assert_int_equal(unlink(path_of(place->scratch.directory, SMALL)), 0);
    overwrite(place->scratch.directory, PARTIAL, "haXf");
    assert_true(missing_files_report(&partial));
    add_keeping(place, SHARED_FILES, 1);
    assert_true(health.lost_copies == 2 && health.newest == BACKUP_INCOMPLETE);
}

static void copies_are_verified_if_the_backups_are_moved_away(void **state) {
    add_keeping(*state, SHARED_FILES, 1);
    write_text(copy_of(SMALL, "small"), "smXll");
    write_text(copy_of(PARTIAL, "half"), "hXlf");
    assert_int_equal(unlink(path), 0);
    add_keeping(*state, SHARED_FILES, 1);
    restore(4, 0);
}

static void a_restore_uses_an_intact_copy_that_is_marked_as_damaged(void **state) {
    char damaged[SHARED_PATH_SIZE + sizeof SHARED_DAMAGED];
    add_keeping(*state, SHARED_FILES, 1);
    (void)snprintf(damaged, sizeof damaged, "%s" SHARED_DAMAGED, copy_of(SMALL, "small"));
    assert_int_equal(rename(copy_of(SMALL, "small"), damaged), 0);
    restore(4, 0);
    assert_file(target.directory, SMALL, "small");
}

static void the_folder_is_deleted_with_the_last_shared_backup(void **state) {
    struct place *place = *state;
    add(place, OWN_FILES, "-1.backup", 1);
    add(place, SHARED_FILES, "-2.backup", 2);
    add(place, NO_FILES, "-3.nofiles.backup", 3);
    assert_true(count_copies() == 3 && health.newest == BACKUP_WITHOUT_FILES && health.unreadable[0] == '\0');
    add(place, OWN_FILES, "-4.backup", 1);
}

static void a_list_is_refused_if_it_is_damaged_or_names_a_path(void **state) {
    (void)state;
    static const char folders[][BACKUP_FOLDER_SIZE] = {"files-0123abcd-7", "files-0/../..", "..", ""};
    char record[BACKUP_RECORD_SIZE];
    backup_record_encode(&(struct backup_record){uuid_of(1), 5, 7}, record);
    for (size_t i = 0; i < sizeof folders / sizeof *folders; i++) {
        struct buf out = {0};
        struct backup_list list = {folders[i], {record, sizeof record}};
        assert_int_equal(backup_list_encode(&list, &out), 0);
        buf_consume(&out, BACKUP_MARK_SIZE);
        assert_int_equal(backup_list_decode(buf_str(&out), &list), i == 0);
        for (size_t at = 0; at < out.len; at++) {
            assert_false(backup_list_decode((struct str){out.data, at}, &list));
            out.data[at] ^= 1;
            assert_false(backup_list_decode(buf_str(&out), &list));
            out.data[at] ^= 1;
        }
        buf_free(&out);
    }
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
        TEST(a_damaged_backup_does_not_replace_its_predecessor),
        TEST(a_copy_stays_while_any_backup_lists_it),
        TEST(no_copy_is_deleted_while_a_backup_is_unreadable),
        TEST(a_damaged_copy_is_replaced_only_with_verified_bytes),
        TEST(an_unreadable_backup_of_any_name_protects_the_copies),
        TEST(a_copy_is_always_verified_if_its_original_is_lost),
        TEST(copies_are_verified_if_the_backups_are_moved_away),
        TEST(a_restore_uses_an_intact_copy_that_is_marked_as_damaged),
        TEST(the_folder_is_deleted_with_the_last_shared_backup),
        cmocka_unit_test(a_list_is_refused_if_it_is_damaged_or_names_a_path),
    };
    if (secret_init(NULL) != 0) return 1;
    for (size_t i = 0; i < LARGE_SIZE; i++) large[i] = (char)('a' + i % 23);
    return cmocka_run_group_tests_name("backups with uploaded files", tests, NULL, NULL);
}
