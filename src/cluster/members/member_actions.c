// Membership changes. See member_actions.h.
#include "cluster/members/member_actions.h"

#include "base/secret.h"
#include "etcd/journal.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define WRITES_AT_ONCE 12

// The writes of one transaction, with storage for their keys and values.
struct writing {
    struct etcd_write writes[WRITES_AT_ONCE];
    char keys[WRITES_AT_ONCE][96];
    struct buf values[WRITES_AT_ONCE];
    size_t count;
    int status;
};

static struct buf *put(struct writing *writing, const char *prefix, const char *name) {
    size_t at = writing->count++;
    (void)snprintf(writing->keys[at], sizeof writing->keys[at], "%s%s", prefix, name);
    writing->writes[at] = (struct etcd_write){.key = writing->keys[at]};
    return &writing->values[at];
}

static void put_slots(struct writing *writing, const char *member, bool deletes) {
    for (unsigned slot = 0; slot < JOURNAL_SLOTS; slot++) {
        char name[JOURNAL_MEMBER_SIZE + 8];
        (void)snprintf(name, sizeof name, "%s/%u", member, slot);
        // Version 1 of a log key holds no data, so removing a node may delete it.
        (void)put(writing, "log/", name);
        writing->writes[writing->count - 1].deletes = deletes;
    }
}

static void drop(struct writing *writing, const char *prefix, const char *name) {
    (void)put(writing, prefix, name);
    writing->writes[writing->count - 1].deletes = true;
}

static int commit(struct etcd *etcd, struct writing *writing, const struct etcd_guard *guards, size_t count,
                  struct err *err) {
    bool done;
    for (size_t i = 0; i < writing->count; i++) writing->writes[i].value = buf_str(&writing->values[i]);
    int rc = writing->status == 0
                 ? etcd_commit(etcd, guards, count, writing->writes, writing->count, &done, err)
                 : err_set(err, ERR_MEMORY, "out of memory");
    for (size_t i = 0; i < writing->count; i++) buf_free(&writing->values[i]);
    return rc; // if the transaction's condition failed, another node made the change first
}

static void put_record(struct writing *writing, const struct roster_member *member) {
    writing->status |= roster_write_record(member, put(writing, "member/", member->id));
}

int found_journal(struct etcd *etcd, const char *identity, const struct roster_member *self,
                  struct err *err) {
    struct writing writing = {0};
    struct etcd_guard guard = {.key = "herald/id"}; // the key must not exist
    writing.status |= buf_append_text(put(&writing, "herald/", "id"), identity);
    put_record(&writing, self);
    put_slots(&writing, self->id, false);
    return commit(etcd, &writing, &guard, 1, err);
}

// --- one function for each kind of change ------------------------------------------------------------------

#define GUARD_OURS {"coordinator", roster->coordinator_since}

static void make_id(char id[STORE_MEMBER_SIZE]) {
    (void)snprintf(id, STORE_MEMBER_SIZE, "%016" PRIx64, secret_random_u64());
}

// Deletes all etcd keys of a node that is being removed from the cluster.
static void drop_member(struct writing *writing, const char *id) {
    drop(writing, "member/", id);
    drop(writing, "at/", id);
    put_slots(writing, id, true);
}

// Returns true if a node that rejoins after a recovery can keep its former name and rank (node number),
// because no other node has taken either.
static bool keeps_name(const struct roster *roster, const struct roster_join *join) {
    bool keeps = join->name[0] && join->rank > 0;
    for (size_t i = 0; i < roster->count; i++)
        keeps &= roster->members[i].rank != join->rank && strcmp(roster->members[i].name, join->name) != 0;
    return keeps;
}

