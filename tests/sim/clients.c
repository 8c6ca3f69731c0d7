// Clients with cursors, who move from server to server while links break and servers are killed: each hears each activity once, in each
// sender's order and after what it answers, or is told how many it has missed, and whose.
#include "world.h"

#include "stream/ring/cursor.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CLIENTS  6u
#define KNOWN_MS 2000u // so long a server may take to hear of what its neighbours know

struct traveller {
    struct world *world;
    unsigned index, server;
    struct subscriber *listen; // NULL: it is away
    char cursor[CURSOR_MAX + 1];
    unsigned heard[WORLD_MAX];  // by who published them
    unsigned missed[WORLD_MAX]; // as it was told, by the first server of that id, and not yet known which
    unsigned unsure[WORLD_MAX]; // likewise that it may have missed any: of each publisher up to here
    bool begun, was_unsure;
    uint64_t since_ms;
};

// The first server that had the id: runs of one are told together.
static unsigned first_of(const struct world *world, struct str id) {
    unsigned i = 0;
    while (!str_equal_text(id, world->servers[i]->id)) i++;
    return i;
}

// The run before, if nobody may know how far it went. NULL: there is none.
static const struct server *run_before(const struct server *server) {
    const struct world *world = server->world;
    for (unsigned i = 0; i < server->index && server->known.unsure != 0; i++)
        if (strcmp(world->servers[i]->id, server->id) == 0 &&
            world->servers[i]->first == server->known.unsure)
            return world->servers[i];
    return NULL;
}

// --- hearing -----------------------------------------------------------------------------------------------

// A line: the number of an activity, or how many of whom are missed; then the cursor.
static int write_line(struct buf *out, const struct subscriber_thing *thing) {
    static const char number[] = "\"activity_number\":";
    int rc = 0;
    if (thing->kind == SUBSCRIBER_ACTIVITY) {
        const char *at = memmem(thing->activity.ptr, thing->activity.len, number, sizeof number - 1);
        rc = buf_printf(out, "%lu 0 ", strtoul(at + sizeof number - 1, NULL, 10));
    }
    if (thing->kind == SUBSCRIBER_MISSED && thing->missed_count == 0) rc = buf_append_text(out, "0 0 ? ");
    for (size_t i = 0; i < thing->missed_count; i++)
        rc |= buf_printf(out, "0 %" PRIu64 " %.*s ", thing->missed[i].last, (int)thing->missed[i].id.len,
                         thing->missed[i].id.ptr);
    return rc | buf_printf(out, "\t%.*s\n", (int)thing->cursor.len, thing->cursor.ptr);
}

static void hear(struct traveller *one, const struct world_activity *activity) {
    struct world *world = one->world;
    unsigned from = activity->publisher, number = activity->number, before = one->heard[from];
    promise(world, number > before, "client %u heard activity %u of %u after %u", one->index, number, from,
            before);
    if (before < one->unsure[from]) before = one->unsure[from];
    unsigned gap = number > before ? number - before - 1 : 0;
    unsigned *missed = &one->missed[first_of(world, str_of(world->servers[from]->id))];
    promise(world, gap <= *missed, "client %u missed %u activities of %u before %u", one->index, gap, from,
            number);
    *missed -= gap;
    one->heard[from] = number;
    for (unsigned i = 0; i < world->count; i++) {
        unsigned known = one->heard[i] + one->missed[first_of(world, str_of(world->servers[i]->id))];
        promise(world, known >= activity->after[i] || one->unsure[i] >= activity->after[i],
                "client %u heard activity %u of %u before activity %u of %u, which it answers", one->index,
                number, from, activity->after[i], i);
    }
}

// Only who comes back to a server that was killed, or has heard of nothing that is known there.
static void be_unsure(struct traveller *one) {
    struct world *world = one->world;
    promise(world,
            run_before(world->servers[one->server]) != NULL || world->now_ms - one->since_ms >= KNOWN_MS,
            "client %u is told at once that nobody knows what it missed", one->index);
    one->was_unsure = true;
    for (unsigned i = 0; i < world->count; i++) one->unsure[i] = world->servers[i]->heard[i];
}

static void take(struct traveller *one, struct str line) {
    struct world *world = one->world;
    const char *tab = memchr(line.ptr, '\t', line.len), *at = line.ptr;
    unsigned number, count;
    char id[PEER_ID_MAX + 1];
    int len;
    for (; at < tab; at += len) {
        int found = sscanf(at, "%u %u %n%64s %n", &number, &count, &len, id, &len);
        assert(found >= 2);
        if (number != 0) {
            hear(one, &world->activities[number]);
            break;
        }
        if (count == 0)
            be_unsure(one);
        else
            one->missed[first_of(world, str_of(id))] += count;
    }
    str_copy((struct str){tab + 1, line.len - (size_t)(tab + 1 - line.ptr)}, one->cursor, sizeof one->cursor);
}

static void leave(struct traveller *one) {
    subscriber_end(one->listen);
    one->listen = NULL;
}

// All that is there, or at most so much of it: then the connection is lost, with what was cut.
static void listen_to(struct traveller *one, size_t most) {
    struct world *world = one->world;
    struct buf out = {0};
    if (one->listen == NULL) return;
    world->servers[one->server]->listeners.now_ms = world->now_ms;
    enum subscriber_result result = subscriber_more(one->listen, &out, most);
    promise(world, result != SUBSCRIBER_MEMORY, "out of memory");
    promise(world, buf_append(&out, "", 1) == 0, "out of memory"); // sscanf needs a terminated string.
    struct str text = {buf_str(&out).ptr, out.len - 1}, line;
    while (text.len > 0 && memchr(text.ptr, '\n', text.len) != NULL && text_line(&text, &line))
        take(one, line);
    buf_free(&out);
    if (result == SUBSCRIBER_LAPPED || (result == SUBSCRIBER_ROOM && text.len > 0)) leave(one);
}

