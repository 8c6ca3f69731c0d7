// What the dice bring about too seldom, step by step, for the same checker. See rooms.h.
//
// Two members, A and B, with short reels. Y and Z are in group 0; each of them, and X, has one device.
#include "rooms.h"

#include "stream/clients/subscriber_private.h"

#define LAP 40u // words that go round a reel

static struct server *const A = &world.servers[0], *const B = &world.servers[1];
static struct device *const X = &world.devices[0], *const Y = &world.devices[1], *const Z = &world.devices[2];

static void learn(struct server *server, unsigned history) {
    roll_apply(server, latest(history));
    server_follow(server);
    for (unsigned i = 0; i < SHARDS; i++) worker_tell(&server->workers[i]);
}

static void join(const struct device *device, unsigned group) {
    roll_add(0, JOINS, device->person, group);
}

static void begin(bool x_is_in) {
    join(Y, 0);
    join(Z, 0);
    if (x_is_in) join(X, 0);
    learn(A, 0);
    learn(B, 0);
}

static void come(struct device *device, struct server *server) {
    device_come(device, &server->workers[device == Z], true);
    worker_turn(device->worker);
}

static void say(struct device *device, unsigned group) {
    unsigned before = world.word_count;
    device_say(device, group);
    must(world.word_count > before);
}

// X has a cursor, and is away. It joins, which only A knows; and Y says a word there, which comes to B.
static void say_what_waits_at_b(void) {
    begin(false);
    come(X, B);
    device_leave(X);
    join(X, 0);
    learn(A, 0);
    come(Y, A);
    say(Y, 0);
    let_all_arrive();
}

static void who_has_joined_elsewhere_hears_what_waits(void) {
    say_what_waits_at_b();
    come(X, B);
}

static void a_loss_by_a_crash_has_its_clock(void) {
    say_what_waits_at_b();
    server_stop(B, CRASHES);
    server_start(B, CRASHES);
    come(X, B);
}

static void a_loss_by_a_lap_keeps_its_clock_over_a_restart(void) {
    say_what_waits_at_b();
    come(Z, B);
    for (unsigned i = 0; i < LAP; i++) say(Z, 0);
    links_flush(B);
    server_stop(B, IS_KILLED);
    server_start(B, IS_KILLED);
    come(X, B);
}

static void a_loss_waits_for_the_roll(void) {
    begin(false);
    come(X, B);
    join(X, 0);
    learn(A, 0);
    come(Y, A);
    for (unsigned i = 0; i < LAP; i++) say(Y, 0);
    let_all_arrive();
    worker_turn(X->worker);
}

static void a_server_remembers_its_own_words_that_were_lapped(void) {
    begin(true);
    come(X, B);
    come(Y, A);
    come(Z, B);
    let_all_arrive();
    say(Y, 0);
    for (unsigned i = 0; i < LAP; i++) {
        say(Z, 0);
        worker_turn(X->worker);
        links_flush(B);
        (void)link_deliver(B, A, 1);
    }
    server_stop(A, IS_KILLED);
    server_start(A, IS_KILLED);
}

static void who_catches_up_after_an_hour_hears_nothing_twice(void) {
    begin(true);
    come(X, A);
    come(Y, A);
    world.now_ms += AHEAD_MS + 1;
    X->stalled = true;
    say(Y, EVERYBODY);
    say(Y, 0);
    worker_turn(X->worker);
    say(Y, 0);
    worker_step(X->worker);
    device_read(X, EVERYTHING);
}

static void who_comes_before_its_generation_hears_nothing_twice(void) {
    begin(true);
    roll_branch(latest(0), BEGINS);
    learn(A, 1);
    come(X, A);
    say(X, 0);
    worker_turn(X->worker);
    come(X, B);
    roll_apply(B, latest(1));
    server_follow(B);
    come(X, B);
    learn(B, 1);
}

static void a_cursor_keeps_its_clock_while_the_generation_changes(void) {
    begin(true);
    roll_add(0, LEAVES, X->person, 0);
    join(X, 1);
    learn(A, 0);
    come(X, A);
    say(X, EVERYBODY);
    roll_branch(latest(0), BEGINS);
    roll_apply(A, latest(1));
    worker_tell(X->worker);
    worker_turn(X->worker);
    let_all_arrive();
    come(X, B);
    device_say(X, 0);
}

static void what_is_emptied_in_a_turn_does_not_count_as_heard(void) {
    begin(true);
    come(X, A);
    come(Z, A);
    say(Z, 0);
    let_all_arrive();
    worker_step(X->worker);
    worker_step(X->worker);
    say(Z, EVERYBODY);
    roll_branch(latest(0), BEGINS);
    roll_apply(A, latest(1));
    server_follow(A);
    worker_step(X->worker);
    device_read(X, EVERYTHING);
    let_all_arrive();
    come(X, B);
    check_all_heard(X);
}

