// Rooms, while people come and go, rolls lag, links break and servers restart: nobody hears what is not for them, and who stays a member
// hears each word once and in its order, or is told. See rooms.h.
#include "rooms.h"

#include "../unit/store/scratch.h"
#include "base/log.h"
#include "cluster/story.h"
#include "stream/clients/subscriber_private.h"

#define SEEDS 40u

struct world world;
struct counts counts;
static struct scratch scratch;

unsigned below(unsigned bound) {
    return (unsigned)dice_below(&world.dice, bound);
}

bool chance(unsigned percent) {
    return below(100) < percent;
}

void tell(const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    story_tell(world.now_ms, format, arguments);
    va_end(arguments);
}

void fail(const char *format, ...) {
    va_list arguments;
    if (world.story != NULL) printf("%s:\n", world.story);
    scratch_remove(&scratch);
    va_start(arguments, format);
    story_fail(world.now_ms, format, arguments);
}

// --- what happens ------------------------------------------------------------------------------------------

static struct server *any_server(void) {
    return &world.servers[below(world.count)];
}

static struct server *any_member(void) {
    return &world.servers[below(world.members)];
}

static struct device *any_device(void) {
    return &world.devices[below(READERS)];
}

static struct worker *any_worker(struct server *server) {
    return &server->workers[below(SHARDS)];
}

// Mostly one of its own.
static unsigned any_group(const struct device *device) {
    unsigned group = below(GROUPS);
    for (unsigned i = 0; i < 4 && device->worker != NULL; i++)
        if (seated_since(moment_at(device->worker->server->roll), device->person, group) == 0)
            group = below(GROUPS);
    return group;
}

static void speak(void) {
    struct device *device = any_device();
    unsigned group = chance(25) ? EVERYBODY : any_group(device);
    for (unsigned words = chance(6) ? below(30) : 1; words > 0; words--) device_say(device, group);
}

static void take_back(void) {
    unsigned back = below(12);
    if (back < world.word_count) device_take_back(any_device(), world.word_count - back);
}

static void step(void) {
    worker_step(any_worker(any_server()));
}

static void turn(void) {
    struct worker *worker = any_device()->worker;
    if (worker != NULL) worker_turn(worker);
}

static void carry(void) {
    struct server *from = any_server();
    links_flush(from);
    for (unsigned i = 0; i < world.count; i++)
        if (chance(70)) (void)link_deliver(from, &world.servers[i], 1 + below(20));
}

static void read_on(void) {
    struct device *device = any_device();
    if (chance(20)) device_beat(device);
    device_read(device, chance(70) ? EVERYTHING : below(chance(50) ? 6 : 300));
}

static void move(void) {
    struct device *device = any_device();
    if (chance(15))
        device_leave(device);
    else
        device_come(device, any_worker(chance(70) ? any_member() : any_server()), chance(92));
    if (chance(50)) device_read(device, EVERYTHING);
    if (chance(30)) device_say(device, any_group(device));
}

static void change(void) {
    struct server *server = any_member();
    roll_change(server->roll.history);
    if (!server->stands && chance(60)) roll_apply(server, latest(server->roll.history));
}

static void catch_up(void) {
    struct server *server = any_member();
    struct when until = latest(server->roll.history);
    until.moment -= chance(60) ? 0 : below(until.moment - server->roll.moment + 1);
    if (!server->stands) roll_apply(server, until);
    if (chance(50)) server_follow(server);
    for (unsigned i = 0; i < SHARDS; i++)
        if (chance(70)) worker_tell(&server->workers[i]);
}

static void stand(void) {
    any_member()->stands = chance(world.loners ? 60 : 35);
}

static void mend(void) {
    struct server *one = chance(70) ? any_member() : any_server();
    link_up(one, one->member && chance(80) ? any_member() : any_server());
}

static void harm(void) {
    struct server *one = any_member(), *other = chance(70) ? any_member() : any_server();
    if (chance(40))
        link_cut(one, other);
    else
        one->ends[other->index].stalled = !one->ends[other->index].stalled;
}

