// The journal that a real etcd keeps: writing, following, and what becomes of both when etcd fails.
#include "etcd/journal_private.h"

#include "machine.h"

#include <inttypes.h>
#include <pthread.h>
#include <time.h>

#define MEMBER   "00112233445566aa"
#define IDENTITY "0123456789abcdef0123456789abcdef"

struct world {
    struct machine machine;
    struct journal *journal;
    pthread_mutex_t lock;
    pthread_cond_t changed;
    bool ready;
};

static void ready(void *context) {
    struct world *world = context;
    pthread_mutex_lock(&world->lock);
    world->ready = true;
    pthread_cond_signal(&world->changed);
    pthread_mutex_unlock(&world->lock);
}

static void put(const struct machine *machine, const char *key, const char *value) {
    struct etcd *etcd = etcd_open(&machine->place, NULL);
    struct etcd_write write = {.key = key, .value = str_of(value)};
    bool done = false;
    assert_int_equal(etcd_commit(etcd, NULL, 0, &write, 1, &done, NULL), 0);
    assert_true(done);
    etcd_close(etcd);
}

// Founded: an identity, and a slot that an empty first batch made.
static void found(const struct machine *machine) {
    put(machine, "herald/id", IDENTITY);
    put(machine, "log/" MEMBER "/0", "");
}

static struct journal *open_journal(struct world *world) {
    struct err err;
    struct journal *journal = etcd_journal_open(&world->machine.place, MEMBER, IDENTITY, ready, world, &err);
    if (!journal) fail_msg("%s", err.text);
    return journal;
}

static int begin(void **state) {
    struct world *world = calloc(1, sizeof *world);
    pthread_mutex_init(&world->lock, NULL);
    pthread_cond_init(&world->changed, NULL);
    machine_open(&world->machine);
    found(&world->machine);
    world->journal = open_journal(world);
    *state = world;
    return 0;
}

static int finish(void **state) {
    struct world *world = *state;
    world->journal->ops->close(world->journal);
    machine_close(&world->machine);
    free(world);
    return 0;
}

// The next event, when there is one: what `ready` says has to be enough.
static struct journal_event next(struct world *world) {
    struct journal_event event;
    struct timespec until;
    clock_gettime(CLOCK_REALTIME, &until);
    until.tv_sec += MACHINE_PATIENCE_MS / 1000;
    for (;;) {
        if (world->journal->ops->next(world->journal, &event)) return event;
        pthread_mutex_lock(&world->lock);
        int late = 0;
        while (!world->ready && late == 0)
            late = pthread_cond_timedwait(&world->changed, &world->lock, &until);
        world->ready = false;
        pthread_mutex_unlock(&world->lock);
        if (late != 0) fail_msg("no event came");
    }
}

static struct journal_event expect(struct world *world, enum journal_event_kind kind) {
    struct journal_event event = next(world);
    if (event.kind != kind) fail_msg("%d and not %d: %s", event.kind, kind, event.text);
    return event;
}

static void expect_batch(struct world *world, uint64_t version, const char *bytes, uint64_t *revision) {
    struct journal_event event = expect(world, JOURNAL_BATCH);
    assert_string_equal(event.member, MEMBER);
    assert_int_equal(event.slot, 0);
    assert_int_equal(event.version, version);
    assert_true(str_equal_text(event.bytes, bytes));
    assert_true(event.revision > *revision);
    *revision = event.revision;
}

static void ask(struct world *world, uint64_t version, const char *bytes) {
    world->journal->ops->write(world->journal, 0, version, str_of(bytes), 5000);
}

static void write_batch(struct world *world, uint64_t version, const char *bytes) {
    ask(world, version, bytes);
    struct journal_event event = expect(world, JOURNAL_WRITTEN);
    assert_int_equal(event.slot, 0);
    assert_int_equal(event.version, version);
}

// --- stories ------------------------------------------------------------------------------------------------

