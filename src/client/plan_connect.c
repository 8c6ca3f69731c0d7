// Tries the servers until a login succeeds. One pass over the server list is called a round. See
// plan_connect.h; the rules are in plan.h.
#include "client/plan_connect.h"

#include "client/plan_words.h"

#include <inttypes.h>
#include <stdio.h>

// --- reporting events ------------------------------------------------------------------------------------

struct plan_server *plan_server_at(struct plan *plan, unsigned slot) {
    return &plan->servers[plan->slots[slot].server];
}

void plan_tell(struct plan *plan, enum herald_kind kind, const char *server) {
    struct herald_event event = {.kind = kind, .server = server};
    plan->ops->tell(plan->context, &event);
}

void plan_let_go(struct plan *plan, unsigned slot) {
    if (plan->slots[slot].state == SLOT_FREE) return;
    plan->slots[slot].state = SLOT_FREE;
    plan->ops->hang_up(plan->context, slot);
}

void plan_let_all_go(struct plan *plan, unsigned but) {
    for (unsigned i = 0; i < PLAN_SLOTS; i++)
        if (i != but) plan_let_go(plan, i);
}

// Ends the session, with plan->text as the reason.
void plan_end(struct plan *plan, enum herald_status status) {
    plan_let_all_go(plan, PLAN_SLOTS);
    plan->phase = PLAN_ENDED;
    struct herald_event event = {.kind = HERALD_ENDED, .status = status, .text = plan->text};
    plan->ops->tell(plan->context, &event);
}

// Ends the session after a logout, and reports how many sent messages the server never confirmed (rule 7).
void plan_end_asked(struct plan *plan) {
    plan->text[0] = '\0';
    plan_add_doubt(plan, plan->doubtful);
    plan_end(plan, plan->doubtful > 0 ? HERALD_UNKNOWN : HERALD_DONE);
}

void plan_pause(struct plan *plan, const char *server) {
    uint64_t most = PLAN_PAUSE_FIRST;
    for (unsigned i = 0; i < plan->failures && most < PLAN_PAUSE_MOST; i++) most *= 2;
    if (most > PLAN_PAUSE_MOST) most = PLAN_PAUSE_MOST;
    uint64_t wait = dice_between(&plan->dice, PLAN_PAUSE_LEAST, most); // jittered backoff (rule 6)
    plan->failures++;
    plan->phase = PLAN_PAUSE;
    plan->until = plan->now + wait;
    struct herald_event event = {
        .kind = HERALD_LOST, .server = server, .text = plan->text, .wait_ms = (uint32_t)wait};
    plan->ops->tell(plan->context, &event);
}

// --- passes over the server list (rounds) --------------------------------------------------------------

bool plan_leaves_nothing(const struct plan *plan) {
    return plan->leaving && plan->registering == REGISTER_NO && !plan->ops->unsent(plan->context);
}

static bool round_is_of_target(const struct plan *plan) {
    return plan->line_len == 1 && plan->line[0] == plan->count;
}

static bool gave_up(const struct plan *plan) {
    return plan->settings.give_up_ms > 0 && plan->now - plan->apart >= plan->settings.give_up_ms;
}

static bool any_slot(const struct plan *plan, enum slot_state least) {
    for (unsigned i = 0; i < PLAN_SLOTS; i++)
        if (plan->slots[i].state >= least) return true;
    return false;
}

static unsigned free_slot(const struct plan *plan) {
    unsigned i = 0;
    while (i < PLAN_SLOTS && plan->slots[i].state != SLOT_FREE) i++;
    return i;
}

static void add_troubles(struct plan *plan) {
    const char *gap = ": ";
    for (size_t i = 0; i <= plan->count; i++) {
        const struct plan_server *server = &plan->servers[i];
        if (!server->trouble[0]) continue;
        plan_add(plan->text, sizeof plan->text, "%s%s: %s", gap, server->where.text, server->trouble);
        gap = "; ";
    }
}

