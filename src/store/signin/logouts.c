// Records the sessions of applications, and marks them for back-channel logout. See logouts.h.
#include "store/signin/logouts.h"

#include "store/signin/signin_private.h"
#include "store/signin/user_credentials.h"
#include "wire/known_settings.h"

#include <assert.h>
#include <string.h>

#define BATCH_ROWS_MAX                                                                                       \
    1000 // A batch removes or upgrades at most this many old rows, so that writes do not wait.

static_assert(FACTOR_PASSKEY == 4, "LOGOUTS_UPGRADE_WHERE needs this value");

#define AS_SELECTION(selection)                                                                              \
    AS_ID(&(selection)->account), AS_ID_OR_NULL(&(selection)->app), AS_ID_OR_NULL(&(selection)->sid)
#define AS_DUE_TIMES(store, change)                                                                          \
    AS_NUMBER((change)->at_ms), AS_NUMBER((store)->meta.elapsed_ms + LOGOUT_RETRY_MS)

static bool has_url(const struct app *app) {
    return app->settings.backchannel_logout[0] != '\0';
}

// --- lookups -----------------------------------------------------------------------------------------------

int store_logouts_of(struct store *store, const struct uuid *account, const struct uuid *app,
                     struct logout_counts *counts, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_LOGOUTS_COUNT, AS_ID(account), AS_ID(app));
    int found = row_next(&row, err);
    if (found == 1)
        *counts = (struct logout_counts){(unsigned)row_natural(&row, 0), (unsigned)row_natural(&row, 1)};
    row_end(&row);
    return found == 1 ? 0 : -1;
}

int store_has_open_logouts(struct store *store, const struct logout_selection *selection, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_LOGOUTS_OPEN, AS_SELECTION(selection));
    return row_exists(&row, err);
}

int store_has_logouts(struct store *store, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_LOGOUTS_ANY);
    return row_exists(&row, err);
}

int store_next_app_session(struct store *store, struct app_session *session, struct err *err) {
    const struct app_session after = *session;
    struct row row = ROW_BEGIN(store, STATEMENT_APP_SESSION_NEXT, AS_ID(&after.account), AS_ID(&after.app),
                               AS_NUMBER(after.due), AS_ID(&after.sid));
    int found = row_next(&row, err);
    if (found == 1) {
        *session = (struct app_session){.due = row_number(&row, 2) != 0,
                                        .offline = row_number(&row, 4) != 0,
                                        .at_ms = row_number(&row, 5)};
        if (!row_id(&row, 0, &session->account) || !row_id(&row, 1, &session->app) ||
            !row_id(&row, 3, &session->sid))
            found = row_damaged(&row, err);
    }
    row_end(&row);
    return found;
}

int store_logout_is_pending(struct store *store, const struct app_session *session, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_LOGOUT_PENDING, AS_ID(&session->account),
                               AS_ID(&session->app), AS_ID(&session->sid));
    return row_exists(&row, err);
}

// Advances *id to the next UUID that a query gives for `key`, so that the table can change between two calls. Returns
// 1, 0 at the end, or -1.
static int next_id(struct store *store, enum statement which, const struct uuid *key, struct uuid *id,
                   struct err *err) {
    const struct uuid after = *id;
    struct row row = ROW_BEGIN(store, which, AS_ID(key), AS_ID(&after));
    int found = row_next(&row, err);
    if (found == 1 && !row_id(&row, 0, id)) found = row_damaged(&row, err);
    row_end(&row);
    return found;
}

// --- recording and ageing ----------------------------------------------------------------------------------

int store_choose_logout_rules(struct store *store, bool upgrades, struct err *err) {
    store->upgrades_logouts = upgrades;
    if (!upgrades || cleanup_is_suspended(store, CLEANUP_LOGOUTS)) return 0;
    struct row row = ROW_BEGIN(store, STATEMENT_LOGOUTS_TO_UPGRADE);
    int rc = row_exists(&row, err);
    if (rc == 1) rc = STORE_RUN(store, STATEMENT_LOGOUTS_UPGRADE_OLDEST, err, AS_NUMBER(BATCH_ROWS_MAX));
    return cleanup_result(store, CLEANUP_LOGOUTS, rc);
}

// Upgrades an account's rows for one application, or for all if `app` is nil.
static int upgrade(struct store *store, const struct uuid *account, const struct uuid *app, struct err *err) {
    if (!store->upgrades_logouts) return 0;
    return STORE_RUN(store, STATEMENT_LOGOUTS_UPGRADE_ACCOUNT, err, AS_ID(account), AS_ID_OR_NULL(app));
}

static int record_grants(struct store *store, const struct change *change, enum statement which,
                         struct err *err) {
    return STORE_RUN(store, which, err, AS_ID(&change->uuid), AS_NUMBER(SCOPE_OFFLINE),
                     AS_NUMBER(change->at_ms), AS_NUMBER(store->meta.elapsed_ms + LOGOUT_OPEN_MS));
}

