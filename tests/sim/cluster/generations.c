// A cluster that loses its majority, in virtual time: a person has the next generation founded on a machine that is left,
// also by mistake, while a majority goes on elsewhere; the others come to it. Orders, rolls, conflicts and what a member
// does without a majority are the code that members run; the machines, the network and the person are made here.
//
//   - Who has a majority, or had one a moment ago, never leaves its generation, whatever higher number it meets.
//   - What was acknowledged is in the roll in the end, or on the list of conflicts of a machine that had it. Missing is at
//     most what only lost disks had.
//   - All come to the same generation, and hold the same state.
//
// With SURVIVES there is no person: members go on by themselves, and become one cluster again.
//
// HERALD_SEED, HERALD_SEEDS and HERALD_LOG: story.h.
#include "generations.h"

#include "story.h"

#include <inttypes.h>

void tell(const struct world *world, const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    story_tell(world->now_ms, format, arguments);
    va_end(arguments);
}

void wrong(const struct world *world, const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    story_fail(world->now_ms, format, arguments);
}

// --- who reaches whom -------------------------------------------------------------------------------------

static uint64_t *apart(struct world *world, unsigned one, unsigned other) {
    return one < other ? &world->apart_ms[one][other] : &world->apart_ms[other][one];
}

bool meet(const struct world *world, const struct machine *one, const struct machine *other) {
    unsigned low = one->index < other->index ? one->index : other->index;
    unsigned high = one->index + other->index - low;
    return one->alive && other->alive && (one == other || world->apart_ms[low][high] <= world->now_ms);
}

bool votes(const struct generation *generation, unsigned index) {
    unsigned voters = generation->count < VOTERS ? 1 : VOTERS;
    for (unsigned i = 0; i < voters && i < generation->count; i++)
        if (generation->members[i] == index) return true;
    return false;
}

// Could this one lead the etcd of its generation?
static bool leads(const struct world *world, const struct machine *machine) {
    const struct generation *generation = machine->generation;
    unsigned voters = generation->count < VOTERS ? 1 : VOTERS, met = 0;
    if (!machine->alive || machine->founding || !votes(generation, machine->index)) return false;
    for (unsigned i = 0; i < voters; i++) {
        const struct machine *other = &world->machines[generation->members[i]];
        met += other->generation == generation && meet(world, machine, other);
    }
    return met * 2 > voters;
}

static bool has_majority(const struct world *world, const struct machine *machine) {
    for (unsigned i = 0; i < MACHINES; i++) {
        const struct machine *leader = &world->machines[i];
        if (leader->generation == machine->generation && meet(world, machine, leader) && leads(world, leader))
            return true;
    }
    return false;
}

// Of those voters who are reached one may be behind, if a majority is not.
static void keep_logs(struct world *world, struct generation *generation) {
    unsigned voters = generation->count < VOTERS ? 1 : VOTERS, there = 0;
    for (unsigned i = 0; i < voters; i++) there += world->machines[generation->members[i]].reached;
    unsigned late = (there - 1) * 2 > voters ? (unsigned)(world->now_ms / 2000 % voters) : voters;
    for (unsigned i = 0; i < voters; i++) {
        unsigned index = generation->members[i];
        const struct machine *machine = &world->machines[index];
        if (i != late && machine->reached && machine->generation == generation)
            generation->had[index] = generation->log.revision;
    }
}

static void step_network(struct world *world) {
    for (unsigned i = 0; i < world->generation_count; i++) world->generations[i].log.halts = true;
    for (unsigned i = 0; i < MACHINES; i++) {
        struct machine *machine = &world->machines[i];
        if (!machine->alive) continue;
        bool reached = has_majority(world, machine);
        if (reached) machine->generation->log.halts = false;
        if (reached) machine->majority_ms = machine->reached_ms = world->now_ms;
        if (reached != machine->reached) {
            sim_cut(&machine->generation->log, i, reached ? 0 : SIM_CUT_OFF);
            tell(world, "machine %u %s a majority of generation %" PRIu64, i,
                 reached ? "reaches" : "has lost", machine->generation->number);
        }
        machine->reached = reached;
    }
    for (unsigned i = 0; i < world->generation_count; i++) {
        struct generation *generation = &world->generations[i];
        sim_log_step(&generation->log, world->now_ms);
        if (!generation->log.halts) keep_logs(world, generation);
    }
}

