// Compares the nodes' account databases. Rule numbers refer to recover_compare.h.
#include "cluster/members/recover_compare.h"

#include "base/clock.h"
#include "cluster/members/member_private.h"
#include "cluster/merge/conflicts.h"
#include "net/thread.h"
#include "store/backup/image.h"
#include "store/damage.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

static bool is_readable(const struct roster_roll *roll) {
    return roll->digest[0] && strcmp(roll->digest, ROLLS_UNREADABLE) != 0;
}

static bool are_compared(const struct roster_roll *one, const struct roster_roll *other) {
    return one->moment == other->moment && one->schema == other->schema;
}

static bool has_majority(const struct roster *roster, const struct roster_roll *roll) {
    size_t equal = 0;
    for (size_t i = 0; i < roster->count; i++) {
        const struct roster_roll *other = &roster->members[i].roll;
        equal += are_compared(roll, other) && strcmp(roll->digest, other->digest) == 0;
    }
    return is_readable(roll) && equal > roster->count / 2;
}

static bool do_differ(const struct roster_roll *one, const struct roster_roll *other) {
    return are_compared(one, other) && is_readable(one) && is_readable(other) &&
           strcmp(one->digest, other->digest) != 0;
}

size_t rolls_other(const struct roster *roster, size_t member) {
    size_t other = 0;
    while (other < roster->count && !do_differ(&roster->members[member].roll, &roster->members[other].roll))
        other++;
    return other;
}

enum rolls_stand rolls_judge(const struct roster *roster, const bool *there, size_t member) {
    const struct roster_roll *own = &roster->members[member].roll;
    bool awaited = false;
    if (!own->digest[0]) return ROLLS_OPEN;
    if (has_majority(roster, own)) return ROLLS_SAME;
    for (size_t i = 0; i < roster->count; i++) {
        const struct roster_roll *other = &roster->members[i].roll;
        // Rule 3: this node has diverged if a majority of the nodes agrees on a different digest.
        if (are_compared(own, other) && has_majority(roster, other)) return ROLLS_APART;
        awaited |= there[i] && other->schema == own->schema && other->moment != own->moment;
    }
    if (awaited) return ROLLS_OPEN; // rule 4: wait for all online nodes
    return rolls_other(roster, member) < roster->count || !is_readable(own) ? ROLLS_SPLIT : ROLLS_OPEN;
}

bool rolls_due(const struct roster *roster, const bool *there, uint64_t since_ms) {
    bool wanted = since_ms >= COMPARE_MS;
    for (size_t i = 0; i < roster->count; i++) {
        const struct roster_member *member = &roster->members[i];
        wanted |= there[i] && member->ready && member->roll.schema > 0 && member->roll.moment == 0;
    }
    return wanted && since_ms >= COMPARE_SOON_MS;
}

// --- this node's part in the comparison --------------------------------------------------------------------
//
//   read snapshot ──► digest thread ──► report ──► verdict ──┬─ same as the majority: healthy
//                                                            ├─ the majority differs: save the database and
//                                                            │  replace it with theirs (member_image.c)
//                                                            └─ no majority agrees: every node reports the problem

// SQLite's write-ahead log grows while a read snapshot is open. Above this size the comparison is abandoned
// until the next one.
#define LOG_MOST         (128u << 20)
#define AGAIN_MS         10000u
#define REPAIRS_APART_MS 60000u // limits the downloads of a node whose disk keeps corrupting its database
#define SPLIT_MS         10000u // delay before reporting that no majority agrees; a starting node may fix it

// Reports a problem of this node's database, and sets or clears the fault that other nodes act on.
static bool report(struct member *member, enum member_trouble which, const char *text, bool has_fault) {
    unsigned fault = which == TROUBLE_DAMAGE ? ROSTER_DAMAGED : ROSTER_DISPUTED;
    member->faults = has_fault ? member->faults | fault : member->faults & ~fault;
    return member_trouble(member, which, text);
}

static const char mended[] = "this node's database diverged from the majority and is replaced with the "
                             "majority's copy; if this happens again, check the disk and memory of this "
                             "machine";

