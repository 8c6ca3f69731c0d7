// The check that a reverse proxy requests before each request to a protected site. See forward_routes.h.
//
// The headers and the query belong to the site's visitor, so these routes use none of the steps that read
// credentials or parameters.
#include "http/forward/forward_routes.h"

#include "auth/blocked.h"
#include "auth/keyring.h"
#include "auth/signed_in.h"
#include "auth/uses.h"
#include "base/base64.h"
#include "base/clock.h"
#include "base/translatable.h"
#include "cluster/members/member.h"
#include "http/call_answer.h"
#include "http/forward/site.h"
#include "http/forward/site_password.h"
#include "http/oauth/provider.h"
#include "http/oauth/user_claims.h"
#include "http/routes.h"
#include "http/server_private.h"
#include "wire/last_active_change.h"
#include "wire/value.h"

// --- admitting a visitor ----------------------------------------------------------------------------------

struct group_list {
    struct buf *out;
    bool begun;
    int rc;
};

static bool put_group(struct str name, void *context) {
    struct group_list *list = context;
    if (list->begun) list->rc |= buf_append_text(list->out, ",");
    list->begun = true;
    list->rc |= forward_put_group(list->out, name);
    return true;
}

// Returns a negative number on failure.
static int put_groups(struct http_worker *worker, const struct app *app, const struct account *account,
                      struct group_list *list, struct err *err) {
    struct buf json = {0};
    if ((app->settings.flags & APP_GROUPS_FROM_RULES) == 0)
        return store_group_names_of(worker_store(worker), account, put_group, list, err);
    int rc = oauth_load_groups(worker, &app->settings, account, &json, err);
    const struct value *names = rc == 0 ? value_read(worker->parser, buf_str(&json), err) : NULL, *name;
    for (struct value_walk walk = value_walk(names); (name = value_next(&walk)) != NULL;)
        (void)put_group(value_text(name), list);
    buf_free(&json);
    return names != NULL ? 0 : -1;
}

// Appends all four headers, even empty ones. For a missing header, a proxy may pass on a placeholder.
static int write_identity(struct http_worker *worker, const struct app *app, const struct account *account,
                          struct buf *out, struct err *err) {
    struct group_list groups = {.out = out};
    struct login login;
    bool folds = login_parse(str_of(account->login), &login, NULL) == 0;
    int rc = forward_put_header(out, "Remote-User", str_of(folds ? login.fold : account->login));
    rc |= forward_put_header(out, "Remote-Name",
                             str_of(account->name[0] != '\0' ? account->name : account->login));
    rc |= forward_put_header(out, "Remote-Email", str_of(account->verified ? account->email : ""));
    rc |= buf_append_text(out, "Remote-Groups: ");
    if (put_groups(worker, app, account, &groups, err) < 0) return -1;
    rc |= groups.rc | buf_append_text(out, "\r\nCache-Control: no-store\r\n");
    return rc == 0 ? 0 : err_set(err, ERR_MEMORY, "out of memory");
}

// Puts the user's headers into the empty worker->header.
static int put_identity(struct http_worker *worker, const struct app *app, const struct site_user *user,
                        struct err *err) {
    if (user->cached.len > 0)
        return buf_append_str(&worker->header, user->cached) == 0 ? 0
                                                                  : err_set(err, ERR_MEMORY, "out of memory");
    if (write_identity(worker, app, &user->token.account, &worker->header, err) != 0) return -1;
    uses_note(worker->server->on.desk, &user->token.account.uuid);
    site_cache_add_identity(worker->provider->sites, &app->uuid, user->cookie, buf_str(&worker->header),
                            user->until_ms);
    return 0;
}

// Responds with 200 if the request has a valid cookie or app password, and returns STEP_DONE if a sign-in is needed.
// No other function admits a visitor.
static enum step_result admit(struct call *call, const struct app *app) {
    struct site_user user;
    struct err err;
    bool valid;
    enum step_result result = site_check_cookie(call, app, call->worker->provider->sites, &user, &valid);
    if (result == STEP_DONE && !valid) result = site_check_password(call, app, &user, &valid);
    if (result != STEP_DONE || !valid) return result;
    call_fresh(call);
    if (put_identity(call->worker, app, &user, &err) == 0)
        call_reply(call, 200, NULL);
    else
        call_broken(call, &err);
    return STEP_OVER;
}

// --- signing in and out -----------------------------------------------------------------------------------

static int add_site_uri(struct buf *location, const char *name, const struct app *app, const char *path) {
    struct buf uri = {0};
    int rc = buf_printf(&uri, "%s%s", app->settings.forward, path);
    rc |= oauth_uri_add(location, name, buf_str(&uri));
    buf_free(&uri);
    return rc;
}

