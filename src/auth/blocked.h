// Decides whether an account is blocked, which means that it is disabled or its expiry date has passed.
//
// Disabling an expired account needs a write, which a full disk or a lost quorum can delay for days. Until then, the
// account is "overdue". Code that gives a user access must therefore call account_is_blocked instead of reading
// account.disabled. Applying and merging changes must not, because the result differs between nodes. The layers enforce that.
//
// The time belongs to the process, and any thread may call these functions.
#pragma once

#include "store/store.h"

// Sets the trusted time (daemon/expiry_schedule.h), or 0 while no account is overdue.
void blocked_set_time(int64_t trusted_ms);
// While this is true, open connections must poll and caches must not be used, because no commit announces an expiry.
bool blocked_any_overdue(void);

bool account_is_blocked(const struct account *account);
// For callers that have only a UUID, and that learn in another way of disabled accounts. Returns 1 if the account's date has
// passed, 0 if not, and -1 with `err`. It reads the database only while an account is overdue.
int account_is_overdue(struct store *store, const struct uuid *uuid, struct err *err);
