// Stores and finds the expiry dates of accounts. See account_expiry.h.
#include "store/directory/account_expiry.h"

#include "base/expiry_date.h"
#include "store/directory/subjects.h"
#include "store/internal.h"

int store_expiring_accounts(struct store *store, int64_t until_ms, struct expiring_account *accounts,
                            unsigned limit, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_ACCOUNTS_EXPIRING, AS_NUMBER(until_ms), AS_NATURAL(limit));
    int count = 0, more;
    while ((more = row_next(&row, err)) == 1) {
        struct expiring_account *account = &accounts[count++];
        account->expires_ms = row_number(&row, 1);
        if (row_bytes(&row, 0, account->uuid.bytes, sizeof account->uuid.bytes)) continue;
        more = row_damaged(&row, err);
        break;
    }
    row_end(&row);
    return more < 0 ? -1 : count;
}

// Rule 3 needs no flag in the change, because no account had a date before this rule.
int64_t account_expiry_after(const struct change *change, const struct account *before) {
    if (change->extension.sets_expiry) return change->extension.expires_ms;
    bool enables = before->disabled && change->sets & CHANGE_SETS_DISABLED && !change->disabled;
    return enables && expiry_has_passed(before->expires_ms, change->at_ms) ? 0 : before->expires_ms;
}

enum outcome account_expiry_permit(const struct change *change, const struct account *before,
                                   const struct account *after, struct answer *answer) {
    if (change->extension.expired &&
        (account_is_shut(before) || before->expires_ms != change->extension.expires_ms))
        return OUTCOME_VERSION;
    if (after->admin && after->expires_ms != 0)
        return answer_refuse(answer, OUTCOME_FORBIDDEN, ADMINS_CANNOT_EXPIRE);
    return OUTCOME_DONE;
}

int account_expiry_write(struct store *store, const struct account *before, const struct account *after,
                         struct err *err) {
    if (before->expires_ms == after->expires_ms) return 0;
    return STORE_RUN(store, STATEMENT_ACCOUNT_EXPIRY_PUT, err, AS_NUMBER((int64_t)after->created),
                     AS_NUMBER(after->expires_ms));
}
