// The revocation check that all protocols share. See principal.h.
#include "auth/principal.h"

#include "auth/blocked.h"
#include "auth/request.h"
#include "auth/signed_in.h"
#include "base/expiry_date.h"
#include "cluster/log/propose.h"
#include "cluster/log/required_factor.h"
#include "store/signin/apps.h"
#include "store/signin/grants.h"
#include "store/signin/keys.h"
#include "store/signin/user_credentials.h"
#include "wire/known_settings.h"

struct principal principal_of_account(enum principal_method method, const struct account *account,
                                      uint64_t as_of) {
    return (struct principal){.method = method,
                              .id = account->uuid,
                              .credential_version = account->credential_version,
                              .as_of = as_of};
}

struct principal principal_of_login(const struct request *request) {
    struct principal principal = principal_of_account(PRINCIPAL_PASSWORD, &request->account, request->as_of);
    if (uuid_is_nil(&request->app_password)) return principal;
    principal.method = PRINCIPAL_APP_PASSWORD;
    principal.limits = PRINCIPAL_MESSAGING_ONLY;
    principal.source = request->app_password;
    return principal;
}

static bool admins_need_factor(struct store *store) {
    return factor_is_required() || store_requires_factor(store, ADMIN_FACTOR_SETTING, NULL) != 0;
}

bool principal_restrict(const struct principal *principal, struct store *store, struct account *account) {
    if ((principal->limits & PRINCIPAL_MESSAGING_ONLY) != 0) account->admin = false;
    if (!account->admin || principal->factors != 0 || !admins_need_factor(store)) return false;
    account->admin = false;
    return true;
}

static bool account_holds(const struct principal *principal, const struct account *account) {
    // Enabling an account again does not revive what was issued before it was disabled.
    return uuid_equal(&account->uuid, &principal->id) && !account_is_blocked(account) &&
           account->enabled <= principal->as_of &&
           account->credential_version == principal->credential_version;
}

static int check_account(const struct principal *principal, struct store *store, struct account *account,
                         struct err *err) {
    int found = store_find_uuid(store, &principal->id, account, NULL, err);
    return found == 1 ? account_holds(principal, account) : found;
}

static int check_password(const struct principal *principal, struct store *store, struct account *account,
                          struct err *err) {
    int valid = check_account(principal, store, account, err);
    return valid == 1 ? !factor_is_missing(account->bot, 0) : valid;
}

static int check_app_password(const struct principal *principal, struct store *store, struct account *account,
                              struct err *err) {
    int valid = check_account(principal, store, account, err);
    return valid == 1 ? store_credential(store, &principal->source, NULL, err) : valid;
}

// --- access tokens ----------------------------------------------------------------------------------------

struct key_search {
    const struct uuid *id;
    bool found;
};

static bool match_key(const struct stored_key *key, void *context) {
    struct key_search *search = context;
    search->found = key->kind == KEY_ENCRYPTION && uuid_equal(&key->id, search->id);
    return !search->found;
}

// An attacker with a leaked key can forge tokens, so withdrawing the key must also close their connections.
static int check_key(const struct principal *principal, struct store *store, int64_t now_ms,
                     struct err *err) {
    struct key_search search = {.id = &principal->key};
    return store_keys(store, now_ms, match_key, &search, err) < 0 ? -1 : search.found;
}

// Loads the token's application, and checks that it may still have the token's scopes.
static int check_app(const struct principal *principal, struct store *store, struct app *app,
                     struct room_limit *rooms, struct err *err) {
    int found = store_app(store, &principal->app, app, err);
    if (found != 1) return found;
    *rooms = app->settings.rooms;
    return (principal->scopes & SCOPE_STREAM) == 0 || (app->settings.flags & APP_STREAM) != 0;
}

static int check_grant_token(const struct principal *principal, struct store *store, int64_t now_ms,
                             struct account *account, struct room_limit *rooms, struct err *err) {
    struct grant grant;
    struct app app;
    int valid = store_grant(store, &principal->source, &grant, account, err);
    if (valid == 1) valid = check_app(principal, store, &app, rooms, err);
    if (valid != 1) return valid;
    if (!account_holds(principal, account) || now_ms >= grant.refreshed_ms + grant.lasts_ms ||
        factor_is_missing(account->bot, grant.factors) ||
        ((app.settings.flags & APP_SECOND_FACTOR) != 0 && grant.factors == 0))
        return 0;
    return store_app_admits(store, &app, account, err);
}

