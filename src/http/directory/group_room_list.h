// The field `rooms` of a group (store/messages/group_rooms.h), for the API and for site files.
#pragma once

#include "store/messages/group_rooms.h"
#include "wire/value.h"

// Reads an array of the names or UUIDs of user rooms, or null for none. Returns 1, 0 with the reason for a refusal in
// `err`, or -1. A refusal reveals private rooms, so the client must be an admin.
int group_room_list_read(struct store *store, const struct value *list, struct group_rooms *rooms,
                         struct err *err);
// Appends the array of the names of a group's rooms. Returns their number, or -1.
int group_room_list_write(struct buf *out, struct store *store, const struct uuid *group, struct err *err);
