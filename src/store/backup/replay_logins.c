// Keeps a login from passing to another account, because applications may identify users by login. See
// replay_private.h, and store/signin/former_logins.c for the reservations.
#include "store/backup/replay_private.h"

#include "store/directory/privacy.h"
#include "store/signin/apps.h"

#include <stdio.h>
#include <string.h>

enum { LOGIN_IS_FREE, LOGIN_IS_RESERVED, LOGIN_IS_IN_USE };

// Finds the account that has a login or its reservation. Returns LOGIN_IS_..., or -1.
static int find_owner(struct store *store, const struct login *login, struct account *owner,
                      struct err *err) {
    struct former_login former;
    int found = store_find(store, login->fold, owner, NULL, err);
    if (found != 0) return found < 0 ? -1 : LOGIN_IS_IN_USE;
    found = store_former_login(store, login->fold, &former, err);
    if (found != 1) return found;
    owner->uuid = former.account;
    return former.reserved ? LOGIN_IS_RESERVED : LOGIN_IS_FREE;
}

// The account does not get its later login, which an intruder may have chosen.
static int rename_user(struct replay *replay, const struct named *named, const struct account *account) {
    struct change change = {.kind = CHANGE_MODIFY, .uuid = account->uuid, .sets = CHANGE_SETS_LOGIN};
    char login[sizeof RESTORED_PREFIX + LOGIN_MAX_BYTES];
    (void)snprintf(login, sizeof login, RESTORED_PREFIX "%s", account->login);
    int use = login_parse(str_of(login), &change.login, replay->err) != 0
                  ? LOGIN_IS_IN_USE
                  : find_owner(replay->restored, &change.login, &(struct account){0}, replay->err);
    if (use > LOGIN_IS_FREE) uuid_format(&account->uuid, login + strlen(RESTORED_PREFIX));
    if (use < 0 || login_parse(str_of(login), &change.login, replay->err) != 0 ||
        replay_apply(replay, named, &change) != 0)
        return -1;
    return replay_list_modification(replay, login, "--login", account->login, "",
                                    "is renamed, because the login has passed to another user");
}

// Without the restore, a list would have found this account by its login. Lists may therefore create it again with its
// UUID, unless it was disabled or a visitor has chosen the login. Returns 1, 0 or -1.
static int is_lost_for_lists(struct replay *replay, const struct account *account) {
    enum creator creator;
    int found = store_find_uuid(replay->restored, &account->uuid, &(struct account){0}, NULL, replay->err);
    if (found != 0 || account->disabled) return found < 0 ? -1 : 0;
    found = store_creator(replay->earlier, &account->uuid, &creator, replay->err);
    return found == 1 ? creator == CREATOR_ADMIN : found;
}

static bool has_newer_state(const struct replay *replay, const struct uuid *account) {
    return replay_is_overruled(replay, ASPECT_LOGIN, account) ||
           replay_is_overruled(replay, ASPECT_NEW_ACCOUNT, account);
}

// The backup may be from the time after another restore, which had lost the account too. Its later state decides.
static int review_lost_account(struct replay *replay, const struct uuid *uuid) {
    if (has_newer_state(replay, uuid)) return 0;
    struct account account;
    int is_lost = store_find_uuid(replay->earlier, uuid, &account, NULL, replay->err);
    if (is_lost == 1) is_lost = is_lost_for_lists(replay, &account);
    if (is_lost < 0) return -1;
    struct login login;
    bool keeps_login = is_lost && login_parse(str_of(account.login), &login, NULL) == 0;
    int rc = STORE_RUN(replay->restored, STATEMENT_LOST_ACCOUNT_KEEP_ONLY, replay->err, AS_ID(uuid),
                       AS_TEXT(keeps_login ? login.fold : ""));
    replay->is_broken |= rc != 0;
    return rc;
}