static void batches_come_in_the_order_they_were_written(void **state) {
    struct world *world = *state;
    uint64_t revision = 0;
    write_batch(world, 2, "two");
    world->journal->ops->follow(world->journal, 0);
    expect_batch(world, 1, "", &revision);
    expect_batch(world, 2, "two", &revision);
    uint64_t two = revision;
    ask(world, 3, "three");
    struct journal_event first = next(world);
    assert_true(first.kind == JOURNAL_WRITTEN || first.kind == JOURNAL_BATCH);
    struct journal_event second =
        expect(world, first.kind == JOURNAL_WRITTEN ? JOURNAL_BATCH : JOURNAL_WRITTEN);
    assert_int_equal(first.revision, second.revision);
    world->journal->ops->follow(world->journal, two);
    revision = two;
    expect_batch(world, 3, "three", &revision);
}

static void a_read_ends_after_every_earlier_batch(void **state) {
    struct world *world = *state;
    uint64_t revision = 0;
    write_batch(world, 2, "two");
    put(&world->machine, "at/" MEMBER, "a report");
    world->journal->ops->follow(world->journal, 0);
    world->journal->ops->read(world->journal, 7, 5000);
    expect_batch(world, 1, "", &revision);
    expect_batch(world, 2, "two", &revision);
    assert_int_equal(expect(world, JOURNAL_CURRENT).version, 7);
    world->journal->ops->read(world->journal, 8, 5000);
    assert_int_equal(expect(world, JOURNAL_CURRENT).version, 8);
}

static void a_read_waits_for_the_last_batch_of_a_removed_node(void **state) {
    struct world *world = *state;
    struct etcd *etcd = etcd_open(&world->machine.place, NULL);
    struct etcd_write removal = {.key = "log/" MEMBER "/0", .deletes = true};
    uint64_t revision = 0;
    bool done = false;
    write_batch(world, 2, "two");
    assert_int_equal(etcd_commit(etcd, NULL, 0, &removal, 1, &done, NULL), 0);
    etcd_close(etcd);
    world->journal->ops->follow(world->journal, 0);
    world->journal->ops->read(world->journal, 1, 5000);
    expect_batch(world, 1, "", &revision);
    expect_batch(world, 2, "two", &revision);
    expect(world, JOURNAL_CURRENT);
}

static void reading_another_identity_ends_the_journal(void **state) {
    struct world *world = *state;
    put(&world->machine, "herald/id", "another");
    world->journal->ops->read(world->journal, 1, 5000);
    expect(world, JOURNAL_FOREIGN);
}

// Connections to the etcd's socket, as the kernel lists them: its side has the path.
static int connections(const struct machine *machine) {
    char line[300];
    int count = -1; // it listens
    FILE *all = fopen("/proc/net/unix", "r");
    if (!all) abort();
    while (fgets(line, sizeof line, all)) count += strstr(line, machine->place.socket) != NULL;
    fclose(all);
    return count;
}

// Or a batch would wait behind what somebody slow is told.
static void the_following_has_a_connection_of_its_own(void **state) {
    struct world *world = *state;
    uint64_t revision = 0;
    for (struct soon alone = soon(); connections(&world->machine) > 0;)
        soon_wait(alone, "those from before are closed");
    world->journal->ops->follow(world->journal, 0);
    expect_batch(world, 1, "", &revision);
    assert_int_equal(connections(&world->machine), 1);
    for (uint64_t version = 2; version < 10; version++) {
        ask(world, version, "");
        assert_true(next(world).kind != next(world).kind);
    }
    assert_int_equal(connections(&world->machine), 2);
}

static void a_repeat_does_nothing_and_tells_what_is_there(void **state) {
    struct world *world = *state;
    write_batch(world, 2, "two");
    ask(world, 2, "again");
    struct journal_event event = expect(world, JOURNAL_PASSED);
    assert_int_equal(event.version, 2);
    assert_true(str_equal_text(event.bytes, "two"));
    ask(world, 7, "too far");
    event = expect(world, JOURNAL_PASSED);
    assert_int_equal(event.version, 2);
    write_batch(world, 3, "three");
}

