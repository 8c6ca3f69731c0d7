// Activities over several servers: who hears what, and in which order. world_server.c checks each as it is heard.
#include "world_private.h"

static void promise_all_heard(struct world *world) {
    for (unsigned i = 0; i < world->count; i++) {
        for (unsigned k = 0; k < world->count; k++) {
            if (!world->servers[i]->alive || !world->servers[k]->alive) continue;
            unsigned heard = world->servers[i]->heard[k], published = world->servers[k]->heard[k];
            promise(world, heard == published, "server %u heard %u of %u activities of server %u", i, heard,
                    published, k);
        }
    }
}

static void publish_here_and_there(struct world *world, unsigned count) {
    for (unsigned i = 0; i < count; i++) {
        world_publish(world, world_any(world));
        world_run(world, world_roll(world, 0, world_chance(world, 50) ? 2 : 100));
    }
}

static void each_hears_each_once_in_causal_order(struct world *world) {
    world_grow(world, world_some_size(world, 20), 0);
    world->causal = true;
    world->busy_percent = (unsigned)world_roll(world, 0, 30);
    publish_here_and_there(world, 60);
    world_run(world, 10000);
    promise_all_heard(world);
}

static void among_plain_servers_too(struct world *world) {
    world_grow(world, world_some_size(world, 20), 50);
    world->causal = true;
    world->busy_percent = (unsigned)world_roll(world, 0, 30);
    publish_here_and_there(world, 60);
    world_run(world, 10000);
    promise_all_heard(world);
}

// What was on the broken link may be lost; what was heard is not heard again.
static void never_twice_after_cuts(struct world *world) {
    world_grow(world, world_some_size(world, 16), 0);
    world->busy_percent = (unsigned)world_roll(world, 0, 30);
    for (unsigned i = 0; i < 8; i++) {
        publish_here_and_there(world, 10);
        world_cut_any(world, world_chance(world, 20));
        if (world_chance(world, 30)) {
            unsigned one = world_any(world);
            world_kill(world, one);
            world_restart(world, one);
        }
        publish_here_and_there(world, 10);
        world_run(world, world_roll(world, 0, 10000));
    }
    world_await(world, world_is_tree, 90000, "a tree");
    for (unsigned i = 0; i < world->count; i++) {
        if (world->servers[i]->alive) world_publish(world, i);
    }
    world_run(world, 10000);
    promise_all_heard(world); // the last ones at least
}

// What one living server has heard, all have, or were told that it is lost; also of those that are gone.
static void promise_all_have_the_same(struct world *world) {
    for (unsigned k = 0; k < world->count; k++) {
        unsigned most = 0;
        for (unsigned i = 0; i < world->count; i++)
            if (world->servers[i]->alive && world->servers[i]->heard[k] > most)
                most = world->servers[i]->heard[k];
        for (unsigned i = 0; i < world->count; i++)
            promise(world, !world->servers[i]->alive || world->servers[i]->heard[k] == most,
                    "server %u heard %u of %u activities of server %u", i, world->servers[i]->heard[k], most,
                    k);
    }
}

// world->heals: each is held to it as it hears.
static void whatever_breaks(struct world *world, bool short_reels) {
    // Slower than a greeting may be, servers take each other for plain when they are killed at that moment.
    if (world->slowest_ms > NODE_GREETING_MS / 2) world->slowest_ms = NODE_GREETING_MS / 2;
    if (short_reels) world->reel_segments = (unsigned)world_roll(world, REEL_MIN_SEGMENTS, 8);
    world_grow(world, world_some_size(world, 12), 0);
    world->heals = true;
    world->busy_percent = (unsigned)world_roll(world, 0, 30);
    world->blocked_percent = world_chance(world, 50) ? (unsigned)world_roll(world, 0, 80) : 0;
    for (unsigned i = 0; i < 12; i++) {
        publish_here_and_there(world, (unsigned)world_roll(world, 0, 40));
        if (world_chance(world, 80)) world_cut_any(world, world_chance(world, 20));
        if (world_chance(world, 30)) {
            unsigned one = world_any(world);
            world_kill(world, one);
            publish_here_and_there(world, world_alive(world) > 0 ? 5 : 0);
            world_restart(world, one);
        }
        world_run(world, world_roll(world, 0, world_chance(world, 50) ? 300 : 10000));
    }
    world_await(world, world_is_known, 120000, "a tree");
    world->blocked_percent = 0;
    world_run(world, 20000);
    promise_all_have_the_same(world);
}

static void nothing_is_lost_over_what_breaks(struct world *world) {
    whatever_breaks(world, false);
    for (unsigned i = 0; i < world->count; i++)
        promise(world, world->servers[i]->lost == 0, "server %u was told that %u activities are lost", i,
                world->servers[i]->lost);
}

static void what_is_gone_is_told(struct world *world) {
    whatever_breaks(world, true);
}

