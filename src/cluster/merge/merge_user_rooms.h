// Merges user rooms and their members. The rules of merge.h apply, and in addition:
//
//  1. Deleting a room, making it private, and removing a user from it are restrictions, and apply if either side made
//     them. A user who has left a room on one side leaves it, unless the user has joined again on the cluster's side.
//  2. A room that the abandoned side created keeps its moderators. If its name is taken in the cluster, the room is a
//     conflict, and neither its members nor its messages are merged.
//  3. Joining an open room is a conflict if the cluster has made the room private.
//  4. The release of a reserved name is not merged.
#pragma once

#include "cluster/merge/merge.h"

// Like merge_advise, for the families USER_ROOM and ROOM_MEMBER. `change` must be zeroed.
int merge_advise_user_room(const struct merge *merge, const struct logged *logged, struct change *change,
                           struct buf *value, struct err *err);
