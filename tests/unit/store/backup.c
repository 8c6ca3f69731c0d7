// Backups: what is in one is restored, and nothing else is; a directory that has a roll is left alone.
#include "store/backup/backup.h"

#include "backup_file.h"
#include "base/atomic_file.h"
#include "place.h"
#include "store/journal.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdatomic.h>
#include <sys/wait.h>
#include <time.h>

#define MANY 500
#define NOW  INT64_C(1800000000000)

static void fill(struct store *store, unsigned count) {
    struct answer answer;
    char login[16];
    struct change put = change_setting(CHANGE_SETTING_PUT, "gates/north", "open"),
                  token = change_token(CHANGE_TOKEN_ADD, 7);
    assert_int_equal(store_begin(store, NULL), 0);
    for (unsigned i = 0; i < count; i++) {
        snprintf(login, sizeof login, "user%u", i);
        struct change change = change_creating(login, i);
        assert_int_equal(store_apply(store, &change, &answer, NULL), OUTCOME_DONE);
    }
    assert_int_equal(store_apply(store, &put, &answer, NULL), OUTCOME_DONE);
    assert_int_equal(store_apply(store, &token, &answer, NULL), OUTCOME_DONE);
    assert_int_equal(store_commit(store, NULL), 0);
}

static void back_up(const struct place *place, bool papers, char path[128]) {
    struct err err = {0};
    uint64_t clock = 0;
    snprintf(path, 128, "%s/backup", place->scratch.root);
    (void)unlink(path);
    if (save_backup(place->scratch.directory, path, papers, NULL, &clock, &err) != 0)
        fail_msg("%s", err.text);
    assert_int_equal(clock, clock_of(place->store));
}

static int restore_by(const char *path, const char *directory, bool (*on)(void *, uint64_t, const char *),
                      struct store_restored *restored, struct err *err) {
    int from = open(path, O_RDONLY);
    assert_true(from >= 0);
    struct store_restore how = {.from = from, .directory = directory, .now_ms = NOW, .on = on};
    *err = (struct err){0};
    int rc = store_restore(&how, restored, err);
    close(from);
    return rc;
}

static struct store_restored restore(const char *path, const char *directory) {
    struct store_restored restored;
    struct err err;
    if (restore_by(path, directory, NULL, &restored, &err) != 0) fail_msg("%s", err.text);
    return restored;
}

static bool is_there(const char *directory, const char *name) {
    char path[160];
    snprintf(path, sizeof path, "%s/%s", directory, name);
    return access(path, F_OK) == 0;
}

// Refused, and nothing of it is left.
static enum err_code refused(const char *path, const char *directory) {
    struct store_restored restored;
    struct err err;
    bool before = is_there(directory, STORE_FILE);
    assert_int_equal(restore_by(path, directory, NULL, &restored, &err), -1);
    assert_true(err.text[0]);
    assert_false(is_there(directory, "restoring"));
    assert_int_equal(is_there(directory, STORE_FILE), before);
    return err.code;
}

static void write_file(const char *directory, const char *name, struct str bytes) {
    char path[160];
    snprintf(path, sizeof path, "%s/%s", directory, name);
    assert_int_equal(atomic_file_write(path, 0600, bytes, NULL), 0);
}

static void read_file(const char *directory, const char *name, struct buf *bytes) {
    char path[160];
    snprintf(path, sizeof path, "%s/%s", directory, name);
    bytes->len = 0;
    assert_int_equal(atomic_file_read(path, true, bytes, NULL), 0); // and 0600
}

// --- stories ----------------------------------------------------------------------------------------------