// Compacts: all that was overwritten until now is no longer kept.
static void forget(const struct machine *machine) {
    struct etcd *etcd = etcd_open(&machine->place, NULL);
    struct etcd_state state;
    assert_int_equal(etcd_status(etcd, &state, NULL), 0);
    assert_int_equal(etcd_compact(etcd, state.revision, NULL), 0);
    etcd_close(etcd);
}

static void batches_that_are_no_longer_kept_are_gone(void **state) {
    struct world *world = *state;
    uint64_t revision = 0;
    write_batch(world, 2, "two");
    write_batch(world, 3, "three");
    forget(&world->machine);
    write_batch(world, 4, "four");
    world->journal->ops->follow(world->journal, 1);
    expect(world, JOURNAL_GONE);
    struct etcd *etcd = etcd_open(&world->machine.place, NULL);
    struct etcd_state now;
    assert_int_equal(etcd_status(etcd, &now, NULL), 0);
    etcd_close(etcd);
    revision = now.revision - 1;
    world->journal->ops->follow(world->journal, revision);
    expect_batch(world, 4, "four", &revision);
}

// What it has got it may carry out when it thaws, or not: only a repeat can tell.
static void a_frozen_etcd_leaves_a_write_unsure_and_breaks_the_following(void **state) {
    struct world *world = *state;
    uint64_t revision = 0, frozen;
    write_batch(world, 2, "two");
    world->journal->ops->follow(world->journal, 0);
    expect_batch(world, 1, "", &revision);
    expect_batch(world, 2, "two", &revision);
    machine_freeze(&world->machine);
    frozen = clock_monotonic_ms();
    world->journal->ops->write(world->journal, 0, 3, STR("three"), 100);
    struct journal_event event = expect(world, JOURNAL_UNSURE);
    assert_int_equal(event.version, 3);
    assert_string_equal(event.text, "the request to etcd timed out");
    assert_true(clock_monotonic_ms() - frozen < 2000);
    event = expect(world, JOURNAL_BROKEN);
    assert_string_equal(event.text, "etcd has stopped responding");
    assert_true(clock_monotonic_ms() - frozen > 1400); // its last word may be a second old
    kill(world->machine.pid, SIGCONT);
    ask(world, 3, "three"); // whether it has been written meanwhile or not
    event = next(world);
    assert_true(event.kind == JOURNAL_WRITTEN || event.kind == JOURNAL_PASSED);
    assert_int_equal(event.version, 3);
    if (event.kind == JOURNAL_PASSED) assert_true(str_equal_text(event.bytes, "three"));
    write_batch(world, 4, "four");
    world->journal->ops->follow(world->journal, revision);
    expect_batch(world, 3, "three", &revision);
    expect_batch(world, 4, "four", &revision);
}

static void a_killed_etcd_refuses_and_all_goes_on_when_it_is_back(void **state) {
    struct world *world = *state;
    uint64_t revision = 0;
    world->journal->ops->follow(world->journal, 0);
    expect_batch(world, 1, "", &revision);
    machine_kill(&world->machine);
    struct journal_event event = expect(world, JOURNAL_BROKEN);
    assert_true(event.text[0]);
    ask(world, 2, "two");
    event = expect(world, JOURNAL_REFUSED);
    assert_int_equal(event.version, 2);
    assert_memory_equal(event.text, "cannot connect to etcd", 22);
    world->journal->ops->follow(world->journal, revision);
    expect(world, JOURNAL_BROKEN);
    machine_run(&world->machine, NULL);
    machine_wait(&world->machine);
    world->journal->ops->follow(world->journal, revision);
    ask(world, 2, "two");
    event = next(world);
    assert_true(event.kind == JOURNAL_WRITTEN || event.kind == JOURNAL_BATCH);
    expect(world, event.kind == JOURNAL_WRITTEN ? JOURNAL_BATCH : JOURNAL_WRITTEN);
}

