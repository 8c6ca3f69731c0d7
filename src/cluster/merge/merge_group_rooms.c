// Merges the user rooms that groups name. Rule numbers refer to merge_group_rooms.h.
#include "cluster/merge/merge_group_rooms.h"

#include "wire/user_room_change.h"

#define STEP_JOINS 500u

// --- the list ------------------------------------------------------------------------------------------------

struct list_merge {
    const struct merge *merge;
    struct group_rooms rooms;
    int advice;
    struct err *err;
};

static bool take_room(const struct user_room *had, const struct room_member *member, void *context) {
    struct list_merge *list = context;
    uint64_t shared = list->merge->shared;
    struct user_room has;
    (void)member;
    int found = store_user_room(list->merge->has, &had->uuid, &has, list->err);
    if (found < 0) {
        list->advice = -1;
        return false;
    }
    if (found == 0 || !group_can_name(&has)) {
        bool closed_in_cluster = found == 1 ? has.version > shared : had->created <= shared;
        if (closed_in_cluster) return true;
        list->advice = MERGE_PARTLY; // The next pass checks that the room was there in time.
    }
    list->rooms.uuids[list->rooms.count++] = had->uuid;
    return list->rooms.count < GROUP_ROOMS_MAX;
}

int merge_group_rooms(const struct merge *merge, const struct uuid *group, struct change *change,
                      struct buf *value, struct err *err) {
    struct list_merge list = {.merge = merge, .advice = MERGE_PROPOSE, .err = err};
    struct group_rooms has;
    if (store_rooms_of_group(merge->had, group, take_room, &list, err) < 0 || list.advice < 0 ||
        store_group_rooms(merge->has, group, &has, err) != 0)
        return -1;
    if (group_rooms_equal(&list.rooms, &has)) return MERGE_NOTHING;
    if (buf_append_str(value, group_rooms_bytes(&list.rooms)) != 0)
        return err_set(err, ERR_MEMORY, "out of memory");
    change->extension.sets_rooms = true;
    change->extension.rooms = buf_str(value);
    return list.advice;
}

// --- the members ---------------------------------------------------------------------------------------------

// Returns 1 if the cluster lacks the membership and may get it, 0 if not, or -1.
static int is_missing(const struct merge *merge, const struct group_join *join, struct err *err) {
    struct user_room room;
    struct room_member member;
    struct account account;
    if (store_room_member(merge->has, &join->room, &join->account, &member, err) != 0) return -1;
    if (room_member_is_known(&member) ||
        merge_has_ended(&merge->ends, &(struct logged){.group = join->room, .member = join->account}))
        return 0;
    int found = store_find_uuid(merge->has, &join->account, &account, NULL, err);
    if (found == 1) found = account.guest ? 0 : store_user_room(merge->has, &join->room, &room, err);
    if (found != 1) return found;
    if (room.private_since == 0) return 1;
    // Access check: the room may be private only because this merge has made it so. `ends` lacks the changes that the
    // cluster has made since the merge began, so the abandoned side must have made the room private too.
    found = store_user_room(merge->had, &join->room, &room, err);
    if (found != 1) return found;
    return room.private_since != 0 && !merge_has_event(&merge->ends, CHANGE_USER_ROOM_MODIFY, &join->room);
}

int merge_group_joins_step(const struct merge *merge, struct group_join *position, int64_t now_ms,
                           merge_emit *emit, void *context, struct err *err) {
    struct buf value = {0};
    int more = 1;
    if (user_room_change_encode(&(struct user_room_change){.sets = USER_ROOM_JOINS}, &value) != 0)
        more = err_set(err, ERR_MEMORY, "out of memory");
    for (unsigned i = 0; more == 1 && i < STEP_JOINS; i++) {
        more = store_next_group_join(merge->had, merge->shared, position, err);
        int missing = more == 1 ? is_missing(merge, position, err) : 0;
        if (missing < 0) more = -1;
        if (missing != 1) continue;
        const struct change change = {.kind = CHANGE_ROOM_MEMBER_SET,
                                      .at_ms = now_ms,
                                      .machine = true,
                                      .uuid = position->room,
                                      .member = position->account,
                                      .value = buf_str(&value)};
        if (!emit(&change, context)) break;
    }
    buf_free(&value);
    return more;
}
