// Finds the room that a client names with `to` or `with`. The functions return 1 if the account may use the room,
// 0 if the room does not exist or the account may not, and -1 if the database fails.
#pragma once

#include "store/messages/rooms.h"

// Finds a room that the account can read. `to` applies if its pointer is not NULL, and otherwise `with`.
int room_lookup(struct store *store, const struct uuid *account, struct str to, struct str with,
                bool private_directory, struct room_view *view, struct err *err);
// If only admins may look up users (`private_directory`), only admins can start a direct conversation. Other
// users could otherwise find out which accounts exist. That does not hold for guests, who find only users whom they know.
int room_is_reachable(struct store *store, const struct uuid *account, const struct room_view *view,
                      bool private_directory, struct err *err);
// Finds the room of a stored message without checking any permission. It returns 0 for a direct message.
int room_of_message(struct store *store, struct str origin, uint64_t number, struct uuid *room,
                    struct err *err);