static void pass_time(void) {
    world.now_ms += chance(90) ? below(100) : below(ROOMS_CLOCK_MS + 1000);
}

// Of more runs than WATERMARKS_RUNS the first ones count as heard.
static bool may_restart(const struct server *server) {
    return server->starts < WATERMARKS_RUNS && server->crashes + 1 < WATERMARKS_RUNS;
}

static void restart(void) {
    struct server *server = any_server();
    enum stop how = (enum stop)below(world.lossless ? CRASHES : LOSES_ALL + 1);
    if (!may_restart(server)) return;
    server_stop(server, how);
    server_start(server, how);
}

// In a process no clock goes back: that takes a restart.
static void come_over(struct server *server, unsigned history) {
    struct when to = {history, world.histories[history].first};
    to.moment += below(latest(history).moment - to.moment + 1);
    bool back = moment_at(to)->clock <= server->proposer.clock;
    if (history <= server->roll.history || (back && !may_restart(server))) return;
    if (back) server_stop(server, STOPS);
    roll_apply(server, to);
    if (back) server_start(server, STOPS);
}

// A member goes on alone, or is restored; or it comes over to where another is.
static void part(void) {
    struct server *server = any_member();
    struct when from = server->roll;
    if (chance(70) || world.history_count + 2 >= GENERATIONS) {
        come_over(server, any_member()->roll.history);
        return;
    }
    if (chance(50)) from.moment -= below(from.moment - world.histories[from.history].first + 1);
    roll_branch(from, BEGINS);
    come_over(server, world.history_count - 1);
}

// --- calm --------------------------------------------------------------------------------------------------

void let_all_arrive(void) {
    for (unsigned quiet = 0; quiet < 3; quiet++) {
        for (unsigned i = 0; i < world.count * world.count; i++) {
            struct server *from = &world.servers[i / world.count], *to = &world.servers[i % world.count];
            from->ends[to->index].stalled = false;
            if (from->member && to->member) link_up(from, to);
        }
        for (unsigned i = 0; i < world.count; i++) link_up(&world.servers[0], &world.servers[i]);
        for (unsigned i = 0; i < world.count * world.count; i++) {
            links_flush(&world.servers[i / world.count]);
            if (link_deliver(&world.servers[i / world.count], &world.servers[i % world.count], UINT32_MAX))
                quiet = 0;
        }
    }
}

// All members have one roll, and are linked with each other.
static void unite(void) {
    unsigned history = any_member()->roll.history;
    bool apart = false;
    for (unsigned i = 0; i < world.members; i++) apart |= world.servers[i].roll.history != history;
    if (apart) roll_branch(latest(history), RAISES);
    if (apart) history = world.history_count - 1;
    for (struct server *server = world.servers; server < world.servers + world.members; server++) {
        for (unsigned i = world.members; i < world.count; i++) link_cut(server, &world.servers[i]);
        roll_apply(server, latest(history));
        server_follow(server);
        for (unsigned i = 0; i < SHARDS; i++) worker_tell(&server->workers[i]);
    }
}

// Who is there is asked for nothing: its shard's turns alone must bring it all.
static void calm_down(void) {
    tell("all is calm");
    world.calm = true;
    unite();
    let_all_arrive();
    for (unsigned round = 0; round < 3; round++) {
        for (struct device *one = world.devices; one < world.devices + READERS; one++) {
            if (one->worker == NULL || one->ended || !one->rooms)
                device_come(one, any_worker(any_member()), true);
            if (one->stalled) device_read(one, EVERYTHING);
        }
        for (unsigned i = 0; i < world.count * SHARDS; i++)
            worker_turn(&world.servers[i / SHARDS].workers[i % SHARDS]);
        world.now_ms += KNOWN_MS;
    }
    for (struct device *one = world.devices; one < world.devices + READERS; one++)
        if (one->worker != NULL) check_all_heard(one);
    world.calm = false;
}

// --- stories -----------------------------------------------------------------------------------------------

