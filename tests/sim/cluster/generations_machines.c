// Machines of the simulated generations: each does what a member does (cluster/members/recover.c, member_image.c,
// member_start.c), with the same orders, rolls and conflicts.
#include "base/atomic_file.h"
#include "cluster/merge/conflicts.h"
#include "cluster/merge/merge.h"
#include "generations.h"
#include "store/backup/image.h"

#include <assert.h>
#include <inttypes.h>
#include <sys/stat.h>

#define LOST_MS      3000u // as there
#define LOOK_MS      2000u
#define STALE_MS     REPLICA_FATE_MS
#define LOST_LOOK_MS 1000u
#define SURVIVE_MS   5000u

// --- generations --------------------------------------------------------------------------------------------

static struct generation *begin_generation(struct world *world, uint64_t number, uint64_t root,
                                           uint64_t began) {
    struct generation *made = &world->generations[world->generation_count++];
    assert(world->generation_count <= GENERATIONS);
    made->number = number;
    made->root = root;
    made->began = began;
    (void)snprintf(made->journal, sizeof made->journal, "%032u", world->generation_count);
    sim_log_open(&made->log, &world->dice);
    made->log.troubled = world->troubled;
    made->log.now_ms = world->now_ms;
    return made;
}

// Who was a member of it already, with a disk that is lost, is another one now.
static void admit(struct generation *generation, const struct machine *machine) {
    unsigned kept = 0;
    for (unsigned i = 0; i < generation->count; i++)
        if (generation->members[i] != machine->index) generation->members[kept++] = generation->members[i];
    generation->members[kept++] = machine->index;
    generation->count = kept;
    const struct machine *all = machine - machine->index;
    for (unsigned i = 0; i < kept; i++) { // another one that decides now begins with a copy
        const struct machine *one = &all[generation->members[i]];
        bool copies =
            one != machine && one->alive && one->generation == generation && !generation->had[one->index];
        if (copies && votes(generation, one->index)) generation->had[one->index] = generation->log.revision;
    }
}

// --- orders -------------------------------------------------------------------------------------------------

static struct order *journal_order(struct machine *machine) {
    struct sim_log *log = &machine->generation->log;
    struct journal *journal = sim_journal_open(log, machine->index, machine->id);
    machine->reached = false;
    sim_cut(log, machine->index, SIM_CUT_OFF); // until it is looked at
    return order_journal_open(journal, machine->id);
}

// As the storage thread does it (cluster/log/propose.c).
static void change_order(struct world *world, struct machine *machine, struct order *order,
                         replica_prepare *prepare, void *context) {
    struct replica *replica = &machine->replica;
    struct err err = {0};
    uint64_t again_ms = 0;
    answered(world, machine, replica_give_up(replica));
    if (replica_change_order(replica, order, prepare, context, &err) != 0)
        wrong(world, "machine %u cannot change its order: %s", machine->index, err.text);
    while (again_ms <= world->now_ms)
        answered(world, machine, replica_step(replica, world->now_ms, &again_ms));
    if (replica->failing || replica_sync(replica, &err) != 0)
        wrong(world, "machine %u fails: %s%s", machine->index, replica->why, err.text);
    machine->again_ms = 0;
}

static int read_log(void *log, int (*each)(void *context, const struct wal_batch *batch, struct err *err),
                    void *context, struct err *err) {
    const struct machine *machine = log;
    const struct generation *generation = machine->generation;
    return sim_remains(&generation->log, machine->index, generation->had[machine->index], each, context, err);
}

static void gather_remains(struct world *world, struct machine *machine) {
    struct err err = {0};
    uint64_t before = machine->replica.clock;
    if (!votes(machine->generation, machine->index)) return; // it has no etcd
    struct order *order = order_remains_of(read_log, machine, &err);
    if (!order) wrong(world, "machine %u cannot read its log: %s", machine->index, err.text);
    change_order(world, machine, order, NULL, NULL);
    tell(world, "machine %u had %" PRIu64 " more changes in its log", machine->index,
         machine->replica.clock - before);
}