// Returns the subject under which the replay remembers that a database has named the owner of a login.
static struct uuid subject_of(const struct login *login) {
    struct secret_digest digest;
    struct uuid subject;
    secret_sha256(str_of(login->fold), &digest);
    memcpy(subject.bytes, digest.bytes, sizeof subject.bytes);
    return subject;
}

// Reserves a login for its owner in the earlier database, and takes it from any other account.
static int protect_login(struct replay *replay, const struct named *named, const char *text) {
    struct login login;
    struct account owner, holder;
    if (login_parse(str_of(text), &login, NULL) != 0) return 0;
    int earlier = find_owner(replay->earlier, &login, &owner, replay->err);
    if (earlier <= LOGIN_IS_FREE) return earlier;
    // A reservation proves that an application has existed, although a restore may have lost it.
    int has_apps = earlier == LOGIN_IS_RESERVED ? 1 : store_has_apps(replay->earlier, replay->err);
    if (has_apps == 0) has_apps = store_has_apps(replay->restored, replay->err);
    if (has_apps != 1) return has_apps;
    int restored = find_owner(replay->restored, &login, &holder, replay->err);
    const struct uuid subject = subject_of(&login);
    if (restored < 0 || replay_decide(replay, ASPECT_LOGIN, &subject) != 0) return -1;
    if (restored == LOGIN_IS_RESERVED &&
        (uuid_equal(&holder.uuid, &owner.uuid) || replay_is_overruled(replay, ASPECT_LOGIN, &subject)))
        return 0;
    if (restored == LOGIN_IS_IN_USE) {
        if (uuid_equal(&holder.uuid, &owner.uuid) || replay_is_overruled(replay, ASPECT_LOGIN, &holder.uuid))
            return 0;
        if (rename_user(replay, named, &holder) != 0) return -1;
    }
    struct uuid lost_before = {0}; // by the restore that created the earlier database
    store_recall_lost_uuid(replay->earlier, login.fold, &lost_before);
    int is_lost = has_newer_state(replay, &owner.uuid) ? 0
                  : earlier == LOGIN_IS_IN_USE         ? is_lost_for_lists(replay, &owner)
                                                       : !uuid_is_nil(&lost_before);
    if (is_lost < 0) return -1;
    replay->restored->former_logins = FORMER_LOGINS_SOME;
    if (STORE_RUN(replay->restored, STATEMENT_FORMER_LOGIN_RESERVE, replay->err, AS_TEXT(login.fold),
                  AS_TEXT(login.name), AS_ID(&owner.uuid), AS_NUMBER(named->at_ms),
                  AS_NUMBER(is_lost ? 2 : 1)) != 0) {
        replay->is_broken = true;
        return -1;
    }
    // A reservation that merely stays is not listed, because the login may be that of an erased user.
    if (earlier == LOGIN_IS_RESERVED && restored != LOGIN_IS_IN_USE) return 0;
    return replay_list(replay, (struct undo){"app release", {text}},
                       "the login %s is reserved, because applications may have its latest user's data",
                       text);
}

int replay_login(struct replay *replay, const struct named *named) {
    struct account account;
    char login[LOGIN_MAX_BYTES + 1];
    int found = store_find_uuid(replay->restored, &named->key.subject, &account, NULL, replay->err);
    if (found < 0 || (found == 1 && protect_login(replay, named, account.login) != 0)) return -1;
    if (found == 0 && review_lost_account(replay, &named->key.subject) != 0) return -1;
    struct row row = ROW_BEGIN(replay->earlier, STATEMENT_ACCOUNT_LOGINS, AS_ID(&named->key.subject));
    int more, rc = 0;
    while (rc == 0 && (more = row_next(&row, replay->err)) == 1)
        rc = row_text(&row, 0, login, sizeof login) ? protect_login(replay, named, login)
                                                    : row_damaged(&row, replay->err);
    row_end(&row);
    return more < 0 ? -1 : rc;
}
