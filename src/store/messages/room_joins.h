// Records the users who were added to a user room, and the admins who joined a private room.
// Entries are not messages, so nobody can delete them, and subscribers, unread counts and retention never see them.
// They outlast the membership, and are deleted with their room. Deleting an account makes its entries anonymous.
#pragma once

#include "store/store.h"

// A room keeps this many entries for each account, so that entries about one user never push out those about another.
// Deleted accounts count as one account.
#define ROOM_JOINS_KEPT 10

struct room_join {
    uint64_t revision;
    struct uuid account;  // It is nil for a deleted account.
    struct uuid added_by; // It is nil for JOIN_SELF, an admin token or a deleted account.
    enum join_kind kind;
    int64_t at_ms;
};

struct room_join_query {
    uint64_t room;   // the room's `created`
    uint64_t before; // The revision of the previous page's last entry, or 0.
    // Unless this is nil, the list has only the entries that name this account, and those of admins who joined
    // or were added by an admin.
    struct uuid concerning;
    unsigned limit;
};
// Lists entries, newest first. It works like the lists of store.h, and checks no permission.
int store_room_joins(struct store *store, const struct room_join_query *query,
                     bool (*each)(const struct room_join *join, void *context), void *context,
                     struct err *err);
// Returns 1 if the room has an entry with the same account and time, 0 if not, or -1.
int store_has_room_join(struct store *store, uint64_t room, const struct room_join *join, struct err *err);

// These two run in the writer's transaction, and return 0 or -1.
int room_joins_add(struct store *store, uint64_t room, const struct room_join *join, struct err *err);
int room_joins_drop_account(struct store *store, const struct uuid *account, struct err *err);
