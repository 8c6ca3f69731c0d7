// Five members elect who coordinates, in virtual time: by each rule, while some are killed, cut off, stand still, and come
// back behind the others. What they decide is the program's (cluster/members/member_coordinator.h); etcd, its lease and the network are
// made here. Whatever happens,
//
//   - who writes in the role is obeyed only while it holds the key, though two may believe that they do;
//   - nobody takes the role who lacks what was acknowledged;
//   - when all is well again, the one that the rule names has it, and keeps it.
//
// HERALD_SEED=n plays one seed, with HERALD_LOG=1 its story; HERALD_SEEDS=n so many (1000).
#include "../unit/repetitions.h"
#include "base/dice.h"
#include "cluster/members/member_coordinator.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define MEMBERS    5
#define TURN_MS    200u
#define TROUBLE_MS 60000u
#define REST_MS    (COORDINATOR_SETTLE_MS + 10000u)
#define KEEPS_MS   20000u

static const struct policy policy = {.voters = 3};

struct player {
    char id[STORE_MEMBER_SIZE];
    bool alive, cut, still; // still: as by SIGSTOP
    bool behind;            // it has not caught up
    uint64_t behind_ms, lease_ms, reports_ms;
    struct presence presence;
    struct { // a write that it has sent, or is about to send when it wakes up
        enum membership_change change;
        uint64_t guard, arrives_ms;
    } letter;
};

struct world {
    uint64_t seed, now_ms, revision;
    struct dice dice;
    struct election election;
    struct roster roster; // as etcd has it
    struct player players[MEMBERS];
    unsigned taken, refused, faults;
};

__attribute__((format(printf, 2, 3))) static void tell(const struct world *world, const char *format, ...) {
    va_list arguments;
    if (!getenv("HERALD_LOG")) return;
    va_start(arguments, format);
    printf("%6" PRIu64 " ms  ", world->now_ms);
    vprintf(format, arguments);
    printf("\n");
    va_end(arguments);
}

static _Noreturn void wrong(const struct world *world, const char *what) {
    printf("seed %" PRIu64 ", after %" PRIu64 " ms, %s: %s\n", world->seed, world->now_ms,
           election_name(&world->election), what);
    printf("its story: HERALD_SEED=%" PRIu64 " HERALD_LOG=1 and this program\n", world->seed);
    fflush(stdout);
    _exit(1);
}

static int index_of(const char *id) { // -1: nobody
    return id[0] ? (int)strtoul(id, NULL, 16) - 1 : -1;
}

// --- etcd -------------------------------------------------------------------------------------------------

static void set_coordinator(struct world *world, int player) {
    memset(world->roster.coordinator, 0, sizeof world->roster.coordinator);
    if (player >= 0) memcpy(world->roster.coordinator, world->players[player].id, STORE_MEMBER_SIZE);
    world->roster.coordinator_since = player >= 0 ? ++world->revision : 0;
    if (player >= 0)
        tell(world, "member %d coordinates", player + 1);
    else
        tell(world, "nobody coordinates");
}

static void arrive(struct world *world, int who) {
    struct player *player = &world->players[who];
    enum membership_change change = player->letter.change;
    player->letter.change = MEMBERSHIP_NONE;
    if (player->letter.guard != world->roster.coordinator_since) { // another one has it, or had it since
        world->refused++;
        return;
    }
    if (change != MEMBERSHIP_COORDINATE && index_of(world->roster.coordinator) != who)
        wrong(world, "somebody is obeyed who does not coordinate");
    if (change == MEMBERSHIP_COORDINATE) {
        player->lease_ms = world->now_ms + 2000;
        set_coordinator(world, who);
        world->taken++;
    } else if (change == MEMBERSHIP_HAND_OVER) {
        set_coordinator(world, -1);
    }
}

static void step_etcd(struct world *world) {
    int holder = index_of(world->roster.coordinator);
    if (holder >= 0 && world->players[holder].lease_ms <= world->now_ms) set_coordinator(world, -1);
    for (int i = 0; i < MEMBERS; i++) {
        struct player *player = &world->players[i];
        bool sent = player->letter.change != MEMBERSHIP_NONE && player->letter.arrives_ms <= world->now_ms;
        if (sent && player->alive && !player->still && !player->cut) arrive(world, i);
    }
}

// --- a member ---------------------------------------------------------------------------------------------

static void take_turn(struct world *world, int who) {
    struct player *player = &world->players[who];
    struct roster_member *own = &world->roster.members[who];
    if (!player->alive || player->still || player->cut) return;
    if (player->behind && player->behind_ms <= world->now_ms) player->behind = false;
    if (world->now_ms >= player->reports_ms) {
        player->reports_ms = world->now_ms + 1000;
        own->report = ++world->revision;
        own->ready = !player->behind;
    }
    if (index_of(world->roster.coordinator) == who) player->lease_ms = world->now_ms + 2000;
    presence_hear(&player->presence, &world->roster, world->now_ms);
    if (player->letter.change != MEMBERSHIP_NONE) return; // one at a time
    struct decision decision =
        decide(&policy, &world->election, &world->roster, &player->presence, player->id, world->now_ms);
    if (decision.change == MEMBERSHIP_NONE) return;
    if (decision.change == MEMBERSHIP_COORDINATE && !own->ready)
        wrong(world, "who is behind wants to coordinate");
    player->letter.change = decision.change;
    player->letter.guard = world->roster.coordinator_since;
    player->letter.arrives_ms = world->now_ms + dice_below(&world->dice, 300);
}

