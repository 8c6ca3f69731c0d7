// Clients of a simulated roll: each wants one change after the other, and asks for it, at any member, until it knows what
// became of it. What a member does with a request is done as over HTTP (http/steps.c).
#include "cluster/log/propose.h"
#include "roll.h"

#include <assert.h>
#include <inttypes.h>
#include <utlist.h>

#define HASH_MS 60u // to look at a secret, at most

// --- what is asked for ------------------------------------------------------------------------------------

// Change number n of this run, the same at each repeat. Few logins, so that they collide.
static struct change nth(const struct world *world, unsigned n) {
    struct dice dice;
    char text[32];
    dice_seed(&dice, world->seed * 1000 + n);
    unsigned other = n > 0 ? (unsigned)dice_below(&dice, n) : 0;
    // Names are reserved for the next change, which may create, or for one of few who never do.
    unsigned holder = dice_below(&dice, 2) ? n + 1 : CHANGES + (unsigned)dice_below(&dice, 3);
    struct change change;
    snprintf(text, sizeof text, "user%u", (unsigned)dice_below(&dice, LOGINS));
    switch (dice_below(&dice, 10)) {
    case 0: change = change_renaming(other, text); break;
    case 1: change = change_of(CHANGE_DELETE, other); break;
    case 2: change = change_setting(CHANGE_SETTING_PUT, text, "value"); break;
    case 3: change = change_calling(other, "Called"); break;
    case 4: change = change_reserving(CHANGE_RESERVE, text, holder, (uint32_t)dice_below(&dice, 4000)); break;
    case 5: change = change_reserving(CHANGE_RELEASE, text, holder, 0); break;
    default: change = change_creating(text, n); break;
    }
    change.at_ms = 1700000000000 + n; // by this it is known again
    memset(&change.request.scope, 1, sizeof change.request.scope);
    snprintf(change.request.key, sizeof change.request.key, "%u", n);
    return change;
}

// Half of those who change an account show its secret, with the login under which they have made it.
static bool owner_of(const struct world *world, unsigned n, struct change *made) {
    struct change change = nth(world, n);
    if (n % 2 || (change.kind != CHANGE_MODIFY && change.kind != CHANGE_DELETE)) return false;
    *made = nth(world, number_of(&change.uuid));
    return made->kind == CHANGE_CREATE;
}

struct member *choose_member(struct world *world) {
    for (unsigned tries = 0; tries < 20; tries++) {
        struct member *member = &world->members[dice_below(&world->dice, MEMBERS)];
        if (member->alive) return member;
    }
    return NULL;
}

void propose_it(struct member *member, struct ask *ask) {
    ask->proposal.next = NULL;
    if (member->queue)
        member->last->next = &ask->proposal;
    else
        member->queue = &ask->proposal;
    member->last = &ask->proposal;
}

struct ask *new_ask(struct world *world, struct member *member, unsigned number) {
    struct ask *ask = calloc(1, sizeof *ask);
    assert(ask);
    ask->number = number;
    ask->acknowledged = world->acknowledged;
    ask->newest = world->newest;
    ask->began_ms = world->now_ms;
    DL_APPEND(member->asks, ask);
    return ask;
}

// --- what became of it ------------------------------------------------------------------------------------

static void finish(struct world *world, struct member *member, struct ask *ask) {
    struct wish *wish = &world->wishes[ask->number];
    const struct answer *answer = &ask->proposal.answer;
    enum outcome outcome = answer->outcome;
    tell(world, "member %u: change %u is %s, clock %" PRIu64, member->index, ask->number,
         outcome_name(outcome), answer->clock);
    world->clients[ask->client].waits = false;
    if (outcome == OUTCOME_UNKNOWN) {
        wish->unsure = true;
    } else if (outcome == OUTCOME_DONE || outcome == OUTCOME_REPEATED) {
        bool event = !change_is_silent(nth(world, ask->number).kind);
        if ((event && answer->clock == 0) || answer->clock > member->replica.clock)
            wrong(world, "change %u is answered before it is durable", ask->number);
        if (outcome == OUTCOME_REPEATED && wish->asked == 1)
            wrong(world, "change %u was asked once", ask->number);
        wish->fate = DONE;
        wish->clock = event ? answer->clock : 0; // nobody is told of a reservation
        if (wish->clock > world->acknowledged) world->acknowledged = wish->clock;
        if (wish->clock > world->clients[ask->client].clock) world->clients[ask->client].clock = wish->clock;
    } else if (outcome != OUTCOME_FAILED || !wish->unsure) { // after "unknown" only a repeat tells
        wish->fate = wish->unsure ? EITHER : REFUSED;
        wish->refused = ask->newest;
        wish->taken = !wish->unsure && outcome == OUTCOME_TAKEN && !answer->reserved;
    }
    if (wish->fate != OPEN) world->clients[ask->client].number = CHANGES;
    wish->ended_ms = world->now_ms;
    if (wish->taken && ask->proposal.change.kind == CHANGE_CREATE)
        tell_taken(world, ask->number, ask->proposal.change.login.fold);
    world->clients[ask->client].next_ms = world->now_ms + dice_below(&world->dice, 100);
    DL_DELETE(member->asks, ask);
    free(ask);
}

