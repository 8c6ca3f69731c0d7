// Problem reports. See member_problems.h.
#include "cluster/members/member_private.h"

#include "base/clock.h"

#include <stdio.h>
#include <string.h>

#define REJOIN_MS 30000u // A working node rejoins a quorum sooner, and a blocked port is found sooner.

// Appends `part` only if all of it fits.
static void join(char text[ROSTER_TROUBLE], struct str part) {
    size_t len = strlen(text);
    if (part.len == 0 || len + part.len + sizeof "; " > ROSTER_TROUBLE) return;
    (void)snprintf(text + len, ROSTER_TROUBLE - len, "%s%.*s", len > 0 ? "; " : "", (int)part.len, part.ptr);
}

// A report about etcd can quote an error with a path, which unauthenticated clients must not see. Returns the part of
// the report that other nodes and clients may show.
static struct str shared_part(const struct member *member, enum member_trouble which) {
    const char *report = member->troubles[which], *end = strchr(report, '/');
    if (which != TROUBLE_ETCD || end == NULL) return str_of(report);
    while (end > report && strncmp(end, ": ", 2) != 0) end--;
    return end > report ? (struct str){report, (size_t)(end - report)}
                        : STR("this node's etcd is not running");
}

void member_own_trouble(const struct member *member, char text[]) {
    text[0] = '\0';
    for (enum member_trouble i = 0; i < TROUBLE_COUNT; i++) {
        join(text, shared_part(member, i));
        // Later problems may not fit, and only lost or damaged data is more serious.
        if (i == TROUBLE_DAMAGE) join(text, str_of(fitness_sentence(member->fitness.reported)));
    }
}

// --- the list of problems ---------------------------------------------------------------------------------

struct entry {
    char cause[ROSTER_TROUBLE], remedy[ROSTER_TROUBLE], sentence[ROSTER_TROUBLE];
};

// The remedy of a report follows its first colon, or else its semicolon.
static void add_report(struct entry *entry, const char *report) {
    const char *gap = strstr(report, ": ");
    if (gap == NULL) gap = strstr(report, "; ");
    join(entry->cause, gap != NULL ? (struct str){report, (size_t)(gap - report)} : str_of(report));
    join(entry->remedy, str_of(gap != NULL ? gap + 2 : NULL));
    join(entry->sentence, str_of(report));
}

// This report has no remedy.
static void add_etcd_report(struct entry *entry, const struct member *member) {
    join(entry->cause, str_of(member->troubles[TROUBLE_ETCD]));
    join(entry->remedy,
         STR("look for \"etcd\" in this node's log, and check its disk, ports and etcd version"));
    join(entry->sentence, shared_part(member, TROUBLE_ETCD));
}

static void list_entry(enum listed_id id, const struct entry *entry) {
    if (entry->cause[0] != '\0')
        problem_list_set_public(id, entry->cause, entry->remedy, entry->sentence);
    else
        problem_list_clear(id);
}

static enum listed_id listed_as(enum member_trouble which) {
    return which == TROUBLE_DAMAGE  ? LISTED_DAMAGE
           : which == TROUBLE_DISK  ? LISTED_SLOW_DISK
           : which == TROUBLE_CLOCK ? LISTED_CLOCK_SKEW
                                    : LISTED_CLUSTER;
}

bool member_trouble(struct member *member, enum member_trouble which, const char *text) {
    char *now = member->troubles[which];
    if (strcmp(now, text) == 0) return false;
    (void)str_copy(str_of(text), now, sizeof member->troubles[which]);
    // The cluster status must not lag behind the list.
    pthread_mutex_lock(&member->mutex);
    for (size_t i = 0; i < member->view.roster.count; i++) {
        struct roster_member *node = &member->view.roster.members[i];
        if (strcmp(node->id, member->state.id) == 0) member_own_trouble(member, node->trouble);
    }
    pthread_mutex_unlock(&member->mutex);
    struct entry entry = {0};
    for (enum member_trouble i = 0; i < TROUBLE_COUNT; i++) {
        if (listed_as(i) != listed_as(which) || member->troubles[i][0] == '\0') continue;
        if (i == TROUBLE_ETCD)
            add_etcd_report(&entry, member);
        else
            add_report(&entry, member->troubles[i]);
    }
    list_entry(listed_as(which), &entry);
    return true;
}

