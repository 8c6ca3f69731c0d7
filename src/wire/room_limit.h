// The rooms to which an application's access tokens are limited. A limit never grants membership.
#pragma once

#include "base/uuid.h"

#include <stdbool.h>

#define ROOM_LIMIT_MAX 16 // Every request with such a token copies and searches the list.

// All zero means no limit.
struct room_limit {
    bool applies; // A limit without rooms covers nothing.
    unsigned count;
    struct uuid rooms[ROOM_LIMIT_MAX]; // distinct groups, user rooms or General, which may have been deleted
};

bool room_limit_covers(const struct room_limit *limit, const struct uuid *room);
// Narrows `limit` to the rooms that `other` covers too. Returns whether that has changed it.
bool room_limit_intersect(struct room_limit *limit, const struct room_limit *other);
// Returns a value that stands for the set of rooms, so that an open connection notices a change without storing the
// list. It is nil only if the limit does not apply.
struct uuid room_limit_fingerprint(const struct room_limit *limit);