static void what_is_on_its_way_stays_in_its_generation(void) {
    begin(true);
    come(Y, A);
    let_all_arrive();
    say(Y, 0);
    links_flush(A);
    roll_branch(latest(0), BEGINS);
    learn(B, 1);
    come(X, B);
    let_all_arrive();
    worker_turn(X->worker);
}

static void a_link_goes_on_in_the_next_generation(void) {
    begin(true);
    let_all_arrive();
    roll_branch(latest(0), BEGINS);
    learn(A, 1);
    learn(B, 1);
    come(X, B);
    come(Y, A);
    say(Y, 0);
}

static void two_halves_with_one_epoch_are_two_generations(void) {
    begin(true);
    roll_branch(latest(0), BEGINS);
    roll_branch(latest(0), BEGINS);
    learn(A, 1);
    learn(B, 2);
    come(X, B);
    come(Y, A);
    say(Y, 0);
    let_all_arrive();
    worker_turn(X->worker);
}

static void what_was_taken_back_passes_nothing_that_waits(void) {
    say_what_waits_at_b();
    say(Y, 0);
    device_take_back(Y, world.word_count);
    let_all_arrive();
    come(X, B);
}

static void no_word_outlives_what_was_public_before_it(void) {
    begin(true);
    come(X, A);
    device_leave(X);
    come(Y, A);
    say(Y, EVERYBODY);
    say(Y, 0);
    server_stop(A, CRASHES);
    server_start(A, CRASHES);
    come(X, A);
}

static void a_word_that_waits_holds_up_no_other(void) {
    say_what_waits_at_b();
    come(Z, B);
    say(Z, 0);
    worker_turn(Z->worker);
    must(Z->heard[world.word_count]);
}

// Z's shard has read the clock before X joined, and comes to the reel after Y's.
static void the_clock_of_a_server_s_words_never_goes_back(void) {
    begin(false);
    come(X, A);
    come(Y, A);
    come(Z, A);
    uint64_t before = A->proposer.clock;
    join(X, 0);
    roll_apply(A, latest(0));
    say(Y, 0);
    A->proposer.clock = before;
    say(Z, 0);
    A->proposer.clock = moment_at(A->roll)->clock;
}

// Z answers at B what is lost on its way there, together with words of a later roll.
static void no_word_passes_a_loss_that_waits(void) {
    begin(true);
    come(X, B);
    come(Y, A);
    come(Z, A);
    say(Y, 0);
    worker_turn(Z->worker);
    come(Z, B);
    join(X, 1);
    learn(A, 0);
    for (unsigned i = 0; i < LAP; i++) say(Y, 0);
    let_all_arrive();
    worker_turn(Z->worker);
    say(Z, 0);
    worker_turn(X->worker);
}

// It takes nothing while a quarter of the reel is written anew.
static void a_link_that_begins_far_back_is_not_lapped_at_once(void) {
    begin(true);
    come(Y, A);
    for (unsigned i = 0; i < LAP; i++) say(Y, 0);
    link_up(A, B);
    A->ends[B->index].stalled = true;
    links_flush(B);
    (void)link_deliver(B, A, UINT32_MAX);
    links_flush(A);
    const struct reel *reel = A->hub.rooms.reel;
    for (uint64_t until = (reel_head(reel) >> 32) + world.segments / 4; reel_head(reel) >> 32 < until;)
        say(Y, 0);
    links_flush(A);
    must(A->ends[B->index].up);
}

#define STORY(name) {#name, name}
const struct story STORIES[] = {
    STORY(who_has_joined_elsewhere_hears_what_waits),
    STORY(a_loss_by_a_crash_has_its_clock),
    STORY(a_loss_by_a_lap_keeps_its_clock_over_a_restart),
    STORY(a_loss_waits_for_the_roll),
    STORY(a_server_remembers_its_own_words_that_were_lapped),
    STORY(who_catches_up_after_an_hour_hears_nothing_twice),
    STORY(who_comes_before_its_generation_hears_nothing_twice),
    STORY(a_cursor_keeps_its_clock_while_the_generation_changes),
    STORY(what_is_emptied_in_a_turn_does_not_count_as_heard),
    STORY(what_is_on_its_way_stays_in_its_generation),
    STORY(a_link_goes_on_in_the_next_generation),
    STORY(two_halves_with_one_epoch_are_two_generations),
    STORY(what_was_taken_back_passes_nothing_that_waits),
    STORY(no_word_outlives_what_was_public_before_it),
    STORY(a_word_that_waits_holds_up_no_other),
    STORY(the_clock_of_a_server_s_words_never_goes_back),
    STORY(no_word_passes_a_loss_that_waits),
    STORY(a_link_that_begins_far_back_is_not_lapped_at_once),
    {NULL, NULL},
};