// --- founding the next one ----------------------------------------------------------------------------------

static int begin_journal(void *context, struct store *store, struct err *err) {
    const struct machine *machine = context;
    return order_begin(store, machine->generation->journal, machine->founding, err);
}

static void found_next(struct world *world, struct machine *machine) {
    change_order(world, machine, journal_order(machine), begin_journal, machine);
    machine->founding = false;
}

static bool ends_here(struct world *world, struct machine *machine) {
    if (!world->troubled || dice_below(&world->dice, 5)) return false;
    world->saw[SAW_halves]++;
    crash(world, machine, world->now_ms + dice_below(&world->dice, 3000));
    return true;
}

static void keep_roll(struct world *world, const struct machine *machine, uint64_t since) {
    struct err err = {0};
    if (conflicts_keep(machine->home, machine->directory, machine->generation->number, since, SAVED_REJOIN,
                       &err) != 0)
        wrong(world, "machine %u cannot keep its roll: %s", machine->index, err.text);
}

void recover(struct world *world, struct machine *machine, bool person) {
    const struct generation *before = machine->generation;
    uint64_t next = before->number + 1;
    world->saw[SAW_foundings]++;
    world->saw[SAW_mistakes] += !before->log.halts;
    gather_remains(world, machine);
    tell(world, "%s generation %" PRIu64 " founded on machine %u, at clock %" PRIu64,
         person ? "somebody has" : "by itself is", next, machine->index, (uint64_t)machine->replica.clock);
    machine->generation = begin_generation(world, next, person ? next : before->root, machine->replica.clock);
    machine->founding = true;
    machine->looked = false;
    admit(machine->generation, machine);
    if (!ends_here(world, machine)) found_next(world, machine);
}

// --- following a later one ----------------------------------------------------------------------------------

static uint64_t since(const struct generation *before, const struct generation *after) {
    if (after->number > before->number) return after->began;
    if (after->number < before->number) return before->began;
    return after->began < before->began ? after->began : before->began;
}

static void follow(struct world *world, struct machine *machine, struct generation *other) {
    tell(world, "machine %u leaves generation %" PRIu64 " for %" PRIu64, machine->index,
         machine->generation->number, other->number);
    world->saw[SAW_follows]++;
    world->saw[SAW_leaps] += other->number > machine->generation->number + 1;
    gather_remains(world, machine);
    keep_roll(world, machine, since(machine->generation, other));
    machine->generation = other;
    machine->moves = true;
    machine->looked = machine->reached = false;
    admit(other, machine);
    (void)ends_here(world, machine);
}

static void give_up(struct world *world, struct machine *machine, struct generation *later) {
    uint64_t alone_ms = world->now_ms - machine->majority_ms;
    if (alone_ms + 1000 < STANDING_PATIENCE_MS)
        wrong(world, "machine %u gives way, and had a majority %" PRIu64 " ms ago", machine->index, alone_ms);
    follow(world, machine, later);
}

static struct machine *giver_for(struct world *world, const struct machine *machine) {
    for (unsigned i = 1; i < MACHINES; i++) {
        struct machine *giver = &world->machines[(machine->index + i) % MACHINES];
        if (giver->generation == machine->generation && !giver->moves && !giver->founding &&
            meet(world, machine, giver))
            return giver;
    }
    return NULL;
}

// Those who had the roll of its generation may have gone on meanwhile: it goes after them.
static void go_after(struct world *world, struct machine *machine) {
    for (unsigned i = 0; i < MACHINES; i++) {
        struct machine *other = &world->machines[i];
        if (!other->reached || !meet(world, machine, other) || other->generation == machine->generation ||
            other->generation->root < machine->generation->root)
            continue;
        machine->generation = other->generation;
        admit(machine->generation, machine);
        tell(world, "machine %u goes on to generation %" PRIu64, machine->index, machine->generation->number);
        return;
    }
}

