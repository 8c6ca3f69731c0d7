// Helpers shared by the parts of a cluster node. See member_private.h.
#include "cluster/members/member_private.h"

#include "base/clock.h"
#include "cluster/log/order.h"
#include "cluster/members/member_requests.h"
#include "tree/cluster_peers.h"
#include "wire/batch_rules.h"

#include <stdio.h>
#include <stdlib.h>

void member_look(struct member *member, struct member_view *view) {
    pthread_mutex_lock(&member->mutex);
    *view = member->view;
    pthread_mutex_unlock(&member->mutex);
}

// Returns true while a node below BATCH_FLOOR keeps this node from writing. The caller holds the mutex.
static bool is_blocked(const struct member *member) {
    unsigned level = member->proposer ? proposer_level(member->proposer) : 0;
    return level != 0 && level < BATCH_FLOOR;
}

bool member_say_trouble(struct member *member, char text[ROSTER_TROUBLE]) {
    text[0] = '\0';
    if (!member) return false;
    pthread_mutex_lock(&member->mutex);
    const struct member_view *view = &member->view;
    const struct roster_member *own = roster_find(&view->roster, view->self);
    const char *first = view->trouble[0] ? view->trouble : member->is_leaving ? MEMBER_LEAVING : NULL;
    bool stops = first != NULL || is_blocked(member);
    (void)str_copy(str_of(first != NULL ? first : own ? own->trouble : ""), text, ROSTER_TROUBLE);
    pthread_mutex_unlock(&member->mutex);
    return stops;
}

bool member_is_starting(struct member *member) {
    if (!member || atomic_load(&member->started)) return false;
    pthread_mutex_lock(&member->mutex);
    const struct member_view *view = &member->view;
    bool no_quorum = !view->reached && view->looked && !view->better_reached;
    // A blocked node cannot write the batch that would show that it has caught up, so it compares reports.
    bool follows = view->reached && is_blocked(member) && atomic_load(&member->behind_ms) == 0;
    bool started = no_quorum || follows || (member->proposer && proposer_is_current(member->proposer));
    pthread_mutex_unlock(&member->mutex);
    if (started) atomic_store(&member->started, true);
    return !started;
}

bool member_is_stale(struct member *member) {
    uint64_t since_ms = member != NULL ? atomic_load(&member->behind_ms) : 0;
    return since_ms != 0 && clock_monotonic_ms() - since_ms >= LAG_STALE_MS;
}

bool member_may_be_split(struct member *member) {
    if (member == NULL || member->settings.survive_ms == 0) return false;
    pthread_mutex_lock(&member->mutex);
    bool split = member->view.has_lost || !member->view.reached;
    for (size_t i = 0; i < member->view.roster.count; i++) split |= !member->view.there[i];
    pthread_mutex_unlock(&member->mutex);
    return split;
}

// The cluster thread writes the term before its time, so a new time never confirms an old term.
uint64_t member_coordinator_term(struct member *member, bool *confirmed) {
    uint64_t until_ms = atomic_load(&member->term_ms);
    *confirmed = clock_monotonic_ms() < until_ms;
    return atomic_load(&member->term);
}

struct member_path member_path(const struct member *member, const char *name) {
    struct member_path path;
    (void)snprintf(path.text, sizeof path.text, "%s/%s", member->home, name);
    return path;
}

struct member_papers member_papers(const struct member *member) {
    return (struct member_papers){
        .certificate = member->papers[1], .key = member->papers[2], .authority = member->papers[0]};
}

int member_note(struct member *member, struct member_write *made, struct err *err) {
    pthread_mutex_lock(&member->mutex);
    bool full = member->asked.write_count >= WRITES_MAX;
    if (!full) {
        made->next = member->asked.writes;
        member->asked.writes = made;
        member->asked.write_count++;
        pthread_cond_broadcast(&member->changed);
    }
    pthread_mutex_unlock(&member->mutex);
    if (!full) return 0;
    member_write_free(made);
    return err_set(err, ERR_BUSY, "too many cluster operations are pending; try again");
}

struct order *member_order(void *context, struct proposer *proposer, struct err *err) {
    struct member *member = context;
    // A starting node can become a voter at this moment. With the mutex, the journal either opens with the new
    // endpoints or receives them later.
    pthread_mutex_lock(&member->mutex);
    struct journal *journal = etcd_journal_open(&member->place, member->state.id, member->state.journal,
                                                proposer_news, proposer, err);
    if (journal) etcd_journal_watch_slowness(journal, &member->slow.is_patient);
    struct order *order = journal ? order_journal_open(journal, member->state.id) : NULL;
    if (journal && !order) {
        journal->ops->close(journal);
        (void)err_set(err, ERR_MEMORY, "out of memory");
    }
    if (order) atomic_store(&member->journal, journal);
    pthread_mutex_unlock(&member->mutex);
    return order;
}

// --- the order in which nodes pick another node to relay messages through ---------------------------------

static bool is_before(const struct roster *roster, const struct roster_member *one,
                      const struct roster_member *other) {
    bool leads = strcmp(roster->coordinator, one->id) == 0,
         follows = strcmp(roster->coordinator, other->id) == 0;
    return leads || (!follows && one->rank < other->rank);
}

// Appends a node to the list of peers that relay messages. The coordinator comes first, and the others follow
// by rank (the number that each node gets when it joins).
static void add(struct cluster_peers *cluster, const struct roster_member *member, bool first) {
    struct cluster_peer one = {.target.member = true};
    if (!str_copy(str_of(member->server), one.id, sizeof one.id) ||
        !address_split(str_of(member->address), one.target.host, &one.target.port))
        return;
    size_t at = first ? 0 : cluster->count;
    memmove(cluster->others + at + 1, cluster->others + at, (cluster->count - at) * sizeof *cluster->others);
    cluster->others[at] = one;
    cluster->count++;
}

bool cluster_peers_of(const struct member_view *view, struct cluster_peers *cluster) {
    const struct roster *roster = &view->roster;
    const struct roster_member *self = roster_find(roster, view->self);
    *cluster = (struct cluster_peers){.follows = strcmp(roster->coordinator, view->self) != 0};
    if (!view->reached || self == NULL || self->server[0] == '\0') return false;
    for (size_t i = 0; i < roster->count; i++) {
        const struct roster_member *member = &roster->members[i];
        if (member == self || !view->there[i] || member->server[0] == '\0') continue;
        bool before = is_before(roster, member, self);
        size_t known = cluster->count;
        add(cluster, member, strcmp(roster->coordinator, member->id) == 0);
        if (before && cluster->count > known) cluster->above++;
    }
    return true;
}
