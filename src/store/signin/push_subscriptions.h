// The devices that receive push notifications, and the server's VAPID key. wire/push_change.h describes the changes.
//
//   subscribed ── the session expires, or a backup is restored ──► lapsed: the device is only asked to sign in
//       │                                                             │
//       └── the session ends in any other way, or PUSH_REMOVE ──► removed ◄┘
//
// A removed subscription keeps its ID, so that a merge can repeat the removal. A new password, and disabling or
// deleting the account, delete all of its rows. Lookups return 1 if found, 0 if not, and -1 on error. They ignore
// removed subscriptions. Lists work as in store.h.
#pragma once

#include "store/store.h"
#include "wire/push_change.h"

// An account keeps this many rows. Each of its sessions can have one, so only lapsed and removed rows are evicted.
#define PUSH_SUBSCRIPTIONS_MAX 20

extern const struct uuid push_cursor_id; // The first subscription starts this cursor (store/send_cursors.h).

struct push_subscription {
    struct uuid id, account;
    struct push_device device;
    int64_t until_ms; // The subscription has lapsed from this Unix time on. It is 0 if the session is gone.
    int64_t first_reminded_ms, reminded_ms; // when the device was asked to sign in, or 0
    unsigned factors;                       // those of the session
    bool of_bot;
};

int store_push_key(struct store *store, struct push_key *key, struct err *err); // The caller wipes the key.
int store_push_any(struct store *store, struct err *err);
int store_push_subscription(struct store *store, const struct uuid *id,
                            struct push_subscription *subscription, struct err *err);
int store_push_of_session(struct store *store, const struct uuid *session,
                          struct push_subscription *subscription, struct err *err);
int store_push_of_account(struct store *store, const struct uuid *account,
                          bool (*each)(const struct push_subscription *subscription, void *context),
                          void *context, struct err *err);

// These functions append the UUIDs of accounts that may have a subscription, for a room that is not direct. The first
// lists the members of the room with this room_view.number, and the second lists those who chose the notification
// level `all`. They return 0 or -1.
int store_push_accounts_in_room(struct store *store, int64_t room, struct buf *accounts, struct err *err);
int store_push_accounts_wanting_all(struct store *store, const struct uuid *room, struct buf *accounts,
                                    struct err *err);

// Finds the next removed subscription after *position, which starts at 0, and advances the position.
int store_push_next_removed(struct store *store, uint64_t *position, struct uuid *id, struct err *err);