static const struct {
    void (*happen)(void);
    unsigned weight;
} EVENTS[] = {{speak, 50},   {take_back, 6}, {step, 30},     {turn, 40},     {carry, 40},
              {read_on, 20}, {move, 16},     {change, 10},   {catch_up, 20}, {stand, 2},
              {mend, 8},     {harm, 10},     {pass_time, 8}, {restart, 1},   {part, 2}};
#define EVENT_COUNT (sizeof EVENTS / sizeof EVENTS[0])

// Each time with other habits: what is rare in one stretch is common in the next.
static void live(unsigned steps, bool parts) {
    unsigned weights[EVENT_COUNT], all = 0;
    for (unsigned i = 0; i < EVENT_COUNT; i++) {
        weights[i] = EVENTS[i].weight * (chance(20) ? 1 : chance(80) ? 4 : 12);
        if (EVENTS[i].happen == part && !parts) weights[i] = 0;
        all += weights[i];
    }
    for (; steps > 0; steps--) {
        unsigned dice = below(all), i = 0;
        for (; dice >= weights[i]; i++) dice -= weights[i];
        EVENTS[i].happen();
    }
}

static void world_begin(uint64_t seed) {
    memset(&world, 0, sizeof world);
    story_begin(seed);
    dice_seed(&world.dice, seed);
    world.now_ms = 1;
}

static void world_fill(unsigned seated_percent) {
    world.parser = parser_open(4096, 8);
    must(world.parser != NULL);
    roll_begin(seated_percent);
    for (unsigned i = 0; i < world.count; i++) server_open(&world.servers[i]);
    for (unsigned i = 0; i < READERS; i++) {
        world.devices[i].index = i;
        world.devices[i].person = i < PEOPLE ? i : below(PEOPLE + 1);
    }
}

static void world_end(void) {
    for (unsigned i = 0; i < world.count; i++) server_stop(&world.servers[i], LOSES_ALL);
    buf_free(&world.lines);
    parser_close(world.parser);
}

static void play_story(uint64_t seed, const struct story *story) {
    world_begin(seed);
    tell("%s", story->name);
    world.story = story->name;
    world.members = world.count = 2;
    world.segments = REEL_MIN_SEGMENTS;
    world.calm = true;
    world_fill(0);
    story->tell();
    calm_down();
    world_end();
}

// Of four seeds, one has generations, one many people in no room, and one loses nothing.
static void play(uint64_t seed) {
    world_begin(seed);
    world.members = chance(10) ? 1 : 2 + below(MEMBERS - 1);
    world.count = world.members + below(3);
    world.loners = seed % 4 == 2;
    world.lossless = seed % 4 == 0;
    world.segments = world.lossless || chance(15) ? 256 : REEL_MIN_SEGMENTS + below(3);
    world.padding = chance(10) ? 20000 : 0;
    bool parts = seed % 4 == 1 && world.members > 1;
    world_fill(world.loners ? 15 : 10 + below(70));
    for (unsigned i = 0; i < READERS; i++)
        if (chance(80)) device_come(&world.devices[i], any_worker(any_member()), true);
    for (unsigned half = 0; half < 2; half++) {
        for (unsigned i = 0; i < 4; i++) live(250, parts && (half == 1 || chance(50)));
        calm_down();
        if (chance(50)) world.now_ms += AHEAD_MS;
    }
    world_end();
}

int main(void) {
    struct err err;
    struct seeds seeds = story_seeds(SEEDS);
    log_configure(LOG_ERROR, LOG_TEXT);
    if (secret_init(&err) != 0 || scratch_make(&scratch) != 0) return 2;
    rolls_open(scratch.root);
    for (const struct story *story = STORIES; story->name != NULL; story++) play_story(seeds.first, story);
    for (uint64_t i = 0; i < seeds.count; i++) play(seeds.first + i);
    printf("%" PRIu64 " seeds\n%" PRIu64 " words for rooms\n%" PRIu64 " times that one was heard\n%" PRIu64
           " refusals\n%" PRIu64 " losses told\n%" PRIu64 " generations\n",
           seeds.count, counts.words, counts.heard, counts.refused, counts.missed, counts.generations);
    rolls_close();
    scratch_remove(&scratch);
    story_end();
    return 0;
}
