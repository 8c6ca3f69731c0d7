// The user rooms that a group names, so that its members join them. A GROUP_ADD or GROUP_MODIFY with the flag
// `sets_rooms` replaces the list. The rules:
//
//  1. A group names only open rooms that are not archived. Every full user could join those, and guests are skipped,
//     so the list grants no access. A room leaves every list if it becomes private or archived, or is deleted.
//  2. A user joins the rooms on joining the group, and the present members join a room that is new in the list.
//  3. A user who has a row in `user_room_members` is skipped. That keeps removed users out, and a user who leaves a
//     named room keeps a row for this purpose.
//  4. A full room, or a user with JOINED_ROOMS_MAX rooms, is skipped too, because a group must admit its member anyway.
//  5. Leaving the group, deleting it or shortening its list removes nobody from a room.
//
// Such a joining has the revision of its cause. It has no entry in room_joins.h, and none in the change log, which a
// large group would otherwise flush. Like the number of members, rule 1 changes a group without changing its version.
// Only changes of batch level 33 fill a list, so its effects need no flag in other changes.
#pragma once

#include "store/messages/user_rooms.h"

struct group_rooms {
    unsigned count;
    struct uuid uuids[GROUP_ROOMS_MAX];
};

// Returns the value of change_extension.rooms, which borrows the list.
static inline struct str group_rooms_bytes(const struct group_rooms *rooms) {
    return (struct str){(const char *)rooms->uuids, rooms->count * sizeof *rooms->uuids};
}
bool group_rooms_have(const struct group_rooms *rooms, const struct uuid *room);
bool group_rooms_equal(const struct group_rooms *one,
                       const struct group_rooms *other); // It ignores the order.

static inline bool group_can_name(const struct user_room *room) {
    return room->private_since == 0 && !room->archived;
}

// Lists a group's rooms in the order of their names. The callback's `member` is zero.
int store_rooms_of_group(struct store *store, const struct uuid *group, user_room_callback *each,
                         void *context, struct err *err);
// Gets the same rooms, which are none for an unknown group. Returns 0 or -1.
int store_group_rooms(struct store *store, const struct uuid *group, struct group_rooms *rooms,
                      struct err *err);

// A membership of a user room that a group has caused.
struct group_join {
    struct group_join_key {
        uint64_t account, room; // the `created` of each
    } key;
    struct uuid account, room;
};
// Finds the next such membership after join->key that began after revision `after`. Returns 1, 0 at the end, or -1.
int store_next_group_join(struct store *store, uint64_t after, struct group_join *join, struct err *err);

// --- for apply: these take the `created` of a group or a room, and return 0 or -1 ----------------------------

// Does nothing without `sets_rooms`. It skips the rooms that break rule 1, as if they had changed a moment later.
int group_rooms_set(struct store *store, const struct change *change, uint64_t group, struct err *err);
// Call it after the current change has added a member to the group.
int group_rooms_admit_member(struct store *store, uint64_t group, struct err *err);
int group_rooms_drop_group(struct store *store, uint64_t group, struct err *err);
int group_rooms_drop_room(struct store *store, uint64_t room, struct err *err);
// Returns 1 if any group names the room, 0 if not, or -1.
int group_rooms_is_named(struct store *store, uint64_t room, struct err *err);