struct comparer {
    pthread_t thread;
    bool runs;
    atomic_bool done, stop;
    struct store *moment;
    struct roster_roll found;         // owned by the digest thread until `done`
    uint64_t log_before;              // size of the write-ahead log at the start, in bytes
    struct roster_roll roll;          // the digest that is reported
    char journal[STATE_JOURNAL_SIZE]; // log ID of the digest; those of other logs are not comparable
    uint64_t named_ms;                // when a comparison was last requested or begun; 0 if never
    uint64_t again_ms;                // earliest retry after a failure
    uint64_t mended_ms;               // when the diverged database was abandoned
    uint64_t split_ms;                // since when no digest has had a majority; otherwise 0
    uint64_t repair_ms;               // earliest next attempt to replace a corrupted database
    unsigned repair_pause_ms;         // grows with each failed attempt, because writes pause during one
    uint64_t repaired_ms;             // when a corrupted database was last replaced; 0 if never
    bool apart;                       // a snapshot is needed because of divergence
};

static void *digest_moment(void *context) {
    struct comparer *comparer = context;
    struct secret_digest digest;
    struct err err;
    struct roster_roll *found = &comparer->found;
    int rc = store_moment_digest(comparer->moment, &comparer->stop, &digest, &err);
    // The digest does not read the search index or most other indexes, so their pages are checked separately.
    if (rc == 0) rc = store_moment_check(comparer->moment, &comparer->stop, &err);
    if (rc == 0) hex_write(digest.bytes, ROLLS_DIGEST_BYTES, found->digest);
    if (rc != 0 && err.code == ERR_STORAGE)
        (void)snprintf(found->digest, sizeof found->digest, ROLLS_UNREADABLE);
    if (rc != 0) log_warn(L_MSG("cannot compare the database with the other nodes"), L_STR("why", err.text));
    store_close(comparer->moment);
    atomic_store(&comparer->done, true);
    return NULL;
}

// --- digesting ------------------------------------------------------------------------------------------------

static uint64_t log_size(const struct member *member) {
    char path[MEMBER_PATH];
    struct stat stat_of;
    (void)snprintf(path, sizeof path, "%s/" STORE_FILE "-wal", member->data);
    return stat(path, &stat_of) == 0 ? (uint64_t)stat_of.st_size : 0;
}

// Starts hashing a new read snapshot of the database, unless it belongs to another replicated log.
static void begin(struct member *member, struct proposer *proposer, uint64_t now_ms) {
    struct comparer *comparer = member->comparer;
    struct store_journal journal;
    struct err err;
    comparer->moment = proposer_moment(proposer);
    if (!comparer->moment) return;
    comparer->named_ms = now_ms;
    bool ours = store_journal(comparer->moment, &journal, &err) == 0 &&
                strcmp(journal.identity, member->state.journal) == 0;
    comparer->found = (struct roster_roll){.moment = journal.revision, .schema = store_moment_schema()};
    comparer->log_before = log_size(member);
    atomic_store(&comparer->done, false);
    comparer->runs = ours && thread_start(&comparer->thread, "compare", digest_moment, comparer) == 0;
    if (!comparer->runs) store_close(comparer->moment);
}

static void await(struct member *member) {
    struct comparer *comparer = member->comparer;
    uint64_t size = log_size(member);
    if (size > LOG_MOST && size > comparer->log_before) atomic_store(&comparer->stop, true);
    if (!atomic_load(&comparer->done)) return;
    (void)pthread_join(comparer->thread, NULL);
    comparer->runs = false;
    atomic_store(&comparer->stop, false);
    if (strcmp(comparer->journal, member->state.journal) == 0) comparer->roll = comparer->found;
}

// --- judging --------------------------------------------------------------------------------------------------

// Returns this node's index in the list of nodes, after updating its entry with its current database digest.
static size_t find_own(struct member *member) {
    size_t own = 0;
    pthread_mutex_lock(&member->mutex);
    struct roster *roster = &member->view.roster;
    while (own < roster->count && strcmp(roster->members[own].id, member->state.id) != 0) own++;
    if (own < roster->count) roster->members[own].roll = member->comparer->roll;
    pthread_mutex_unlock(&member->mutex);
    return own;
}

// Saves the diverged database, unless it is unreadable, and stops applying changes to it. A snapshot is
// downloaded at the end of this iteration.
static void set_aside(struct member *member, struct proposer *proposer, uint64_t now_ms) {
    struct comparer *comparer = member->comparer;
    struct err err;
    bool unreadable = strcmp(comparer->roll.digest, ROLLS_UNREADABLE) == 0;
    if (report(member, TROUBLE_ROLL, mended, false)) log_error(L_MSG(mended));
    if (now_ms < comparer->again_ms) return;
    comparer->again_ms = now_ms + AGAIN_MS;
    int rc = conflicts_keep(member->home, member->data, member->state.generation, proposer_clock(proposer),
                            unreadable ? SAVED_DAMAGE : SAVED_DIVERGENCE, &err);
    if (rc != 0) log_warn(L_MSG("cannot save a copy of the diverged database"), L_STR("why", err.text));
    if (rc != 0 && !unreadable) return;
    comparer->roll = (struct roster_roll){.schema = comparer->roll.schema};
    comparer->apart = true;
    comparer->mended_ms = now_ms;
    proposer_renounce(proposer, mended);
}