// The state carries the visitor's first URL, so that no node has to remember it.
static int add_state(struct call *call, const struct forward_site *site, struct str uri,
                     struct buf *location) {
    struct buf path = {0};
    char purpose[FORWARD_PURPOSE_SIZE];
    forward_purpose(site, FORWARD_STATE, purpose);
    int rc = forward_return_path(uri, &path);
    rc |= buf_append_text(location, "&state=");
    rc |= keyring_seal(call->worker->provider->keys, purpose, buf_str(&path), clock_wall_ms(), location);
    buf_free(&path);
    return rc;
}

// Keeps the browser's verifier if it has one, because another tab may be on the login page.
static int choose_verifier(const struct call *call, const struct app *app, struct buf *verifier) {
    struct str existing = site_find_verifier(call, app, NULL);
    char random[32];
    if (existing.len > 0) return buf_append_str(verifier, existing);
    secret_random(random, sizeof random);
    int rc = base64url_encode((struct str){random, sizeof random}, verifier);
    secret_wipe(random, sizeof random);
    return rc;
}

static enum step_result step_start_sign_in(struct call *call) {
    const struct app *app = &oauth_call_of(call)->app;
    const struct forward_site site = site_of(app);
    const struct forward_visit visit = site_read_visit(call);
    struct buf verifier = {0}, location = {0};
    struct secret_digest challenge;
    int rc = choose_verifier(call, app, &verifier);
    secret_sha256(buf_str(&verifier), &challenge);
    rc |= buf_printf(&location, "%s/oauth/authorize?response_type=code&client_id=%s",
                     provider_issuer(call->worker), app->name);
    rc |= add_site_uri(&location, "redirect_uri", app, FORWARD_CALLBACK_PATH);
    rc |= buf_append_text(&location, "&code_challenge_method=S256&code_challenge=");
    rc |= base64url_encode((struct str){(const char *)challenge.bytes, sizeof challenge.bytes}, &location);
    rc |= add_state(call, &site, forward_first_uri(&visit, site.origin), &location);
    // The login page then stops even a signed-in user, and reports that the form was not sent.
    if (forward_is_form(&visit)) rc |= buf_append_text(&location, "&prompt=consent");
    call_fresh(call);
    rc |= forward_set_start_cookie(&site, buf_str(&verifier), forward_is_scripted(&visit),
                                   &call->worker->header);
    buf_wipe(&verifier);
    return site_redirect(call, rc, &location);
}

// The cookie is deleted here, because it may belong to another session than the browser now has with Herald.
static enum step_result start_sign_out(struct call *call, const struct app *app) {
    const struct forward_site site = site_of(app);
    struct buf location = {0};
    int rc = buf_printf(&location, "%s/oauth/logout?client_id=%s", provider_issuer(call->worker), app->name);
    rc |= add_site_uri(&location, "post_logout_redirect_uri", app, "/");
    call_fresh(call);
    rc |= forward_set_site_cookie(&site, STR(""), 0, &call->worker->header);
    return site_redirect(call, rc, &location);
}

// --- the check --------------------------------------------------------------------------------------------

static enum step_result refuse(struct call *call, unsigned status, const char *detail) {
    site_refuse(call, status, detail);
    return STEP_OVER;
}

// Handles a request that is not admitted. Returns STEP_DONE to start a sign-in, and jumps for the callback.
static enum step_result divert(struct call *call, const struct app *app, enum forward_kind kind) {
    if (step_oauth_begin(call) != STEP_DONE) return STEP_OVER;
    oauth_call_of(call)->app = *app;
    switch (kind) {
    case FORWARD_NAVIGATION:
    case FORWARD_FETCH: return STEP_DONE;
    case FORWARD_CALLBACK: return STEP_JUMP;
    case FORWARD_LOGOUT: return start_sign_out(call, app);
    case FORWARD_BACKGROUND: break;
    case FORWARD_MALFORMED_URI:
        return refuse(
            call, 400,
            "X-Forwarded-Uri is missing, repeated or malformed; the proxy must set it to the path and "
            "query of the request");
    case FORWARD_FORGED_IDENTITY:
        return refuse(call, 403,
                      "the request has a header that only Herald may set; remove Remote-User, Remote-Name, "
                      "Remote-Email and Remote-Groups");
    case FORWARD_FOREIGN_ORIGIN:
        return refuse(call, 403,
                      "a page of another origin sent this request; an admin can allow that origin with "
                      "`herald app modify --allow-origin`");
    }
    return site_send_text(
        call, 401, TRANSLATABLE("you are not signed in; open this site in a browser, or reload the page"));
}

