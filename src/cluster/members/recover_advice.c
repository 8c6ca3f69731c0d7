// Finds out what each node has on its disk while there is no quorum, and tells the operator where to recover.
// The comparison is rule 3 of recover_decide.h.
#include "cluster/members/member_private.h"

#include "etcd/wal.h"
#include "store/damage.h"
#include "wire/value.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

// --- holdings ---------------------------------------------------------------------------------------------

// A recovery could not use an unreadable part of the log either, so that part does not count. Returns false if a damaged
// database hides where the log continues it. The log may then have anything.
static bool measure(struct member *member, struct log_end *end) {
    struct member_path etcd = member_path(member, "etcd");
    struct err err = {0};
    *end = (struct log_end){0};
    struct store *store = store_open_reader(member->data, &err);
    if (!store || order_remains_measure(order_read_wal, etcd.text, store, member->state.journal,
                                        &member->reach.witness, end, &err) != 0)
        log_warn(L_MSG("cannot read all changes that this node has"), L_STR("why", err.text));
    store_close(store);
    return !store_reports_damage(&err) || !member_has_etcd_log(member);
}

void member_read_holdings(struct member *member, struct proposer *proposer) {
    struct holdings now = member->holdings;
    uint64_t stamp = wal_stamp(member_path(member, "etcd").text) + proposer_revision(proposer, NULL) +
                     member->reach.witness.mark;
    bool is_first = now.state != HOLDINGS_READ;
    if (is_first || stamp != member->reach.stamp)
        now.state = measure(member, &now.end) ? HOLDINGS_READ : HOLDINGS_UNREAD;
    member->reach.stamp = stamp;
    // An etcd with damaged data is tried again now and then, which proves nothing until it keeps running.
    now.has_log = member_has_etcd_log(member) && member->local.mode != LOCAL_OUSTED &&
                  (is_first || now.has_log || member->view.etcd_runs);
    now.votes = member->state.votes;
    (void)str_copy(str_of(member->state.name), now.name, sizeof now.name);
    pthread_mutex_lock(&member->mutex);
    member->holdings = now;
    pthread_mutex_unlock(&member->mutex);
}

int holdings_write(const struct holdings *holdings, struct buf *out) {
    const struct log_end *end = &holdings->end;
    return buf_printf(out,
                      ",\"holdings\":{\"read\":%d,\"applied\":%" PRIu64 ",\"batches\":%" PRIu64
                      ",\"term\":%" PRIu64 ",\"mark\":%" PRIu64 ",\"has_log\":%d,\"votes\":%d,\"name\":",
                      holdings->state == HOLDINGS_READ, end->applied, end->batches, end->term, end->mark,
                      holdings->has_log, holdings->votes) ||
                   value_write_text(out, str_of(holdings->name)) || buf_append_text(out, "}")
               ? -1
               : 0;
}

void holdings_read(const struct value *object, struct holdings *holdings) {
    struct log_end *end = &holdings->end;
    bool is_read = str_equal_text(value_member_text(object, "read"), "1") &&
                   text_parse_u64(value_member_text(object, "applied"), &end->applied) &&
                   text_parse_u64(value_member_text(object, "batches"), &end->batches) &&
                   text_parse_u64(value_member_text(object, "term"), &end->term) &&
                   text_parse_u64(value_member_text(object, "mark"), &end->mark);
    holdings->state = is_read ? HOLDINGS_READ : HOLDINGS_UNREAD;
    holdings->has_log = str_equal_text(value_member_text(object, "has_log"), "1");
    holdings->votes = str_equal_text(value_member_text(object, "votes"), "1");
    (void)str_copy(value_member_text(object, "name"), holdings->name, sizeof holdings->name);
}

// --- advice -----------------------------------------------------------------------------------------------

struct label {
    char text[ROSTER_NAME + ROSTER_ADDRESS + 4];
};

static struct label label_of(const struct standing *node) {
    struct label label;
    if (node->holdings.name[0])
        (void)snprintf(label.text, sizeof label.text, "%s (%s)", node->holdings.name, node->address);
    else
        (void)snprintf(label.text, sizeof label.text, "%s", node->address);
    return label;
}

static struct err refusal_of(const struct outlook *outlook) {
    const struct standing *better = outlook->better, *unknown = outlook->unknown;
    struct err err = {0};
    if (better && better->reached)
        (void)err_set(&err, ERR_INVALID, "%s has quorum: this server is partitioned from the other nodes",
                      label_of(better).text);
    else if (unknown)
        (void)err_set(&err, ERR_BUSY,
                      "%s has not read its log yet: try again in a few seconds, or stop that server if it "
                      "hangs or its database is damaged",
                      label_of(unknown).text);
    else if (better)
        (void)err_set(&err, ERR_INVALID,
                      "%s has more changes: recover the cluster there, or stop that server if that fails",
                      label_of(better).text);
    return err;
}

