// Merges the user rooms that groups name (store/messages/group_rooms.h). The rules of merge.h and merge_user_rooms.h
// apply, and in addition:
//
//  1. The list is part of its group. It loses the rooms that the cluster has made private, archived or deleted.
//  2. A user who has joined a room through a group stays in it, even if the user or the room has left the group since.
//     The exceptions are guests and those for any other joining, but they are not listed as conflicts.
#pragma once

#include "cluster/merge/merge.h"
#include "cluster/merge/merge_messages.h"
#include "store/messages/group_rooms.h"

// Rule 1. If the lists differ, this sets the rooms of `change`, which borrows them from `value`. Returns MERGE_NOTHING,
// MERGE_PROPOSE, MERGE_PARTLY if one of the rooms awaits its own merge, or -1.
int merge_group_rooms(const struct merge *merge, const struct uuid *group, struct change *change,
                      struct buf *value, struct err *err);

// Rule 2, for the joinings that merging the groups has not repeated. It runs after the change log, and works like
// message_merge_step. `position` starts as zero.
int merge_group_joins_step(const struct merge *merge, struct group_join *position, int64_t now_ms,
                           merge_emit *emit, void *context, struct err *err);
