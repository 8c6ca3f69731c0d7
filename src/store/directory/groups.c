// Groups and their members. See directory.h.
#include "base/translatable.h"
#include "store/directory/account_history.h"
#include "store/directory/guests.h"
#include "store/messages/group_rooms.h"
#include "store/messages/messages_private.h"
#include "store/messages/moderation.h"
#include "store/signin/logouts.h"

#include <assert.h>
#include <string.h>

// --- lookups -----------------------------------------------------------------------------------------------

#define GROUP_END 11 // number of columns in GROUP_COLUMNS

static bool copy_group(struct row *row, struct group *group) {
    *group = (struct group){.created_ms = row_number(row, 3),
                            .modified_ms = row_number(row, 4),
                            .created = row_natural(row, 5),
                            .version = row_natural(row, 6),
                            .members = row_natural(row, 7),
                            .room = {.live_only = row_number(row, 8) != 0,
                                     .past_all = row_number(row, 9) != 0,
                                     .max_age_ms = row_natural(row, 10)}};
    bool all = sqlite3_column_type(row->statement, 2) == SQLITE_NULL;
    return row_bytes(row, 0, group->uuid.bytes, sizeof group->uuid.bytes) &&
           row_text(row, 1, group->name, sizeof group->name) &&
           (all || row_bytes(row, 2, group->speakers.bytes, sizeof group->speakers.bytes));
}

static int take_group(struct row *row, struct group *group, struct err *err) {
    int found = row_next(row, err);
    if (found == 1 && !copy_group(row, group)) found = row_damaged(row, err);
    row_end(row);
    return found;
}

int store_group(struct store *store, const struct uuid *uuid, struct group *group, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_GROUP, AS_ID(uuid));
    return take_group(&row, group, err);
}

int store_group_named(struct store *store, const char *fold, struct group *group, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_GROUP_NAMED, AS_TEXT(fold));
    return take_group(&row, group, err);
}

int store_group_at(struct store *store, uint64_t key, struct group *group, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_GROUP_AT, AS_NATURAL(key));
    return take_group(&row, group, err);
}

int store_group_or_general(struct store *store, const struct uuid *uuid, struct group *group,
                           struct err *err) {
    if (!room_is_general(uuid)) return store_group(store, uuid, group, err);
    struct row row = ROW_BEGIN(store, STATEMENT_GENERAL);
    return take_group(&row, group, err);
}

struct membership membership_at(struct row *row, int column) {
    uint64_t joined = row_natural(row, column), restarted = row_natural(row, column + 3);
    return (struct membership){.joined = joined,
                               .since = restarted > joined ? restarted : joined,
                               .position = joined,
                               .muted = row_number(row, column + 1) != 0,
                               .moderator = row_number(row, column + 2) != 0};
}

// Looks up an account's membership in a group. Both are identified by the database revision that created
// them.
static int find_member(struct store *store, uint64_t group, uint64_t account, struct membership *membership,
                       struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_MEMBER, AS_NATURAL(account), AS_NATURAL(group));
    int found = row_next(&row, err);
    if (found == 1) {
        *membership = membership_at(&row, 0);
        membership->locks = row_natural(&row, 4) & LOCK_MUTED;
    }
    row_end(&row);
    return found;
}

int store_membership(struct store *store, const struct uuid *group, const struct uuid *account,
                     struct membership *membership, struct err *err) {
    uint64_t in, who;
    int found = uuid_owner(store, STATEMENT_GROUP_OWNER, group, &in, err);
    if (found == 1) found = uuid_owner(store, STATEMENT_ACCOUNT_OWNER, account, &who, err);
    return found == 1 ? find_member(store, in, who, membership, err) : found;
}

int store_member_flags(struct store *store, const struct uuid *group, const struct uuid *account,
                       struct membership *membership, struct err *err) {
    uint64_t created;
    if (!room_is_general(group)) return store_membership(store, group, account, membership, err);
    int found = uuid_owner(store, STATEMENT_ACCOUNT_OWNER, account, &created, err);
    return found == 1 ? find_member(store, ROOM_GENERAL, created, membership, err) : found;
}

