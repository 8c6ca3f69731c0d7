// The field `rooms` of a group (store/messages/group_rooms.h), for the API and for site files.
#pragma once

#include "store/messages/group_rooms.h"
#include "wire/value.h"

// One write may add this many members to rooms, because it occupies the writer of every node.
#define GROUP_JOINS_MAX 500000u

struct site_room_list {
    const struct group_rooms *current;
    void (*warn)(const char *warning, void *context);
    void *context;
};

// Parses an entry of a list of rooms as NAME, @NAME or #NAME. A UUID passes too.
bool group_room_list_parse_name(struct str text, struct login *name);
// Reads an array of the names or UUIDs of user rooms, or null for none. Returns 1, 0 with the reason for a refusal in
// `err`, or -1. A refusal reveals private rooms, so the client must be an admin.
// Unless `site` is NULL, former names count too, and unsuitable rooms are skipped instead of refused. So are temporary
// rooms. A file runs again and again, and any user can take a free name in it. A name therefore adds a room to the
// current list only if an admin has chosen that name.
int group_room_list_read(struct store *store, const struct value *list, struct group_rooms *rooms,
                         const struct site_room_list *site, struct err *err);
// Returns how many rooms one write may add to the list of a group of this size. It is at least 1.
unsigned group_room_list_max_additions(uint64_t members);
// Checks a group's new list against that limit, and returns like group_room_list_read. An unknown group passes.
int group_room_list_check_size(struct store *store, const struct uuid *group, const struct group_rooms *rooms,
                               struct err *err);
// Appends the array of the names of a group's rooms. Returns their number, or -1.
int group_room_list_write(struct buf *out, struct store *store, const struct uuid *group, struct err *err);