static void what_is_restored_is_the_roll_as_it_was(void **state) {
    struct place *place = *state, other;
    struct store_journal journal = {.identity = "0123456789abcdef0123456789abcdef", .revision = 7}, found;
    char path[128];
    fill(place->store, MANY);
    assert_int_equal(store_begin(place->store, NULL), 0);
    assert_int_equal(store_journal_begin(place->store, &journal, NULL), 0);
    assert_int_equal(store_commit(place->store, NULL), 0);
    struct secret_digest ours = digest_of(place->store);
    back_up(place, false, path);
    struct change later = change_creating("later", 9999);
    assert_done(place->store, &later, NULL);
    assert_int_equal(scratch_make(&other.scratch), 0);
    struct store_restored restored = restore(path, other.scratch.directory);
    assert_int_equal(restored.accounts, MANY);
    assert_int_equal(restored.settings, 1);
    assert_int_equal(restored.tokens, 1);
    assert_int_equal(restored.clock, MANY + 2);
    assert_int_equal(restored.epoch, NOW);
    assert_false(restored.papers);
    assert_false(is_there(other.scratch.directory, "restoring"));
    other.store = place_writer(&other.scratch);
    assert_int_equal(store_journal(other.store, &found, NULL), 0);
    assert_string_equal(found.identity, ""); // a server by itself
    assert_int_equal(store_exec(other.store, "UPDATE meta SET epoch = 1", NULL), 0);
    assert_int_equal(store_exec(other.store, "UPDATE unix_numbering SET next = next - 1000", NULL), 0);
    struct secret_digest theirs = digest_of(other.store);
    assert_memory_equal(&ours, &theirs, sizeof ours);
    place_close(&other);
}

// Whoever has seen a later clock of the one before is not to take it for this one's.
static void each_restored_roll_has_an_epoch_of_its_own(void **state) {
    struct place *place = *state;
    struct scratch other;
    struct store_restored restored;
    struct err err;
    char path[128];
    assert_int_equal(store_exec(place->store, "UPDATE meta SET epoch = 1900000000000", NULL),
                     0); // by a wrong clock
    back_up(place, false, path);
    assert_int_equal(scratch_make(&other), 0);
    restored = restore(path, other.directory);
    uint64_t first = restored.epoch;
    assert_true(first > 1900000000000);
    scratch_remove(&other);
    const int64_t times_ms[] = {NOW + 1000, -5};
    for (size_t i = 0; i < 2; i++) {
        assert_int_equal(scratch_make(&other), 0);
        int from = open(path, O_RDONLY);
        struct store_restore how = {.from = from, .directory = other.directory, .now_ms = times_ms[i]};
        assert_int_equal(store_restore(&how, &restored, &err), 0);
        assert_true(restored.epoch > (times_ms[i] > NOW ? first : 1900000000000));
        close(from);
        scratch_remove(&other);
    }
}

static void a_directory_with_a_roll_is_left_alone(void **state) {
    struct place *place = *state, other;
    char path[128], cluster[160];
    fill(place->store, 10);
    back_up(place, false, path);
    place_open(&other);
    struct secret_digest before = digest_of(other.store);
    assert_int_equal(refused(path, other.scratch.directory), ERR_BUSY); // a server runs
    store_close(other.store);
    assert_int_equal(refused(path, other.scratch.directory), ERR_EXISTS);
    other.store = place_writer(&other.scratch);
    struct secret_digest after = digest_of(other.store);
    assert_memory_equal(&before, &after, sizeof before);
    place_close(&other);
    // What stays behind when only the database is moved away would spoil the new one; a member's papers, too.
    static const char *const others[] = {STORE_FILE "-wal", "cluster/member.json"};
    for (size_t i = 0; i < 2; i++) {
        assert_int_equal(scratch_make(&other.scratch), 0);
        assert_int_equal(mkdir(other.scratch.directory, 0700), 0);
        snprintf(cluster, sizeof cluster, "%s/cluster", other.scratch.directory);
        assert_int_equal(mkdir(cluster, 0700), 0);
        write_file(other.scratch.directory, others[i], STR("x"));
        assert_int_equal(refused(path, other.scratch.directory), ERR_EXISTS);
        scratch_remove(&other.scratch);
    }
}