int store_groups(struct store *store, uint64_t after, unsigned limit,
                 bool (*each)(const struct group *group, void *context), void *context, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_GROUPS, AS_NATURAL(after), AS_NATURAL(limit));
    struct group group;
    int count = 0, more;
    while ((more = row_next(&row, err)) == 1) {
        if (!copy_group(&row, &group)) {
            more = row_damaged(&row, err);
            break;
        }
        count++;
        if (!each(&group, context)) break;
    }
    row_end(&row);
    return more < 0 ? -1 : count;
}

int give_members(struct row row, member_callback *each, void *context, struct err *err) {
    struct account account;
    int count = 0, more;
    while ((more = row_next(&row, err)) == 1) {
        struct membership membership = membership_at(&row, ACCOUNT_END);
        // Only the lists of user rooms have this column.
        if (sqlite3_column_count(row.statement) > ACCOUNT_END + 4)
            membership.position = row_natural(&row, ACCOUNT_END + 4);
        if (!row_account(&row, &account)) {
            more = row_damaged(&row, err);
            break;
        }
        count++;
        if (!each(&account, &membership, context)) break;
    }
    row_end(&row);
    return more < 0 ? -1 : count;
}

int store_members(struct store *store, const struct uuid *group, uint64_t after, unsigned limit,
                  member_callback *each, void *context, struct err *err) {
    enum statement which = room_is_general(group) ? STATEMENT_GENERAL_MEMBERS : STATEMENT_MEMBERS;
    return give_members(ROW_BEGIN(store, which, AS_ID(group), AS_NATURAL(after), AS_NATURAL(limit)), each,
                        context, err);
}

int store_flagged_members(struct store *store, const struct uuid *group, uint64_t after, unsigned limit,
                          member_callback *each, void *context, struct err *err) {
    return give_members(
        ROW_BEGIN(store, STATEMENT_MEMBERS_FLAGGED, AS_ID(group), AS_NATURAL(after), AS_NATURAL(limit)), each,
        context, err);
}

int store_groups_of(struct store *store, const struct uuid *account, uint64_t after, unsigned limit,
                    bool (*each)(const struct group *group, const struct membership *membership,
                                 void *context),
                    void *context, struct err *err) {
    struct row row =
        ROW_BEGIN(store, STATEMENT_GROUPS_OF, AS_ID(account), AS_NATURAL(after), AS_NATURAL(limit));
    struct group group;
    int count = 0, more;
    while ((more = row_next(&row, err)) == 1) {
        struct membership membership = membership_at(&row, GROUP_END);
        if (!copy_group(&row, &group)) {
            more = row_damaged(&row, err);
            break;
        }
        count++;
        if (!each(&group, &membership, context)) break;
    }
    row_end(&row);
    return more < 0 ? -1 : count;
}

// --- changes to groups -------------------------------------------------------------------------------------

static void note_name(struct answer *answer, const struct change *change, const char *name) {
    static_assert(sizeof answer->account.name >= LOGIN_MAX_BYTES + 1, "a group's name fits");
    answer->account.uuid = change->uuid;
    (void)str_copy(str_of(name), answer->account.name, sizeof answer->account.name);
}

static enum outcome set_rooms_and_options(struct store *store, const struct change *change,
                                          const struct group *group, struct err *err) {
    return room_set_options(store, group, &change->room, err) == 0 &&
                   group_rooms_set(store, change, group->created, err) == 0
               ? OUTCOME_DONE
               : OUTCOME_FAILED;
}