static bool take_image(struct world *world, struct machine *machine, char path[140]) {
    struct err err = {0};
    bool alive = machine->alive;
    machine->alive = true; // it is reached while it starts
    const struct machine *giver = giver_for(world, machine);
    if (!giver) go_after(world, machine);
    machine->alive = alive;
    if (!giver) return false;
    (void)snprintf(path, 140, "%s/taken", machine->home);
    (void)unlink(path);
    if (store_image_make(giver->directory, path, NULL, &err) != 0)
        wrong(world, "machine %u gives no image: %s", giver->index, err.text);
    tell(world, "machine %u takes the roll of machine %u", machine->index, giver->index);
    return true;
}

static void has_moved(struct world *world, struct machine *machine) {
    char path[CONFLICTS_PATH];
    struct err err = {0};
    uint64_t count;
    struct generation *here = machine->generation;
    machine->moves = false;
    machine->merges = true;
    if (votes(here, machine->index)) here->had[machine->index] = here->log.revision;
    do {
        if (conflicts_note(machine->home, 0, path, &count, &err) != 0)
            wrong(world, "machine %u does not know its conflicts: %s", machine->index, err.text);
        if (path[0])
            tell(world, "machine %u has %" PRIu64 " changes that the others may not have", machine->index,
                 count);
    } while (path[0]);
}

static int put_image(void *context, struct store *store, struct err *err) {
    return store_image_take(store, context, err);
}

static void move(struct world *world, struct machine *machine) {
    char path[140];
    if (!take_image(world, machine, path)) return;
    change_order(world, machine, journal_order(machine), put_image, path);
    has_moved(world, machine);
}

// --- without a majority ---------------------------------------------------------------------------------------

static struct standing stand(const struct machine *machine, const struct machine *asks) {
    uint64_t clock = machine->moves ? 0 : machine->replica.clock;
    struct standing standing = {.address = machine->id,
                                .generation = machine->generation->number,
                                .root = machine->generation->root,
                                .holdings = {HOLDINGS_READ, {clock, clock, 0}},
                                .reached = machine->reached,
                                .member = machine->generation == asks->generation,
                                .survives = SURVIVES};
    (void)snprintf(standing.journal, sizeof standing.journal, "%s", machine->generation->journal);
    return standing;
}

static void look_around(struct world *world, struct machine *machine) {
    struct standing others[MACHINES], own = stand(machine, machine);
    struct machine *asked[MACHINES];
    size_t count = 0;
    for (unsigned i = 0; i < MACHINES; i++) {
        struct machine *other = &world->machines[i];
        if (other == machine || !meet(world, machine, other)) continue;
        others[count] = stand(other, machine);
        asked[count++] = other;
    }
    struct outlook outlook =
        standing_judge(&own, others, count, world->now_ms - machine->reached_ms, SURVIVES ? SURVIVE_MS : 0);
    machine->looked = true;
    machine->better = outlook.better ? asked[outlook.better - others] : NULL;
    if (outlook.move == MOVE_GO) wrong(world, "machine %u is a member, and goes", machine->index);
    if (outlook.move == MOVE_JOIN) give_up(world, machine, asked[outlook.other - others]->generation);
    if (outlook.move == MOVE_FOUND) recover(world, machine, false);
}

// In a generation that one of them has founded by itself, one after the other is asked whether the others are there again.
static void give_way(struct world *world, struct machine *machine) {
    struct machine *other = &world->machines[world->now_ms / LOST_LOOK_MS % MACHINES];
    if (machine->generation->root == machine->generation->number || other == machine ||
        world->now_ms % LOST_LOOK_MS != 0 || !meet(world, machine, other))
        return;
    struct standing own = stand(machine, machine), theirs = stand(other, machine);
    if (!standing_yields(&own, &theirs)) return;
    world->saw[SAW_returns]++;
    follow(world, machine, other->generation);
}

// --- merging --------------------------------------------------------------------------------------------------

static void take_answer(struct proposal *proposal, void *context) {
    struct machine *machine = context;
    machine->merging--;
    merger_take(machine->merger, proposal);
}

static void end_merging(struct machine *machine) {
    merger_close(machine->merger);
    machine->merger = NULL;
    machine->merging = 0;
}

