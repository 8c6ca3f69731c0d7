// What a link between members is sent of the two reels.
#include "stream/links/trunk_private.h"

#include "net/sock.h"
#include "wire/activity.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#define FRAME(text)                                                                                          \
    ACTIVITY_FRAME_PREFIX "\"activity\":{\"say\":\"" text "\",\"authenticated_user\":\"u\"}}\n"

static struct stream stream;
static struct trunk trunk = {.stream = &stream};

static void on_ready(void *context, unsigned events) {
    (void)context, (void)events;
}

static void say_both(struct hub *hub) {
    struct live_header word = {.clock = 1};
    struct buf frame = {0};
    assert_int_equal(reel_append(hub->reel, &(struct reel_frame){.bytes = STR(FRAME("question"))}), REEL_OK);
    assert_int_equal(buf_append(&frame, &word, sizeof word) | buf_append_text(&frame, FRAME("answer")), 0);
    assert_int_equal(reel_append(hub->live.reel, &(struct reel_frame){.bytes = buf_str(&frame)}), REEL_OK);
    buf_free(&frame);
}

static void a_word_for_a_room_goes_behind_what_was_public_before_it(void **state) {
    (void)state;
    assert_int_equal(secret_init(NULL), 0);
    struct hub *hub = &stream.hub;
    struct err err;
    int ends[2];
    char sent[1024] = "";
    struct loop *loop = loop_open(&err);
    hub->reel = reel_open(REEL_MIN_SEGMENTS, 1024, 1, &err);
    assert_true(loop != NULL && hub->reel != NULL);
    assert_int_equal(live_ring_open(&hub->live, REEL_MIN_SEGMENTS, 1024, 1, &err), 0);
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends), 0);
    struct trunk_pass pass = {.tail = reel_head(hub->reel), .live_tail = reel_head(hub->live.reel)};
    struct cable cable = {.trunk = &trunk,
                          .sock = sock_open(loop, ends[0], 0, on_ready, NULL, &err),
                          .up = true,
                          .end = UINT64_MAX,
                          .way = {.link = 1, .cursor = pass.tail},
                          .has_rooms = true,
                          .live = {.link = 1, .cursor = pass.live_tail}};
    assert_non_null(cable.sock);
    say_both(hub);
    pass.head = reel_head(hub->reel);
    pass.live_head = reel_head(hub->live.reel);

    assert_int_equal(cable_flush(&cable, &pass), READER_DONE);
    assert_true(read(ends[1], sent, sizeof sent - 1) > 0);
    const char *question = strstr(sent, "question");
    assert_true(question != NULL && strstr(question, "answer") != NULL);

    close(ends[1]);
    sock_close(cable.sock);
    loop_close(loop);
    buf_free(&trunk.batch.bytes);
    buf_free(&trunk.words.bytes);
    live_ring_close(&hub->live);
    reel_close(hub->reel);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_word_for_a_room_goes_behind_what_was_public_before_it),
    };
    return cmocka_run_group_tests_name("trunk flush", tests, NULL, NULL);
}