enum outcome apply_group_add(struct store *store, const struct change *change, struct answer *answer,
                             struct err *err) {
    assert(change->login.name[0] && change->login.fold[0]);
    if (store->meta.groups >= GROUPS_MOST) return OUTCOME_FULL;
    enum outcome outcome = user_rooms_permit_group_name(store, change->login.fold, answer, err);
    if (outcome != OUTCOME_DONE) return outcome;
    const struct group group = {.uuid = change->uuid, .created = store->meta.clock + 1};
    if (STORE_RUN(store, STATEMENT_GROUP_ADD, err, AS_NATURAL(group.created), AS_ID(&change->uuid),
                  AS_TEXT(change->login.name), AS_TEXT(change->login.fold), AS_ID_OR_NULL(&change->speakers),
                  AS_NUMBER(change->at_ms)) != 0)
        return OUTCOME_FAILED;
    if (sqlite3_changes(store->db) == 0) return OUTCOME_TAKEN;
    store->meta.groups++;
    note_name(answer, change, change->login.name);
    return set_rooms_and_options(store, change, &group, err);
}

static enum outcome meet(struct store *store, const struct change *change, struct group *group,
                         struct answer *answer, struct err *err) {
    int found = (change->moderation.enforced ? store_group_or_general : store_group)(store, &change->uuid,
                                                                                     group, err);
    if (found <= 0) return found < 0 ? OUTCOME_FAILED : OUTCOME_ABSENT;
    answer->version = group->version;
    if (change->expects && change->expected != group->version) return OUTCOME_VERSION;
    note_name(answer, change, group->name);
    return OUTCOME_DONE;
}

static enum outcome modify_general(struct store *store, const struct change *change, struct err *err) {
    if (change->sets != CHANGE_SETS_SPEAKERS || change->room.sets != 0 || change->extension.sets_rooms)
        return OUTCOME_FORBIDDEN;
    int rc = STORE_RUN(store, STATEMENT_GENERAL_MODIFY, err, AS_ID_OR_NULL(&change->speakers),
                       AS_NATURAL(store->meta.clock + 1), AS_NUMBER(change->at_ms));
    return rc == 0 ? OUTCOME_DONE : OUTCOME_FAILED;
}

enum outcome apply_group_modify(struct store *store, const struct change *change, struct answer *answer,
                                struct err *err) {
    struct group group = {0};
    assert((change->sets || change->room.sets || change->extension.sets_rooms) &&
           (change->sets & ~(unsigned)CHANGE_SETS_GROUP) == 0);
    enum outcome outcome = meet(store, change, &group, answer, err);
    if (outcome == OUTCOME_DONE && group.created == ROOM_GENERAL) return modify_general(store, change, err);
    bool renames = change->sets & CHANGE_SETS_NAME;
    if (outcome == OUTCOME_DONE && renames)
        outcome = user_rooms_permit_group_name(store, change->login.fold, answer, err);
    if (outcome != OUTCOME_DONE) return outcome;
    if (STORE_RUN(store, STATEMENT_GROUP_MODIFY, err, AS_NATURAL(group.created),
                  AS_NATURAL(store->meta.clock + 1), AS_TEXT(renames ? change->login.name : group.name),
                  AS_TEXT_OR_NULL(renames ? change->login.fold : ""),
                  AS_ID_OR_NULL(change->sets & CHANGE_SETS_SPEAKERS ? &change->speakers : &group.speakers),
                  AS_NUMBER(change->at_ms)) != 0)
        return OUTCOME_FAILED;
    if (sqlite3_changes(store->db) == 0) return OUTCOME_TAKEN;
    if (renames) note_name(answer, change, change->login.name);
    if (change->extension.sets_rooms) answer->also_sets = CHANGE_SETS_ROOMS;
    return set_rooms_and_options(store, change, &group, err);
}

static int record_membership(struct store *store, const struct change *change, const struct group *group,
                             const struct account *account, struct err *err) {
    const struct account_action action = {.kind = change->kind == CHANGE_MEMBER_ADD ? HISTORY_group_joined
                                                                                    : HISTORY_group_left,
                                          .subject = str_of(group->name)};
    return group->created == ROOM_GENERAL ? 0 : account_history_add(store, change, account, action, err);
}