static void merge(struct world *world, struct machine *machine) {
    struct err err = {0};
    struct proposal *wanted = NULL;
    if (!machine->merges || !machine->reached || !machine->replica.current || machine->merging > 0) return;
    if (!machine->merger) {
        int found = merger_open(&machine->merger, machine->home, machine->directory, &err);
        if (found < 0) wrong(world, "machine %u cannot merge: %s", machine->index, err.text);
        machine->merging_for = machine->generation;
        machine->merges = found > 0;
        return;
    }
    int more = machine->merging_for == machine->generation ? merger_step(machine->merger, &wanted, &err) : 0;
    if (more < 0) wrong(world, "machine %u cannot merge: %s", machine->index, err.text);
    for (struct proposal *next, *one = wanted; one; one = next) {
        next = one->next;
        one->done = take_answer;
        machine->merging++;
        queue(machine, one);
    }
    if (more > 0) return;
    if (machine->merging_for == machine->generation) world->saw[SAW_merges]++;
    end_merging(machine);
}

static void renew(struct world *world, struct machine *machine) {
    if (machine->moves) move(world, machine);
    if (machine->moves || world->now_ms - machine->reached_ms < LOST_MS ||
        world->now_ms - machine->looked_ms < LOOK_MS)
        return;
    machine->looked_ms = world->now_ms;
    look_around(world, machine);
}

// --- lives ----------------------------------------------------------------------------------------------------

static void give_disk(struct world *world, struct machine *machine) {
    machine->lives++;
    machine->generation = NULL;
    machine->founding = machine->moves = false;
    (void)snprintf(machine->id, sizeof machine->id, "%08x%08x", machine->index + 1, machine->lives);
    (void)snprintf(machine->directory, sizeof machine->directory, "%s/%u-%u", world->scratch.root,
                   machine->index, machine->lives);
    (void)snprintf(machine->home, sizeof machine->home, "%s/cluster", machine->directory);
    if (mkdir(machine->directory, 0700) != 0 || mkdir(machine->home, 0700) != 0) exit(2);
}

void lose_disk(struct world *world, struct machine *machine) {
    world->saw[SAW_disks]++;
    tell(world, "the disk of machine %u is lost", machine->index);
    for (unsigned i = 0; i < world->generation_count; i++) {
        world->generations[i].had[machine->index] = 0;
        sim_cut(&world->generations[i].log, machine->index, 0); // with what only it had in its log
    }
    give_disk(world, machine);
}

void crash(struct world *world, struct machine *machine, uint64_t back_ms) {
    machine->alive = machine->reached = machine->looked = false;
    machine->back_ms = back_ms;
    replica_fini(&machine->replica);
    forget_asks(world, machine);
    end_merging(machine);
    tell(world, "machine %u is killed until %" PRIu64 " ms", machine->index, back_ms);
}

// A machine with a new disk is let in by a member that has a majority.
static bool join(struct world *world, struct machine *machine) {
    machine->alive = true;
    for (unsigned i = 0; i < MACHINES && !machine->generation; i++) {
        const struct machine *host = &world->machines[i];
        if (host->generation == newest(world) && host->reached && meet(world, machine, host))
            machine->generation = host->generation;
    }
    machine->alive = false;
    if (!machine->generation) return false;
    admit(machine->generation, machine);
    machine->generation->had[machine->index] = 0; // until it has the roll
    return true;
}

// Its roll is that of its generation, or is taken from another one first.
static struct store *open_roll(struct world *world, struct machine *machine) {
    struct store_journal journal;
    struct err err = {0};
    char path[140];
    struct store *store = store_open_writer(machine->directory, &err);
    int rc = store ? store_journal(store, &journal, &err) : -1;
    if (rc == 0 && machine->founding) rc = begin_journal(machine, store, &err);
    // Who was on the way elsewhere has more in it than its place in the journal tells.
    bool another = rc == 0 && !machine->founding &&
                   (machine->moves || strcmp(journal.identity, machine->generation->journal) != 0);
    if (another && !take_image(world, machine, path)) {
        store_close(store);
        return NULL;
    }
    if (another) rc = store_image_take(store, path, &err);
    if (rc != 0) wrong(world, "machine %u does not start: %s", machine->index, err.text);
    machine->founding = false;
    return store;
}

