// The rule for guests: a guest gets nothing that Herald gives to everybody.
//
// A guest has only the rooms and groups that others gave, and knows only their members and the partners of existing
// direct conversations. General, the public stream, open rooms, the directory and applications with APP_EVERYONE are
// for everybody. An HTTP route is closed to guests unless its row opens it (http/route.h).
//
// Changing the flag ends the account's sessions, grants and connections. A connection can therefore keep the flag that
// it read at authentication.
#pragma once

#include "base/translatable.h"
#include "store/directory/subjects.h"

#define GUESTS_CANNOT TRANSLATABLE("guests cannot do this; ask a member of your rooms, or an admin")
#define GUESTS_NEVER_MODERATE                                                                                \
    TRANSLATABLE("a guest cannot be a moderator; ask an admin to make the guest a full user")

// It includes lapsed users, so it grants no access by itself. The SQL condition EVERYBODY (guests_sql.h) says the same.
static inline bool account_is_everybody(const struct account *account) {
    return !account_is_shut(account) && !account->guest;
}

// Decides whether a reader without access to the directory may learn that `other` exists, and see that user's name,
// avatar and status. Users know themselves, the members of their groups, and the partners of their used direct
// conversations. Only guests also know the members of their user rooms, because anybody else can join an open room.
// Direct conversations and private rooms count only with `in_private`, because some credentials do not cover them.
// Returns 1, 0 or -1. It returns 0 if either account is missing.
int store_knows(struct store *store, const struct uuid *reader, const struct uuid *other, bool in_private,
                struct err *err);

int store_has_enabled_guests(struct store *store,
                             struct err *err); // Lapsed guests count. Returns 1, 0 or -1.

// Advances *room, which starts as nil, to the next group, user room or General that the account moderates. *kind becomes
// the kind of change that can end the role. Returns 1, 0 or -1.
int store_next_moderated_room(struct store *store, const struct uuid *account, struct uuid *room,
                              enum change_kind *kind, struct err *err);

// For apply_account.c: refuses an account that would be a guest and also an admin or a bot.
enum outcome guests_permit(const struct account *account, struct answer *answer);
// For apply_account.c: stores a changed flag, and updates the memberships. A new guest loses all moderator roles.
int guests_write(struct store *store, const struct account *before, const struct account *after,
                 struct err *err);