// Gives up without a login. plan->text holds the start of the error message.
static void end_unreached(struct plan *plan) {
    bool spoke = false;
    for (size_t i = 0; i <= plan->count; i++) spoke |= plan->servers[i].spoke;
    add_troubles(plan);
    if (plan->registering == REGISTER_UNSURE)
        plan_add(plan->text, sizeof plan->text, "; the name may or may not have been registered");
    plan_add_doubt(plan, plan->doubtful);
    if (plan->doubtful > 0 || plan->registering == REGISTER_UNSURE)
        plan_end(plan, HERALD_UNKNOWN);
    else
        plan_end(plan, spoke ? HERALD_REFUSED : HERALD_UNREACHABLE);
}

static void end_given_up(struct plan *plan) {
    plan->text[0] = '\0';
    plan_add(plan->text, sizeof plan->text, "no login within %" PRIu32 " ms", plan->settings.give_up_ms);
    end_unreached(plan);
}

void plan_round_of(struct plan *plan) {
    plan->phase = PLAN_ROUND;
    plan->next = 0;
    plan->next_dial = plan->now;
    plan->arrivals = 0;
    plan_go_on(plan);
}

void plan_round_begin(struct plan *plan) {
    size_t len = 0;
    for (size_t i = 0; i < plan->count; i++) {
        plan->servers[i].trouble[0] = '\0';
        plan->servers[i].spoke = false;
        plan->servers[i].arrival = 0;
        plan->servers[i].bare = false;
        if (plan->order[i] != plan->redirector) plan->line[len++] = plan->order[i];
    }
    plan->servers[plan->count].trouble[0] = '\0';
    plan->servers[plan->count].spoke = false;
    if (plan->redirector < plan->count) plan->line[len++] = plan->redirector;
    plan->redirector = plan->count;
    plan->line_len = len;
    plan_round_of(plan);
}

// Handles the case that every server in the list was tried and none accepted the login.
static void round_failed(struct plan *plan) {
    const char *server = "";
    plan->text[0] = '\0';
    if (round_is_of_target(plan)) {
        server = plan->servers[plan->count].where.text;
        plan_add(plan->text, sizeof plan->text, "redirected to a server that did not accept the connection");
        plan->redirects = 0; // restart the detection of redirect loops
        if (plan->settings.once && !plan->returned) {
            plan->returned = true;
            plan_round_begin(plan);
            return;
        }
    } else {
        plan_add(plan->text, sizeof plan->text, "no server answered");
    }
    if (plan->settings.once && plan->settings.give_up_ms == 0) {
        end_unreached(plan);
    } else if (gave_up(plan)) {
        end_given_up(plan);
    } else {
        add_troubles(plan);
        plan_pause(plan, server);
    }
}

void plan_ask(struct plan *plan, unsigned slot, enum command command) {
    struct plan_server *server = plan_server_at(plan, slot);
    plan->slots[slot].asked = command;
    plan->slots[slot].deadline =
        plan->now + plan->settings.connect_timeout_ms + (command == COMMAND_REGISTER ? PLAN_REGISTER_MS : 0);
    plan->slots[slot].goes_on = plan->ops->say(plan->context, slot, command, server->bare);
}

// Rule 2: log in to one server at a time, starting with the first that accepted the connection.
static void ask_next(struct plan *plan) {
    unsigned first = PLAN_SLOTS;
    if (any_slot(plan, SLOT_ASKED)) return;
    for (unsigned i = 0; i < PLAN_SLOTS; i++) {
        const struct plan_slot *slot = &plan->slots[i];
        if (slot->state == SLOT_IN_LINE &&
            (first == PLAN_SLOTS || slot->arrival < plan->slots[first].arrival))
            first = i;
    }
    if (first == PLAN_SLOTS) return;
    plan->slots[first].state = SLOT_ASKED;
    const struct plan_server *server = plan_server_at(plan, first);
    struct herald_event event = {
        .kind = HERALD_CONNECTED, .server = server->where.text, .latency_ms = server->latency_ms};
    plan->ops->tell(plan->context, &event);
    plan_ask(plan, first, plan->registering == REGISTER_WANTED ? COMMAND_REGISTER : COMMAND_LOGIN);
}

// Rule 1 (staggered connects): open no further connection while a connected server is available for the
// login.
static bool may_dial(const struct plan *plan) {
    return plan->next < plan->line_len && !any_slot(plan, SLOT_IN_LINE) && free_slot(plan) < PLAN_SLOTS;
}