// The members of a deleted group lose their access as if they had been removed.
static int record_all_members(struct store *store, const struct change *change, const struct group *group,
                              struct err *err) {
    if (!change->extension.recorded) return 0;
    struct row row = ROW_BEGIN(store, STATEMENT_MEMBERS, AS_ID(&group->uuid), AS_NATURAL(0),
                               AS_NATURAL(GROUP_MEMBERS_MOST));
    struct account account;
    int more, rc = 0;
    while (rc == 0 && (more = row_next(&row, err)) == 1)
        rc = row_account(&row, &account) ? record_membership(store, change, group, &account, err)
                                         : row_damaged(&row, err);
    row_end(&row);
    return more < 0 ? -1 : rc;
}

enum outcome apply_group_delete(struct store *store, const struct change *change, struct answer *answer,
                                struct err *err) {
    struct group group = {0};
    enum outcome outcome = meet(store, change, &group, answer, err);
    if (outcome != OUTCOME_DONE) return outcome;
    if (record_all_members(store, change, &group, err) != 0 ||
        STORE_RUN(store, STATEMENT_GROUP_EMPTY, err, AS_NUMBER((int64_t)group.created)) != 0 ||
        STORE_RUN(store, STATEMENT_GROUP_DELETE, err, AS_NUMBER((int64_t)group.created)) != 0 ||
        group_rooms_drop_group(store, group.created, err) != 0 ||
        unix_entry_end(store, group.created, err) != 0 || logouts_follow_group(store, change, err) != 0 ||
        retention_delete_room(store, group.created, err) != 0)
        return OUTCOME_FAILED;
    store->meta.groups--;
    return OUTCOME_DONE;
}

// --- members ----------------------------------------------------------------------------------------------

static int grow(struct store *store, uint64_t group, int by, struct err *err) {
    return STORE_RUN(store, STATEMENT_GROUP_GROWS, err, AS_NATURAL(group), AS_NUMBER(by));
}

// Looks up the group and the account that a membership change refers to. Returns 1 if both exist, 0 if not,
// and -1 on error.
static int meet_both(struct store *store, const struct change *change, struct group *group,
                     struct account *account, struct answer *answer, struct err *err) {
    *group = (struct group){.uuid = change->uuid, .name = GENERAL_NAME, .created = ROOM_GENERAL};
    int found = room_is_general(&change->uuid) ? 1 : store_group(store, &change->uuid, group, err);
    if (found == 1) found = store_find_uuid(store, &change->member, account, NULL, err);
    if (found != 1) return found;
    note_name(answer, change, group->name);
    memcpy(answer->account.login, account->login, sizeof account->login);
    return 1;
}

static enum outcome has_room(struct store *store, const struct group *group, const struct account *account,
                             struct err *err) {
    if (group->members >= GROUP_MEMBERS_MOST) return OUTCOME_FULL;
    struct row row = ROW_BEGIN(store, STATEMENT_MEMBER_COUNT, AS_NATURAL(account->created));
    int found = row_next(&row, err);
    bool full = found == 1 && row_natural(&row, 0) >= ACCOUNT_GROUPS_MOST;
    row_end(&row);
    return found < 0 ? OUTCOME_FAILED : full ? OUTCOME_FULL : OUTCOME_DONE;
}

// A moderator may mute and unmute the room's ordinary members, and nothing else.
static enum outcome moderator_may(struct store *store, const struct change *change, bool is_member,
                                  const struct membership *before, struct answer *answer, struct err *err) {
    struct room_user actor;
    struct room_access access;
    int found = room_user_find(store, &change->room.actor, change->credential, &actor, err);
    if (found != 1) return found < 0 ? OUTCOME_FAILED : OUTCOME_CREDENTIAL;
    found = room_find_readable(store, &actor, &(struct room_ref){.uuid = change->uuid}, &access, err);
    if (found < 0) return OUTCOME_FAILED;
    if (found == 0 || !access.view.moderator || before->moderator) {
        answer->refusal =
            TRANSLATABLE("a moderator can mute only members who are not moderators; ask an admin");
        return OUTCOME_FORBIDDEN;
    }
    if (change->moderation.enforced && access.view.muted)
        return answer_refuse(answer, OUTCOME_FORBIDDEN, MODERATOR_IS_MUTED);
    return is_member ? OUTCOME_DONE : OUTCOME_ABSENT;
}

