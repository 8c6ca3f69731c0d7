// What a session does next: each event goes to whom it concerns in this phase.
#include "client/plan.h"

#include "client/plan_answer.h"
#include "client/plan_connect.h"
#include "client/plan_words.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

int plan_init(struct plan *plan, const struct plan_settings *settings, const struct where *servers,
              size_t count, uint64_t seed, const struct plan_ops *ops, void *context) {
    *plan =
        (struct plan){.ops = ops, .context = context, .settings = *settings, .count = count, .listed = count};
    size_t room = count + PLAN_LEARNT + 1;
    plan->servers = calloc(room, sizeof *plan->servers);
    plan->order = calloc(room, sizeof *plan->order);
    plan->line = calloc(room, sizeof *plan->line);
    if (!plan->servers || !plan->order || !plan->line) {
        plan_fini(plan);
        return -1;
    }
    for (size_t i = 0; i < count; i++) {
        plan->servers[i].where = servers[i];
        plan->order[i] = i;
    }
    plan->redirector = count;
    plan->registering = settings->registers ? REGISTER_WANTED : REGISTER_NO;
    dice_seed(&plan->dice, seed);
    return 0;
}

void plan_fini(struct plan *plan) {
    free(plan->servers);
    free(plan->order);
    free(plan->line);
    *plan = (struct plan){0};
}

void plan_learn(struct plan *plan, const struct where *where) {
    for (size_t i = 0; i < plan->count; i++)
        if (strcmp(plan->servers[i].where.text, where->text) == 0) return;
    if (plan->count == plan->listed + PLAN_LEARNT) return;
    // It comes where the last REDIRECT's target was, which moves behind it.
    size_t place = plan->count++;
    plan->servers[plan->count] = plan->servers[place];
    plan->servers[place] = (struct plan_server){.where = *where};
    plan->order[place] = place;
    for (unsigned i = 0; i < PLAN_SLOTS; i++)
        if (plan->slots[i].server == place) plan->slots[i].server = plan->count;
    for (size_t i = 0; i < plan->line_len; i++)
        if (plan->line[i] == place) plan->line[i] = plan->count;
    if (plan->redirector == place) plan->redirector = plan->count;
}

void plan_start(struct plan *plan, uint64_t now) {
    plan->now = plan->apart = now;
    plan_round_begin(plan);
}

void plan_accepted(struct plan *plan, unsigned slot, uint64_t now) {
    plan->now = now;
    assert(plan->slots[slot].state == SLOT_DIALLING);
    struct plan_server *server = plan_server_at(plan, slot);
    plan->slots[slot].state = SLOT_IN_LINE;
    plan->slots[slot].deadline = UINT64_MAX;
    plan->slots[slot].arrival = server->arrival = ++plan->arrivals;
    server->latency_ms = (uint32_t)(now - plan->slots[slot].since);
    plan_go_on(plan);
}

void plan_closed(struct plan *plan, unsigned slot, const char *why, bool in_order, uint64_t now) {
    plan->now = now;
    if (plan->slots[slot].state == SLOT_FREE) return;
    if (plan->phase == PLAN_IN) {
        plan_lost(plan, why);
    } else if (plan->phase == PLAN_LEAVING) {
        plan_left(plan, in_order);
    } else {
        plan_slot_troubled(plan, slot, str_of(why), false);
        plan_go_on(plan);
    }
}

bool plan_message(struct plan *plan, unsigned slot, const struct message *message, uint64_t now) {
    bool fits = false;
    plan->now = now;
    switch (plan->slots[slot].state) {
    case SLOT_CHOSEN: return plan_take_word(plan, message);
    case SLOT_ASKED:
    case SLOT_IN_LINE:
        if (message->command == COMMAND_INVALID_MESSAGE) {
            if (plan->slots[slot].goes_on)
                plan_slot_bare(plan, slot);
            else
                plan_slot_troubled(plan, slot, message->info, true);
            fits = true;
        } else if (plan->slots[slot].state == SLOT_ASKED) {
            fits = plan_take_answer(plan, slot, message);
        }
        break;
    default: return false;
    }
    plan_go_on(plan);
    return fits;
}

void plan_sent_all(struct plan *plan, uint64_t now) {
    plan->now = now;
    if (plan->phase == PLAN_IN && plan_leaves_nothing(plan)) plan_leave(plan);
}

void plan_logout(struct plan *plan, uint64_t now) {
    plan->now = now;
    plan->leaving = true;
    if (!plan_leaves_nothing(plan)) return;
    if (plan->phase == PLAN_IN)
        plan_leave(plan);
    else if (plan->phase == PLAN_ROUND || plan->phase == PLAN_PAUSE)
        plan_end_asked(plan);
}

void plan_tick(struct plan *plan, uint64_t now) {
    plan->now = now;
    if (plan->phase == PLAN_ROUND || plan->phase == PLAN_PAUSE)
        plan_seek_tick(plan);
    else if (plan->phase == PLAN_LEAVING && now >= plan->until)
        plan_stay_or_leave(plan);
}

uint64_t plan_due(const struct plan *plan) {
    if (plan->phase == PLAN_ROUND || plan->phase == PLAN_PAUSE) return plan_seek_due(plan);
    return plan->phase == PLAN_LEAVING ? plan->until : UINT64_MAX;
}

void plan_abort(struct plan *plan, enum herald_status status, const char *why) {
    if (plan->phase == PLAN_ENDED) return;
    plan->text[0] = '\0';
    plan_add(plan->text, sizeof plan->text, "%s", why);
    plan_end(plan, status);
}

unsigned plan_home(const struct plan *plan) {
    return plan->phase == PLAN_IN || plan->phase == PLAN_LEAVING ? plan->chosen : PLAN_SLOTS;
}