// --- faults -------------------------------------------------------------------------------------------------

static uint64_t a_while(struct world *world) {
    return world->now_ms + (dice_below(&world->dice, 2) ? 200 + dice_below(&world->dice, 6000)
                                                        : 10000 + dice_below(&world->dice, 20000));
}

// Somebody else has the roll.
static bool may_be_lost(struct world *world, const struct machine *machine) {
    for (unsigned i = 0; i < MACHINES; i++)
        if (i != machine->index && world->machines[i].generation == newest(world) &&
            !world->machines[i].moves)
            return true;
    return false;
}

static void kill_one(struct world *world, struct machine *machine, bool with_disk) {
    if (!machine->alive) return;
    world->saw[SAW_kills]++;
    crash(world, machine, a_while(world));
    if (with_disk && may_be_lost(world, machine)) lose_disk(world, machine);
}

static void part(struct world *world, unsigned one, unsigned other, uint64_t until_ms) {
    if (one == other) return;
    world->saw[SAW_cuts]++;
    *apart(world, one, other) = until_ms;
    tell(world, "machines %u and %u cannot reach each other until %" PRIu64 " ms", one, other, until_ms);
}

// What a cluster is not made for: two of those who decide are gone, or one is left alone.
static void lose_majority(struct world *world) {
    unsigned first = (unsigned)dice_below(&world->dice, VOTERS);
    uint64_t kind = dice_below(&world->dice, 4),
             until_ms = world->now_ms + 10000 + dice_below(&world->dice, 20000);
    for (unsigned i = 0; i < MACHINES; i++) {
        struct machine *machine = &world->machines[i];
        if (kind < 2 && i != first && i < VOTERS) kill_one(world, machine, kind == 1);
        if (kind == 2) part(world, first, i, until_ms);
        if (kind == 3 && i != first && i != MACHINES - 1) part(world, i, first, until_ms);
    }
    if (kind == 3) part(world, MACHINES - 1, (first + 1) % VOTERS, until_ms);
}

static void trouble(struct world *world) {
    uint64_t what = dice_below(&world->dice, 4000);
    if (world->now_ms == 5000) lose_majority(world);
    if (what > 8) return;
    struct machine *machine = &world->machines[dice_below(&world->dice, MACHINES)];
    unsigned other = (unsigned)dice_below(&world->dice, MACHINES);
    if (what < 4) kill_one(world, machine, what == 0);
    if (what >= 4 && what < 7) part(world, machine->index, other, a_while(world));
    if (what == 7) lose_majority(world);
}

static void heal(struct world *world) {
    world->troubled = false;
    memset(world->apart_ms, 0, sizeof world->apart_ms);
    for (unsigned i = 0; i < world->generation_count; i++) world->generations[i].log.troubled = false;
    for (unsigned i = 0; i < MACHINES; i++)
        if (world->machines[i].back_ms > world->now_ms + 1000)
            world->machines[i].back_ms = world->now_ms + 1000;
    tell(world, "all is well again");
}

// --- the person ---------------------------------------------------------------------------------------------

struct generation *newest(struct world *world) {
    struct generation *found = NULL;
    for (unsigned i = 0; i < MACHINES; i++) {
        struct generation *one = world->machines[i].generation;
        if (one && (!found || one->number > found->number)) found = one;
    }
    return found;
}

// There is one person, who has a generation founded once, and not when the only one who decides could come back.
static bool may_be_left(struct world *world, const struct generation *generation) {
    const struct machine *first = &world->machines[generation->members[0]];
    return generation == newest(world) && world->generation_count < GENERATIONS &&
           (generation->count >= VOTERS || first->generation != generation);
}

static void look_after(struct world *world) {
    for (unsigned i = 0; i < MACHINES; i++) {
        struct machine *machine = &world->machines[i];
        bool lost = machine->alive && machine->looked && !machine->better && !machine->reached &&
                    !machine->founding && !machine->moves;
        if (lost && may_be_left(world, machine->generation) && dice_below(&world->dice, 4) == 0)
            recover(world, machine, true);
    }
}