static void what_is_damaged_or_cut_short_is_refused(void **state) {
    struct place *place = *state;
    struct buf whole = {0};
    struct scratch other;
    char path[128];
    fill(place->store, 20);
    back_up(place, false, path);
    read_file(place->scratch.root, "backup", &whole);
    assert_int_equal(scratch_make(&other), 0);
    const size_t cuts[] = {
        0, 1, 47, 4096, whole.len / 2, whole.len - 4096 - 48, whole.len - 47, whole.len - 1};
    for (size_t i = 0; i < sizeof cuts / sizeof *cuts; i++) {
        write_file(place->scratch.root, "backup", (struct str){whole.data, cuts[i]});
        assert_int_equal(refused(path, other.directory), ERR_INVALID);
    }
    for (size_t at = 0; at < whole.len; at += 1009) { // also where SQLite would not see it
        whole.data[at] ^= 0x10;
        write_file(place->scratch.root, "backup", buf_str(&whole));
        assert_int_equal(refused(path, other.directory), ERR_INVALID);
        whole.data[at] ^= 0x10;
    }
    write_file(place->scratch.root, "backup", STR("login,name\nalice,Alice\n"));
    assert_int_equal(refused(path, other.directory), ERR_INVALID);
    write_file(place->scratch.root, "backup", buf_str(&whole));
    (void)restore(path, other.directory);
    scratch_remove(&other);
    buf_free(&whole);
}

static void a_newer_one_is_refused_and_a_copy_of_the_database_taken(void **state) {
    struct place *place = *state;
    struct scratch other;
    char path[128];
    fill(place->store, 20);
    assert_int_equal(scratch_make(&other), 0);
    assert_int_equal(store_exec(place->store, "PRAGMA user_version = 99", NULL), 0);
    snprintf(path, sizeof path, "%s/backup", place->scratch.root);
    assert_int_equal(save_backup(place->scratch.directory, path, false, NULL, &(uint64_t){0}, NULL), 0);
    assert_int_equal(refused(path, other.directory), ERR_VERSION);
    char version[64];
    snprintf(version, sizeof version, "PRAGMA user_version = %d", STORE_SCHEMA_VERSION);
    assert_int_equal(store_exec(place->store, version, NULL), 0);
    assert_int_equal(store_exec(place->store, "PRAGMA wal_checkpoint(TRUNCATE)", NULL), 0);
    assert_int_equal(restore(scratch_file(&place->scratch, STORE_FILE, path), other.directory).accounts, 20);
    scratch_remove(&other);
}

static void a_database_that_lacks_a_table_is_not_restored(void **state) {
    struct place *place = *state;
    struct scratch other;
    char path[128];
    fill(place->store, 20);
    assert_int_equal(scratch_make(&other), 0);
    assert_int_equal(store_exec(place->store, "DROP TABLE reads", NULL), 0);
    back_up(place, false, path);
    assert_int_equal(refused(path, other.directory), ERR_STORAGE);
    scratch_remove(&other);
}

static void papers_travel_when_asked_and_never_replace_others(void **state) {
    struct place *place = *state;
    struct scratch other;
    struct buf found = {0};
    struct err err = {0};
    char path[128];
    const char *home = place->scratch.directory;
    snprintf(path, sizeof path, "%s/backup", place->scratch.root);
    assert_int_equal(save_backup(home, path, true, NULL, &(uint64_t){0}, &err), -1);
    assert_int_equal(err.code, ERR_ABSENT);
    assert_false(is_there(place->scratch.root, "backup"));
    write_file(home, "tls_key.pem", STR("the key of this server"));
    write_file(home, "tls_certificate.pem", STR("its certificate"));
    for (int round = 0; round < 3; round++) {
        back_up(place, round > 0, path);
        read_file(place->scratch.root, "backup", &found);
        assert_int_equal(memmem(found.data, found.len, "the key of", 10) != NULL, round > 0);
        assert_int_equal(scratch_make(&other), 0);
        assert_int_equal(mkdir(other.directory, 0700), 0);
        if (round == 2) write_file(other.directory, "tls_key.pem", STR("another key"));
        struct store_restored restored = restore(path, other.directory);
        assert_int_equal(restored.papers, round > 0);
        assert_int_equal(restored.stay, round == 2);
        assert_int_equal(is_there(other.directory, "tls_certificate.pem"), round == 1);
        if (round > 0) read_file(other.directory, "tls_key.pem", &found);
        if (round > 0)
            assert_true(
                str_equal_text(buf_str(&found), round == 1 ? "the key of this server" : "another key"));
        read_file(other.directory, STORE_FILE, &found); // where later backups are made of
        assert_null(memmem(found.data, found.len, "the key of", 10));
        scratch_remove(&other);
    }
    buf_free(&found);
}