void member_check_quorum(struct member *member) {
    struct entry entry = {0};
    add_report(&entry, member->view.trouble);
    list_entry(LISTED_QUORUM, &entry);
}

void member_note_mail(struct member *member, struct roster_mail mail) {
    if (member == NULL) return;
    pthread_mutex_lock(&member->mutex);
    member->mail = mail;
    pthread_mutex_unlock(&member->mutex);
}

void member_report_problems(struct member *member, struct roster_member *report) {
    struct listed_problem problems[LISTED_COUNT];
    size_t count = problem_list_read(problems);
    member_own_trouble(member, report->trouble);
    memset(report->problems, 0, sizeof report->problems);
    for (size_t i = 0; i < count; i++)
        if ((LISTED_BIT(problems[i].id) & LISTED_NOTICES) == 0)
            report->problems[problems[i].id] = problems[i].since_ms;
    pthread_mutex_lock(&member->mutex);
    report->mail = member->mail;
    pthread_mutex_unlock(&member->mutex);
}

bool member_peer_has_problem(struct member *member, enum listed_id id) {
    if (member == NULL) return false;
    const struct member_view *view = &member->view;
    bool found = false;
    pthread_mutex_lock(&member->mutex);
    for (size_t i = 0; i < view->roster.count; i++)
        found |= view->there[i] && view->roster.members[i].problems[id] != 0 &&
                 strcmp(view->roster.members[i].id, view->self) != 0;
    pthread_mutex_unlock(&member->mutex);
    return found;
}

// --- the checks -------------------------------------------------------------------------------------------

void member_note_unlinked(struct member *member, const char *names) {
    pthread_mutex_lock(&member->mutex);
    (void)str_copy(str_of(names), member->asked.unlinked, sizeof member->asked.unlinked);
    pthread_mutex_unlock(&member->mutex);
}

void member_check_links(struct member *member) {
    char text[ROSTER_TROUBLE] = "";
    pthread_mutex_lock(&member->mutex);
    if (member->asked.unlinked[0])
        (void)snprintf(
            text, sizeof text,
            "this node has no link to %s, so it exchanges no public or live-only messages with them: "
            "check that the nodes reach each other's cluster port, and look for \"link\" in their logs",
            member->asked.unlinked);
    pthread_mutex_unlock(&member->mutex);
    (void)member_trouble(member, TROUBLE_LINKS, text);
}

void member_advance_clocks(struct member *member, struct roster *roster) {
    uint64_t now_ms = clock_monotonic_ms();
    for (size_t i = 0; i < roster->count; i++) {
        struct roster_member *node = &roster->members[i];
        const struct roster_member *before = roster_find(&member->view.roster, node->id);
        if (before != NULL && before->report == node->report && node->wall_ms != 0)
            node->wall_ms = before->wall_ms + (now_ms - member->last.clocks_ms);
    }
    member->last.clocks_ms = now_ms;
}

const struct roster_member *member_latest_clock(const struct member *member) {
    const struct member_view *view = &member->view;
    const struct roster_member *latest = NULL;
    for (size_t i = 0; i < view->roster.count; i++) {
        const struct roster_member *other = &view->roster.members[i];
        if (!view->there[i] || strcmp(other->id, member->state.id) == 0) continue;
        if (latest == NULL || other->wall_ms > latest->wall_ms) latest = other;
    }
    return latest;
}