static bool has_lost_log(const struct holdings *holdings) {
    return holdings->votes && !holdings->has_log;
}

// A node whose disk has lost a log is a poor choice, even if its database happens to be complete.
static struct label choose_place(const struct member *member, const struct standing *others, size_t count,
                                 const struct outlook *outlook) {
    if (outlook->unknown) return (struct label){"the node that has the most changes"};
    if (outlook->better) return label_of(outlook->better);
    for (size_t i = 0; has_lost_log(&member->holdings) && i < count; i++)
        if (strcmp(others[i].journal, member->state.journal) == 0 && others[i].holdings.has_log &&
            others[i].holdings.end.batches == member->holdings.end.batches &&
            others[i].holdings.end.term >= member->holdings.end.term)
            return label_of(&others[i]);
    return (struct label){"this machine"};
}

struct census {
    unsigned responding, working;     // voters; a working one also has its log
    char damaged[ROSTER_TROUBLE / 4]; // the names of the responding voters without a log
};

static void count_voter(struct census *census, const struct holdings *holdings, const char *address) {
    size_t len = strlen(census->damaged);
    census->responding += holdings->votes;
    census->working += holdings->votes && holdings->has_log;
    if (has_lost_log(holdings))
        (void)snprintf(census->damaged + len, sizeof census->damaged - len, "%s%s", len > 0 ? " and " : "",
                       holdings->name[0] ? holdings->name : address);
}

// Replaces the description of the lost quorum if voters without a log are among its causes. It uses the saved state,
// because a node that has restarted without quorum has no roster. The caller holds the mutex.
static void tell_lost_logs(struct member *member, const struct standing *others, size_t count,
                           const char *place) {
    struct census census = {0};
    unsigned voters = member->state.votes;
    for (size_t i = 0; i < member->state.count; i++) voters += member->state.others[i].votes;
    count_voter(&census, &member->holdings, member->state.address);
    for (size_t i = 0; i < count; i++)
        if (strcmp(others[i].journal, member->state.journal) == 0)
            count_voter(&census, &others[i].holdings, others[i].address);
    if (!census.damaged[0] || census.working * 2 > voters) return;
    (void)snprintf(
        member->view.trouble, sizeof member->view.trouble,
        "the etcd log of %s is missing or damaged, so the cluster has no quorum and refuses writes: "
        "%srun herald cluster recover on %s",
        census.damaged,
        census.responding < voters ? "start any stopped voter, and if quorum does not return, " : "", place);
}

// Returns the address of a node that has applied changes which this node's database lacks, or an empty text. The
// unapplied end of a log decides where to recover, but makes no database stale. The caller holds the mutex.
static const char *find_newer(const struct member *member, const struct standing *others, size_t count) {
    for (size_t i = 0; i < count; i++) {
        const struct standing *other = &others[i];
        bool is_newer = other->holdings.end.applied > member->holdings.end.applied;
        if (other->reached || (is_newer && strcmp(other->journal, member->state.journal) == 0))
            return other->address;
    }
    return "";
}

void member_advise(struct member *member, const struct standing *others, size_t count,
                   const struct outlook *outlook, uint64_t now_ms) {
    const struct standing *better = outlook->better;
    struct label place = choose_place(member, others, count, outlook);
    struct member_view *view = &member->view;
    bool is_outside = false;
    for (size_t k = 0; k < count; k++)
        is_outside |= others[k].reached && strcmp(others[k].journal, member->state.journal) == 0;
    pthread_mutex_lock(&member->mutex);
    for (size_t i = 0; i < view->roster.count; i++) {
        const struct roster_member *one = &view->roster.members[i];
        view->answers[i] = strcmp(one->id, member->state.id) == 0;
        for (size_t k = 0; k < count; k++) view->answers[i] |= strcmp(one->address, others[k].address) == 0;
    }
    member_tell_lost(member, is_outside, place.text, now_ms);
    if (!is_outside && !outlook->unknown) tell_lost_logs(member, others, count, place.text);
    if (outlook->move == MOVE_STAY) {
        view->looked = true;
        view->better_reached = better && better->reached;
        (void)str_copy(str_of(find_newer(member, others, count)), view->better, sizeof view->better);
        member->refusal = refusal_of(outlook);
    }
    pthread_mutex_unlock(&member->mutex);
}
