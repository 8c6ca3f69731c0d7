// What the database knows about a private server: who created each account, and the key herald.private. That key
// records an admin's review (http/ops/privacy.h). In a log from below batch level 30, it also refuses registrations.
#pragma once

#include "store/store.h"

#define PRIVATE_REFUSES_REGISTRATION                                                                         \
    "registration is disabled by herald.private for this change from an old log"
#define PRIVATE_REFUSES_OPENING "only a server with the option open can turn off herald.private"

// Returns whether a stored value of herald.private means on. Old databases and logs can hold any
// spelling, so "yes" and "True" count too. Applying a change depends on this function, so it never changes.
bool private_value_is_on(struct str value);
// Returns 1 if herald.private is on, 0 if it is not, and -1 on error.
int store_is_private(struct store *store, struct err *err);

// Returns 1 and sets *creator if the account exists, 0 if it does not, and -1 on error. The user of an account with
// CREATOR_UNKNOWN may have registered it.
int store_creator(struct store *store, const struct uuid *account, enum creator *creator, struct err *err);
// Counts the accounts with CREATOR_SELF or CREATOR_UNKNOWN that were created after herald.private was last set to on.
// Returns -1 on error.
int store_count_unreviewed(struct store *store, uint64_t *count, struct err *err);
// Counts the accounts with any one creator but CREATOR_ADMIN, and lists the oldest `limit` of them. Returns -1 on error.
int store_created_by(struct store *store, enum creator creator, uint64_t *count, unsigned limit,
                     bool (*each)(const struct account *account, void *context), void *context,
                     struct err *err);
