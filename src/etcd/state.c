// Requests for etcd's membership, status and maintenance.
#include "etcd/etcd_request.h"
#include "etcd/txn.h"

#include <string.h>

#define MAKING_ROOM_MS 30000 // defragmentation timeout, enough for a full database on a slow disk

// --- members ------------------------------------------------------------------------------------------------

static int read_member(struct str message, struct etcd_member *member) {
    struct proto_field field;
    int more;
    *member = (struct etcd_member){0};
    while ((more = proto_next(&message, &field)) > 0) {
        if (field.field == 1) member->id = field.number;
        if (field.field == 2) str_copy(field.bytes, member->name, sizeof member->name);
        if (field.field == 3 && !member->peer[0]) str_copy(field.bytes, member->peer, sizeof member->peer);
        if (field.field == 5) member->learner = field.number != 0;
    }
    return more;
}

int etcd_members(struct etcd *etcd, struct etcd_member *members, size_t capacity, size_t *count,
                 struct err *err) {
    struct proto question = rpc_question(&etcd->rpc);
    struct proto_field field;
    struct str message;
    int more;
    proto_number(&question, 1, 1); // request a linearizable read of the member list
    if (etcd_ask(etcd, &question, "Cluster/MemberList", READS, &message, err) != 0) return -1;
    *count = 0;
    while ((more = proto_next(&message, &field)) > 0) {
        if (field.field != 2) continue;
        if (*count == capacity)
            return err_set(err, ERR_LIMIT, "the cluster has more than %zu etcd members", capacity);
        if (read_member(field.bytes, &members[(*count)++]) != 0) return etcd_malformed(err);
    }
    return more < 0 ? etcd_malformed(err) : 0;
}

// Finds the member with this peer URL that an earlier attempt added and that has not started yet.
static int find_added(struct etcd *etcd, const char *peer_url, uint64_t *id, struct err *err) {
    struct etcd_member members[ETCD_MEMBERS_MAX];
    size_t count;
    if (etcd_members(etcd, members, ETCD_MEMBERS_MAX, &count, err) != 0) return -1;
    for (size_t i = 0; i < count; i++) {
        if (strcmp(members[i].peer, peer_url) != 0 || members[i].name[0] || !members[i].learner) continue;
        *id = members[i].id;
        return 0;
    }
    return err_set(err, ERR_EXISTS, "another etcd member already has the address %s", peer_url);
}

int etcd_member_add(struct etcd *etcd, const char *peer_url, uint64_t *id, struct err *err) {
    struct proto question = rpc_question(&etcd->rpc);
    struct proto_field field;
    struct etcd_member member;
    struct str message;
    struct err why;
    proto_text(&question, 1, peer_url);
    proto_number(&question, 2, 1); // add the member as a non-voting learner
    if (etcd_ask(etcd, &question, "Cluster/MemberAdd", CHANGES, &message, &why) != 0)
        return why.code == ERR_EXISTS ? find_added(etcd, peer_url, id, err)
                                      : err_set(err, why.code, "%s", why.text);
    while (proto_next(&message, &field) > 0) {
        if (field.field != 2 || read_member(field.bytes, &member) != 0) continue;
        *id = member.id;
        return 0;
    }
    return etcd_malformed(err);
}

// Sends a request with one numeric argument. The error code `already` means that the change is already in
// effect, and counts as success.
static int change(struct etcd *etcd, const char *method, uint64_t number, enum err_code already,
                  struct err *err) {
    struct proto question = rpc_question(&etcd->rpc);
    struct str message;
    struct err why;
    proto_number(&question, 1, number);
    if (etcd_ask(etcd, &question, method, CHANGES, &message, &why) == 0 || why.code == already) return 0;
    return err_set(err, why.code, "%s", why.text);
}

int etcd_member_promote(struct etcd *etcd, uint64_t id, struct err *err) {
    return change(etcd, "Cluster/MemberPromote", id, ERR_EXISTS, err);
}

int etcd_member_remove(struct etcd *etcd, uint64_t id, struct err *err) {
    return change(etcd, "Cluster/MemberRemove", id, ERR_ABSENT, err);
}

int etcd_member_move(struct etcd *etcd, uint64_t id, const char *peer_url, struct err *err) {
    struct proto question = rpc_question(&etcd->rpc);
    struct str message;
    proto_number(&question, 1, id);
    proto_text(&question, 2, peer_url);
    return etcd_ask(etcd, &question, "Cluster/MemberUpdate", CHANGES, &message, err);
}

