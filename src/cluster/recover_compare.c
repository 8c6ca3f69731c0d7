// Comparing the members' rolls. See recover_compare.h, whose rules have the same numbers.
#include "cluster/recover_compare.h"

#include "cluster/conflicts.h"
#include "cluster/member_private.h"
#include "store/image.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

static bool is_readable(const struct roster_roll *roll) {
    return roll->digest[0] && strcmp(roll->digest, ROLLS_UNREADABLE) != 0;
}

static bool are_compared(const struct roster_roll *one, const struct roster_roll *other) { // rule 1
    return one->moment == other->moment && one->schema == other->schema;
}

static bool has_majority(const struct roster *roster, const struct roster_roll *roll) { // rule 2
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
        if (are_compared(own, other) && has_majority(roster, other)) return ROLLS_APART; // rule 3
        awaited |= there[i] && other->schema == own->schema && other->moment != own->moment;
    }
    if (awaited) return ROLLS_OPEN; // rule 4
    return rolls_other(roster, member) < roster->count || !is_readable(own) ? ROLLS_SPLIT : ROLLS_OPEN;
}

bool rolls_due(const struct roster *roster, const bool *there, uint64_t since_ms) { // rule 5
    bool wanted = since_ms >= COMPARE_MS;
    for (size_t i = 0; i < roster->count; i++) {
        const struct roster_member *member = &roster->members[i];
        wanted |= there[i] && member->ready && member->roll.schema > 0 && member->roll.moment == 0;
    }
    return wanted && since_ms >= COMPARE_SOON_MS;
}

// --- what a member does ---------------------------------------------------------------------------------------
//
//   a moment is there ──► a thread digests it ──► reported ──► judged ──┬─ as most others: well
//                                                                       ├─ most others have another: it is set aside, and
//                                                                       │  theirs takes its place (member_image.c)
//                                                                       └─ nobody can tell: all say so

// While a moment is kept SQLite's write-ahead log only grows. Beyond this it is let go, and the next one is compared.
#define LOG_MOST (128u << 20)
#define AGAIN_MS 10000u
#define SPLIT_MS 10000u // until it is said that nobody can tell: who has just started may yet

static const char mended[] = "this node's database diverged from the majority and is replaced with the "
                             "majority's copy; if this happens again, check the disk and memory of this "
                             "machine";

struct comparer {
    pthread_t thread;
    bool runs;
    atomic_bool done, stop;
    struct store *moment;
    struct roster_roll found;         // the thread's, until it is done
    uint64_t log_before;              // bytes
    struct roster_roll roll;          // reported
    char journal[STATE_JOURNAL_SIZE]; // that it is of: moments of another one do not compare
    uint64_t named_ms;                // 0: never
    uint64_t again_ms;                // not before: it failed
    uint64_t mended_ms;               // when it was given up
    uint64_t split_ms;                // since then no majority has the same; 0: that is not so
    bool apart;                       // an image is wanted because of it
};

static void *digest_moment(void *context) {
    struct comparer *comparer = context;
    struct secret_digest digest;
    struct err err;
    struct roster_roll *found = &comparer->found;
    int rc = store_moment_digest(comparer->moment, &comparer->stop, &digest, &err);
    // The digest does not read the search index or most other indexes, so their pages are checked separately.
    if (rc == 0) rc = store_check_pages(comparer->moment, &comparer->stop, &err);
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
    char path[4200];
    struct stat stat_of;
    (void)snprintf(path, sizeof path, "%s/" STORE_FILE "-wal", member->data);
    return stat(path, &stat_of) == 0 ? (uint64_t)stat_of.st_size : 0;
}

// Of another generation it tells nothing.
static void begin(struct member *member, struct proposer *proposer) {
    struct comparer *comparer = member->comparer;
    struct store_journal journal;
    struct err err;
    comparer->moment = proposer_moment(proposer);
    if (!comparer->moment) return;
    bool ours = store_journal(comparer->moment, &journal, &err) == 0 &&
                strcmp(journal.identity, member->state.journal) == 0;
    comparer->found = (struct roster_roll){.moment = journal.revision, .schema = store_moment_schema()};
    comparer->log_before = log_size(member);
    atomic_store(&comparer->done, false);
    comparer->runs = ours && pthread_create(&comparer->thread, NULL, digest_moment, comparer) == 0;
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

// As it is by now, and not as it was reported last.
static size_t find_own(struct member *member) {
    size_t own = 0;
    pthread_mutex_lock(&member->mutex);
    struct roster *roster = &member->view.roster;
    while (own < roster->count && strcmp(roster->members[own].id, member->state.id) != 0) own++;
    if (own < roster->count) roster->members[own].roll = member->comparer->roll;
    pthread_mutex_unlock(&member->mutex);
    return own;
}

// The roll is kept, unless it cannot be read, and is not followed any more: the end of this turn takes another one.
static void set_aside(struct member *member, struct proposer *proposer, uint64_t now_ms) {
    struct comparer *comparer = member->comparer;
    struct err err;
    bool unreadable = strcmp(comparer->roll.digest, ROLLS_UNREADABLE) == 0;
    if (member_trouble(member, TROUBLE_ROLL, mended)) log_error(L_MSG(mended));
    if (now_ms < comparer->again_ms) return;
    comparer->again_ms = now_ms + AGAIN_MS;
    int rc = conflicts_keep(member->home, member->data, member->state.generation, proposer_clock(proposer),
                            false, &err);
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
                       "node with the wrong data (herald cluster remove), then join it again",
                       roster->members[own].name, roster->members[other].name);
    else
        (void)snprintf(text, sizeof text,
                       "this node's database is unreadable, and no majority agrees on a "
                       "replacement: check the disk of this machine and restore a backup");
    if (member_trouble(member, TROUBLE_ROLL, text)) log_error(L_MSG(text));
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
    // Who looks after the cluster shall see that it was wrong.
    bool lately = comparer->mended_ms > 0 && now_ms - comparer->mended_ms < COMPARE_MS;
    if (member_trouble(member, TROUBLE_ROLL, lately ? mended : "") && !lately)
        log_info(L_MSG("this node's database matches the other nodes again"));
}

// --- for the rest of the member -------------------------------------------------------------------------------

void member_check_roll(struct member *member, struct proposer *proposer, uint64_t now_ms) {
    const struct member_view *view = &member->view;
    if (!member->comparer) member->comparer = calloc(1, sizeof *member->comparer);
    struct comparer *comparer = member->comparer;
    if (!comparer) return; // memory is out: later
    if (comparer->runs)
        await(member);
    else
        begin(member, proposer);
    if (strcmp(comparer->journal, member->state.journal) != 0) {
        memcpy(comparer->journal, member->state.journal, sizeof comparer->journal);
        comparer->roll = (struct roster_roll){.schema = store_moment_schema()};
    }
    comparer->apart = comparer->apart && proposer_needs_image(proposer);
    if (!proposer_needs_image(proposer)) judge(member, proposer, now_ms);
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

bool member_may_take_from(const struct member *member, struct proposer *proposer, const char *address,
                          uint64_t *clock) {
    const struct member_view *view = &member->view;
    const struct roster_member *giver = roster_at(&view->roster, address, NULL);
    bool apart = member->comparer && member->comparer->apart;
    *clock = proposer ? proposer_clock(proposer) : 0;
    if (!giver) return !apart;
    enum rolls_stand stand = rolls_judge(&view->roster, view->there, (size_t)(giver - view->roster.members));
    if (!apart) return stand != ROLLS_APART;
    *clock = giver->clock; // ours tells nothing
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
