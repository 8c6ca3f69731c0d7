// Images of the whole roll: made while it is written to, taken while it is read, all or nothing. And the place in a
// journal, which travels with them.
#include "store/backup/image.h"

#include "base/atomic_file.h"
#include "place.h"
#include "store/journal.h"

#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <sys/wait.h>
#include <time.h>

#define MANY 2000

static void fill(struct store *store, unsigned from, unsigned count) {
    struct answer answer;
    char login[16];
    assert_int_equal(store_begin(store, NULL), 0);
    for (unsigned i = from; i < from + count; i++) {
        snprintf(login, sizeof login, "user%u", i);
        struct change change = change_creating(login, i);
        memcpy(change.uuid.bytes + 4, &i, sizeof i);
        assert_int_equal(store_apply(store, &change, &answer, NULL), OUTCOME_DONE);
    }
    assert_int_equal(store_commit(store, NULL), 0);
}

static char *image_of(const struct place *place, char path[128]) {
    struct err err = {0};
    snprintf(path, 128, "%s/image", place->scratch.root);
    if (store_image_make(place->scratch.directory, path, NULL, &err) != 0) fail_msg("%s", err.text);
    return path;
}

static void an_image_is_the_roll_and_its_place(void **state) {
    struct place *place = *state, other;
    struct store_journal journal = {.identity = "0123456789abcdef0123456789abcdef", .revision = 7}, found;
    struct store_slot slot = {.member = "00000000000000a1", .slot = 1, .version = 3};
    char path[128];
    struct stat stat_of;
    fill(place->store, 0, MANY);
    assert_int_equal(store_begin(place->store, NULL), 0);
    assert_int_equal(store_journal_begin(place->store, &journal, NULL), 0);
    assert_int_equal(store_journal_on(place->store, &slot, 9, NULL), 0);
    assert_int_equal(store_commit(place->store, NULL), 0);
    image_of(place, path);
    assert_int_equal(stat(path, &stat_of), 0);
    assert_int_equal(stat_of.st_mode & 0777, 0600);
    place_open(&other);
    fill(other.store, 5000, 10);
    struct err err = {0};
    if (store_image_take(other.store, path, &err) != 0) fail_msg("%s", err.text);
    struct secret_digest ours = digest_of(place->store), theirs = digest_of(other.store);
    assert_memory_equal(&ours, &theirs, sizeof ours);
    assert_int_equal(store_journal(other.store, &found, NULL), 0);
    assert_string_equal(found.identity, journal.identity);
    assert_int_equal(found.revision, 9);
    fill(place->store, MANY, 10); // both go on alike
    fill(other.store, MANY, 10);
    ours = digest_of(place->store);
    theirs = digest_of(other.store);
    assert_memory_equal(&ours, &theirs, sizeof ours);
    place_reopen(&other);
    theirs = digest_of(other.store);
    assert_memory_equal(&ours, &theirs, sizeof ours);
    place_close(&other);
}

static void what_is_no_image_changes_nothing(void **state) {
    struct place *place = *state;
    struct err err;
    char path[128], cut[128];
    fill(place->store, 0, 100);
    struct secret_digest before = digest_of(place->store);
    image_of(place, path);
    assert_int_equal(store_image_make(place->scratch.directory, path, NULL, &err), -1); // it is there already
    struct buf image = {0};
    assert_int_equal(atomic_file_read(path, true, &image, &err), 0);
    static const char *const files[] = {"missing", "cut", "empty", "text"};
    for (size_t i = 0; i < sizeof files / sizeof *files; i++) {
        snprintf(cut, sizeof cut, "%s/%s", place->scratch.root, files[i]);
        struct str texts[] = {{0}, {image.data, image.len / 2}, {0}, STR("alice,Alice\n")};
        if (i > 0) assert_int_equal(atomic_file_write(cut, 0600, texts[i], &err), 0);
        assert_int_equal(store_image_take(place->store, cut, &err), -1);
        assert_true(err.text[0]);
        struct secret_digest after = digest_of(place->store);
        assert_memory_equal(&before, &after, sizeof before);
    }
    buf_free(&image);
}

// --- while others look ------------------------------------------------------------------------------------

