// The contents of the event `details` (member_events.h). Each function appends a JSON object with the event's own
// fields to `out`, and returns 1, or 0 if the room no longer exists, or -1.
//
// An event describes the current snapshot and not the change that caused it, so applying it twice is harmless.
#pragma once

#include "store/store.h"
#include "stream/rooms/user_presence.h"

// Writes the room's number of members, its guests, and the user's entry in its member list or null.
int room_details_of_member(struct buf *out, struct store *store, struct user_presence *presence,
                           const struct uuid *room, const struct uuid *user, struct err *err);
// `field` is "online" or "deleted".
int room_details_of_user(struct buf *out, const struct uuid *user, const char *field, bool value,
                         struct err *err);
int room_details_of_topic(struct buf *out, struct store *store, const struct uuid *room, struct err *err);