// Call it after adding one row. A deleted account has `created` 0.
static int evict(struct store *store, const struct account *account, const struct uuid *app,
                 struct err *err) {
    struct logout_counts counts;
    if (store_logouts_of(store, &account->uuid, app, &counts, err) != 0) return -1;
    if (counts.open + counts.due <= LOGOUTS_MOST) return 0;
    return STORE_RUN(store, STATEMENT_LOGOUT_EVICT, err, AS_ID(&account->uuid), AS_ID(app),
                     AS_NATURAL(account->created));
}

int logouts_record(struct store *store, const struct change *change, const struct app *app,
                   const struct account *account, struct err *err) {
    // A refresh can be applied just after the user has lost admission.
    int admits = has_url(app) ? store_app_admits(store, app, account, err) : 0;
    if (admits != 1) return admits;
    if (record_grants(store, change, STATEMENT_LOGOUT_RECORD, err) != 0 ||
        upgrade(store, &account->uuid, &app->uuid, err) != 0)
        return -1;
    return evict(store, account, &app->uuid, err);
}

int logouts_age(struct store *store, int64_t elapsed_ms, struct err *err) {
    if (cleanup_is_suspended(store, CLEANUP_LOGOUTS)) return 1;
    int found = store_has_logouts(store, err);
    if (found == 1 && STORE_RUN(store, STATEMENT_LOGOUTS_EXPIRE, err, AS_NUMBER(elapsed_ms),
                                AS_NUMBER(BATCH_ROWS_MAX)) != 0)
        found = -1;
    return cleanup_result(store, CLEANUP_LOGOUTS, found);
}

// --- marking -----------------------------------------------------------------------------------------------

int logouts_mark(struct store *store, const struct change *change, struct logout_selection selection,
                 struct err *err) {
    if (upgrade(store, &selection.account, &selection.app, err) != 0) return -1;
    return STORE_RUN(store, STATEMENT_LOGOUTS_MARK, err, AS_SELECTION(&selection),
                     AS_DUE_TIMES(store, change));
}

// An open row stays if it is newer than the logout, because the user has signed in to the application again.
static int add_due(struct store *store, const struct change *change, const struct session_end *end,
                   struct err *err) {
    struct app app;
    struct account account = {.uuid = end->account};
    int found = store_app(store, &end->app, &app, err);
    if (found != 1 || !has_url(&app)) return found < 0 ? -1 : 0;
    if (store_find_uuid(store, &end->account, &account, NULL, err) < 0 ||
        STORE_RUN(store, STATEMENT_LOGOUT_CLOSE, err, AS_ID(&end->account), AS_ID(&end->app), AS_ID(&end->id),
                  AS_NUMBER(end->at_ms)) != 0 ||
        STORE_RUN(store, STATEMENT_LOGOUT_ADD_DUE, err, AS_ID(&end->account), AS_ID(&end->app),
                  AS_ID(&end->id), AS_DUE_TIMES(store, change)) != 0)
        return -1;
    return evict(store, &account, &end->app, err);
}

int logouts_follow_merge(struct store *store, const struct change *change, const struct session_end *end,
                         struct err *err) {
    if (end->scope == END_LOGOUT) return add_due(store, change, end, err);
    if (end->scope == END_SIGN_OUT)
        return logouts_mark(store, change, (struct logout_selection){.account = end->account, .sid = end->id},
                            err);
    return STORE_RUN(store, STATEMENT_LOGOUTS_MARK_SID, err, AS_ID(&end->account), AS_ID(&end->id),
                     AS_DUE_TIMES(store, change));
}

static int mark_passkey(struct store *store, enum statement which, const struct change *change,
                        uint64_t account, struct err *err) {
    return STORE_RUN(store, which, err, AS_NATURAL(account), AS_NUMBER(FACTOR_PASSKEY),
                     AS_ID(&change->member), AS_DUE_TIMES(store, change));
}

// Only the first statement affects a row without an upgrade, because such a row has no `methods`.
int logouts_follow_factors(struct store *store, const struct change *change, uint64_t account,
                           unsigned removed, struct err *err) {
    if (upgrade(store, &change->member, &(struct uuid){0}, err) != 0) return -1;
    if (removed & FACTOR_PASSKEY &&
        (mark_passkey(store, STATEMENT_LOGOUTS_MARK_PASSKEY, change, account, err) != 0 ||
         mark_passkey(store, STATEMENT_LOGOUTS_MARK_UNKNOWN_PASSKEY, change, account, err) != 0))
        return -1;
    if ((removed & FACTOR_TOTP) == 0) return 0;
    int in_all_apps =
        change->extension.requires_factor ? store_requires_factor(store, FACTOR_SETTING, err) : 0;
    if (in_all_apps < 0 ||
        STORE_RUN(store, STATEMENT_LOGOUTS_MARK_CODE, err, AS_ID(&change->member), AS_NULL,
                  AS_NUMBER(in_all_apps ? 0 : APP_SECOND_FACTOR), AS_DUE_TIMES(store, change)) != 0)
        return -1;
    return STORE_RUN(store, STATEMENT_LOGOUTS_LOSE_CODE, err, AS_ID(&change->member));
}