static int admit(struct etcd *etcd, const struct roster *roster, const struct roster_join *asked,
                 struct err *err) {
    struct writing writing = {0};
    struct roster_join join = *asked;
    struct roster_member member = {.rank = roster_free_rank(roster)};
    char key[ROSTER_PRINT + 8];
    // A node that rejoins after a recovery, and so has no token, replaces the node record with the same
    // address. That record's node is offline, or the join request would have been refused.
    const struct roster_member *before = join.token[0] ? NULL : roster_at(roster, join.address, NULL);
    bool keeps = !before && keeps_name(roster, &join);
    if (before || keeps) member.rank = before ? before->rank : join.rank;
    make_id(member.id);
    (void)snprintf(member.name, sizeof member.name, "s%u", member.rank);
    if (before || keeps) memcpy(member.name, before ? before->name : join.name, sizeof member.name);
    if (before && before->etcd != 0 && etcd_member_remove(etcd, before->etcd, err) != 0) return -1;
    memcpy(member.address, join.address, sizeof member.address);
    memcpy(join.member, member.id, sizeof join.member);
    (void)snprintf(key, sizeof key, "join/%s", join.key);
    struct etcd_guard guards[] = {GUARD_OURS, {key, join.revision}};
    put_record(&writing, &member);
    put_slots(&writing, member.id, false);
    if (before) drop_member(&writing, before->id);
    writing.status |= roster_write_join(&join, put(&writing, "join/", join.key));
    return commit(etcd, &writing, guards, 2, err);
}

static int change_role(struct etcd *etcd, const struct roster *roster, const struct roster_member *member,
                       enum roster_role role, uint64_t id, struct err *err) {
    struct writing writing = {0};
    struct roster_member changed = *member;
    char key[STORE_MEMBER_SIZE + 8];
    (void)snprintf(key, sizeof key, "member/%s", member->id);
    struct etcd_guard guards[] = {GUARD_OURS, {key, member->record}};
    changed.role = role;
    changed.etcd = id;
    put_record(&writing, &changed);
    return commit(etcd, &writing, guards, 2, err);
}

static int dismiss(struct etcd *etcd, const struct roster *roster, const struct roster_member *member,
                   struct err *err) {
    struct writing writing = {0};
    struct etcd_guard guard = GUARD_OURS;
    if (member->etcd != 0 && etcd_member_remove(etcd, member->etcd, err) != 0) return -1;
    drop_member(&writing, member->id);
    return commit(etcd, &writing, &guard, 1, err);
}

// An earlier attempt can have added a learner to etcd without recording it in the roster. Sets *id if the learner is
// at `url`, and otherwise removes it, because etcd allows only one learner. Call it only if the roster has none.
static int settle_earlier_add(struct etcd *etcd, const char *url, uint64_t *id, struct err *err) {
    struct etcd_member members[ROSTER_MEMBERS];
    size_t count;
    if (etcd_members(etcd, members, ROSTER_MEMBERS, &count, err) != 0) return -1;
    for (size_t i = 0; i < count; i++) {
        bool never_started = members[i].learner && members[i].name[0] == '\0';
        if (strcmp(members[i].peer, url) == 0)
            *id = members[i].id;
        else if (never_started && etcd_member_remove(etcd, members[i].id, err) != 0)
            return -1;
    }
    return 0;
}

// Turns a standby (a node without its own etcd) into a learner (a non-voting etcd member). The new etcd must
// be registered with the other etcd members before it may start.
static int add(struct etcd *etcd, const struct roster *roster, const struct roster_member *member,
               struct err *err) {
    char url[ETCD_URL_MAX + 1];
    uint64_t id = 0;
    if (roster_etcd_url(member, 1, url) != 0)
        return err_set(err, ERR_INVALID, "node %s has no valid address", member->name);
    if (settle_earlier_add(etcd, url, &id, err) != 0 ||
        (id == 0 && etcd_member_add(etcd, url, &id, err) != 0))
        return -1;
    return change_role(etcd, roster, member, ROSTER_LEARNER, id, err);
}

static int promote(struct etcd *etcd, const struct roster *roster, const struct roster_member *member,
                   struct err *err) {
    // ERR_BUSY means that the new, still non-voting etcd member has not caught up yet.
    if (etcd_member_promote(etcd, member->etcd, err) != 0) return err->code == ERR_BUSY ? 0 : -1;
    return change_role(etcd, roster, member, ROSTER_VOTER, member->etcd, err);
}