// --- what a member does with it -----------------------------------------------------------------------------

// Was it done before? Else who asks shows a secret, or it is proposed at once.
static void take_ask(struct world *world, struct member *member, struct ask *ask) {
    struct change made;
    struct err err = {0};
    ask->proposal.change = nth(world, ask->number);
    int found =
        store_repeat(view_now(world, member), &ask->proposal.change.request, &ask->proposal.answer, &err);
    if (found < 0) wrong(world, "member %u cannot look for a key: %s", member->index, err.text);
    if (found == 1) {
        world->saw[SAW_repeats]++;
        finish(world, member, ask);
    } else if (owner_of(world, ask->number, &made)) {
        ask->verified_ms = world->now_ms + 1 + dice_below(&world->dice, HASH_MS);
    } else {
        propose_it(member, ask);
    }
}

static void verify(struct world *world, struct member *member, struct ask *ask) {
    struct change made;
    struct account account;
    ask->verified_ms = 0;
    if (!owner_of(world, ask->number, &made)) return;
    if (find_login(world, member, made.login.fold, &account) &&
        memcmp(&account.uuid, &made.uuid, sizeof made.uuid) == 0) {
        propose_it(member, ask);
    } else if (repeat_may_be_done(&ask->proposal.change.request, true, ask->placed)) {
        world->saw[SAW_doubts]++;
        memset(&ask->proposal.change, 0, sizeof ask->proposal.change); // a place in the order
        propose_it(member, ask);
    } else {
        ask->proposal.answer = (struct answer){.outcome = OUTCOME_CREDENTIAL};
        finish(world, member, ask);
    }
}

void step_asks(struct world *world, struct member *member) {
    struct ask *ask, *next;
    DL_FOREACH_SAFE(member->asks, ask, next) {
        if (ask->reads)
            step_read(world, member, ask);
        else if (ask->verified_ms > 0 && ask->verified_ms <= world->now_ms)
            verify(world, member, ask);
    }
}

void answered(struct world *world, struct member *member, struct proposal *proposal) {
    struct ask *ask = (struct ask *)proposal;
    if (ask->reads) {
        read_placed(world, member, ask);
    } else if (ask->number == CHANGES) {
        check_place(world, member, ask);
        DL_DELETE(member->asks, ask);
        free(ask);
    } else if (!proposal_is_mark(proposal)) {
        finish(world, member, ask);
    } else if (proposal->answer.outcome == OUTCOME_DONE) {
        ask->placed = true;
        take_ask(world, member, ask);
    } else {
        proposal->answer.outcome = OUTCOME_FAILED; // nothing was proposed yet
        finish(world, member, ask);
    }
}

// --- clients ----------------------------------------------------------------------------------------------

static void ask_copies(struct world *world) {
    struct member *member = choose_member(world);
    if (!member) return;
    struct ask *ask = new_ask(world, member, CHANGES);
    ask->proposal.copies = ask->copies = (unsigned)dice_below(&world->dice, MEMBERS + 1);
    propose_it(member, ask);
}

static void ask_change(struct world *world, unsigned client) {
    struct member *member = choose_member(world);
    unsigned number = world->clients[client].number;
    if (!member) return;
    struct ask *ask = new_ask(world, member, number);
    ask->client = client;
    world->clients[client].waits = true;
    if (world->wishes[number].asked++ == 0) world->wishes[number].began_ms = world->now_ms;
    world->wishes[number].client = client;
    take_ask(world, member, ask);
}

void step_clients(struct world *world) {
    for (unsigned i = 0; i < CLIENTS; i++) {
        if (world->clients[i].waits || world->clients[i].next_ms > world->now_ms) continue;
        if (world->clients[i].number == CHANGES && world->log.troubled && dice_below(&world->dice, 2)) {
            ask_read(world, i);
            continue;
        }
        if (world->clients[i].number == CHANGES && world->next < CHANGES)
            world->clients[i].number = world->next++;
        if (world->clients[i].number < CHANGES) ask_change(world, i);
    }
    if (world->log.troubled && dice_below(&world->dice, 100) == 0) ask_copies(world);
}

void forget_asks(struct world *world, struct member *member) {
    struct ask *ask, *next;
    DL_FOREACH_SAFE(member->asks, ask, next) {
        if (ask->number < CHANGES || ask->reads) {
            if (!ask->reads) world->wishes[ask->number].unsure = true;
            world->clients[ask->client].waits = false;
            world->clients[ask->client].next_ms = world->now_ms + dice_below(&world->dice, 300);
        }
        free(ask);
    }
    member->asks = NULL;
    member->queue = NULL;
}
