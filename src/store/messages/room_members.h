// Single members of General, of a group or of a user room. Their lists are in directory.h and user_rooms.h. Nothing
// here checks a permission, so `room` can come from store_whole_room.
#pragma once

#include "store/directory/directory.h"
#include "store/messages/rooms.h"
#include "wire/json_writer.h"

// Returns 1 if the account is in the room's member list, 0 if not, and -1 on error.
int store_member_of(struct store *store, const struct room_view *room, const struct account *account,
                    struct membership *membership, struct err *err);
// Counts the entries of the room's member list. Only General leaves disabled accounts and guests out, and its count takes
// time in proportion to their number. Returns 0 or -1.
int store_count_members(struct store *store, const struct room_view *room, int64_t *count, struct err *err);
// Works like store_search, but finds only the room's members. In a large room, each other account that matches
// costs an index lookup.
int store_search_members(struct store *store, const struct room_view *room, struct str begins, uint64_t after,
                         unsigned limit, bool (*each)(const struct account *account, void *context),
                         void *context, struct err *err);

#define NAMED_GUESTS_MAX 5
// Writes the field `guests` into an open object if a group or a user room has enabled guests. Returns 0 or -1.
int room_write_guests(struct json_writer *json, struct store *store, const struct room_view *room,
                      bool with_names, struct err *err);
// Writes the fields of an entry of a member list into an open object.
void member_write_fields(struct json_writer *json, const struct account *account,
                         const struct membership *membership, bool with_position);
// Writes the fields `muted` and `moderator` if they are true.
void member_write_flags(struct json_writer *json, const struct membership *membership);
