// A node's fitness. Rule numbers refer to member_fitness.h.
#include "cluster/members/member_fitness.h"

#include "cluster/log/propose_health.h"
#include "cluster/members/member_private.h"

static const struct {
    const char *name, *sentence;
} states[] = {
#define FITNESS_ROW(id, name, sentence) {name, sentence},
    FITNESS_STATES(FITNESS_ROW)
#undef FITNESS_ROW
};

const char *fitness_name(enum fitness fitness) {
    return states[fitness].name;
}

const char *fitness_sentence(enum fitness fitness) {
    return states[fitness].sentence;
}

enum fitness fitness_parse(struct str name) {
    for (size_t i = 0; i < sizeof states / sizeof *states; i++)
        if (str_equal_text(name, states[i].name)) return (enum fitness)i;
    return name.len == 0 ? FITNESS_FIT : FITNESS_FAILING;
}

enum fitness member_fitness(struct member *member, struct proposer *proposer) {
    if (member == NULL) return FITNESS_FIT;
    if (proposer_is_failing(proposer)) return FITNESS_FAILING;
    if (atomic_load(&member->clock.is_outvoted)) return FITNESS_WRONG_CLOCK;
    if (member->slow.is_too_slow) return FITNESS_SLOW_DISK;
    // Installing a snapshot keeps the storage thread busy for a long time, so this check precedes the next.
    if (!proposer_is_current(proposer) || proposer_needs_image(proposer)) return FITNESS_CATCHING_UP;
    if (proposer_busy_ms(proposer) >= FITNESS_HUNG_MS) return FITNESS_HUNG;
    return member_is_stale(member) ? FITNESS_BEHIND : FITNESS_FIT;
}

void fitness_history_note(struct fitness_history *history, enum fitness current, uint64_t now_ms) {
    bool has_fault = current != FITNESS_FIT && current != FITNESS_CATCHING_UP;
    if (!has_fault || history->unfit_since_ms == 0) history->unfit_since_ms = has_fault ? now_ms : 0;
    bool has_lasted = has_fault && now_ms - history->unfit_since_ms >= FITNESS_GRACE_MS;
    // A short fault does not start the recovery, but prolongs it.
    if (has_lasted || (has_fault && now_ms < history->recovered_ms))
        history->recovered_ms = now_ms + FITNESS_RECOVERY_MS;
    if (has_lasted || current == FITNESS_CATCHING_UP)
        history->reported = current;
    else
        history->reported = now_ms < history->recovered_ms ? FITNESS_RECOVERING : FITNESS_FIT;
}