void member_check_lag(struct member *member, struct proposer *proposer, uint64_t now_ms) {
    const struct member_view *view = &member->view;
    uint64_t latest = 0, applied = proposer_revision(proposer, NULL);
    for (size_t i = 0; view->reached && i < view->roster.count; i++)
        if (view->roster.members[i].applied > latest) latest = view->roster.members[i].applied;
    if (member->moves || (!view->reached && view->looked && view->better[0] != '\0')) latest = UINT64_MAX;
    own_lag_note(&member->lag.own, applied, latest, now_ms);
    atomic_store(&member->behind_ms, member->lag.own.behind_ms);
}

void member_note_url(struct member *member, const char *url) {
    if (member == NULL) return;
    pthread_mutex_lock(&member->mutex);
    (void)str_copy(str_of(url), member->url, sizeof member->url);
    pthread_mutex_unlock(&member->mutex);
}

// Lists the unreachable voting nodes, such as " (s2, s3)". The text is empty if their names do not all fit.
static void name_silent(const struct member_view *view, char *text, size_t size) {
    size_t len = 0;
    for (size_t i = 0; i < view->roster.count && len < size; i++) {
        if (view->answers[i] || !roster_votes(&view->roster.members[i])) continue;
        len += (size_t)snprintf(text + len, size - len, "%s%s", len > 0 ? ", " : " (",
                                view->roster.members[i].name);
    }
    if (len + 1 < size)
        memcpy(text + len, ")", 2);
    else
        text[0] = '\0';
}

struct str member_lost_cause(const struct member *member) {
    static const enum member_trouble causes[] = {TROUBLE_LOST, TROUBLE_PORTS, TROUBLE_ETCD, TROUBLE_DISK};
    for (size_t i = 0; i < sizeof causes / sizeof *causes; i++)
        if (member->troubles[causes[i]][0] != '\0') return shared_part(member, causes[i]);
    return STR("");
}

static const char *remedy_outside(const struct member_view *view, uint64_t outside_ms) {
    if (view->cause[0] != '\0')
        return "solve this node's problem with etcd, a port or its disk, which herald status lists";
    if (outside_ms < REJOIN_MS) return "if this persists, herald status gives the cause within a minute";
    return "restart this node; if that fails and no other node names a cause, as after a restore of several "
           "machines, stop this node, run herald cluster reset, join it again, and remove its old name";
}

void member_tell_lost(struct member *member, bool is_outside, const char *place, uint64_t now_ms) {
    struct member_view *view = &member->view;
    uint64_t *outside_ms = &member->reach.outside_ms;
    if (!is_outside || *outside_ms == 0) *outside_ms = is_outside ? now_ms : 0;
    if (is_outside) {
        (void)snprintf(view->trouble, sizeof view->trouble,
                       "the other nodes have quorum without this node, so it refuses writes: %s",
                       remedy_outside(view, now_ms - *outside_ms));
        return;
    }
    char names[ROSTER_TROUBLE / 4];
    unsigned voters = 0, silent = 0;
    for (size_t i = 0; i < view->roster.count; i++) {
        bool votes = roster_votes(&view->roster.members[i]);
        voters += votes;
        silent += votes && !view->answers[i];
    }
    name_silent(view, names, sizeof names);
    if (silent * 2 < voters || silent == 0) // enough voters answer, so quorum may return soon
        (void)snprintf(view->trouble, sizeof view->trouble,
                       "the cluster has no quorum at the moment, so writes are refused; if this persists, "
                       "start any stopped voter and check the logs of the nodes, and only if most voters "
                       "have lost their etcd data or are lost, run herald cluster recover on %s",
                       place);
    else
        (void)snprintf(view->trouble, sizeof view->trouble,
                       "%u of %u voters are unreachable%s, so writes are refused: start %s, or, after a "
                       "permanent loss, run herald cluster recover on %s",
                       silent, voters, names, silent == 1 ? "it" : "one of them", place);
}
