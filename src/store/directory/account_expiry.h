// The expiry dates of accounts. An ordinary MODIFY with extension.expired disables an expired account. Until that write
// succeeds, auth/blocked.h keeps the user out.
//
// Rules:
//  1. Whoever can disable an account can set its date.
//  2. An admin has no date, so that no clock can lock every admin out. Promoting an account with a date is refused.
//  3. Enabling an account removes a date that has passed at the time of that change. A new date enables nobody.
//  4. A change with extension.expired has the outcome VERSION unless the account is enabled or lapsed, and still has
//     that date.
#pragma once

#include "store/store.h"

#define ADMINS_CANNOT_EXPIRE                                                                                 \
    "an admin cannot have an expiry date; remove either the date (herald user modify LOGIN --expires "       \
    "never) "                                                                                                \
    "or the admin role"

// Marks a change with extension.expired in logged.sets.
#define LOGGED_EXPIRED ((unsigned)CHANGE_SETS_EXPIRY << 1)

struct expiring_account {
    struct uuid uuid;
    int64_t expires_ms;
};

// Reads up to `limit` enabled or lapsed accounts that expire by `until_ms`, earliest first. Returns their number, or -1.
int store_expiring_accounts(struct store *store, int64_t until_ms, struct expiring_account *accounts,
                            unsigned limit, struct err *err);

// --- for applying a MODIFY ---------------------------------------------------------------------------------

// Returns the date that the account has after the change.
int64_t account_expiry_after(const struct change *change, const struct account *before);
// Checks rules 2 and 4.
enum outcome account_expiry_permit(const struct change *change, const struct account *before,
                                   const struct account *after, struct answer *answer);
int account_expiry_write(struct store *store, const struct account *before, const struct account *after,
                         struct err *err);