// A server starts again: its clients hear nothing that was said before, also when its neighbour says it again.
static void clients_hear_no_old_news(struct world *world) {
    unsigned size = world_some_size(world, 12), last = size - 1; // it has no children
    if (world->slowest_ms > NODE_GREETING_MS / 2) world->slowest_ms = NODE_GREETING_MS / 2;
    world_grow(world, size, 0);
    world->heals = true;
    publish_here_and_there(world, 40);
    world_kill(world, last);
    publish_here_and_there(world, 10);
    world_run(world, 5000); // nothing is on its way
    unsigned again = world_restart(world, last);
    const struct server *server = world->servers[again];
    promise(world, !server->open, "it lets clients in at once");
    world_run(world, NODE_LIST_MS);
    promise(world, server->open, "it lets nobody in");
    publish_here_and_there(world, 10);
    world_run(world, 20000);
    promise(world, server->old_news == 0, "clients heard %u activities that are old", server->old_news);
    promise_all_have_the_same(world);
}

static uint64_t said_by_the_living(const struct world *world) {
    uint64_t said = 0;
    for (unsigned i = 0; i < world->count; i++)
        if (world->servers[i]->alive) said += world->servers[i]->sent[COMMAND_ACTIVITY_BROADCAST];
    return said;
}

// A server starts again with nothing, and all its neighbours have everything: one of them says it, and none is told it.
static void nothing_is_said_again_in_vain(struct world *world) {
    unsigned size = (unsigned)world_roll(world, 3, 8), count = 20;
    if (world->slowest_ms > NODE_GREETING_MS / 4) world->slowest_ms = NODE_GREETING_MS / 4;
    for (unsigned i = 0; i < size; i++) world_place(world, WORLD_HERALD);
    for (unsigned i = 1; i < size; i++) world_connect(world, i, 0);
    world_start_all(world, 1);
    world_await(world, world_is_known, 6 * INTERVAL_MS, "a tree");
    world->heals = true;
    publish_here_and_there(world, count);
    world_run(world, 5000);
    world_kill(world, 0);
    uint64_t before = said_by_the_living(world);
    world_restart(world, 0);
    world_await(world, world_is_known, 12 * INTERVAL_MS, "a tree again");
    world_run(world, 10000);
    promise_all_have_the_same(world);
    unsigned again = (unsigned)(said_by_the_living(world) - before);
    promise(world, again == count, "%u activities were said again %u times", count, again);
}

// Two Heralds with a plain server between them, which passes on what they say without its name. It dies, and they link.
static void never_twice_when_a_plain_server_goes(struct world *world) {
    if (world->slowest_ms > NODE_GREETING_MS / 2) world->slowest_ms = NODE_GREETING_MS / 2;
    unsigned root = world_place(world, WORLD_HERALD), plain = world_place(world, WORLD_SILENT);
    unsigned leaf = world_place(world, WORLD_HERALD);
    world_connect(world, plain, root);
    world_connect(world, leaf, plain);
    world_connect(world, leaf, root);
    world_start_all(world, 1);
    world_await(world, world_is_known, 6 * INTERVAL_MS, "a tree");
    publish_here_and_there(world, 20);
    world_run(world, 5000);
    world_kill(world, plain);
    world_await(world, world_is_known, 12 * INTERVAL_MS, "a tree without it");
    publish_here_and_there(world, 20);
    world_run(world, 5000);
    promise(world, world->servers[root]->heard[leaf] == world->servers[leaf]->heard[leaf],
            "not all is heard");
    promise(world, world->servers[leaf]->heard[root] == world->servers[root]->heard[root],
            "not all is heard");
}

// Behind the plain server a Herald passes on under its own name, to one that resumes. Both go, and that one links to the first.
static void nor_for_who_was_further_away(struct world *world) {
    if (world->slowest_ms > NODE_GREETING_MS / 2) world->slowest_ms = NODE_GREETING_MS / 2;
    for (unsigned i = 0; i < 4; i++) world_place(world, i == 1 ? WORLD_SILENT : WORLD_HERALD);
    for (unsigned i = 1; i < 4; i++) world_connect(world, i, i - 1);
    world_connect(world, 3, 0);
    world_start_all(world, 1);
    world_await(world, world_is_known, 6 * INTERVAL_MS, "a tree");
    world_run(world, INTERVAL_MS); // what is announced before the lists counts as named
    publish_here_and_there(world, 10);
    world_run(world, 5000);
    world_kill(world, 1);
    world_kill(world, 2);
    world_await(world, world_is_known, 12 * INTERVAL_MS, "a tree without them");
    world_run(world, 5000);
    promise_all_heard(world);
}

static void each_says_one(struct world *world) {
    for (unsigned i = 0; i < world->count; i++) world_publish(world, i);
    world_run(world, 5000);
}