static int demote(struct etcd *etcd, const struct roster *roster, const struct roster_member *member,
                  struct err *err) {
    if (member->etcd != 0 && etcd_member_remove(etcd, member->etcd, err) != 0) return -1;
    return change_role(etcd, roster, member, ROSTER_STANDBY, 0, err);
}

int mark_leaving(struct etcd *etcd, const struct roster *roster, const struct roster_member *member,
                 struct err *err) {
    struct writing writing = {0};
    struct roster_member leaving = *member;
    struct etcd_guard guards[ROSTER_MEMBERS];
    char keys[ROSTER_MEMBERS][STORE_MEMBER_SIZE + 8];
    for (size_t i = 0; i < roster->count; i++) {
        (void)snprintf(keys[i], sizeof keys[i], "member/%s", roster->members[i].id);
        guards[i] = (struct etcd_guard){keys[i], roster->members[i].record};
    }
    leaving.role = ROSTER_LEAVING;
    put_record(&writing, &leaving);
    return commit(etcd, &writing, guards, roster->count, err);
}

// Updates this node's own membership record in etcd. A node may do that without being the coordinator.
static int change_own(struct etcd *etcd, const struct roster_member *self,
                      const struct roster_member *changed, struct err *err) {
    struct writing writing = {0};
    char key[STORE_MEMBER_SIZE + 8];
    (void)snprintf(key, sizeof key, "member/%s", self->id);
    struct etcd_guard guard = {key, self->record};
    put_record(&writing, changed);
    return commit(etcd, &writing, &guard, 1, err);
}

int stand_by(struct etcd *etcd, const struct roster_member *self, struct err *err) {
    struct roster_member changed = *self;
    if (self->etcd != 0 && etcd_member_remove(etcd, self->etcd, err) != 0) return -1;
    if (self->role != ROSTER_LEAVING) changed.role = ROSTER_STANDBY;
    changed.etcd = 0;
    return change_own(etcd, self, &changed, err);
}

int move_to(struct etcd *etcd, const struct roster_member *self, const char *address, struct err *err) {
    struct roster_member changed = *self;
    char url[ETCD_URL_MAX + 1];
    (void)str_copy(str_of(address), changed.address, sizeof changed.address);
    if (changed.etcd != 0 &&
        (roster_etcd_url(&changed, 1, url) != 0 || etcd_member_move(etcd, changed.etcd, url, err) != 0))
        return -1;
    return change_own(etcd, self, &changed, err);
}

int change_membership(struct etcd *etcd, const struct roster *roster, const struct decision *decision,
                      const char *self, int64_t lease, struct err *err) {
    struct etcd_guard free_key = {.key = "coordinator"}, ours = GUARD_OURS;
    struct etcd_write take = {.key = "coordinator", .value = str_of(self), .lease = lease};
    struct etcd_write give = {.key = "coordinator", .deletes = true};
    bool done;
    switch (decision->change) {
    case MEMBERSHIP_NONE: return 0;
    case MEMBERSHIP_COORDINATE: return etcd_commit(etcd, &free_key, 1, &take, 1, &done, err);
    case MEMBERSHIP_HAND_OVER: return etcd_commit(etcd, &ours, 1, &give, 1, &done, err);
    case MEMBERSHIP_ADMIT: return admit(etcd, roster, decision->join, err);
    case MEMBERSHIP_DISMISS: return dismiss(etcd, roster, decision->member, err);
    case MEMBERSHIP_RETAIN:
        return change_role(etcd, roster, decision->member, ROSTER_VOTER, decision->member->etcd, err);
    case MEMBERSHIP_ADD: return add(etcd, roster, decision->member, err);
    case MEMBERSHIP_PROMOTE: return promote(etcd, roster, decision->member, err);
    case MEMBERSHIP_DEMOTE: return demote(etcd, roster, decision->member, err);
    }
    return 0;
}
