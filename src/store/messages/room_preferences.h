// The topics of rooms, each user's notification level for a room, and the users whom each user has blocked.
// wire/preference_change.h describes the changes that write them.
//
// Lookups return 1 if found, 0 if not, and -1 on error. Lists work as in store.h.
#pragma once

#include "store/messages/rooms.h"
#include "wire/preference_change.h"

#define NOTIFY_LEVELS_MAX 10000 // rooms for which one account has chosen a level
#define BLOCKS_MAX        1000  // users whom one account has blocked

struct room_topic {
    char text[TOPIC_MAX + 1];
    uint64_t version; // The revision of its last change, or 0 if the room has never had a topic.
};
// Reads the topic of a room that is not direct, without checking permissions. It is empty if the room has none, or
// does not exist. Returns 0 or -1.
int store_room_topic(struct store *store, const struct uuid *room, struct room_topic *topic, struct err *err);

struct notify_default {
    enum notify_level level; // It is never NOTIFY_DEFAULT.
    uint64_t version;        // The revision of its last change, or 0 if the room has its initial default.
};
// Reads the level of the members who have not chosen a level, without checking permissions. Returns 0 or -1.
int store_notify_default(struct store *store, const struct room_ref *room, struct notify_default *preset,
                         struct err *err);

// Reads the level that the account has chosen for a room, or NOTIFY_DEFAULT. Returns 0 or -1.
int store_notify_level(struct store *store, const struct uuid *account, const struct room_ref *room,
                       enum notify_level *level, struct err *err);

// Returns 1 if `account` has blocked `other`.
int store_blocks(struct store *store, const struct uuid *account, const struct uuid *other, struct err *err);
// Returns 1 if any user has blocked `account`.
int store_is_blocked(struct store *store, const struct uuid *account, struct err *err);
// Lists the accounts that `account` has blocked.
int store_blocked_accounts(struct store *store, const struct uuid *account,
                           bool (*each)(const struct account *blocked, void *context), void *context,
                           struct err *err);
// Returns 1 if `sender` may send a direct message to `recipient`: both are enabled, herald.direct allows it, and the
// recipient has not blocked the sender.
int store_may_write_to(struct store *store, const struct uuid *sender, const struct uuid *recipient,
                       struct err *err);
