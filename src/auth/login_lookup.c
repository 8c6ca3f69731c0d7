// Finds the account that a login request names, and decides which of its credentials the request may use.
#include "auth/desk_private.h"

#include "auth/app_password.h"
#include "auth/blocked.h"
#include "base/clock.h"
#include "base/log.h"
#include "store/directory/directory.h"
#include "store/directory/privacy.h"
#include "store/signin/apps.h"
#include "store/signin/signups.h"
#include "store/signin/user_credentials.h"

#include <string.h>

// Returns 1 if the account may bind to the LDAP server, 0 if not, and -1 on error.
static int check_bind(struct store *store, struct request *request, struct err *err) {
    request->obstacle = request->on_host ? "no --unix application admits the user"
                                         : "no --directory application admits the user";
    if (request->on_host && !uuid_equal(&request->unix_owner, &request->account.uuid)) return 0;
    return store_any_app_admits(store, request->on_host ? APP_UNIX : APP_DIRECTORY, &request->account, err);
}

// Sets request->barred and request->app_password for the account that was found. Returns -1 on error.
static int check_access(struct store *store, struct request *request, struct err *err) {
    const struct account *account = &request->account;
    request->obstacle = "the user is disabled";
    if (account_is_blocked(account)) return 0;
    int admitted = request->directory ? check_bind(store, request, err) : 1;
    if (admitted != 1) return admitted;
    int needs_code = 0;
    if (!request->opens_session) {
        struct str secret = buf_str(&request->secret);
        int found = request->on_host
                        ? app_password_find_for_hosts(store, account, secret, &request->app_password, err)
                        : app_password_find(store, &account->uuid, NULL, secret, &request->app_password, err);
        if (found < 0) return -1;
        if (found == 0) needs_code = store_totp(store, &account->uuid, NULL, err);
    }
    request->barred = needs_code != 0;
    request->obstacle = request->credential.hash[0] == '\0' ? "the user has no password" : "wrong password";
    if (request->barred)
        request->obstacle = "the user has an authenticator app and needs a valid app password";
    return needs_code < 0 ? -1 : 0;
}

int desk_look_up(struct desk *desk, struct request *request) {
    struct err err;
    request->as_of = proposer_clock(desk->proposer); // Read it first, so that the account is at least as new.
    request->barred = true;
    request->obstacle = "unknown user";
    request->app_password = (struct uuid){0};
    int found = store_find(desk->store, request->login.fold, &request->account, &request->credential, &err);
    if (found > 0 && check_access(desk->store, request, &err) != 0) found = -1;
    if (found < 0) log_error(L_MSG("cannot look up an account"), L_STR("why", err.text));
    request->looked_up = found > 0;
    return found;
}

// The query also runs for accounts, so that its time reveals nothing. After an error, the login counts as unknown.
void desk_look_up_signup(struct desk *desk, struct request *request) {
    struct credential password = {0};
    request->of_signup =
        request->opens_session &&
        store_signup_password(desk->store, request->login.fold, clock_wall_ms(), &password, NULL) == 1 &&
        !request->looked_up && password.hash[0] != '\0';
    if (request->of_signup) request->credential = password;
    secret_wipe(&password, sizeof password);
}

bool desk_has_app_password(struct desk *desk, struct request *request) {
    if (!app_password_is_well_formed(buf_str(&request->secret))) return false;
    if (desk_look_up(desk, request) > 0 && !uuid_is_nil(&request->app_password)) return true;
    request->looked_up = false; // The account may change while the request waits.
    return false;
}

// Accounts of unknown origin qualify, so that an upgraded school benefits. Some of them may be self-registered.
// Accounts from sign-up links qualify, because an admin has limited their number.
bool desk_earns_credit(struct desk *desk, const struct account *account) {
    enum creator creator;
    return store_creator(desk->store, &account->uuid, &creator, NULL) == 1 && creator != CREATOR_SELF;
}

// Sets request->login from the username. Over HTTP, a verified e-mail address that is not a login stands for its account's
// login, so both share one failure count. The stream protocol takes logins only: its clients recognize their own messages by
// the username, and are redirected to servers that do not know the address.
void desk_resolve(struct desk *desk, struct request *request) {
    struct str username = buf_str(&request->username);
    struct account account;
    struct email email;
    // An invalid login is treated like any unknown login.
    if (login_parse(username, &request->login, NULL) != 0) memset(&request->login, 0, sizeof request->login);
    if (request->kind != REQUEST_VERIFY || request->directory ||
        email_parse_stored(username, &email, NULL) != 0)
        return;
    if (store_find(desk->store, request->login.fold, &account, NULL, NULL) == 0 &&
        store_find_verified(desk->store, email.fold, &account, NULL) == 1)
        (void)login_parse(str_of(account.login), &request->login, NULL);
}
