// Remembers the logins that accounts have given up, and the UUIDs of deleted accounts.
//
// While any application exists, only admins change logins. A login that is freed by a rename or a deletion then
// stays reserved for the UUID that had it, until an admin releases it. A restore also reserves the logins that are newer
// than its backup (store/backup/replay_logins.c).
//
// With extension.remembers_login, the login is recorded without an application too. Such a row reserves nothing: it only
// stops site files, and the next account with that login removes it. If users rename themselves to the login, the row
// stays, so that lists do not mistake them for its former owner. A deletion also records the UUID, which imports refuse.
// Releasing the account's last login, or the UUID itself, removes that record.
#include "base/translatable.h"
#include "store/signin/apps.h"
#include "store/signin/signin_private.h"

#include <string.h>

// Users can rename themselves while no application exists, so only the first renames of an account are recorded.
#define RECORDED_RENAMES_MAX 20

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

int store_former_login(struct store *store, const char *fold, struct former_login *former, struct err *err) {
    int found = may_have_former(store, err);
    if (found != 1) return found;
    struct row row = ROW_BEGIN(store, STATEMENT_FORMER_LOGIN, AS_TEXT(fold));
    found = row_next(&row, err);
    if (found == 1 &&
        (!row_text(&row, 0, former->login, sizeof former->login) || !row_id(&row, 1, &former->account)))
        found = row_damaged(&row, err);
    former->reserved = found == 1 && row_number(&row, 2) != 0;
    row_end(&row);
    return found;
}

void store_recall_lost_uuid(struct store *store, const char *fold, struct uuid *uuid) {
    struct uuid lost;
    struct row row = ROW_BEGIN(store, STATEMENT_LOST_ACCOUNT, AS_TEXT(fold));
    if (row_next(&row, &(struct err){0}) == 1 && row_id(&row, 0, &lost)) *uuid = lost;
    row_end(&row);
}

int store_deleted_account(struct store *store, const struct uuid *uuid, char release[LOGIN_MAX_BYTES + 1],
                          struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_DELETED_ACCOUNT, AS_ID(uuid));
    int found = row_next(&row, err);
    if (found == 1 && !row_text(&row, 0, release, LOGIN_MAX_BYTES + 1)) found = row_damaged(&row, err);
    if (found == 1 && release[0] == '\0') uuid_format(uuid, release);
    row_end(&row);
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
    int found = store_former_login(store, change->login.fold, &former, err);
    if (found < 0) return OUTCOME_FAILED;
    if (found == 0 || !former.reserved || uuid_equal(&former.account, &change->uuid)) return OUTCOME_DONE;
    return refuse_with(answer, OUTCOME_TAKEN,
                       TRANSLATABLE("this login is reserved for the account that had it before; choose "
                                    "another login, or ask an admin to run herald app release LOGIN"));
}

int former_login_keep(struct store *store, const struct change *change, const struct account *account,
                      const char *fold, struct err *err) {
    bool remembers = change->extension.remembers_login, deletes = change->kind == CHANGE_DELETE;
    uint64_t revision = store->meta.clock + 1;
    int reserves = store_has_apps(store, err);
    if (reserves < 0 || (reserves == 0 && !remembers)) return reserves;
    if (remembers && deletes &&
        STORE_RUN(store, STATEMENT_DELETED_ACCOUNT_ADD, err, AS_ID(&account->uuid), AS_NATURAL(revision)) !=
            0)
        return -1;
    store->former_logins = FORMER_LOGINS_SOME;
    return STORE_RUN(store, STATEMENT_FORMER_LOGIN_ADD, err, AS_NATURAL(revision), AS_TEXT(fold),
                     AS_TEXT(account->login), AS_ID(&account->uuid), AS_NUMBER(change->at_ms),
                     remembers ? AS_NUMBER(reserves) : AS_NULL,
                     reserves || deletes ? AS_NULL : AS_NUMBER(RECORDED_RENAMES_MAX));
}

static int former_login_drop(struct store *store, const char *fold, struct err *err) {
    return STORE_RUN(store, STATEMENT_FORMER_LOGIN_DROP, err, AS_TEXT(fold));
}

int former_login_follow_rename(struct store *store, const struct change *change, struct err *err) {
    struct former_login former;
    int found = store_former_login(store, change->login.fold, &former, err);
    if (found != 1) return found;
    bool stays = !admin_allows(change) && !uuid_equal(&former.account, &change->uuid);
    return stays ? 0 : former_login_drop(store, change->login.fold, err);
}

int former_login_follow_creation(struct store *store, const struct change *change, struct err *err) {
    struct former_login former;
    int found = store_former_login(store, change->login.fold, &former, err);
    if (found == 1 && (change->moved || !former.reserved))
        found = former_login_drop(store, change->login.fold, err);
    if (found < 0) return -1;
    return change->moved ? STORE_RUN(store, STATEMENT_DELETED_ACCOUNT_DROP, err, AS_ID(&change->uuid)) : 0;
}

// The last login of an erased account is gone, and that of another deleted account may have a new owner.
static enum outcome release_uuid(struct store *store, const struct login *text, struct answer *answer,
                                 struct err *err) {
    struct uuid uuid;
    if (!uuid_parse(str_of(text->fold), &uuid)) return OUTCOME_ABSENT;
    if (STORE_RUN(store, STATEMENT_DELETED_ACCOUNT_DROP, err, AS_ID(&uuid)) != 0) return OUTCOME_FAILED;
    if (sqlite3_changes(store->db) == 0) return OUTCOME_ABSENT;
    answer->account.uuid = uuid;
    (void)str_copy(str_of(text->fold), answer->account.login, sizeof answer->account.login);
    return OUTCOME_DONE;
}

enum outcome apply_login_release(struct store *store, const struct change *change, struct answer *answer,
                                 struct err *err) {
    const char *fold = change->login.fold;
    struct former_login former;
    if (!admin_allows(change)) return OUTCOME_FORBIDDEN;
    int found = store_former_login(store, fold, &former, err);
    if (found == 0) return release_uuid(store, &change->login, answer, err);
    if (found < 0 || STORE_RUN(store, STATEMENT_DELETED_ACCOUNT_RELEASE, err, AS_TEXT(fold)) != 0 ||
        former_login_drop(store, fold, err) != 0)
        return OUTCOME_FAILED;
    answer->account.uuid = former.account;
    (void)str_copy(str_of(former.login), answer->account.login, sizeof answer->account.login);
    return OUTCOME_DONE;
}
