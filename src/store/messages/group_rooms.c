// The user rooms that a group names. Rule numbers refer to group_rooms.h.
#include "store/messages/group_rooms.h"

#include "store/messages/messages_private.h"

#include <string.h>

// --- reading -------------------------------------------------------------------------------------------------

bool group_rooms_have(const struct group_rooms *rooms, const struct uuid *room) {
    for (unsigned i = 0; i < rooms->count; i++)
        if (uuid_equal(&rooms->uuids[i], room)) return true;
    return false;
}

bool group_rooms_equal(const struct group_rooms *one, const struct group_rooms *other) {
    for (unsigned i = 0; i < one->count; i++)
        if (!group_rooms_have(other, &one->uuids[i])) return false;
    return one->count == other->count;
}

int store_rooms_of_group(struct store *store, const struct uuid *group, user_room_callback *each,
                         void *context, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_GROUP_ROOMS, AS_ID(group));
    return give_user_rooms(&row, each, context, err);
}

static bool collect_room(const struct user_room *room, const struct room_member *member, void *context) {
    struct group_rooms *rooms = context;
    (void)member;
    rooms->uuids[rooms->count++] = room->uuid;
    return rooms->count < GROUP_ROOMS_MAX;
}

int store_group_rooms(struct store *store, const struct uuid *group, struct group_rooms *rooms,
                      struct err *err) {
    rooms->count = 0;
    return store_rooms_of_group(store, group, collect_room, rooms, err) < 0 ? -1 : 0;
}

int store_next_group_join(struct store *store, uint64_t after, struct group_join *join, struct err *err) {
    struct row row =
        ROW_BEGIN(store, STATEMENT_GROUP_JOIN_NEXT, AS_NATURAL(join->key.account), AS_NATURAL(join->key.room),
                  AS_NATURAL(after), AS_NUMBER(CHANGE_ROOM_MEMBER_SET), AS_NUMBER(CHANGE_USER_ROOM_ADD));
    int found = row_next(&row, err);
    if (found == 1) {
        join->key = (struct group_join_key){row_natural(&row, 0), row_natural(&row, 1)};
        if (!row_uuid(&row, 2, &join->account) || !row_uuid(&row, 3, &join->room))
            found = row_damaged(&row, err);
    }
    row_end(&row);
    return found;
}

int group_rooms_is_named(struct store *store, uint64_t room, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_GROUP_ROOM_EXISTS, AS_NATURAL(room));
    return row_take_number(&row, &(int64_t){0}, err);
}

// --- joining -------------------------------------------------------------------------------------------------

struct joining {
    struct store *store;
    uint64_t revision;
    unsigned count;
    struct target_room {
        uint64_t created, members, next_position; // before the change
        uint64_t added;
    } rooms[GROUP_ROOMS_MAX];
};

static int find_targets(struct joining *joining, uint64_t group, const struct group_rooms *skipped,
                        struct err *err) {
    struct row row = ROW_BEGIN(joining->store, STATEMENT_GROUP_ROOMS_TO_JOIN, AS_NATURAL(group),
                               AS_NATURAL(joining->revision));
    struct uuid uuid;
    int more = 0;
    while (more >= 0 && joining->count < GROUP_ROOMS_MAX && (more = row_next(&row, err)) == 1) {
        if (!row_uuid(&row, 0, &uuid))
            more = row_damaged(&row, err);
        else if (skipped == NULL || !group_rooms_have(skipped, &uuid))
            joining->rooms[joining->count++] = (struct target_room){.created = row_natural(&row, 1),
                                                                    .members = row_natural(&row, 2),
                                                                    .next_position = row_natural(&row, 3)};
    }
    row_end(&row);
    return more < 0 ? -1 : 0;
}

// Rules 3 and 4. Every joining through a group happens here.
static int add_to_rooms(struct joining *joining, uint64_t account, uint64_t joined_rooms, struct err *err) {
    for (unsigned i = 0; i < joining->count && joined_rooms < JOINED_ROOMS_MAX; i++) {
        struct target_room *room = &joining->rooms[i];
        if (room->members + room->added >= ROOM_MEMBERS_MAX) continue;
        if (STORE_RUN(joining->store, STATEMENT_GROUP_JOIN, err, AS_NATURAL(account),
                      AS_NATURAL(room->created), AS_NATURAL(joining->revision),
                      AS_NATURAL(room->next_position + room->added)) != 0)
            return -1;
        if (sqlite3_changes(joining->store->db) == 0) continue;
        room->added++;
        joined_rooms++;
    }
    return 0;
}

// Adds the members who joined the group from revision `since` on to its rooms, except those in `skipped`, which may be NULL.
static int join_rooms(struct store *store, uint64_t group, uint64_t since, const struct group_rooms *skipped,
                      struct err *err) {
    struct joining joining = {.store = store, .revision = store->meta.clock + 1};
    int more = find_targets(&joining, group, skipped, err);
    if (more < 0 || joining.count == 0) return more;
    struct row row = ROW_BEGIN(store, STATEMENT_GROUP_JOINERS, AS_NATURAL(group), AS_NATURAL(since));
    while (more >= 0 && (more = row_next(&row, err)) == 1)
        more = add_to_rooms(&joining, row_natural(&row, 0), row_natural(&row, 1), err);
    row_end(&row);
    for (unsigned i = 0; more == 0 && i < joining.count; i++)
        more = STORE_RUN(store, STATEMENT_USER_ROOM_GROW, err, AS_NATURAL(joining.rooms[i].created),
                         AS_NATURAL(joining.rooms[i].added));
    return more;
}

int group_rooms_admit_member(struct store *store, uint64_t group, struct err *err) {
    return join_rooms(store, group, store->meta.clock + 1, NULL, err);
}

// --- changing the list ---------------------------------------------------------------------------------------

int group_rooms_drop_group(struct store *store, uint64_t group, struct err *err) {
    return STORE_RUN(store, STATEMENT_GROUP_ROOMS_OF_GROUP_DELETE, err, AS_NATURAL(group));
}

int group_rooms_drop_room(struct store *store, uint64_t room, struct err *err) {
    return STORE_RUN(store, STATEMENT_GROUP_ROOMS_OF_ROOM_DELETE, err, AS_NATURAL(room));
}

static int name_room(struct store *store, uint64_t group, const struct uuid *uuid, struct err *err) {
    struct user_room room;
    int found = store_user_room(store, uuid, &room, err);
    if (found != 1 || !group_can_name(&room)) return found < 0 ? -1 : 0;
    return STORE_RUN(store, STATEMENT_GROUP_ROOM_ADD, err, AS_NATURAL(group), AS_NATURAL(room.created));
}

int group_rooms_set(struct store *store, const struct change *change, uint64_t group, struct err *err) {
    const struct str bytes = change->extension.rooms;
    struct group_rooms before;
    struct uuid room;
    if (!change->extension.sets_rooms) return 0;
    if (store_group_rooms(store, &change->uuid, &before, err) != 0 ||
        group_rooms_drop_group(store, group, err) != 0)
        return -1;
    for (size_t at = 0; at < bytes.len; at += sizeof room) {
        memcpy(&room, bytes.ptr + at, sizeof room);
        if (name_room(store, group, &room, err) != 0) return -1;
    }
    return join_rooms(store, group, 0, &before, err);
}
