// Clients of the simulated generations, who want accounts; and what must have become of them.
#include "cluster/merge/conflicts.h"
#include "generations.h"

#include <assert.h>
#include <inttypes.h>
#include <utlist.h>

// The same at each repeat. Few logins, so that they collide.
static struct change nth(const struct world *world, unsigned number) {
    struct dice dice;
    char text[32];
    dice_seed(&dice, world->seed * 1000 + number);
    (void)snprintf(text, sizeof text, "user%u", (unsigned)dice_below(&dice, LOGINS));
    struct change change = change_creating(text, number);
    memset(&change.request.scope, 1, sizeof change.request.scope);
    (void)snprintf(change.request.key, sizeof change.request.key, "%u", number);
    return change;
}

static unsigned number_of(const struct uuid *uuid) {
    unsigned number = 0;
    for (unsigned i = 0; i < 4; i++) number |= (unsigned)uuid->bytes[i] << (8 * i);
    assert(number < CHANGES);
    return number;
}

// --- asking -------------------------------------------------------------------------------------------------

void queue(struct machine *machine, struct proposal *proposal) {
    proposal->next = NULL;
    if (machine->queue)
        machine->last->next = proposal;
    else
        machine->queue = proposal;
    machine->last = proposal;
}

static void ask_for(struct world *world, unsigned client) {
    struct machine *machine = &world->machines[dice_below(&world->dice, MACHINES)];
    if (!machine->alive) return;
    struct ask *ask = calloc(1, sizeof *ask);
    assert(ask);
    ask->number = world->clients[client].number;
    ask->client = client;
    ask->since_ms = world->now_ms;
    ask->proposal.change = nth(world, ask->number);
    DL_APPEND(machine->asks, ask);
    world->clients[client].waits = true;
    queue(machine, &ask->proposal);
}

// One after the other, so that there are some in each part of the story.
void step_clients(struct world *world) {
    for (unsigned i = 0; i < CLIENTS; i++) {
        if (world->clients[i].waits || world->clients[i].next_ms > world->now_ms) continue;
        if (world->clients[i].number == CHANGES && world->next < CHANGES)
            world->clients[i].number = world->next++;
        if (world->clients[i].number < CHANGES) ask_for(world, i);
    }
}

static void finish(struct world *world, struct machine *machine, struct ask *ask) {
    struct wish *wish = &world->wishes[ask->number];
    enum outcome outcome = ask->proposal.answer.outcome;
    tell(world, "machine %u: change %u is %s, clock %" PRIu64, machine->index, ask->number,
         outcome_name(outcome), ask->proposal.answer.clock);
    world->clients[ask->client].waits = false;
    world->clients[ask->client].next_ms = world->now_ms + dice_below(&world->dice, 3000);
    if (outcome == OUTCOME_DONE || outcome == OUTCOME_REPEATED) {
        *wish = (struct wish){.fate = DONE, .in = machine->generation, .revision = machine->replica.revision};
        world->saw[SAW_changes_done]++;
    } else if (outcome == OUTCOME_TAKEN) {
        wish->fate = REFUSED;
    }
    if (wish->fate != OPEN) world->clients[ask->client].number = CHANGES;
    DL_DELETE(machine->asks, ask);
    free(ask);
}

void answered(struct world *world, struct machine *machine, struct proposal *list) {
    while (list) {
        struct proposal *next = list->next;
        if (list->done)
            list->done(list, machine);
        else
            finish(world, machine, (struct ask *)list);
        list = next;
    }
}

void forget_asks(struct world *world, struct machine *machine) {
    struct ask *ask, *next;
    DL_FOREACH_SAFE(machine->asks, ask, next) {
        world->clients[ask->client].waits = false;
        free(ask);
    }
    machine->asks = NULL;
    machine->queue = NULL;
}

// --- checks -------------------------------------------------------------------------------------------------

static bool has(struct world *world, struct store *store, unsigned number) {
    struct account account;
    struct err err = {0};
    struct change change = nth(world, number);
    int found = store_find_uuid(store, &change.uuid, &account, NULL, &err);
    if (found < 0) wrong(world, "a roll cannot be read: %s", err.text);
    return found == 1;
}

static bool list(const struct conflict *conflict, void *context) {
    ((bool *)context)[number_of(&conflict->logged->uuid)] = true;
    return true;
}

void list_conflicts(struct world *world, const struct machine *machine, bool listed[CHANGES]) {
    uint64_t epoch;
    struct err err = {0};
    if (conflicts_read(machine->home, list, listed, &epoch, &err) != 0)
        wrong(world, "machine %u does not tell its conflicts: %s", machine->index, err.text);
    for (unsigned i = 0; i < CHANGES; i++) {
        world->saw[SAW_conflicts] += listed[i];
        world->wishes[i].listed |= listed[i];
    }
}

// Is it gone with the disks that had it?
static bool is_lost(const struct wish *wish) {
    for (unsigned i = 0; i < MACHINES; i++)
        if (wish->in->had[i] >= wish->revision) return false;
    return true;
}

void check_rolls(struct world *world) {
    struct secret_digest first, digest;
    struct err err = {0};
    for (unsigned i = 0; i < MACHINES; i++) {
        if (store_digest(world->machines[i].replica.store, i ? &digest : &first, &err) != 0)
            wrong(world, "machine %u: %s", i, err.text);
        if (i && memcmp(&first, &digest, sizeof first) != 0)
            wrong(world, "machines 0 and %u hold different states", i);
    }
    for (unsigned i = 0; i < CHANGES; i++) {
        const struct wish *wish = &world->wishes[i];
        if (wish->fate != DONE || wish->listed || has(world, world->machines[0].replica.store, i)) continue;
        if (!is_lost(wish)) wrong(world, "change %u was acknowledged, and is in no roll and on no list", i);
        world->saw[SAW_lost]++;
    }
}