// Killed after it had got the question: nobody is there to connect to any more, and still it may have been done. The next one
// finds the etcd that is there then.
static void a_write_that_dies_with_its_etcd_is_unsure(void **state) {
    struct world *world = *state;
    write_batch(world, 2, "two");
    machine_freeze(&world->machine);
    ask(world, 3, "three");
    world->journal->ops->write(world->journal, 1, 2, STR("another"), 100);
    assert_int_equal(expect(world, JOURNAL_UNSURE).slot, 1); // so both have left
    machine_kill(&world->machine);
    assert_int_equal(expect(world, JOURNAL_UNSURE).slot, 0);
    machine_run(&world->machine, NULL);
    machine_wait(&world->machine);
    ask(world, 3, "three");
    struct journal_event event = next(world);
    if (event.kind != JOURNAL_WRITTEN && event.kind != JOURNAL_PASSED) fail_msg("%s", event.text);
}

static void another_identity_ends_the_journal(void **state) {
    struct world *world = *state;
    write_batch(world, 2, "two");
    put(&world->machine, "herald/id", "another");
    ask(world, 3, "three");
    struct journal_event event = expect(world, JOURNAL_FOREIGN);
    assert_string_equal(event.text, "this etcd holds the replicated log of another cluster");
    world->journal->ops->follow(world->journal, 0); // nothing comes of it
    ask(world, 3, "three");
    assert_false(world->journal->ops->next(world->journal, &event));
}

static void following_another_identity_ends_the_journal(void **state) {
    struct world *world = *state;
    put(&world->machine, "herald/id", "another");
    world->journal->ops->follow(world->journal, 0);
    expect(world, JOURNAL_FOREIGN);
}

static void an_older_state_ends_the_journal(void **state) {
    struct world *world = *state;
    world->journal->ops->follow(world->journal, 1000);
    struct journal_event event = expect(world, JOURNAL_FOREIGN);
    assert_string_equal(event.text, "the replicated log in this etcd is older than this node's database");
}

static void a_journal_moves_to_another_etcd(void **state) {
    struct world *world = *state;
    struct machine other;
    uint64_t revision = 0;
    machine_open(&other);
    found(&other);
    world->journal->ops->follow(world->journal, 0);
    expect_batch(world, 1, "", &revision);
    machine_freeze(&world->machine);
    ask(world, 2, "two");
    etcd_journal_move(world->journal, &other.place);
    // The write was on its way, or is carried out there; nobody can say which.
    enum journal_event_kind kind = next(world).kind;
    if (kind == JOURNAL_BATCH) kind = next(world).kind; // The batch can arrive before the response.
    assert_true(kind == JOURNAL_UNSURE || kind == JOURNAL_REFUSED || kind == JOURNAL_WRITTEN);
    machine_kill(&world->machine);
    struct machine gone = world->machine;
    world->machine = other;
    world->journal->ops->follow(world->journal, 0);
    revision = 0;
    expect_batch(world, 1, "", &revision);
    machine_close(&gone);
}

// Two etcd servers with the same history stand for two members of one etcd cluster.
static void the_watch_resumes_at_another_etcd_without_an_error(void **state) {
    struct world *world = *state;
    struct machine other;
    uint64_t revision = 0;
    machine_open(&other);
    found(&other);
    put(&other, "log/" MEMBER "/0", "two");
    world->journal->ops->follow(world->journal, 0);
    expect_batch(world, 1, "", &revision);
    etcd_journal_move(world->journal, &other.place);
    expect_batch(world, 2, "two", &revision);

    machine_kill(&world->machine);
    etcd_journal_move(world->journal, &world->machine.place);
    expect(world, JOURNAL_BROKEN);
    machine_close(&other);
}

// Answers that wait, with nothing being taken.
static uint64_t written(struct feed *feed) {
    uint64_t count = 0;
    pthread_mutex_lock(&feed->lock);
    for (const struct feed_entry *entry = feed->first; entry; entry = entry->next)
        count += entry->event.kind == JOURNAL_WRITTEN;
    pthread_mutex_unlock(&feed->lock);
    return count;
}

