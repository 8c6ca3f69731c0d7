// Compares the expiry dates of accounts with the trusted time. See blocked.h.
#include "auth/blocked.h"

#include "base/expiry_date.h"

#include <stdatomic.h>

static _Atomic int64_t expired_until_ms;

void blocked_set_time(int64_t trusted_ms) {
    atomic_store(&expired_until_ms, trusted_ms);
}

bool blocked_any_overdue(void) {
    return atomic_load(&expired_until_ms) != 0;
}

bool account_is_blocked(const struct account *account) {
    return account->disabled || expiry_has_passed(account->expires_ms, atomic_load(&expired_until_ms));
}

int account_is_overdue(struct store *store, const struct uuid *uuid, struct err *err) {
    struct account account;
    int found = blocked_any_overdue() ? store_find_uuid(store, uuid, &account, NULL, err) : 0;
    return found == 1 ? account_is_blocked(&account) : found;
}