void start(struct world *world, struct machine *machine) {
    struct err err = {0};
    bool moved = machine->moves;
    machine->back_ms = world->now_ms + 200;
    if (!machine->generation && !join(world, machine)) return;
    struct store *store = open_roll(world, machine);
    if (!store) return;
    if (replica_init(&machine->replica, store, journal_order(machine), world->now_ms, &err) != 0)
        wrong(world, "machine %u does not start: %s", machine->index, err.text);
    machine->alive = true;
    machine->again_ms = 0;
    if (votes(machine->generation, machine->index) && machine->generation->had[machine->index] == 0)
        machine->generation->had[machine->index] = machine->generation->log.revision;
    machine->reached_ms = world->now_ms;
    machine->merges = true;
    tell(world, "machine %u starts in generation %" PRIu64 ", clock %" PRIu64, machine->index,
         machine->generation->number, (uint64_t)machine->replica.clock);
    if (moved) has_moved(world, machine);
}

// Every run starts from the same empty database. Only the first run creates it, because creating the schema
// is slow.
static struct str empty_database(struct world *world, const char *journal) {
    static struct buf bytes;
    struct err err = {0};
    char path[160];
    if (bytes.len > 0) return buf_str(&bytes);
    struct store *store = store_open_writer(world->scratch.directory, &err);
    if (!store || order_begin(store, journal, false, &err) != 0) wrong(world, "no database: %s", err.text);
    store_close(store);
    (void)snprintf(path, sizeof path, "%s/" STORE_FILE, world->scratch.directory);
    if (atomic_file_read(path, true, &bytes, &err) != 0) wrong(world, "no database: %s", err.text);
    return buf_str(&bytes);
}

void prepare_machines(struct world *world) {
    struct err err = {0};
    char path[160];
    if (scratch_make(&world->scratch) != 0) exit(2);
    struct generation *first = begin_generation(world, 1, 1, 0);
    for (unsigned i = 0; i < MACHINES; i++) {
        struct machine *machine = &world->machines[i];
        machine->index = i;
        give_disk(world, machine);
        machine->generation = first;
        (void)snprintf(path, sizeof path, "%s/" STORE_FILE, machine->directory);
        if (atomic_file_write(path, 0600, empty_database(world, first->journal), &err) != 0)
            wrong(world, "no database: %s", err.text);
        admit(first, machine);
    }
    for (unsigned i = 0; i < MACHINES; i++) start(world, &world->machines[i]);
}

// --- turns ----------------------------------------------------------------------------------------------------

static void refuse_stale(struct world *world, struct machine *machine) {
    const struct ask *first = (const struct ask *)machine->queue;
    if (!first || first->proposal.done || first->since_ms + STALE_MS > world->now_ms) return;
    struct proposal *list = machine->queue;
    machine->queue = NULL;
    for (struct proposal *p = list; p; p = p->next) p->answer = (struct answer){.outcome = OUTCOME_FAILED};
    answered(world, machine, list);
}

void step_machine(struct world *world, struct machine *machine) {
    struct replica *replica = &machine->replica;
    refuse_stale(world, machine);
    if (!machine->reached || machine->moves) renew(world, machine);
    if (SURVIVES && machine->alive && machine->reached && !machine->moves) give_way(world, machine);
    if (!machine->alive || machine->moves) return;
    merge(world, machine);
    bool takes = machine->queue && replica_ready(replica);
    if (!takes && machine->again_ms > world->now_ms && !sim_news(&machine->generation->log, machine->index))
        return;
    if (takes && replica_take(replica, machine->queue, world->now_ms) != 0) wrong(world, "out of memory");
    if (takes) machine->queue = NULL;
    answered(world, machine, replica_step(replica, world->now_ms, &machine->again_ms));
    if (replica->stopped || replica->needs_image || replica->failing)
        wrong(world, "machine %u: %s", machine->index, replica->why);
}