// More than may wait in memory, for somebody slow: the rest stays with etcd until there is room.
static void a_long_backlog_comes_whole_and_bounded(void **state) {
    struct world *world = *state;
    struct feed *feed = &((struct etcd_journal *)world->journal)->feed;
    size_t len = 900000, count = 40;
    char *bytes = malloc(len);
    uint64_t revision = 0;
    for (size_t i = 0; i < count; i++) {
        memset(bytes, (int)('a' + i % 26), len);
        world->journal->ops->write(world->journal, 0, i + 2, (struct str){bytes, len}, MACHINE_PATIENCE_MS);
        expect(world, JOURNAL_WRITTEN);
    }
    world->journal->ops->follow(world->journal, 0);
    expect_batch(world, 1, "", &revision);
    for (struct soon full = soon(); !feed_full(feed);) soon_wait(full, "as much waits as may");
    for (uint64_t i = 1; i <= 20; i++) { // each of these is a turn in which it could read more
        world->journal->ops->write(world->journal, 1, i, STR("small"), MACHINE_PATIENCE_MS);
        for (struct soon answered = soon(); written(feed) < i;) soon_wait(answered, "it is written");
    }
    pthread_mutex_lock(&feed->lock);
    assert_true(feed->bytes < FEED_MOST + (4u << 20)); // one message of etcd's more
    pthread_mutex_unlock(&feed->lock);
    for (size_t i = 0; i < count;) {
        struct journal_event event = next(world);
        if (event.kind == JOURNAL_WRITTEN || event.slot == 1) continue;
        assert_int_equal(event.kind, JOURNAL_BATCH);
        assert_int_equal(event.version, i + 2);
        assert_int_equal(event.bytes.len, len);
        assert_int_equal(event.bytes.ptr[0], 'a' + i % 26);
        assert_int_equal(event.bytes.ptr[len - 1], 'a' + i % 26);
        i++;
    }
    free(bytes);
}

static void a_key_of_a_newer_herald_stops_the_following(void **state) {
    struct world *world = *state;
    uint64_t revision = 0;
    put(&world->machine, "log/" MEMBER "/2", "?");
    world->journal->ops->follow(world->journal, 0);
    expect_batch(world, 1, "", &revision);
    struct journal_event event = expect(world, JOURNAL_BROKEN);
    assert_string_equal(event.text, "a newer Herald version writes to the replicated log: upgrade this node");
}

int main(void) {
    const struct CMUnitTest tests[] = {
#define STORY(name) cmocka_unit_test_setup_teardown(name, begin, finish)
        STORY(batches_come_in_the_order_they_were_written),
        STORY(a_read_ends_after_every_earlier_batch),
        STORY(a_read_waits_for_the_last_batch_of_a_removed_node),
        STORY(reading_another_identity_ends_the_journal),
        STORY(the_following_has_a_connection_of_its_own),
        STORY(a_repeat_does_nothing_and_tells_what_is_there),
        STORY(batches_that_are_no_longer_kept_are_gone),
        STORY(a_frozen_etcd_leaves_a_write_unsure_and_breaks_the_following),
        STORY(a_killed_etcd_refuses_and_all_goes_on_when_it_is_back),
        STORY(a_write_that_dies_with_its_etcd_is_unsure),
        STORY(another_identity_ends_the_journal),
        STORY(following_another_identity_ends_the_journal),
        STORY(an_older_state_ends_the_journal),
        STORY(a_journal_moves_to_another_etcd),
        STORY(the_watch_resumes_at_another_etcd_without_an_error),
        STORY(a_long_backlog_comes_whole_and_bounded),
        STORY(a_key_of_a_newer_herald_stops_the_following),
    };
    machine_need();
    return cmocka_run_group_tests_name("journal", tests, NULL, NULL);
}
