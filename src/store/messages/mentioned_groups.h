// Which groups a user may mention, and whom such a mention concerns. wire/group_mentions.h has the stored list.
//
// A user who may look up other users can mention every group, and any other user only their own groups. The room has no
// effect on that. Users can add others to a room of their own, so a rule about the groups that have a member in the room
// would reveal the groups of any user.
//
// Lookups return 1 if found, 0 if not, and -1 on error. Lists work as in store.h.
#pragma once

#include "store/messages/rooms.h"
#include "wire/group_mentions.h"

struct mentioner {
    struct uuid account;
    bool sees_directory; // The option `directory` lets this user look up others. An admin needs no such flag.
};

// Finds the group with this folded name, if the user may mention it.
int store_mentionable_group(struct store *store, const struct mentioner *user, const char *fold,
                            struct uuid *group, struct err *err);
// Lists the names of at most `limit` such groups whose folded name starts with `begins`, in alphabetical order.
int store_mentionable_groups(struct store *store, const struct mentioner *user, const char *begins,
                             unsigned limit, bool (*each)(struct str name, void *context), void *context,
                             struct err *err);

// Returns 1 if the account is a member of any group in the list. It checks no access to a room.
int store_is_in_mentioned_group(struct store *store, const struct uuid *account, struct str list,
                                struct err *err);
// Appends the UUIDs of the enabled members of a group who are also in the room with this number.
// The room must not be direct. Returns 0 or -1.
int store_group_members_in_room(struct store *store, const struct uuid *group, int64_t room,
                                struct buf *accounts, struct err *err);