// --- ends before their time -------------------------------------------------------------------------------

static unsigned looks;
static bool not_the_last_one(void *context, uint64_t copied, const char *doing) {
    (void)context, (void)copied, (void)doing;
    return looks-- > 0;
}

static void what_is_stopped_leaves_nothing(void **state) {
    struct place *place = *state;
    struct scratch other;
    struct store_restored restored;
    struct err err = {0};
    char path[128];
    atomic_bool stop = true;
    fill(place->store, MANY);
    back_up(place, false, path);
    assert_int_equal(scratch_make(&other), 0);
    int rc = -1;
    for (unsigned after = 0; after < 20 && rc != 0; after++) {
        looks = after;
        rc = restore_by(path, other.directory, not_the_last_one, &restored, &err);
        assert_int_equal(is_there(other.directory, STORE_FILE), rc == 0);
        assert_false(is_there(other.directory, "restoring"));
        if (rc != 0) assert_int_equal(err.code, ERR_BUSY);
        if (after == 0) assert_int_equal(rc, -1);
    }
    assert_int_equal(rc, 0);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(save_backup(place->scratch.directory, path, false, &stop, &(uint64_t){0}, &err), -1);
    assert_int_equal(err.code, ERR_BUSY);
    assert_false(is_there(place->scratch.root, "backup"));
    scratch_remove(&other);
}

static uint64_t now_us(void) {
    struct timespec now;
    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * 1000000 + (uint64_t)now.tv_nsec / 1000;
}

// In a process of its own, which is killed after that time; 0: it is let be. Returns how long it lived.
static uint64_t restore_killed(const char *path, const char *directory, uint64_t after_us) {
    uint64_t began_us = now_us();
    pid_t pid = fork();
    assert_true(pid >= 0);
    if (pid == 0) {
        struct store_restored restored;
        struct err err;
        _exit(restore_by(path, directory, NULL, &restored, &err) == 0 ? 0 : 1);
    }
    if (after_us > 0) {
        struct timespec pause = {.tv_nsec =
                                     (long)after_us * 1000}; // a moment of its own: this is what is tested
        (void)ppoll(NULL, 0, &pause, NULL);
        (void)kill(pid, SIGKILL);
    }
    assert_int_equal(waitpid(pid, NULL, 0), pid);
    return now_us() - began_us;
}

static void killed_while_restoring_there_is_no_roll_or_all_of_it(void **state) {
    enum { ROUNDS = 24 };
    struct place *place = *state, other;
    char path[128];
    unsigned wholes = 0;
    uint64_t whole_us = 0;
    fill(place->store, MANY);
    back_up(place, false, path);
    for (unsigned round = 0; round <= ROUNDS; round++) {
        assert_int_equal(scratch_make(&other.scratch), 0);
        uint64_t took_us = restore_killed(path, other.scratch.directory, whole_us * round * 2 / ROUNDS);
        if (round == 0) whole_us = took_us;
        bool whole = is_there(other.scratch.directory, STORE_FILE);
        wholes += whole;
        if (!whole) (void)restore(path, other.scratch.directory); // the same command again
        other.store = place_writer(&other.scratch);
        assert_int_equal(count_of(other.store), MANY);
        place_close(&other);
    }
    print_message("%u of %u had it\n", wholes, ROUNDS + 1);
    assert_true(wholes > 0 && wholes <= ROUNDS); // it was killed before, and after
}

int main(void) {
    const struct CMUnitTest tests[] = {
        STORY(what_is_restored_is_the_roll_as_it_was),
        STORY(each_restored_roll_has_an_epoch_of_its_own),
        STORY(a_directory_with_a_roll_is_left_alone),
        STORY(what_is_damaged_or_cut_short_is_refused),
        STORY(a_newer_one_is_refused_and_a_copy_of_the_database_taken),
        STORY(a_database_that_lacks_a_table_is_not_restored),
        STORY(papers_travel_when_asked_and_never_replace_others),
        STORY(what_is_stopped_leaves_nothing),
        STORY(killed_while_restoring_there_is_no_roll_or_all_of_it),
    };
    if (secret_init(NULL) != 0) return 1;
    return cmocka_run_group_tests_name("backups", tests, NULL, NULL);
}
