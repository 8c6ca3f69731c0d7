// Recovery decisions. Rule numbers refer to recover_decide.h.
#include "cluster/members/recover_decide.h"

#include <string.h>

static bool goes_before(const struct standing *one, const struct standing *other) {
    if (one->root != other->root) return one->root > other->root;
    if (one->generation != other->generation) return one->generation < other->generation;
    return strcmp(one->journal, other->journal) < 0;
}

bool standing_yields(const struct standing *own, const struct standing *other) {
    return other->reached && own->root < own->generation && goes_before(other, own);
}

static bool is_same(const struct standing *one, const struct standing *other) {
    return strcmp(one->journal, other->journal) == 0;
}

// Returns the latest Raft term in the logs of this node's generation.
static uint64_t latest_term(const struct standing *own, const struct standing *others, size_t count) {
    uint64_t term = own->holdings.end.term;
    for (size_t i = 0; i < count; i++)
        if (is_same(own, &others[i]) && others[i].holdings.end.term > term)
            term = others[i].holdings.end.term;
    return term;
}

// Returns the number of batches that count in a comparison.
static uint64_t length_of(const struct standing *node, uint64_t term) {
    const struct log_end *end = &node->holdings.end;
    return end->term < term ? end->applied : end->batches;
}

// Returns true if a recovery should rather continue from `one` than from `other`.
static bool is_ahead(const struct standing *one, const struct standing *other, uint64_t term) {
    if (one->reached || other->reached) return one->reached;
    if (is_same(one, other)) return length_of(one, term) > length_of(other, term);
    // A node that has joined a generation may still lack its database.
    if (one->holdings.state == HOLDINGS_READ && one->holdings.end.batches == 0) return false;
    return one->root != other->root ? one->root > other->root : one->generation > other->generation;
}

// Returns true if the node `other` would recover the cluster automatically instead of this node, because it
// has the same changes and a lower address.
static bool survives_first(const struct standing *own, const struct standing *other, uint64_t term) {
    return other->survives && is_same(own, other) && length_of(own, term) == length_of(other, term) &&
           strcmp(other->address, own->address) < 0;
}

struct outlook standing_judge(const struct standing *own, const struct standing *others, size_t count,
                              uint64_t alone_ms, uint64_t survive_ms) {
    struct outlook outlook = {.move = MOVE_STAY};
    uint64_t term = latest_term(own, others, count);
    bool first = true, own_runs = false;
    for (size_t i = 0; i < count; i++) {
        const struct standing *other = &others[i];
        bool same = is_same(own, other);
        // Rule 1: a node of the same cluster has quorum and does not list this node, so this node was
        // removed.
        if (other->reached && same && !other->member) return (struct outlook){.move = MOVE_GO};
        // Rule 2: join the nodes that have quorum on the other side of a recovery, after waiting for this
        // node's own quorum to return.
        if (other->reached && !same && (own->abstains || alone_ms >= STANDING_PATIENCE_MS) &&
            other->root >= own->root && (!outlook.other || goes_before(other, outlook.other)))
            outlook = (struct outlook){.move = MOVE_JOIN, .other = other};
        // Rule 3: this node must not recover the cluster if another node has, or may have, more.
        if (is_ahead(other, outlook.better ? outlook.better : own, term)) outlook.better = other;
        if (same && other->holdings.state != HOLDINGS_READ) outlook.unknown = other;
        first &= !survives_first(own, other, term) && outlook.unknown != other;
        own_runs |= other->reached && same;
    }
    if (own->abstains && own_runs && (!outlook.other || goes_before(own, outlook.other)))
        return (struct outlook){.move = MOVE_RESUME}; // rule 6
    if (outlook.move == MOVE_STAY && !outlook.better && first && survive_ms > 0 && alone_ms >= survive_ms)
        outlook.move = MOVE_FOUND; // rule 4: recover the cluster automatically on this node
    return outlook;
}