static int check_client_token(const struct principal *principal, struct store *store, struct account *account,
                              struct room_limit *rooms, struct err *err) {
    struct app app;
    int valid = check_account(principal, store, account, err);
    if (valid == 1) valid = check_app(principal, store, &app, rooms, err);
    if (valid != 1) return valid;
    return !account->admin && !account->guest && app.secret_version == principal->secret_version &&
           (app.settings.flags & APP_PUBLIC) == 0 && uuid_equal(&app.settings.account, &account->uuid);
}

static int check_backend_token(const struct principal *principal, struct store *store,
                               struct account *account, struct err *err) {
    int valid = check_account(principal, store, account, err);
    return valid == 1 ? store_token_acts_for(store, &principal->source, account, err) : valid;
}

// --- all methods ------------------------------------------------------------------------------------------

// Also clears the factors that have been removed since the principal was authenticated.
static int check_session(struct principal *principal, struct store *store, struct signed_in *sessions,
                         int64_t now_ms, struct account *account, struct err *err) {
    struct stored_session session;
    int valid = signed_in_find(sessions, store, &principal->session, now_ms, &session, account, err);
    if (valid != 1) return valid;
    principal->factors &= session.factors;
    return !factor_is_missing(account->bot, session.factors);
}

static int check_proof(struct principal *principal, struct store *store, struct signed_in *sessions,
                       int64_t now_ms, struct account *account, struct room_limit *rooms, struct err *err) {
    switch (principal->method) {
    case PRINCIPAL_ANONYMOUS:
    case PRINCIPAL_LOCAL_TOKEN: return 1;
    case PRINCIPAL_PASSWORD: return check_password(principal, store, account, err);
    case PRINCIPAL_APP_PASSWORD: return check_app_password(principal, store, account, err);
    case PRINCIPAL_SESSION: return check_session(principal, store, sessions, now_ms, account, err);
    case PRINCIPAL_ADMIN_TOKEN: return store_knows_token(store, &principal->id, err);
    case PRINCIPAL_GRANT_TOKEN: return check_grant_token(principal, store, now_ms, account, rooms, err);
    case PRINCIPAL_CLIENT_TOKEN: return check_client_token(principal, store, account, rooms, err);
    case PRINCIPAL_BACKEND_TOKEN: return check_backend_token(principal, store, account, err);
    }
    return 0;
}

int principal_verify(const struct principal *principal, struct store *store, struct signed_in *sessions,
                     int64_t now_ms, struct account *account, struct room_limit *rooms, struct err *err) {
    *rooms = (struct room_limit){0};
    if (expiry_has_passed(principal->expires_ms, now_ms)) return 0;
    struct principal current = *principal;
    int valid = check_proof(&current, store, sessions, now_ms, account, rooms, err);
    if (valid == 1 && !uuid_is_nil(&principal->key)) valid = check_key(principal, store, now_ms, err);
    if (valid == 1 && principal->method != PRINCIPAL_ANONYMOUS &&
        principal->method != PRINCIPAL_ADMIN_TOKEN && principal->method != PRINCIPAL_LOCAL_TOKEN)
        (void)principal_restrict(&current, store, account);
    return valid;
}

int principal_check(const struct principal *principal, struct store *store, struct signed_in *sessions,
                    int64_t now_ms, struct account *account, struct err *err) {
    struct room_limit rooms;
    int valid = principal_verify(principal, store, sessions, now_ms, account, &rooms, err);
    struct uuid fingerprint = room_limit_fingerprint(&rooms);
    return valid == 1 ? uuid_equal(&fingerprint, &principal->rooms_fingerprint) : valid;
}

bool principal_needs_polling(const struct principal *principal) {
    if (principal->method == PRINCIPAL_PASSWORD) return blocked_any_overdue() || factor_is_required();
    if (principal->method == PRINCIPAL_APP_PASSWORD) return blocked_any_overdue();
    return principal->method == PRINCIPAL_SESSION || !uuid_is_nil(&principal->key);
}

bool principal_is_ended(const struct principal *principal, const struct ended *ended) {
    for (; ended != NULL; ended = ended->next)
        if (principal->as_of < ended->clock &&
            (ended_is(&ended->uuid, &principal->id) || ended_is(&ended->uuid, &principal->source)))
            return true;
    return false;
}
