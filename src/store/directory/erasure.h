// Erases what the database holds about one user.
//
// The change USER_ERASE reads `uuid`, and needs an admin (`admin`, `person` or `machine`). It does all of this at once:
//   1. It deletes the account, if that still exists. The deletion has its own revision and its usual event.
//   2. It purges the user's messages with their files, like an ERASE of that author. With
//      extension.erases_conversations, it also clears the user's direct rooms, like an ERASE of each room.
//   3. It blanks the user's values in the change log and in stored responses. The events and the UUID stay.
//      A response cannot have an empty login, so it gets the digits of the UUID.
//   4. It removes the UUID and the address of a former admin from the histories of other accounts.
//   5. It forgets the user's former logins, unless they are reserved. The UUID stays recorded as deleted.
// The outcome is FORBIDDEN for an admin's account, and DONE even for an unknown UUID.
#pragma once

#include "store/store.h"

#define ERASURE_OF_ADMIN "an admin cannot be erased; take away the admin role first"

// What an erasure would remove.
struct erasure_extent {
    // A deleted account has the names of its last event, which are empty after an erasure.
    char login[LOGIN_MAX_BYTES + 1], name[CHANGE_NAME_MAX + 1];
    int64_t messages, reactions, files;
};

// Returns 1, or 0 if the database has no trace of the user, or -1. Appends to `predecessors` the logins of the form
// LOGIN.formerN, separated by spaces and terminated. The call reads all of the user's messages, so it can take long.
int store_erasure_extent(struct store *store, const struct uuid *user, struct erasure_extent *extent,
                         struct buf *predecessors, struct err *err);

// What other users have sent in the user's direct conversations.
struct erasure_received {
    int64_t messages, files;
};

// Returns 0 or -1. The call reads all messages of these conversations.
int store_erasure_received(struct store *store, const struct uuid *user, struct erasure_received *received,
                           struct err *err);

// Counts the other users' replies that only the user's messages lead to in a room's timeline. Returns 0 or -1.
int store_erasure_hidden_replies(struct store *store, const struct uuid *user, int64_t *count,
                                 struct err *err);