// Of two that go on the later one is to stay. Who has a majority never gives way, so it is stopped until the others have.
static void bring_together(struct world *world) {
    const struct generation *stays = newest(world);
    struct machine *stopped = NULL;
    for (unsigned i = 0; i < MACHINES; i++) {
        struct machine *machine = &world->machines[i];
        if (machine->generation != stays && machine->reached && votes(machine->generation, i))
            stopped = machine;
    }
    if (!stopped) return;
    tell(world, "somebody stops machine %u: the cluster goes on in a later generation", stopped->index);
    world->saw[SAW_given_up]++;
    crash(world, stopped, world->now_ms + 2 * STANDING_PATIENCE_MS);
}

// --- time ---------------------------------------------------------------------------------------------------

static void step_world(struct world *world) {
    world->now_ms += STEP_MS;
    if (world->troubled) trouble(world);
    for (unsigned i = 0; i < MACHINES; i++)
        if (!world->machines[i].alive && world->machines[i].back_ms <= world->now_ms)
            start(world, &world->machines[i]);
    step_network(world);
    step_clients(world);
    for (unsigned i = 0; i < MACHINES; i++)
        if (world->machines[i].alive) step_machine(world, &world->machines[i]);
    if (SURVIVES || world->now_ms % 1000 != 0) return;
    look_after(world);
    if (!world->troubled) bring_together(world);
}

static bool at_rest(const struct world *world) {
    const struct machine *first = &world->machines[0];
    for (unsigned i = 0; i < MACHINES; i++) {
        const struct machine *machine = &world->machines[i];
        if (!machine->alive || machine->asks || machine->moves || machine->founding || !machine->reached ||
            machine->merges)
            return false;
        if (machine->generation != first->generation || machine->replica.revision != first->replica.revision)
            return false;
    }
    for (unsigned i = 0; i < CHANGES; i++)
        if (world->wishes[i].fate == OPEN) return false;
    const struct sim_log *log = &first->generation->log;
    return log->count == 0 || log->entries[log->count - 1].revision == first->replica.revision;
}

static void play(uint64_t seed, uint64_t total[SAW_END]) {
    static struct world world;
    world = (struct world){.seed = seed, .troubled = true};
    story_begin(seed);
    dice_seed(&world.dice, seed);
    prepare_machines(&world);
    for (unsigned i = 0; i < CLIENTS; i++) world.clients[i].number = CHANGES;
    while (world.now_ms < TROUBLE_MS) step_world(&world);
    heal(&world);
    while (!at_rest(&world)) {
        step_world(&world);
        if (world.now_ms > PATIENCE_MS) wrong(&world, "the members do not come together");
    }
    for (unsigned i = 0; i < MACHINES; i++) list_conflicts(&world, &world.machines[i], (bool[CHANGES]){0});
    check_rolls(&world);
    if (world.saw[SAW_kills] + world.saw[SAW_cuts] < 2 || world.saw[SAW_changes_done] < CHANGES / 4)
        wrong(&world, "too little happened");
    for (unsigned i = 0; i < SAW_END; i++) total[i] += world.saw[i];
    for (unsigned i = 0; i < MACHINES; i++) replica_fini(&world.machines[i].replica);
    for (unsigned i = 0; i < world.generation_count; i++) sim_log_close(&world.generations[i].log);
    scratch_remove(&world.scratch);
}

int main(void) {
    static const char *const names[] = {
#define SAW_TEXT(name, text) text,
        SAW(SAW_TEXT)
#undef SAW_TEXT
    };
    struct seeds seeds = story_seeds(12);
    uint64_t total[SAW_END] = {0};
    for (uint64_t i = 0; i < seeds.count; i++) play(seeds.first + i, total);
    story_end();
    printf("%9" PRIu64 " runs\n", seeds.count);
    for (unsigned i = 0; i < SAW_END; i++) printf("%9" PRIu64 " %s\n", total[i], names[i]);
    return 0;
}