static void nothing(void *context) {
    (void)context;
}

// To any server that lets it in.
static void go(struct traveller *one) {
    struct world *world = one->world;
    leave(one);
    unsigned from = one->server, to = world_any(world);
    if (!world->servers[to]->open) return;
    one->server = to;
    one->since_ms = world->now_ms;
    one->listen = subscriber_other(
        &world->servers[to]->listeners,
        &(struct subscriber_ask){.since = str_of(one->cursor), .write = write_line, .more = nothing});
    assert(one->listen != NULL);
    if (!one->begun) memcpy(one->heard, world->servers[to]->heard, sizeof one->heard); // from now on
    const struct server *before = one->begun ? run_before(world->servers[to]) : NULL;
    bool comes_back = before != NULL && before->index == from && one->heard[from] > 0;
    one->begun = true;
    listen_to(one, SIZE_MAX);
    promise(world, !comes_back || one->unsure[from] > 0,
            "client %u is not told that it may have missed activities of %u", one->index, from);
}

// --- stories -----------------------------------------------------------------------------------------------

// What it says now may answer all that it has heard.
static void speak(struct traveller *one) {
    struct world *world = one->world;
    if (one->listen == NULL) return;
    struct server *server = world->servers[one->server];
    listen_to(one, SIZE_MAX);
    if (one->listen == NULL || subscriber_is_ahead(one->listen) || world->now_ms - one->since_ms >= KNOWN_MS)
        return;
    for (unsigned i = 0; i < world->count; i++)
        promise(world, server->heard[i] >= one->heard[i],
                "client %u speaks at server %u, which has not heard activity %u of %u", one->index,
                one->server, one->heard[i], i);
}

static void live(struct world *world, struct traveller *all, unsigned steps) {
    for (unsigned i = 0; i < steps; i++) {
        struct traveller *one = &all[world_roll(world, 0, CLIENTS - 1)];
        if (world_chance(world, 60)) world_publish(world, world_any(world));
        if (world_chance(world, 20)) go(one);
        if (world_chance(world, 20)) speak(one);
        listen_to(one, world_chance(world, 30) ? world_roll(world, 1, 1000) : SIZE_MAX);
        world_run(world, world_roll(world, 0, world_chance(world, 80) ? 3 : 300));
    }
}

static void kill(struct world *world, struct traveller *all) {
    unsigned server = world_any(world);
    for (unsigned i = 0; i < CLIENTS; i++)
        if (all[i].listen != NULL && all[i].server == server) leave(&all[i]);
    world_kill(world, server);
    live(world, all, world_alive(world) > 0 ? 10 : 0);
    world_restart(world, server);
}

// What its server has heard, or it was told how many it lacks; and not of more than there are.
static void promise_all_heard(struct traveller *one) {
    struct world *world = one->world;
    const struct server *server = world->servers[one->server];
    unsigned known[WORLD_MAX] = {0}, said[WORLD_MAX] = {0}; // and not heard
    for (unsigned i = 0; i < world->count; i++) {
        unsigned id = first_of(world, str_of(world->servers[i]->id)), heard = one->heard[i];
        known[id] += server->heard[i] > heard ? server->heard[i] - heard : 0;
        said[id] += world->servers[i]->heard[i] - heard;
    }
    for (unsigned i = 0; i < world->count && !one->was_unsure; i++)
        promise(world, known[i] <= one->missed[i] && one->missed[i] <= said[i],
                "client %u lacks %u activities of server %u, and was told of %u", one->index, known[i], i,
                one->missed[i]);
}

static void travel(struct world *world, bool short_reels, bool kills) {
    struct traveller all[CLIENTS] = {0};
    if (world->slowest_ms > NODE_GREETING_MS / 2) world->slowest_ms = NODE_GREETING_MS / 2;
    if (short_reels) world->reel_segments = (unsigned)world_roll(world, REEL_MIN_SEGMENTS, 8);
    world_grow(world, world_some_size(world, 8), 0);
    world->heals = true;
    world->busy_percent = (unsigned)world_roll(world, 0, 30);
    world_await(world, world_is_known, 120000, "a tree");
    for (unsigned i = 0; i < CLIENTS; i++) {
        all[i].world = world;
        all[i].index = i;
        go(&all[i]);
    }
    for (unsigned i = 0; i < 10; i++) {
        live(world, all, (unsigned)world_roll(world, 0, 40));
        if (world_chance(world, 60)) world_cut_any(world, world_chance(world, 20));
        if (kills && world_chance(world, 30)) kill(world, all);
    }
    world_await(world, world_is_known, 120000, "a tree");
    world_run(world, 20000);
    for (unsigned i = 0; i < CLIENTS; i++) {
        struct traveller *one = &all[i];
        for (unsigned k = 0; k < 4; k++) {
            while (one->listen == NULL) go(one);
            listen_to(one, SIZE_MAX);
            world_run(world, 1000);
        }
        while (one->listen == NULL) go(one);
        promise_all_heard(one);
        leave(one);
    }
}

static void who_moves_hears_each_once(struct world *world) {
    travel(world, false, false);
}

static void also_when_servers_are_killed(struct world *world) {
    travel(world, false, true);
}

static void or_is_told_what_is_gone(struct world *world) {
    travel(world, true, true);
}

static const struct story stories[] = {
    {"who moves hears each once", 50, who_moves_hears_each_once},
    {"also when servers are killed", 50, also_when_servers_are_killed},
    {"or is told what is gone", 50, or_is_told_what_is_gone},
};

int main(void) {
    return world_tell(stories, sizeof stories / sizeof stories[0]);
}
