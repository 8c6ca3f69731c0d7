// Finds the users that a reply and its root mention by name or by group, and the participants of a
// conversation of several users. They may then follow the thread (store/messages/follows.h).
//
// The node that proposes the reply does this. If apply did, nodes with different parsers or Unicode tables would diverge.
// In the list, room_general stands for `@all`, which puts the reply into the timeline and makes nobody follow.
#pragma once

#include "store/store.h"

// Sets extension.mentioned of a change that has its thread, value and groups, and may set extension.in_room. The list is kept
// in `storage`, which must be empty and which the caller frees. Does nothing unless the change is a reply. Returns 0 or -1.
int reply_mentions_find(struct store *store, struct change *change, struct buf *storage, struct err *err);
