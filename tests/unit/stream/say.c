// What is said on a worker's thread (stream/publish.h), beside a client that hears it. The core thread is the
// test's: it holds the reel busy by looking at it.
#include "stream/publish.h"

#include "../store/scratch.h"
#include "base/log.h"
#include "stream/stream_private.h"

#include <semaphore.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>

#include <cmocka.h>

#define LIMIT    (64u << 10) // publish_limit
#define TRIES    1000        // as many as HTTP makes while the reel is busy
#define ACTIVITY "{\"type\":\"Note\",\"pad\":\"%0800d\"}"
#define LOGIN    "{\"command\":\"LOGIN\",\"username\":\"anonymous\"}\n"
#define PATIENCE 10 // seconds

struct world {
    struct scratch scratch;
    struct loop *loop;
    struct mailbox *home;
    struct proposer *proposer;
    struct serving on;
    struct mailbox *worker;
    struct stream *stream;
    int listener;
    uint64_t paid_us;
};

// One thing said, as often as it takes to hear something else than `until`.
struct saying {
    struct mail mail;
    struct world *world;
    enum publish_progress until, said;
    unsigned tries; // at most; then how many were left
    uint64_t wait_ms, longest_ms;
    sem_t done;
};

static void expect_done(struct publisher *publisher, const struct publish_result *result) {
    (void)publisher;
    if (result->status != PUBLISH_DONE) abort(); // cmocka's assertions work only on the test's thread.
}

static void say(struct mail *mail, void *shard) {
    struct saying *saying = (struct saying *)mail;
    struct publisher publisher = {.ops = &(const struct publisher_ops){.report = expect_done}};
    struct message request = {.command = COMMAND_ACTIVITY_MESSAGE};
    const struct sender sender = {
        .publisher = &publisher, .user = STR("alice"), .paid_us = &saying->world->paid_us};
    char activity[1000];
    (void)shard;
    snprintf(activity, sizeof activity, ACTIVITY, 0);
    do {
        saying->said =
            stream_publish(saying->world->stream, 0, &sender, &request, str_of(activity), &saying->wait_ms);
        if (saying->wait_ms > saying->longest_ms) saying->longest_ms = saying->wait_ms;
    } while (saying->said == saying->until && --saying->tries > 0);
    sem_post(&saying->done);
}

static struct saying say_while(struct world *world, enum publish_progress until, unsigned tries) {
    struct saying saying = {.mail.deliver = say, .world = world, .until = until, .tries = tries};
    assert_int_equal(sem_init(&saying.done, 0, 0), 0);
    mailbox_post(world->worker, &saying.mail);
    while (sem_wait(&saying.done) != 0) continue;
    sem_destroy(&saying.done);
    return saying;
}

static void listen_in(struct world *world) {
    struct address address;
    char answer[200] = "";
    assert_true(stream_address(world->stream, 0, &address));
    world->listener = socket(AF_INET, SOCK_STREAM, 0);
    if (world->listener < 0) abort();
    assert_int_equal(setsockopt(world->listener, SOL_SOCKET, SO_RCVTIMEO,
                                &(struct timeval){.tv_sec = PATIENCE}, sizeof(struct timeval)),
                     0);
    assert_int_equal(connect(world->listener, &address.storage.any, address.len), 0);
    assert_int_equal(send(world->listener, LOGIN, strlen(LOGIN), 0), strlen(LOGIN));
    while (conn_limits_now(world->on.visitors) == 0) loop_turn(world->loop, true);
    assert_true(recv(world->listener, answer, sizeof answer - 1, 0) > 0);
    assert_non_null(strstr(answer, "LOGIN_SUCCESS"));
}

static int setup(void **state) {
    static struct world world;
    struct err err = {0};
    const struct stream_settings settings = {
        .listen_count = 1,
        .tree = {.announce_interval_ms = 5000, .register_timeout_ms = 5000},
        .max_message = 2048,
        .max_depth = 10,
        .first_message_timeout_ms = PATIENCE * 1000,
        .publish_limit = LIMIT,
        .reel_segments = 4,
        .reel_segment_size = 4096};
    struct stream_settings own = settings;
    world = (struct world){0};
    *state = &world;
    assert_int_equal(secret_init(NULL), 0);
    log_configure(LOG_ERROR, LOG_TEXT);
    assert_true(address_parse("127.0.0.1", 0, &own.listen));
    assert_int_equal(scratch_make(&world.scratch), 0);
    world.loop = loop_open(NULL);
    world.home = mailbox_open(world.loop, NULL, NULL);
    world.proposer = proposer_open(world.scratch.directory, NULL, world.home, &err);
    world.on = (struct serving){
        .loop = world.loop, .proposer = world.proposer, .directory = world.scratch.directory};
    world.on.workers = workers_open(1, &err);
    world.on.visitors = conn_limits_open(&(struct visitor_limits){0}, &err);
    world.on.desk = desk_open(world.loop, world.home, world.proposer, world.scratch.directory,
                              &(struct desk_settings){.hash_threads = 1, .hash_queue = 1}, &err);
    if (world.on.desk == NULL) fail_msg("%s", err.text);
    world.stream = stream_open(&world.on, &own, &err);
    if (world.stream == NULL) fail_msg("%s", err.text);
    world.worker = mailbox_open(workers_loop(world.on.workers, 0), NULL, &err);
    assert_int_equal(workers_start(world.on.workers, &err), 0);
    listen_in(&world);
    return 0;
}

static int teardown(void **state) {
    struct world *world = *state;
    close(world->listener);
    workers_stop(world->on.workers);
    stream_stop(world->stream);
    desk_end(world->on.desk);
    proposer_close(world->proposer);
    mailbox_drain(world->home);
    stream_close(world->stream);
    desk_close(world->on.desk);
    conn_limits_close(world->on.visitors);
    mailbox_close(world->worker);
    workers_close(world->on.workers);
    mailbox_close(world->home);
    loop_close(world->loop);
    scratch_remove(&world->scratch);
    return 0;
}

static void a_busy_reel_takes_nothing_from_the_speakers_share(void **state) {
    struct world *world = *state;
    struct reel *reel = world->stream->hub.reel;
    struct saying saying;
    reel_enter(reel, REEL_CORE, 0);
    do saying = say_while(world, PUBLISH_TAKEN, 1); // a turn each, so that the listener keeps up
    while (saying.said == PUBLISH_TAKEN);
    uint64_t paid_us = world->paid_us;
    saying = say_while(world, PUBLISH_RETRY, TRIES);
    assert_int_equal(saying.tries, 0);
    assert_int_equal(saying.longest_ms, 1); // longer is told as "you say more than your share"
    assert_int_equal(world->paid_us, paid_us);
    reel_leave(reel, REEL_CORE);
    assert_int_equal(say_while(world, PUBLISH_RETRY, TRIES).said, PUBLISH_TAKEN);
    assert_true(world->paid_us > paid_us);
}

static void who_has_said_more_than_a_seconds_share_waits(void **state) {
    struct world *world = *state;
    struct saying saying = say_while(world, PUBLISH_TAKEN, TRIES);
    assert_int_equal(saying.said, PUBLISH_RETRY);
    assert_true(saying.tries < TRIES - 50); // 64 KiB/s, a kilobyte each
    assert_true(saying.wait_ms > 1 && saying.wait_ms < 100);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_busy_reel_takes_nothing_from_the_speakers_share, setup, teardown),
        cmocka_unit_test_setup_teardown(who_has_said_more_than_a_seconds_share_waits, setup, teardown),
    };
    return cmocka_run_group_tests_name("stream say", tests, NULL, NULL);
}