struct onlooker {
    const char *directory;
    atomic_bool over;
    uint64_t looks;
    const char *wrong;
};

// Either the roll before or the one after, whole; never an error.
static void *look_on(void *context) {
    struct onlooker *onlooker = context;
    struct err err;
    struct store *reader = store_open_reader(onlooker->directory, &err);
    for (; reader && !onlooker->over && !onlooker->wrong; onlooker->looks++) {
        struct store_meta meta;
        struct account account;
        if (store_hold(reader, 0, &err) != 0) {
            onlooker->wrong = "no view";
            break;
        }
        bool read = store_meta(reader, &meta, &err) == 0;
        int old = store_find(reader, "user5000", &account, NULL, &err);
        int new = store_find(reader, "user1999", &account, NULL, &err);
        store_release(reader);
        if (!read || old < 0 || new < 0) onlooker->wrong = "an error";
        if (old == new || (old == 1) != (meta.accounts == 10)) onlooker->wrong = "half of each";
    }
    store_close(reader);
    return NULL;
}

static void readers_see_the_old_roll_or_the_new_one(void **state) {
    struct place *place = *state, other;
    char path[128];
    pthread_t thread;
    fill(place->store, 0, MANY);
    image_of(place, path);
    place_open(&other);
    fill(other.store, 5000, 10);
    char old[128];
    image_of(&other, old);
    struct onlooker onlooker = {.directory = other.scratch.directory};
    assert_int_equal(pthread_create(&thread, NULL, look_on, &onlooker), 0);
    struct err err = {0};
    for (int i = 0; i < 20; i++)
        if (store_image_take(other.store, i % 2 ? old : path, &err) != 0) fail_msg("%s", err.text);
    onlooker.over = true;
    pthread_join(thread, NULL);
    if (onlooker.wrong) fail_msg("%s", onlooker.wrong);
    assert_true(onlooker.looks > 0);
    place_close(&other);
}

static uint64_t now_us(void) {
    struct timespec now;
    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * 1000000 + (uint64_t)now.tv_nsec / 1000;
}

// In a process of its own, which is killed after that time; 0: it is let be. Returns how long it lived.
static uint64_t take_killed(const struct scratch *scratch, const char *path, uint64_t after_us) {
    uint64_t began_us = now_us();
    pid_t pid = fork();
    assert_true(pid >= 0);
    if (pid == 0) {
        struct store *store = store_open_writer(scratch->directory, NULL);
        if (store) (void)store_image_take(store, path, NULL);
        _exit(0); // without closing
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

static void killed_while_taking_it_is_the_old_roll_or_the_new_one(void **state) {
    enum { ROUNDS = 24 };
    struct place *place = *state, other;
    char path[128];
    unsigned news = 0;
    uint64_t whole_us = 0;
    fill(place->store, 0, MANY);
    image_of(place, path);
    for (unsigned round = 0; round <= ROUNDS; round++) { // the first one ends, the last ones are killed late
        int64_t faults;
        place_open(&other);
        fill(other.store, 5000, 10);
        store_close(other.store);
        uint64_t took_us = take_killed(&other.scratch, path, whole_us * round * 2 / ROUNDS);
        if (round == 0) whole_us = took_us;
        other.store = place_writer(&other.scratch);
        uint64_t accounts = count_of(other.store);
        assert_true(accounts == 10 || accounts == MANY);
        news += accounts == MANY;
        assert_int_equal(store_ask(other.store,
                                   "SELECT count(*) FROM pragma_quick_check WHERE quick_check <> 'ok'",
                                   &faults, NULL),
                         0);
        assert_int_equal(faults, 0);
        place_close(&other);
    }
    print_message("%u of %u had the new one\n", news, ROUNDS + 1);
    assert_true(news > 0 && news <= ROUNDS); // it was killed before, and after
}

int main(void) {
    const struct CMUnitTest tests[] = {
        STORY(an_image_is_the_roll_and_its_place),
        STORY(what_is_no_image_changes_nothing),
        STORY(readers_see_the_old_roll_or_the_new_one),
        STORY(killed_while_taking_it_is_the_old_roll_or_the_new_one),
    };
    return cmocka_run_group_tests_name("images", tests, NULL, NULL);
}