static void tell_split(struct member *member, size_t own) {
    const struct roster *roster = &member->view.roster;
    char text[ROSTER_TROUBLE];
    size_t other = rolls_other(roster, own);
    if (other < roster->count)
        (void)snprintf(text, sizeof text,
                       "the databases of %s and %s differ, and no majority agrees on one: remove the "
                       "node with the wrong data (herald cluster remove), then reset it and join it again",
                       roster->members[own].name, roster->members[other].name);
    else
        (void)snprintf(text, sizeof text,
                       "this node's database is unreadable, and no majority agrees on a "
                       "replacement: check the disk of this machine");
    if (report(member, TROUBLE_ROLL, text, other < roster->count)) log_error(L_MSG(text));
}

static void judge(struct member *member, struct proposer *proposer, uint64_t now_ms) {
    struct comparer *comparer = member->comparer;
    const struct member_view *view = &member->view;
    size_t own = find_own(member);
    if (own == view->roster.count) return;
    enum rolls_stand stand = rolls_judge(&view->roster, view->there, own);
    if (stand != ROLLS_SPLIT) comparer->split_ms = 0;
    switch (stand) {
    case ROLLS_OPEN: return;
    case ROLLS_SPLIT:
        if (comparer->split_ms == 0) comparer->split_ms = now_ms;
        if (now_ms - comparer->split_ms >= SPLIT_MS) tell_split(member, own);
        return;
    case ROLLS_APART: set_aside(member, proposer, now_ms); return;
    case ROLLS_SAME: break;
    }
    // Keep reporting a recent divergence for a while, so that the operator sees it.
    bool lately = comparer->mended_ms > 0 && now_ms - comparer->mended_ms < COMPARE_MS;
    if (report(member, TROUBLE_ROLL, lately ? mended : "", false) && !lately)
        log_info(L_MSG("this node's database matches the other nodes again"));
}

// --- replacing a corrupted database (rule 6) ---------------------------------------------------------------

static const char damaged[] =
    STORE_DAMAGED " on this node, which replaces it as soon as another node has an intact "
                  "copy: check the disk of this machine, and start any stopped node";
static const char damaged_everywhere[] =
    STORE_DAMAGED " on every node: check the disks, and restore the cluster from a backup";
static const char repaired[] =
    "this node's database was damaged and has been replaced with another node's copy: "
    "check the disk of this machine";

// Returns true if another online node is not known to be corrupted or to have diverged.
static bool has_healthy_peer(const struct member *member, size_t own) {
    const struct member_view *view = &member->view;
    const struct roster *roster = &view->roster;
    // If the databases differ and no majority agrees, this node's database may be the only correct one.
    // A damaged node has no digest, so the other nodes' reports of an earlier comparison count too.
    for (size_t i = 0; i < roster->count; i++)
        if (((member->faults | roster->members[i].faults) & ROSTER_DISPUTED) != 0 ||
            (rolls_judge(roster, view->there, i) == ROLLS_SPLIT && rolls_other(roster, i) < roster->count))
            return false;
    for (size_t i = 0; i < roster->count; i++) {
        const struct roster_member *peer = &roster->members[i];
        if (i != own && view->there[i] && peer->ready && (peer->faults & ROSTER_DAMAGED) == 0 &&
            strcmp(peer->roll.digest, ROLLS_UNREADABLE) != 0 &&
            rolls_judge(roster, view->there, i) != ROLLS_APART)
            return true;
    }
    return false;
}

// The node applies nothing during the download, so that the snapshot is not older than its database.
static void replace_damaged(struct member *member, struct proposer *proposer) {
    struct comparer *comparer = member->comparer;
    proposer_renounce(proposer, damaged);
    member_fetch_image(member, proposer);
    proposer_reclaim(proposer);
    uint64_t now_ms = clock_monotonic_ms();
    comparer->repair_pause_ms = clock_backoff(comparer->repair_pause_ms, AGAIN_MS, COMPARE_MS);
    comparer->repair_ms = now_ms + comparer->repair_pause_ms;
    if (proposer_is_damaged(proposer)) return;
    comparer->repair_pause_ms = 0;
    store_close(proposer_moment(proposer)); // A pending read snapshot still has the corrupted pages.
    comparer->roll = (struct roster_roll){.schema = comparer->roll.schema};
    comparer->repaired_ms = now_ms;
    comparer->repair_ms = now_ms + REPAIRS_APART_MS;
}