enum outcome apply_member_add(struct store *store, const struct change *change, struct answer *answer,
                              struct err *err) {
    struct group group = {0};
    struct account account = {0};
    struct membership before = {0};
    int found = meet_both(store, change, &group, &account, answer, err);
    if (found <= 0) return found < 0 ? OUTCOME_FAILED : OUTCOME_ABSENT;
    if (account.guest && change->room.sets & ROOM_SETS_MODERATOR && change->room.moderator)
        return answer_refuse(answer, OUTCOME_FORBIDDEN, GUESTS_NEVER_MODERATE);
    found = find_member(store, group.created, account.created, &before, err);
    if (found < 0) return OUTCOME_FAILED;
    bool is_member = found == 1 || group.created == ROOM_GENERAL;
    enum outcome outcome = change->room.sets & ROOM_BY_MODERATOR
                               ? moderator_may(store, change, is_member, &before, answer, err)
                           : is_member ? OUTCOME_DONE
                                       : has_room(store, &group, &account, err);
    bool muted = change->keeps_muted ? before.muted : change->muted;
    unsigned locks = before.locks | moderation_new_locks(change, change->keeps_muted ? 0 : LOCK_MUTED);
    const struct room_member former = {.muted = before.muted, .locks = before.locks},
                             after = {.muted = muted};
    if (outcome == OUTCOME_DONE && change->room.sets & ROOM_BY_MODERATOR)
        outcome = moderation_permit_member(change, &account, &former, &after, answer);
    if (outcome != OUTCOME_DONE) return outcome;
    if (STORE_RUN(
            store, STATEMENT_MEMBER_ADD, err, AS_NATURAL(account.created), AS_NATURAL(group.created),
            AS_NATURAL(store->meta.clock + 1), AS_NUMBER(muted),
            AS_NUMBER(change->room.sets & ROOM_SETS_MODERATOR ? change->room.moderator : before.moderator),
            AS_NATURAL(store->history.last_id), AS_NUMBER(muted ? locks & LOCK_MUTED : 0)) != 0 ||
        (!is_member && (grow(store, group.created, 1, err) != 0 ||
                        group_rooms_admit_member(store, group.created, err) != 0 ||
                        record_membership(store, change, &group, &account, err) != 0)))
        return OUTCOME_FAILED;
    return OUTCOME_DONE;
}

enum outcome apply_member_remove(struct store *store, const struct change *change, struct answer *answer,
                                 struct err *err) {
    struct group group = {0};
    struct account account = {0};
    int found = meet_both(store, change, &group, &account, answer, err);
    if (found <= 0) return found < 0 ? OUTCOME_FAILED : OUTCOME_ABSENT;
    if (STORE_RUN(store, STATEMENT_MEMBER_REMOVE, err, AS_NATURAL(account.created),
                  AS_NATURAL(group.created)) != 0)
        return OUTCOME_FAILED;
    if (sqlite3_changes(store->db) == 0) return OUTCOME_ABSENT;
    if (record_membership(store, change, &group, &account, err) != 0 ||
        logouts_follow_member(store, change, &account, err) != 0)
        return OUTCOME_FAILED;
    return grow(store, group.created, -1, err) == 0 ? OUTCOME_DONE : OUTCOME_FAILED;
}

int groups_leave(struct store *store, uint64_t account, struct err *err) {
    if (store->meta.groups > 0 &&
        STORE_RUN(store, STATEMENT_MEMBER_LEAVES, err, AS_NUMBER((int64_t)account)) != 0)
        return -1;
    // General needs no group.
    return STORE_RUN(store, STATEMENT_MEMBER_FORGET, err, AS_NUMBER((int64_t)account));
}