int etcd_lead(struct etcd *etcd, uint64_t id, struct err *err) {
    return change(etcd, "Maintenance/MoveLeader", id, ERR_NONE, err);
}

// --- state --------------------------------------------------------------------------------------------------

int etcd_status(struct etcd *etcd, struct etcd_state *state, struct err *err) {
    struct proto question = rpc_question(&etcd->rpc);
    struct proto_field field;
    struct str message;
    int more;
    *state = (struct etcd_state){0};
    if (etcd_ask(etcd, &question, "Maintenance/Status", READS_HERE, &message, err) != 0) return -1;
    while ((more = proto_next(&message, &field)) > 0) {
        struct txn_answer head = {0};
        switch (field.field) {
        case 1:
            if (txn_read_head(field.bytes, &head) != 0) return etcd_malformed(err);
            state->member = head.member;
            state->revision = head.revision;
            break;
        case 2: str_copy(field.bytes, state->version, sizeof state->version); break;
        case 3: state->size = field.number; break;
        case 4: state->leader = field.number; break;
        case 9: state->used = field.number; break;
        case 10: state->learner = field.number != 0; break;
        default: break;
        }
    }
    return more < 0 ? etcd_malformed(err) : 0;
}

int etcd_hash(struct etcd *etcd, uint64_t revision, struct etcd_hash *hash, struct err *err) {
    struct proto question = rpc_question(&etcd->rpc);
    struct proto_field field;
    struct str message;
    int more;
    *hash = (struct etcd_hash){.revision = revision};
    proto_number(&question, 1, revision);
    if (etcd_ask(etcd, &question, "Maintenance/HashKV", READS_HERE, &message, err) != 0) return -1;
    while ((more = proto_next(&message, &field)) > 0) {
        if (field.field == 2) hash->hash = (uint32_t)field.number;
        if (field.field == 3) hash->compacted = field.number;
    }
    return more < 0 ? etcd_malformed(err) : 0;
}

int etcd_compact(struct etcd *etcd, uint64_t revision, struct err *err) {
    return change(etcd, "KV/Compact", revision, ERR_ABSENT, err);
}

// --- alarms -------------------------------------------------------------------------------------------------

enum { DEACTIVATE = 2 };

struct alarm {
    uint64_t member, kind;
};

static int end_alarm(struct etcd *etcd, const struct alarm *alarm, struct err *err) {
    struct proto question = rpc_question(&etcd->rpc);
    struct str message;
    proto_number(&question, 1, DEACTIVATE);
    proto_number(&question, 2, alarm->member);
    proto_number(&question, 3, alarm->kind);
    return etcd_ask(etcd, &question, "Maintenance/Alarm", CHANGES, &message, err);
}

int etcd_end_alarms(struct etcd *etcd, struct err *err) {
    struct proto question = rpc_question(&etcd->rpc); // an empty request lists the active alarms
    struct proto_field field, inner;
    struct str message;
    struct alarm alarms[2 * ETCD_MEMBERS_MAX];
    size_t count = 0;
    if (etcd_ask(etcd, &question, "Maintenance/Alarm", READS, &message, err) != 0) return -1;
    while (proto_next(&message, &field) > 0) {
        struct alarm alarm = {0};
        if (field.field != 2 || count == sizeof alarms / sizeof *alarms) continue;
        while (proto_next(&field.bytes, &inner) > 0) {
            if (inner.field == 1) alarm.member = inner.number;
            if (inner.field == 2) alarm.kind = inner.number;
        }
        alarms[count++] = alarm;
    }
    for (size_t i = 0; i < count; i++)
        if (end_alarm(etcd, &alarms[i], err) != 0) return -1;
    return 0;
}

int etcd_make_room(struct etcd *etcd, struct err *err) {
    struct proto question = rpc_question(&etcd->rpc);
    struct str message;
    uint32_t patience_ms = etcd->patience_ms;
    etcd->patience_ms = MAKING_ROOM_MS;
    int status = etcd_ask(etcd, &question, "Maintenance/Defragment", CHANGES_HERE, &message, err);
    etcd->patience_ms = patience_ms;
    return status == 0 ? etcd_end_alarms(etcd, err) : -1;
}
