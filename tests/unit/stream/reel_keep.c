// A reel that outlives its process: killed at any moment, with its file cut or changed anywhere, on a full disk.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "../repetitions.h"
#include "frames.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stdatomic.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <unistd.h>

#define SEGMENTS 6u
#define SEGMENT  4096u

static atomic_bool disk_is_full;

// In place of libc's.
ssize_t pwritev(int fd, const struct iovec *parts, int count, off_t at) {
    if (!disk_is_full) return pwritev2(fd, parts, count, at, 0);
    errno = ENOSPC;
    return -1;
}

static char directory[] = "/tmp/herald-reel-XXXXXX";
static char path[sizeof directory + 8];

static struct reel *open_as(const char *id, unsigned segments) {
    struct err err;
    struct reel *reel = reel_open(segments, SEGMENT, 1, &err);
    assert_non_null(reel);
    reel_keep(reel, directory, REEL_FILE, id);
    return reel;
}

static struct reel *open_again(void) {
    return open_as("us", SEGMENTS);
}

// Of any length, by two other servers and by us; its time is its number.
static void append(struct reel *reel, uint64_t number) {
    char bytes[500];
    size_t len = REEL_MIN_FRAME + number * 37 % 400;
    frame_fill(bytes, len, number);
    struct reel_frame frame = {.bytes = {bytes, len},
                               .source = 7,
                               .origin = (uint32_t)(number % 3 == 0 ? REEL_LOCAL : number % 3 + 1),
                               .sequence = number,
                               .at_ms = number};
    assert_int_equal(reel_append(reel, &frame), REEL_OK);
}

static void name_others(struct reel *reel) {
    reel_name_next(reel, STR("east"));
    reel_name_next(reel, STR("west"));
}

// They follow each other, whole, and as they were. Returns the last one's number, 0: there is none.
static uint64_t read_all(struct reel *reel, uint64_t *first) {
    reel_pos tail = reel_enter(reel, 0, 0), head = reel_head(reel);
    struct reel_frame frame;
    uint64_t last = 0;
    for (bool more = reel_frame(reel, tail, head, &frame); more; more = reel_frame_next(reel, head, &frame)) {
        uint64_t number = frame_number(frame.bytes);
        assert_true(number != 0 && (last == 0 || number == last + 1));
        assert_int_equal(frame.at_ms, number);
        assert_int_equal(frame.source, REEL_LOCAL);
        assert_int_equal(frame.origin, number % 3 + 1); // ours is REEL_OURSELVES now
        if (number % 3 != 0) assert_int_equal(frame.sequence, number);
        if (last == 0 && first != NULL) *first = number;
        last = number;
    }
    reel_leave(reel, 0);
    return last;
}

static void begin_anew(void) {
    unlink(path);
}

static void write_some(uint64_t count) {
    begin_anew();
    struct reel *reel = open_again();
    name_others(reel);
    for (uint64_t i = 1; i <= count; i++) append(reel, i);
    reel_close(reel);
}

// --- it is there again -------------------------------------------------------------------------------------

static void what_was_appended_is_there_after_every_start(void **state) {
    (void)state;
    uint64_t count = 0, first;
    begin_anew();
    for (int start = 0; start < 40; start++) {
        struct reel *reel = open_again();
        if (start == 0) name_others(reel);
        assert_int_equal(read_all(reel, &first), count);
        assert_true(count < 50 || count - first >= 4 * SEGMENT / 500); // a start costs no room
        assert_int_equal(reel_count(reel), 0);
        for (int i = 0; i < start; i++) append(reel, ++count);
        assert_int_equal(reel_count(reel), start);
        reel_close(reel);
    }
    struct stat status;
    assert_int_equal(stat(path, &status), 0);
    assert_int_equal(status.st_mode & 0777, 0600);
}