// A row of four, the second an older Herald. Its links say nothing again: the next number tells what was lost on them.
static void a_jump_behind_an_older_herald_is_a_loss(struct world *world) {
    if (world->slowest_ms > NODE_GREETING_MS / 2) world->slowest_ms = NODE_GREETING_MS / 2;
    for (unsigned i = 0; i < 4; i++) world_place(world, WORLD_HERALD);
    for (unsigned i = 1; i < 4; i++) world_connect(world, i, i - 1);
    world->servers[1]->older = world->named = true;
    world_start_all(world, 1);
    world_await(world, world_is_known, 6 * INTERVAL_MS, "a tree");
    each_says_one(world);
    for (unsigned i = 0; i < 3; i++) {
        world_cut_any(world, false);
        publish_here_and_there(world, 10);
        world_await(world, world_is_known, 12 * INTERVAL_MS, "a tree again");
    }
    each_says_one(world);
    promise_all_have_the_same(world);
}

// Its link takes nothing while a quarter of the reel is written anew.
static void who_begins_far_back_is_not_lapped_at_once(struct world *world) {
    if (world->slowest_ms > NODE_GREETING_MS / 2) world->slowest_ms = NODE_GREETING_MS / 2;
    world->reel_segments = (unsigned)world_roll(world, REEL_MIN_SEGMENTS, 8);
    world_place_tree(world, 2);
    world->heals = true;
    world->blocked_percent = 100;
    world_start(world, 0);
    const struct reel *reel = world->servers[0]->reel;
    while (reel_head(reel) >> 32 <= world->reel_segments) world_publish(world, 0);
    world_start(world, 1);
    world_await(world, world_is_known, 6 * INTERVAL_MS, "a tree");
    world_run(world, 1000); // their lists
    uint32_t links = world->pipe_count;
    for (uint64_t until = (reel_head(reel) >> 32) + world->reel_segments / 4; reel_head(reel) >> 32 < until;)
        world_publish(world, 0);
    world->blocked_percent = 0;
    world_run(world, 20000);
    promise(world, world->pipe_count == links, "the link was closed, and all began again");
    promise_all_have_the_same(world);
}

static void never_twice_in_a_circle(struct world *world) {
    unsigned size = (unsigned)world_roll(world, 2, 8);
    // Slower than a greeting may be, servers take each other for plain at first: their activities have no
    // names then.
    if (world->slowest_ms > NODE_GREETING_MS / 2) world->slowest_ms = NODE_GREETING_MS / 2;
    for (unsigned i = 0; i < size; i++) world_place(world, WORLD_HERALD);
    for (unsigned i = 0; i < size; i++) world_connect(world, i, (i + 1) % size);
    world_start_all(world, world_chance(world, 70) ? 1 : 3000);
    for (unsigned i = 0; i < 10; i++) {
        publish_here_and_there(world, 10);
        world_run(world, 2000);
    }
    world_await(world, world_is_known, 6 * INTERVAL_MS, "a tree");
    world->causal = false;
    for (unsigned i = 0; i < size; i++) world_publish(world, i);
    world_run(world, 10000);
    promise_all_heard(world);
}

static void hints_reach_herald_servers_once(struct world *world) {
    world_grow(world, world_some_size(world, 16), world_chance(world, 50) ? 40 : 0);
    unsigned from = world_any(world), to = world_any(world);
    struct server *server = world->servers[from];
    struct message_hint hint = {.id = str_of(world->servers[to]->id), .count = 3};
    node_tell_hints(&server->node, &hint, 1, 1, world->now_ms);
    world_turn(server);
    world_run(world, NODE_TELLING_MS + 1);
    promise(world, server->tellings == 1, "told %u times", server->tellings);
    world_run(world, 5000);
    bool plain = false;
    for (unsigned i = 0; i < world->count; i++) plain |= world->servers[i]->kind != WORLD_HERALD;
    for (unsigned i = 0; i < world->count; i++) {
        unsigned hints = world->servers[i]->hints;
        promise(world, hints <= 1 && (i != from || hints == 0), "server %u had the hint %u times", i, hints);
        promise(world, hints == 0 || world->servers[i]->kind == WORLD_HERALD, "a plain server had a hint");
        promise(world, plain || i == from || hints == 1, "server %u had no hint", i);
    }
}

static const struct story stories[] = {
    {"each hears each once, in causal order", 50, each_hears_each_once_in_causal_order},
    {"among plain servers too", 50, among_plain_servers_too},
    {"never twice after cuts", 50, never_twice_after_cuts},
    {"nothing is lost over what breaks", 50, nothing_is_lost_over_what_breaks},
    {"what is gone is told", 50, what_is_gone_is_told},
    {"clients hear no old news", 50, clients_hear_no_old_news},
    {"nothing is said again in vain", 25, nothing_is_said_again_in_vain},
    {"never twice when a plain server goes", 50, never_twice_when_a_plain_server_goes},
    {"nor for who was further away", 10, nor_for_who_was_further_away},
    {"a jump behind an older Herald is a loss", 10, a_jump_behind_an_older_herald_is_a_loss},
    {"who begins far back is not lapped at once", 10, who_begins_far_back_is_not_lapped_at_once},
    {"never twice in a circle", 50, never_twice_in_a_circle},
    {"hints reach Herald servers once", 50, hints_reach_herald_servers_once},
};

int main(void) {
    return world_tell(stories, sizeof stories / sizeof stories[0]);
}
