// What the database knows about a private server: the setting herald.private, and who created each account.
#pragma once

#include "store/store.h"

#define PRIVATE_REFUSES_REGISTRATION "registration is disabled on this server; ask an admin for an account"
#define PRIVATE_REFUSES_OPENING                                                                              \
    "turning off herald.private needs an admin who has just signed in, not an admin token; or run on the "   \
    "server: herald admin private off"

// Returns whether a stored value of herald.private means on. A node that does not know the setting stores any
// spelling unchanged, so "yes" and "True" count too. Applying a change depends on this function, so it never changes.
bool private_value_is_on(struct str value);
// Returns 1 if herald.private is on, 0 if it is not, and -1 on error.
int store_is_private(struct store *store, struct err *err);

// Returns 1 and sets *creator if the account exists, 0 if it does not, and -1 on error. The user of an account with
// CREATOR_UNKNOWN may have registered it.
int store_creator(struct store *store, const struct uuid *account, enum creator *creator, struct err *err);
// Counts the accounts with CREATOR_SELF (including CREATOR_LINK) or with CREATOR_UNKNOWN, and lists the oldest
// `limit` of them. Returns -1 on error.
int store_created_by(struct store *store, enum creator creator, uint64_t *count, unsigned limit,
                     bool (*each)(const struct account *account, void *context), void *context,
                     struct err *err);