// --- what happens -----------------------------------------------------------------------------------------

static void come_back(struct world *world, struct player *player, bool anew) {
    player->behind = true;
    player->behind_ms = world->now_ms + 200 + dice_below(&world->dice, 3000);
    world->roster.members[index_of(player->id)].ready = false;
    if (!anew) return;
    player->presence = (struct presence){0};
    player->letter.change = MEMBERSHIP_NONE;
    world->roster.members[index_of(player->id)].number = dice_below(&world->dice, 1u << 30);
}

static void trouble(struct world *world) {
    int who = (int)dice_below(&world->dice, MEMBERS);
    struct player *player = &world->players[who];
    if (dice_below(&world->dice, 15) != 0) return;
    world->faults++;
    switch (dice_below(&world->dice, 4)) {
    case 0:
        player->alive = !player->alive;
        if (player->alive) come_back(world, player, true);
        tell(world, "member %d %s", who + 1, player->alive ? "is back" : "is killed");
        return;
    case 1:
        player->cut = !player->cut;
        if (!player->cut) come_back(world, player, false);
        tell(world, "member %d is %s", who + 1, player->cut ? "cut off" : "reached again");
        return;
    case 2:
        player->still = !player->still; // what it was about to write it still writes, long after
        tell(world, "member %d %s", who + 1, player->still ? "stands still" : "goes on");
        return;
    default:
        if (index_of(world->roster.coordinator) == who) player->alive = false;
    }
}

static void heal(struct world *world) {
    for (int i = 0; i < MEMBERS; i++) {
        struct player *player = &world->players[i];
        if (!player->alive || player->cut) come_back(world, player, !player->alive);
        player->alive = true;
        player->cut = player->still = false;
    }
    tell(world, "all is well again");
}

static void step(struct world *world) {
    world->now_ms += 100;
    step_etcd(world);
    for (int i = 0; i < MEMBERS; i++)
        if ((world->now_ms + (uint64_t)i * 100) % TURN_MS == 0) take_turn(world, i);
}

// By the rules, and not by the program: which member is it?
static int named(const struct world *world, int holder) {
    static const int chain[MEMBERS] = {2, 0, 4, 1, 3};
    int best = 0;
    switch (world->election.kind) {
    case ELECTION_STABLE: return holder;
    case ELECTION_BULLY: return MEMBERS - 1;
    case ELECTION_RANDOM:
        for (int i = 1; i < MEMBERS; i++)
            if (world->roster.members[i].number > world->roster.members[best].number) best = i;
        return best;
    case ELECTION_RANK: return 0;
    case ELECTION_CHAIN: return chain[0];
    }
    return -1;
}

static void begin(struct world *world, uint64_t seed) {
    static const char *const rules[] = {"stable", "bully", "random", "rank", "chain s3 s1 s5"};
    struct err err;
    *world = (struct world){.seed = seed, .revision = 1};
    dice_seed(&world->dice, seed);
    if (election_read(str_of(rules[seed % 5]), &world->election, &err) != 0) wrong(world, err.text);
    for (unsigned i = 0; i < MEMBERS; i++) {
        struct roster_member *member = &world->roster.members[world->roster.count++];
        *member = (struct roster_member){.rank = i + 1, .role = ROSTER_STANDBY, .record = 1, .ready = true};
        (void)snprintf(member->id, sizeof member->id, "%016x", i + 1);
        (void)snprintf(member->name, sizeof member->name, "s%u", i + 1);
        member->number = dice_below(&world->dice, 1u << 30);
        world->players[i].alive = true;
        memcpy(world->players[i].id, member->id, sizeof member->id);
    }
    tell(world, "%s", rules[seed % 5]);
}

static void play(uint64_t seed, unsigned *taken, unsigned *refused, unsigned *faults) {
    static struct world world;
    begin(&world, seed);
    while (world.now_ms < TROUBLE_MS) {
        trouble(&world);
        step(&world);
    }
    heal(&world);
    while (world.now_ms < TROUBLE_MS + REST_MS) step(&world);
    int holder = index_of(world.roster.coordinator);
    if (holder < 0) wrong(&world, "nobody coordinates in the end");
    if (holder != named(&world, holder)) wrong(&world, "another one coordinates than the rule says");
    unsigned before = world.taken;
    while (world.now_ms < TROUBLE_MS + REST_MS + KEEPS_MS) step(&world);
    if (world.taken != before) wrong(&world, "the role changes hands without a cause");
    if (before < 1 || world.faults < 10) wrong(&world, "too little happened");
    *taken += world.taken;
    *refused += world.refused;
    *faults += world.faults;
}

int main(void) {
    const char *one = getenv("HERALD_SEED"), *many = getenv("HERALD_SEEDS");
    uint64_t first = one ? strtoull(one, NULL, 10) : 1;
    uint64_t count = one ? 1 : many ? strtoull(many, NULL, 10) : repetitions(1000);
    unsigned taken = 0, refused = 0, faults = 0;
    for (uint64_t seed = first; seed < first + count; seed++) play(seed, &taken, &refused, &faults);
    printf("%" PRIu64 " runs: %u faults, %u times somebody took the role, %u writes came too late\n", count,
           faults, taken, refused);
    return 0;
}