static void names_and_what_was_heard_are_there(void **state) {
    (void)state;
    struct watermarks of[4] = {[2] = {.last = {9, 7}}, [3] = {.last = {5}}}, last;
    struct watermarks_list list = {of, 4};
    struct str id;
    write_some(3);
    struct reel *reel = open_again();
    reel_note_heard(reel, &list);
    reel_close(reel);
    reel = open_again();
    const char *const names[] = {"us", "east", "west"};
    for (uint32_t i = 1; i <= 3; i++) {
        assert_true(reel_was_heard(reel, i, &id, &last));
        assert_true(str_equal_text(id, names[i - 1]));
        assert_memory_equal(last.last, of[i].last, sizeof last.last);
    }
    assert_false(reel_was_heard(reel, 4, &id, &last));
    reel_close(reel);
}

static void messages_survive_a_change_of_size(void **state) {
    (void)state;
    uint64_t first = 0;
    write_some(60);
    struct reel *reel = open_as("us", SEGMENTS + 1);
    assert_int_equal(read_all(reel, &first), 60);
    assert_int_equal(first, 1);
    assert_true(reel_is_whole(reel));
    reel_close(reel);
    reel = open_as("us", REEL_MIN_SEGMENTS); // The newest messages are kept.
    assert_int_equal(read_all(reel, &first), 60);
    assert_true(first > 1);
    reel_close(reel);
}

// --- accidents ---------------------------------------------------------------------------------------------