static void dial_more(struct plan *plan) {
    while (may_dial(plan) && (!plan->measured || plan->now >= plan->next_dial)) {
        unsigned i = free_slot(plan);
        plan->slots[i] = (struct plan_slot){.state = SLOT_DIALLING,
                                            .server = plan->line[plan->next++],
                                            .since = plan->now,
                                            .deadline = plan->now + plan->settings.connect_timeout_ms};
        plan->next_dial = plan->now + PLAN_HEAD_START_MS;
        const struct plan_server *server = plan_server_at(plan, i);
        plan->ops->dial(plan->context, i, &server->where, server->skip);
    }
}

void plan_go_on(struct plan *plan) {
    if (plan->phase != PLAN_ROUND) return;
    ask_next(plan);
    dial_more(plan);
    if (!any_slot(plan, SLOT_DIALLING) && plan->next == plan->line_len) round_failed(plan);
}

// Closes a failed connection attempt. The caller has already recorded the reason for the failure.
void plan_slot_failed(struct plan *plan, unsigned slot) {
    struct plan_server *server = plan_server_at(plan, slot);
    if (plan->slots[slot].state == SLOT_ASKED && plan->slots[slot].asked == COMMAND_REGISTER &&
        !server->spoke)
        plan->registering = REGISTER_UNSURE;
    server->arrival = 0;
    plan_let_go(plan, slot);
    plan->next_dial = plan->now;
}

// Rule 2: try the host name's next address, which may be a different machine.
static void try_other_address(struct plan *plan, unsigned slot) {
    struct plan_server *server = plan_server_at(plan, slot);
    server->skip = plan->slots[slot].state >= SLOT_IN_LINE ? plan->ops->dialled(plan->context, slot) : 0;
    if (server->skip > 0) plan->line[--plan->next] = plan->slots[slot].server;
}

void plan_slot_troubled(struct plan *plan, unsigned slot, struct str words, bool spoke) {
    struct plan_server *server = plan_server_at(plan, slot);
    server->trouble[0] = '\0';
    server->spoke = spoke;
    if (spoke) plan_add(server->trouble, sizeof server->trouble, "says: ");
    plan_add_words(server->trouble, sizeof server->trouble, words);
    if (!spoke) try_other_address(plan, slot);
    plan_slot_failed(plan, slot);
}

void plan_slot_bare(struct plan *plan, unsigned slot) {
    plan_server_at(plan, slot)->bare = true;
    plan->line[--plan->next] = plan->slots[slot].server;
    plan_slot_failed(plan, slot);
}

// --- timeouts --------------------------------------------------------------------------------------------

static void tick_slots(struct plan *plan) {
    char why[PLAN_TROUBLE_SIZE];
    for (unsigned i = 0; i < PLAN_SLOTS; i++) {
        struct plan_slot *slot = &plan->slots[i];
        if (slot->state == SLOT_FREE || slot->deadline > plan->now) continue;
        (void)snprintf(why, sizeof why, "did not %s in time",
                       slot->welcome               ? "confirm room support"
                       : slot->state == SLOT_ASKED ? "answer"
                                                   : "accept");
        plan_slot_troubled(plan, i, str_of(why), false);
    }
}

void plan_seek_tick(struct plan *plan) {
    if (gave_up(plan)) {
        if (plan->phase == PLAN_ROUND) tick_slots(plan);
        end_given_up(plan);
    } else if (plan->phase == PLAN_ROUND) {
        tick_slots(plan);
        plan_go_on(plan);
    } else if (plan->now >= plan->until) {
        plan_round_begin(plan);
    }
}

uint64_t plan_seek_due(const struct plan *plan) {
    uint64_t due = UINT64_MAX;
    if (plan->settings.give_up_ms > 0) due = plan->apart + plan->settings.give_up_ms;
    if (plan->phase == PLAN_PAUSE) return plan->until < due ? plan->until : due;
    for (unsigned i = 0; i < PLAN_SLOTS; i++)
        if (plan->slots[i].state != SLOT_FREE && plan->slots[i].deadline < due) due = plan->slots[i].deadline;
    if (may_dial(plan) && plan->next_dial < due) due = plan->next_dial;
    return due;
}