static bool are_all_others_damaged(const struct member *member) {
    const struct roster *roster = &member->view.roster;
    bool all = member->state.lost_count == 0;
    for (size_t i = 0; i < roster->count; i++)
        all &= strcmp(roster->members[i].id, member->state.id) == 0 ||
               (member->view.there[i] && (roster->members[i].faults & ROSTER_DAMAGED) != 0);
    return all;
}

static void handle_damage(struct member *member, struct proposer *proposer, uint64_t now_ms) {
    struct comparer *comparer = member->comparer;
    if (!proposer_is_damaged(proposer)) {
        bool lately = comparer->repaired_ms > 0 && now_ms < comparer->repaired_ms + COMPARE_MS;
        (void)report(member, TROUBLE_DAMAGE, lately ? repaired : "", false);
        return;
    }
    const char *text = are_all_others_damaged(member) ? damaged_everywhere : damaged;
    if (report(member, TROUBLE_DAMAGE, text, true)) log_error(L_MSG(text));
    if (comparer->runs || now_ms < comparer->repair_ms || proposer_needs_image(proposer)) return;
    size_t own = find_own(member);
    if (own < member->view.roster.count && has_healthy_peer(member, own)) replace_damaged(member, proposer);
}

// --- interface to the rest of the node ---------------------------------------------------------------------

void member_check_roll(struct member *member, struct proposer *proposer, uint64_t now_ms) {
    const struct member_view *view = &member->view;
    if (!member->comparer) member->comparer = calloc(1, sizeof *member->comparer);
    struct comparer *comparer = member->comparer;
    if (!comparer) return; // out of memory; retry later
    if (comparer->runs)
        await(member);
    else
        begin(member, proposer, now_ms);
    if (strcmp(comparer->journal, member->state.journal) != 0) {
        memcpy(comparer->journal, member->state.journal, sizeof comparer->journal);
        comparer->roll = (struct roster_roll){.schema = store_moment_schema()};
    }
    comparer->apart = comparer->apart && proposer_needs_image(proposer);
    if (!proposer_needs_image(proposer)) judge(member, proposer, now_ms);
    handle_damage(member, proposer, now_ms);
    if (strcmp(view->roster.coordinator, member->state.id) != 0 ||
        !rolls_due(&view->roster, view->there,
                   comparer->named_ms > 0 ? now_ms - comparer->named_ms : COMPARE_MS))
        return;
    comparer->named_ms = now_ms;
    proposer_compare(proposer);
}

struct roster_roll member_roll(const struct member *member) {
    return member->comparer ? member->comparer->roll : (struct roster_roll){0};
}

bool member_has_diverged(const struct member *member) {
    return member->comparer && member->comparer->apart;
}

bool member_may_take_from(const struct member *member, struct proposer *proposer, const char *address,
                          struct image_minimum *minimum) {
    const struct member_view *view = &member->view;
    const struct roster_member *giver = roster_at(&view->roster, address, NULL);
    bool apart = member_has_diverged(member);
    minimum->clock = proposer ? proposer_clock(proposer) : 0;
    // The revisions of different logs are not comparable.
    minimum->revision = proposer && !member->moves ? proposer_revision(proposer, NULL) : 0;
    // A node that has fallen behind gains nothing from the snapshot that it has just installed.
    if (minimum->revision > 0 && !apart && !proposer_is_damaged(proposer)) minimum->revision++;
    if (!giver) return !apart;
    enum rolls_stand stand = rolls_judge(&view->roster, view->there, (size_t)(giver - view->roster.members));
    if (!apart) return stand != ROLLS_APART;
    minimum->clock = giver->clock; // the diverged local revision is meaningless
    return stand == ROLLS_SAME && giver->applied >= proposer_revision(proposer, NULL);
}

void member_end_roll(struct member *member) {
    struct comparer *comparer = member->comparer;
    if (!comparer) return;
    atomic_store(&comparer->stop, true);
    if (comparer->runs) (void)pthread_join(comparer->thread, NULL);
    free(comparer);
    member->comparer = NULL;
}