static void who_is_killed_loses_nothing(void **state) {
    (void)state;
    struct dice dice;
    dice_seed(&dice, seed_of_this_run());
    _Atomic uint64_t *done = mmap(NULL, 4096, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    assert_true(done != MAP_FAILED);
    write_some(0);
    for (int round = 0; round < 60; round++) {
        uint64_t until = atomic_load(done) + dice_below(&dice, 300);
        pid_t child = fork();
        if (child == 0) {
            struct reel *reel = open_again();
            for (uint64_t i = atomic_load(done) + 1;; i++) {
                append(reel, i);
                (void)reel_head(reel); // A message is saved before it is acknowledged.
                atomic_store(done, i);
            }
        }
        while (atomic_load(done) < until) sched_yield();
        kill(child, SIGKILL);
        waitpid(child, NULL, 0);
        struct reel *reel = open_again();
        uint64_t last = read_all(reel, NULL);
        assert_in_range(last, atomic_load(done), atomic_load(done) + 1);
        atomic_store(done, last);
        reel_close(reel);
    }
    munmap((void *)done, 4096);
}

static void change_a_byte(struct dice *dice, off_t size) {
    int fd = open(path, O_RDWR);
    char byte;
    off_t at = (off_t)dice_below(dice, (uint64_t)size);
    // Most of the file is room: half of the changes hit where something is.
    while (dice_below(dice, 2) && (pread(fd, &byte, 1, at) != 1 || byte == 0)) at = (at + 1) % size;
    assert_int_equal(pread(fd, &byte, 1, at), 1);
    byte = (char)(byte ^ (char)dice_between(dice, 1, 255));
    assert_int_equal(pwrite(fd, &byte, 1, at), 1);
    close(fd);
}

static void a_file_that_was_cut_or_changed_anywhere_ends_before_that(void **state) {
    (void)state;
    struct dice dice;
    struct stat status;
    const char *rounds = getenv("HERALD_ROUNDS");
    dice_seed(&dice, seed_of_this_run());
    for (int round = 0; round < (rounds != NULL ? atoi(rounds) : (int)repetitions(300)); round++) {
        uint64_t count = dice_below(&dice, 150), first;
        write_some(count);
        assert_int_equal(stat(path, &status), 0);
        if (dice_below(&dice, 4) == 0)
            assert_int_equal(truncate(path, (off_t)dice_below(&dice, (uint64_t)status.st_size)), 0);
        else
            change_a_byte(&dice, status.st_size);
        struct reel *reel = open_again();
        uint64_t last = read_all(reel, &first);
        assert_true(last <= count);
        struct str id;
        struct watermarks heard;
        uint32_t names = 1;
        while (reel_was_heard(reel, names, &id, &heard)) names++;
        if (names == 4) { // it goes on from there, and nothing of before comes up again
            for (uint64_t i = last + 1; i <= last + 5; i++) append(reel, i);
            reel_close(reel);
            reel = open_again();
            assert_int_equal(read_all(reel, &first), last + 5);
        }
        reel_close(reel);
    }
}

static void on_a_full_disk_it_goes_on_in_memory(void **state) {
    (void)state;
    begin_anew();
    struct reel *reel = open_as("us", 100);
    name_others(reel);
    for (uint64_t i = 1; i <= 100; i++) append(reel, i);
    (void)reel_head(reel);
    disk_is_full = true;
    for (uint64_t i = 101; i <= 2000; i++) append(reel, i);
    reel_pos tail = reel_enter(reel, 0, 0), head = reel_head(reel);
    struct reel_frame frame;
    assert_true(reel_frame(reel, tail, head, &frame));
    do assert_true(frame_number(frame.bytes) > 0);
    while (reel_frame_next(reel, head, &frame));
    assert_int_equal(frame_number(frame.bytes), 2000);
    reel_leave(reel, 0);
    reel_close(reel);
    disk_is_full = false;
    reel = open_as("us", 100);
    assert_int_equal(read_all(reel, NULL), 0);
    reel_close(reel);
}

// The disk refuses every write, as a full copy-on-write file system does.
static void a_full_disk_costs_only_the_unsaved_messages(void **state) {
    (void)state;
    write_some(10);
    disk_is_full = true;
    struct reel *reel = open_as("us", SEGMENTS + 1);
    append(reel, 11);
    reel_close(reel);
    disk_is_full = false;
    reel = open_again();
    assert_int_equal(read_all(reel, NULL), 10);
    assert_false(reel_is_whole(reel));
    reel_close(reel);
}

static void a_deletion_that_cannot_be_saved_does_not_come_undone(void **state) {
    (void)state;
    struct reel_frame frame;
    write_some(10);
    struct reel *reel = open_again();
    disk_is_full = true;
    assert_true(reel_find(reel, reel_enter(reel, 0, 0), 2, 4, &frame));
    reel_take_back(reel, &frame);
    reel_leave(reel, 0);
    reel_close(reel);
    disk_is_full = false;
    reel = open_again();
    assert_false(reel_find(reel, reel_enter(reel, 0, 0), 2, 4, &frame));
    reel_leave(reel, 0);
    reel_close(reel);
}

static void where_no_file_can_be_it_goes_on_in_memory(void **state) {
    (void)state;
    begin_anew();
    assert_int_equal(mkdir(path, 0700), 0);
    struct reel *reel = open_again();
    append(reel, 3);
    assert_int_equal(reel_count(reel), 1);
    reel_close(reel);
    assert_int_equal(rmdir(path), 0);
}

static int make_directory(void **state) {
    (void)state;
    if (mkdtemp(directory) == NULL) return -1;
    snprintf(path, sizeof path, "%s/" REEL_FILE, directory);
    return 0;
}

static int remove_directory(void **state) {
    (void)state;
    unlink(path);
    return rmdir(directory);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_was_appended_is_there_after_every_start),
        cmocka_unit_test(names_and_what_was_heard_are_there),
        cmocka_unit_test(messages_survive_a_change_of_size),
        cmocka_unit_test(who_is_killed_loses_nothing),
        cmocka_unit_test(a_file_that_was_cut_or_changed_anywhere_ends_before_that),
        cmocka_unit_test(on_a_full_disk_it_goes_on_in_memory),
        cmocka_unit_test(a_full_disk_costs_only_the_unsaved_messages),
        cmocka_unit_test(a_deletion_that_cannot_be_saved_does_not_come_undone),
        cmocka_unit_test(where_no_file_can_be_it_goes_on_in_memory),
    };
    return cmocka_run_group_tests(tests, make_directory, remove_directory);
}