static enum step_result refuse_unknown(struct call *call) {
    enum step_result result = steps_confirm_absence(call);
    if (result == STEP_DONE) result = step_oauth_begin(call);
    if (result != STEP_DONE) return result;
    oauth_call_of(call)->form.client_id = call->conn->params[0]; // for the log
    oauth_log_refusal(call,
                      oauth_error_of_status(404,
                                            "no application of this name protects a site; register it with "
                                            "`herald app add NAME --forward URL`"),
                      STR(""));
    return site_send_text(
        call, 404,
        TRANSLATABLE(
            "this site is not registered for sign-in; ask an admin, who can find the cause in Herald's log"));
}

// Points *app at the cached application, or at `loaded`. Returns 1, 0 if no site has that name, or -1.
static int find_site(struct http_worker *worker, struct str name, struct app *loaded, const struct app **app,
                     struct err *err) {
    *app = site_cache_app(worker->provider->sites, name);
    if (*app != NULL) return 1;
    *app = loaded;
    int found = store_app_named(worker_store(worker), name, loaded, err);
    if (found != 1) return found;
    if (loaded->settings.forward[0] == '\0') return 0;
    site_cache_add_app(worker->provider->sites, loaded);
    return 1;
}

// Both counters only grow, so their sum changes with the database and with each sign-out that it lacks.
// The day empties the cache at midnight, so that a cached check never has a use to report.
static uint64_t cache_version(const struct http_worker *worker) {
    if (blocked_any_overdue()) return 0;
    uint64_t version = proposer_access_version(worker->proposer);
    uint64_t day = (uint64_t)utc_day(clock_wall_ms());
    return version != 0 ? (day << 40) + version + signed_in_sign_outs(worker->server->signed_in) : 0;
}

static enum step_result step_check(struct call *call) {
    const struct app *app;
    struct app loaded;
    struct err err;
    if (member_is_stale(call->worker->server->member))
        return step_refuse(
            call, PROBLEM_STORAGE,
            TRANSLATABLE(
                "this node has been behind the cluster for a minute; try again later, or use another node"),
            NULL);
    site_cache_begin(call->worker->provider->sites, cache_version(call->worker));
    int found = find_site(call->worker, call->conn->params[0], &loaded, &app, &err);
    if (found < 0) return step_fail(call, &err);
    if (found == 0) return refuse_unknown(call);
    const struct forward_visit visit = site_read_visit(call);
    enum forward_kind kind = forward_classify(&visit, &app->settings);
    bool is_for_backend = kind == FORWARD_NAVIGATION || kind == FORWARD_FETCH || kind == FORWARD_BACKGROUND;
    enum step_result result = is_for_backend ? admit(call, app) : STEP_DONE;
    return result == STEP_DONE ? divert(call, app, kind) : result;
}

static const struct step check_steps[] = {STEP(step_started), STEP_OR(step_check, site_callback_steps),
                                          STEP(step_encryption_key), STEP(step_start_sign_in)};

// --- the routes. They have no tag, because only proxies use them ------------------------------------------

static const struct route routes[] = {
    {METHOD_GET, "/forward/{app}", WHO_ANYONE, TAKES_NOTHING, JSON_MAX, .steps = check_steps, .relayed = true,
     .refuse = site_refuse, .operation = "forwardAuth", .about = "Checks a request to a protected site.",
     .gives = "200,303,400,401,403,404,503"},
    {METHOD_GET, "/forward/{app}/auth-request", WHO_ANYONE, TAKES_NOTHING, JSON_MAX, .steps = check_steps,
     .relayed = true, .refuse = site_refuse, .operation = "forwardAuthRequest",
     .about = "Checks a request to a protected site, with the statuses that nginx accepts.",
     .gives = "200,401,403,503"},
};

const struct api_section forward_api = {routes, sizeof routes / sizeof *routes, NULL, NULL, NULL};

// Returns false if `path` is not that of a check.
static bool refuse_request(struct conn *conn, struct str path, unsigned status, const char *detail) {
    struct str params[ROUTE_PARAMS];
    unsigned allowed;
    const struct route *route = path.len > 0 ? route_match(METHOD_GET, path, params, &allowed) : NULL;
    if (route == NULL || !route->relayed) return false;
    struct call call = {.conn = conn, .worker = conn->worker, .route = route, .request = &conn->http.request};
    conn->route = route;
    site_refuse(&call, status, detail);
    return true;
}

bool forward_refuse_fault(struct conn *conn) {
    const struct http_fault *fault = &conn->http.fault;
    return refuse_request(conn, http_fault_path(&conn->http), fault->status == 501 ? 400 : fault->status,
                          fault->words);
}

bool forward_refuse_method(struct conn *conn) {
    return refuse_request(conn, conn->http.request.path, 405,
                          "the proxy must ask with GET, and put the request's method in X-Forwarded-Method");
}
