// Clients of a simulated roll that read: at any member, with the clock that they were told last. What they see, and what
// became of changes, is written down, and judged at the end (history.h).
#include "roll.h"

#include <inttypes.h>
#include <utlist.h>

#define CLOCK_WAIT_MS 5000u // as in http/steps.c

static const char *const promises[PROMISES] = {"local", "causal", "linearizable"};

void ask_read(struct world *world, unsigned client) {
    struct member *member = choose_member(world);
    if (!member) return;
    struct ask *ask = new_ask(world, member, CHANGES);
    ask->reads = true;
    ask->client = client;
    ask->promise = (enum promise)dice_below(&world->dice, PROMISES);
    ask->clock = ask->promise == CAUSAL ? world->clients[client].clock : 0;
    (void)snprintf(ask->login, sizeof ask->login, "user%u", (unsigned)dice_below(&world->dice, LOGINS));
    world->clients[client].waits = true;
    if (ask->promise == LINEARIZABLE) propose_it(member, ask); // a place in the order
}

static void end_read(struct world *world, struct member *member, struct ask *ask) {
    world->clients[ask->client].waits = false;
    world->clients[ask->client].next_ms = world->now_ms + dice_below(&world->dice, 100);
    DL_DELETE(member->asks, ask);
    free(ask);
}

// rc: of writing a line.
static void noted(const struct world *world, int rc) {
    if (rc != 0) wrong(world, "out of memory");
}

static void see(struct world *world, struct member *member, struct ask *ask) {
    struct account account;
    char value[16] = "-";
    if (find_login(world, member, ask->login, &account))
        (void)snprintf(value, sizeof value, "%u", number_of(&account.uuid));
    noted(world, buf_printf(&world->history, "client%u %" PRIu64 " %" PRIu64 " %s %s %s -\n", ask->client,
                            ask->began_ms, world->now_ms, promises[ask->promise], ask->login, value));
    tell(world, "member %u: client %u reads (%s) that %s is %s, at clock %" PRIu64, member->index,
         ask->client, promises[ask->promise], ask->login, value, member->view.clock);
    uint64_t *clock = &world->clients[ask->client].clock;
    if (member->view.clock > *clock) *clock = member->view.clock;
    world->saw[SAW_reads]++;
    world->saw[SAW_behind] += ask->promise == CAUSAL && ask->began_ms < world->now_ms;
    end_read(world, member, ask);
}

void step_read(struct world *world, struct member *member, struct ask *ask) {
    if (ask->promise == LINEARIZABLE) return; // read_placed
    if (member->replica.clock >= ask->clock)
        see(world, member, ask);
    else if (world->now_ms > ask->began_ms + CLOCK_WAIT_MS)
        end_read(world, member, ask);
}

void read_placed(struct world *world, struct member *member, struct ask *ask) {
    if (ask->proposal.answer.outcome == OUTCOME_DONE)
        see(world, member, ask);
    else
        end_read(world, member, ask);
}

// --- changes ------------------------------------------------------------------------------------------------

void tell_taken(struct world *world, unsigned number, const char *login) {
    const struct wish *wish = &world->wishes[number];
    noted(world, buf_printf(&world->history, "client%u %" PRIu64 " %" PRIu64 " taken %s - -\n", wish->client,
                            wish->began_ms, wish->ended_ms, login));
}

static void tell_one(struct world *world, const struct wish *wish, const char *act, const char *login,
                     const struct logged *logged) {
    char ended[24] = "-";
    if (wish->fate == DONE) (void)snprintf(ended, sizeof ended, "%" PRIu64, wish->ended_ms);
    noted(world, buf_printf(&world->history, "client%u %" PRIu64 " %s %s %s %u %" PRIu64 "\n", wish->client,
                            wish->began_ms, ended, act, login, number_of(&logged->uuid), logged->clock));
}

void tell_change(struct world *world, unsigned number, const struct logged *logged, char login[16]) {
    const struct wish *wish = &world->wishes[number];
    bool renames = logged->kind == CHANGE_MODIFY && (logged->sets & CHANGE_SETS_LOGIN);
    if (logged->kind == CHANGE_DELETE || renames) tell_one(world, wish, "free", login, logged);
    if (logged->kind != CHANGE_CREATE && !renames) return;
    (void)snprintf(login, 16, "%.*s", (int)logged->login.len, logged->login.ptr);
    tell_one(world, wish, "make", login, logged);
}
