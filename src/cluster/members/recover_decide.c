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

// Returns true if `one` has applied more of their common log than `other`.
static bool is_ahead(const struct standing *one, const struct standing *other) {
    if (one->revision == 0 || other->revision == 0) return one->clock > other->clock;
    return one->revision > other->revision;
}

// Returns true if the node `other` would recover the cluster automatically instead of this node, because it
// has the same changes and a lower address.
static bool survives_first(const struct standing *own, const struct standing *other) {
    return other->survives && strcmp(other->journal, own->journal) == 0 && !is_ahead(own, other) &&
           !is_ahead(other, own) && strcmp(other->address, own->address) < 0;
}

struct outlook standing_judge(const struct standing *own, const struct standing *others, size_t count,
                              uint64_t alone_ms, uint64_t survive_ms) {
    struct outlook outlook = {MOVE_STAY, NULL, NULL};
    bool first = true, own_runs = false;
    for (size_t i = 0; i < count; i++) {
        const struct standing *other = &others[i];
        bool same = strcmp(other->journal, own->journal) == 0;
        // Rule 1: a node of the same cluster has quorum and does not list this node, so this node was
        // removed.
        if (other->reached && same && !other->member) return (struct outlook){.move = MOVE_GO};
        // Rule 2: join the nodes that have quorum on the other side of a recovery, after waiting for this
        // node's own quorum to return.
        if (other->reached && !same && (own->abstains || alone_ms >= STANDING_PATIENCE_MS) &&
            other->root >= own->root && (!outlook.other || goes_before(other, outlook.other)))
            outlook = (struct outlook){MOVE_JOIN, other, NULL};
        const struct standing *best = outlook.better;
        bool ahead = same && is_ahead(other, best ? best : own);
        // Rule 3: this node must not recover the cluster if another node has quorum or more changes.
        if (other->reached || (ahead && !(best && best->reached))) outlook.better = other;
        first &= !survives_first(own, other);
        own_runs |= other->reached && same;
    }
    if (own->abstains && own_runs && (!outlook.other || goes_before(own, outlook.other)))
        return (struct outlook){.move = MOVE_RESUME}; // rule 6
    if (outlook.move == MOVE_STAY && !outlook.better && first && survive_ms > 0 && alone_ms >= survive_ms)
        outlook.move = MOVE_FOUND; // rule 4: recover the cluster automatically on this node
    return outlook;
}
