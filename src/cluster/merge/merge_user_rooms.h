// Merges user rooms and their members. The rules of merge.h apply, and in addition:
//
//  1. Deleting a room, making it private, and removing a user from it are restrictions, and apply if either side made
//     them. A user who has left a room on one side leaves it, unless the user has joined again on the cluster's side.
//  2. A room that the abandoned side created keeps its moderators. If its name is taken in the cluster, the room is a
//     conflict, and neither its members nor its messages are merged.
//  3. Joining an open room does not count if the other side has made the room private. A user who joined it on the
//     abandoned side is a conflict, and a user who joined it in the cluster leaves it.
//  4. The release of a reserved name is not merged.
//  5. What an admin has decided (wire/moderation_change.h) stays locked, and wins over what a moderator did on the other
//     side. What a moderator has decided does not become locked.
//  6. The record of a joining (store/messages/room_joins.h) is merged even if the membership has ended.
//  7. A temporary room in which an admin has moderated on either side stays protected from its moderators. If the cluster
//     protects it, its deletion is a conflict, because the change log does not say whether an admin deleted it.
//     A deletion in the cluster cannot be undone, so an admin's restriction of a member is then a conflict.
//  8. A user who has left a room that a group names stays out, also if a group adds the user in the cluster.
//  9. A guest gets no room and no role that the abandoned side gave to a full user. Such a joining is a conflict, and
//     a room that the user has created arrives without its creator.
#pragma once

#include "cluster/merge/merge.h"
#include "cluster/merge/merge_messages.h"

// Like merge_advise, for the families USER_ROOM and ROOM_MEMBER. `change` must be zeroed.
int merge_advise_user_room(const struct merge *merge, const struct logged *logged, struct change *change,
                           struct buf *value, struct err *err);

struct private_room_scan {
    uint64_t room;   // The `created` of the last finished room in the abandoned database, or 0.
    uint64_t member; // The `position` of the last examined member of the next room in the cluster, or 0.
};
// Applies rule 3 to the rooms that the abandoned side made private. Members read the whole past of a room, so this must
// finish after the change log and before the first message. It also carries over the protection of rule 7, which an
// admin can cause without an event. It works like message_merge_step.
int merge_private_rooms_step(const struct merge *merge, struct private_room_scan *scan, int64_t now_ms,
                             merge_emit *emit, void *context, struct err *err);
