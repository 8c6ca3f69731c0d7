// Checks the app password in a request to a protected site. See site_password.h.
#include "http/forward/site_password.h"

#include "auth/app_password.h"
#include "auth/blocked.h"
#include "auth/uses.h"
#include "base/clock.h"
#include "http/call_answer.h"
#include "http/oauth/provider.h"
#include "http/server_private.h"
#include "http/signin/credentials.h"
#include "store/directory/directory.h"

#include <stdio.h>
#include <string.h>

#define WRONG                                                                                                \
    "unknown user or wrong app password; create an app password for this site in your account settings"

// --- refusals ---------------------------------------------------------------------------------------------

static enum step_result challenge(struct call *call, const char *site, const char *text) {
    char header[APP_NAME_MAX + 64];
    (void)snprintf(header, sizeof header, "WWW-Authenticate: Basic realm=\"%s\", charset=\"UTF-8\"\r\n",
                   site);
    return site_send_with_header(call, 401, header, text);
}

// Monitors imitate a browser's User-Agent and Accept, and Node's fetch() sends Sec-Fetch-Mode, so those prove nothing.
// Over plain HTTP, browsers send no Sec-Fetch headers.
static bool is_certainly_browser(const struct call *call) {
    const struct forward_visit visit = site_read_visit(call);
    struct str value;
    return str_equal_text(visit.fetch_mode.value, "navigate") || visit.fetch_site.count > 0 ||
           http_header(call->request, "upgrade-insecure-requests", &value) > 0;
}

// A challenge would make a browser ask for a password in a dialog.
static bool may_be_browser(const struct call *call) {
    const struct forward_visit visit = site_read_visit(call);
    struct str agent, referer;
    if (visit.fetch_mode.count > 0 || visit.fetch_site.count > 0) return true;
    if (http_header(call->request, "user-agent", &agent) > 0 && !str_starts_with(agent, "Mozilla/"))
        return false;
    return visit.accepts_html || visit.origin.count > 0 ||
           http_header(call->request, "referer", &referer) > 0;
}

static enum step_result challenge_unless_browser(struct call *call, const struct app *app) {
    if (may_be_browser(call)) return STEP_DONE;
    return challenge(call, app->name,
                     "you are not signed in; send your login and an app password for this site (HTTP Basic), "
                     "or open the site in a browser");
}

// App passwords are too long to guess, so failures are not throttled. The event is not login_failed, because the
// address may be that of the site's proxy, which fail2ban would then ban. Returns false after an error response.
static bool log_refusal(struct call *call, const struct app *app, const struct account *account,
                        struct oauth_error error) {
    if (step_oauth_begin(call) != STEP_DONE) return false;
    oauth_call_of(call)->app = *app;
    oauth_call_of(call)->token.contents.account = account->uuid;
    oauth_log_refusal(call, error, STR(""));
    return true;
}

// The UUID of `account` is nil for an unknown user.
static enum step_result refuse_password(struct call *call, const struct app *app,
                                        const struct account *account) {
    struct str password = call->credentials.secret;
    if (!str_starts_with(password, APP_PASSWORD_PREFIX) && is_certainly_browser(call)) return STEP_DONE;
    const char *reason = account_is_blocked(account) ? "the user is disabled" : "wrong app password";
    if (uuid_is_nil(&account->uuid)) reason = "unknown user";
    if (app_password_is_recognizable(password) &&
        !log_refusal(call, app, account, oauth_error("invalid_grant", "%s", reason)))
        return STEP_OVER;
    return challenge(call, app->name, WRONG);
}

static enum step_result refuse_outsider(struct call *call, const struct app *app,
                                        const struct account *account) {
    if (!log_refusal(call, app, account, oauth_error("access_denied", "the site does not admit the user")))
        return STEP_OVER;
    return site_send_text(call, 403, "your account is not in a group that this site admits; ask an admin");
}

// --- the check --------------------------------------------------------------------------------------------

// Fills call->credentials. Returns false unless Authorization could have an app password.
static bool read_password(struct call *call) {
    struct credentials *credentials = &call->credentials;
    struct str value;
    buf_wipe(&credentials->text); // The step runs again after the node has caught up.
    return http_header(call->request, "authorization", &value) == 1 &&
           credentials_take_scheme(&value, "Basic") && credentials_read_basic(credentials, value) &&
           (app_password_is_well_formed(credentials->secret) ||
            app_password_is_recognizable(credentials->secret));
}

// Returns 1 if the password is right and its account is enabled, 0 if not, and -1 on error. As in the API, a verified
// e-mail address stands for its login.
static int authenticate(struct store *store, const struct credentials *credentials, const struct app *app,
                        struct account *account, struct uuid *id, struct err *err) {
    int found = store_find_login_or_email(store, credentials->login, account, err);
    if (found < 0) return -1;
    if (found == 0) *account = (struct account){.disabled = true}; // An unknown user costs the same lookup.
    found = app_password_find(store, &account->uuid, &app->uuid, credentials->secret, id, err);
    return found == 1 ? !account_is_blocked(account) : found;
}

// The cache holds a digest, and not the password. No cookie can equal the key, because it starts with a line break.
// The key includes the address, so that a use from another address is logged.
static struct str cache_key(const struct call *call, struct site_user *user) {
    const struct address_key from = address_key(&call->conn->from);
    struct secret_digest digest;
    secret_sha256(buf_str(&call->credentials.text), &digest);
    memcpy(user->password_key, &digest, sizeof digest);
    memcpy(user->password_key + sizeof digest, &from, sizeof from);
    user->password_key[0] = '\n';
    return (struct str){user->password_key, sizeof user->password_key};
}

enum step_result site_check_password(struct call *call, const struct app *app, struct site_user *user,
                                     bool *valid) {
    struct err err;
    *valid = false;
    if ((app->settings.flags & APP_PASSWORDS) == 0) {
        if (!read_password(call) || is_certainly_browser(call)) return STEP_DONE;
        return site_send_text(call, 401,
                              "this site accepts no app passwords; open it in a browser, or ask an admin");
    }
    if (!read_password(call)) return challenge_unless_browser(call, app);
    user->cookie = cache_key(call, user);
    user->until_ms = INT64_MAX;
    user->cached =
        site_cache_identity(call->worker->provider->sites, &app->uuid, user->cookie, clock_wall_ms());
    *valid = user->cached.len > 0;
    if (*valid) return STEP_DONE;

    struct store *store = worker_store(call->worker);
    struct repeated_sign_in sign_in = {
        .account = &user->token.account, .from = &call->conn->from, .protocol = "forward", .app = app->name};
    int right =
        authenticate(store, &call->credentials, app, &user->token.account, &sign_in.app_password, &err);
    int admitted = right == 1 ? store_app_admits(store, app, &user->token.account, &err) : right;
    if (admitted < 0) return step_fail(call, &err);
    *valid = admitted == 1;
    if (*valid) {
        uses_note_sign_in(call->worker->server->on.desk, &sign_in);
        return STEP_DONE;
    }
    // Another node may have just stored the password or the membership.
    if (steps_catch_up(call)) return STEP_WAITING;
    return (right == 1 ? refuse_outsider : refuse_password)(call, app, &user->token.account);
}