int logouts_follow_setting(struct store *store, const struct change *change, struct err *err) {
    int was_on = change->extension.requires_factor ? store_requires_factor(store, FACTOR_SETTING, err) : 1;
    if (was_on != 0) return was_on < 0 ? -1 : 0;
    if (STORE_RUN(store, STATEMENT_LOGOUTS_UPGRADE_ALL, err) != 0) return -1;
    return STORE_RUN(store, STATEMENT_LOGOUTS_MARK_ALL_PASSWORDS, err, AS_DUE_TIMES(store, change));
}

static int check_admission(struct store *store, const struct change *change, const struct app *app,
                           const struct account *account, struct err *err) {
    int admits = store_app_admits(store, app, account, err);
    if (admits != 0) return admits < 0 ? -1 : 0;
    return logouts_mark(store, change, (struct logout_selection){.account = account->uuid, .app = app->uuid},
                        err);
}

static int check_users_of_app(struct store *store, const struct change *change, const struct app *app,
                              struct err *err) {
    struct uuid id = {0};
    struct account account;
    int more;
    if (!has_url(app)) return 0;
    while ((more = next_id(store, STATEMENT_LOGOUTS_NEXT_ACCOUNT, &app->uuid, &id, err)) == 1) {
        int found = store_find_uuid(store, &id, &account, NULL, err);
        // Under APP_EVERYONE only guests can lose admission, so a batch below level 34 marks nobody there.
        if (found == 1 && app->settings.flags & APP_EVERYONE && !account.guest) continue;
        if (found < 0 || (found == 1 && check_admission(store, change, app, &account, err) != 0)) return -1;
    }
    return more;
}

int logouts_follow_member(struct store *store, const struct change *change, const struct account *account,
                          struct err *err) {
    struct uuid id = {0};
    struct app app;
    int more;
    while ((more = next_id(store, STATEMENT_LOGOUTS_NEXT_APP, &account->uuid, &id, err)) == 1) {
        int found = store_app(store, &id, &app, err);
        if (found < 0 || (found == 1 && check_admission(store, change, &app, account, err) != 0)) return -1;
    }
    return more;
}

int logouts_follow_group(struct store *store, const struct change *change, struct err *err) {
    struct uuid id = {0};
    struct app app;
    int more;
    while ((more = next_id(store, STATEMENT_NEXT_APP_WITH_GROUP, &change->uuid, &id, err)) == 1) {
        int found = store_app(store, &id, &app, err);
        if (found < 0 || (found == 1 && check_users_of_app(store, change, &app, err) != 0)) return -1;
    }
    return more;
}

static bool admit_same_users(const struct app_settings *one, const struct app_settings *other) {
    return ((one->flags ^ other->flags) & APP_EVERYONE) == 0 && uuid_equal(&one->account, &other->account) &&
           one->group_count == other->group_count &&
           memcmp(one->groups, other->groups, one->group_count * sizeof *one->groups) == 0;
}

static bool logs_out_passwords(const struct app *app) {
    return has_url(app) && app->settings.flags & APP_SECOND_FACTOR;
}

// Marks the sign-ins with only a password, once the application has both the requirement and a URL.
static int check_second_factor(struct store *store, const struct change *change, const struct app *before,
                               const struct app *app, struct err *err) {
    if (!store->upgrades_logouts || !logs_out_passwords(app) || logs_out_passwords(before)) return 0;
    if (STORE_RUN(store, STATEMENT_LOGOUTS_UPGRADE_APP, err, AS_ID(&app->uuid)) != 0) return -1;
    return STORE_RUN(store, STATEMENT_LOGOUTS_MARK_PASSWORD, err, AS_ID(&app->uuid),
                     AS_DUE_TIMES(store, change));
}

int logouts_follow_app(struct store *store, const struct change *change, const struct app *before,
                       struct err *err) {
    struct app app;
    int found = store_app(store, &before->uuid, &app, err);
    if (found < 0) return -1;
    if (found == 0 || !has_url(&app))
        return has_url(before) ? STORE_RUN(store, STATEMENT_LOGOUTS_OF_APP_DROP, err, AS_ID(&before->uuid))
                               : 0;
    if (!has_url(before) && record_grants(store, change, STATEMENT_LOGOUTS_OF_APP_RECORD, err) != 0)
        return -1;
    if (check_second_factor(store, change, before, &app, err) != 0) return -1;
    if (has_url(before) && admit_same_users(&before->settings, &app.settings)) return 0;
    return check_users_of_app(store, change, &app, err);
}
