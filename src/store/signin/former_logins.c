// Protects the logins by which applications identify users.
//
// While any application exists, only admins change logins. A login that is freed by a rename or a deletion then
// stays reserved for the UUID that had it, until an admin releases it.
#include "base/translatable.h"
#include "store/signin/apps.h"
#include "store/signin/signin_private.h"

#include <string.h>

struct former_login {
    char login[LOGIN_MAX_BYTES + 1];
    struct uuid account;
};

// Most servers have no former logins, so a batch of new accounts needs only one query. Returns 1, 0 or -1.
static int may_have_former(struct store *store, struct err *err) {
    if (!store->writer || sqlite3_get_autocommit(store->db)) return 1;
    if (store->former_logins == FORMER_LOGINS_UNKNOWN) {
        struct row row = ROW_BEGIN(store, STATEMENT_FORMER_LOGIN_ANY);
        int found = row_next(&row, err);
        row_end(&row);
        if (found < 0) return -1;
        store->former_logins = found == 1 ? FORMER_LOGINS_SOME : FORMER_LOGINS_NONE;
    }
    return store->former_logins == FORMER_LOGINS_SOME;
}

static int find_former(struct store *store, const char *fold, struct former_login *former, struct err *err) {
    int found = may_have_former(store, err);
    if (found != 1) return found;
    struct row row = ROW_BEGIN(store, STATEMENT_FORMER_LOGIN, AS_TEXT(fold));
    found = row_next(&row, err);
    if (found == 1 &&
        (!row_text(&row, 0, former->login, sizeof former->login) || !row_id(&row, 1, &former->account)))
        found = row_damaged(&row, err);
    row_end(&row);
    return found;
}

int store_former_owner(struct store *store, const char *fold, struct uuid *owner, struct err *err) {
    struct former_login former;
    int found = find_former(store, fold, &former, err);
    if (found == 1) *owner = former.account;
    return found;
}

enum outcome login_permit(struct store *store, const struct change *change, const struct account *before,
                          struct answer *answer, struct err *err) {
    if (admin_allows(change) || (before != NULL && before->admin && change_is_own(change)))
        return OUTCOME_DONE;
    if (before == NULL && strchr(change->login.fold, '@') == NULL) return OUTCOME_DONE;
    int guarded = store_has_apps(store, err);
    if (guarded <= 0) return guarded < 0 ? OUTCOME_FAILED : OUTCOME_DONE;
    return refuse_with(
        answer, OUTCOME_FORBIDDEN,
        before != NULL
            ? TRANSLATABLE("other applications know users by their login, so only an admin can change it")
            : TRANSLATABLE("only an admin can create a login that contains @; choose another login"));
}

int store_login_refusal(struct store *store, const struct login *login, const char **refusal,
                        struct err *err) {
    struct change change = {.kind = CHANGE_CREATE, .login = *login};
    struct answer answer = {0};
    enum outcome outcome = login_permit(store, &change, NULL, &answer, err);
    if (outcome == OUTCOME_DONE) outcome = former_login_meet(store, &change, &answer, err);
    *refusal = answer.refusal;
    return outcome == OUTCOME_FAILED ? -1 : outcome != OUTCOME_DONE;
}

enum outcome former_login_meet(struct store *store, const struct change *change, struct answer *answer,
                               struct err *err) {
    struct former_login former;
    int found = find_former(store, change->login.fold, &former, err);
    if (found < 0) return OUTCOME_FAILED;
    if (found == 0 || memcmp(&former.account, &change->uuid, sizeof change->uuid) == 0) return OUTCOME_DONE;
    return refuse_with(answer, OUTCOME_TAKEN,
                       TRANSLATABLE("this login is reserved for the account that had it before; choose "
                                    "another login, or ask an admin to run herald app release LOGIN"));
}

int former_login_keep(struct store *store, const struct change *change, const struct account *account,
                      const char *fold, struct err *err) {
    int guarded = store_has_apps(store, err);
    if (guarded <= 0) return guarded;
    store->former_logins = FORMER_LOGINS_SOME;
    return STORE_RUN(store, STATEMENT_FORMER_LOGIN_ADD, err, AS_NATURAL(store->meta.clock + 1), AS_TEXT(fold),
                     AS_TEXT(account->login), AS_ID(&account->uuid), AS_NUMBER(change->at_ms));
}

int former_login_drop(struct store *store, const char *fold, struct err *err) {
    int rc = STORE_RUN(store, STATEMENT_FORMER_LOGIN_DROP, err, AS_TEXT(fold));
    return rc != 0 ? -1 : sqlite3_changes(store->db);
}

enum outcome apply_login_release(struct store *store, const struct change *change, struct answer *answer,
                                 struct err *err) {
    struct former_login former;
    if (!admin_allows(change)) return OUTCOME_FORBIDDEN;
    int found = find_former(store, change->login.fold, &former, err);
    if (found == 1) found = former_login_drop(store, change->login.fold, err);
    if (found != 1) return outcome_of(found, OUTCOME_ABSENT);
    answer->account.uuid = former.account;
    (void)str_copy(str_of(former.login), answer->account.login, sizeof answer->account.login);
    return OUTCOME_DONE;
}
