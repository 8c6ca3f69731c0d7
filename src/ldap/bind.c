// Simple binds (RFC 4513) of users and applications, and the check that a bind is still valid.
//
//   start ──► (a starting node catches up) ─┬─► user: the authenticator checks the password, as for HTTP Basic
//                                           └─► application: compare digests ──► (catch up, compare again)
//
// SSSD takes a refused bind for an outage, and then admits its cached users without a time limit. A bind with a retired
// secret of Linux hosts therefore succeeds. It grants nothing, and searches below ou=unix find no entry.
#include "ldap/ldap_private.h"

#include "auth/audit.h"
#include "auth/desk.h"
#include "base/clock.h"
#include "cluster/log/propose.h"
#include "cluster/members/member.h"

#include <stdio.h>
#include <stdlib.h>

#define WRONG               "unknown DN or wrong password"
#define OVERLOADED          "the server is overloaded; try again in a moment"
#define NOTE_EVERY_MS       60000u // how often a connection in use renews its entry in app_addresses
#define REFUSALS_PER_MINUTE 60     // lines in the log
#define LOGGED_NAME_MAX     512    // bytes

enum app_access { APP_REFUSED, APP_ADMITTED, APP_FORMER_HOST };

struct bound_app {
    char name[APP_NAME_MAX + 1];
    struct secret_digest secret; // that the client presented
    uint64_t commits;            // proposer_commits at the last check
    enum app_access access;      // as of `commits`
    struct app app;              // the same, if it is admitted
    uint64_t noted_ms;
};

struct pending_bind {
    struct proposal catch_up; // has no change; it is answered once this node has applied the replicated log
    struct ldap_conn *conn;
    int id;
    enum dn_kind kind; // DN_USER, DN_UNIX_USER or DN_APP
    struct buf name;   // case-folded and terminated
    struct buf password;
    bool caught_up;
    bool is_known; // `name` belongs to a user, so it is not a password in the wrong field.
};

// --- the addresses of applications ------------------------------------------------------------------------

static bool is_same_address(struct address_key a, struct address_key b) {
    return a.family == b.family && memcmp(a.bytes, b.bytes, sizeof a.bytes) == 0;
}

static uint64_t now_ms(const struct ldap_conn *conn) {
    return loop_now(conn->worker->connections.loop);
}

// Renews the entry of the connection's address, or replaces the oldest entry.
static void note_app_address(struct ldap_conn *conn) {
    struct ldap_server *server = conn->worker->server;
    struct address_key key = address_key(&conn->transport.peer);
    struct app_address *chosen = server->app_addresses;
    conn->app->noted_ms = now_ms(conn);
    pthread_mutex_lock(&server->lock);
    for (size_t i = 1; i < APP_ADDRESSES && !is_same_address(chosen->key, key); i++) {
        struct app_address *each = &server->app_addresses[i];
        if (is_same_address(each->key, key) || each->until_ms < chosen->until_ms) chosen = each;
    }
    *chosen = (struct app_address){.key = key, .until_ms = now_ms(conn) + APP_ADDRESS_MS};
    pthread_mutex_unlock(&server->lock);
}

static bool is_app_address(const struct ldap_conn *conn) {
    struct ldap_server *server = conn->worker->server;
    struct address_key key = address_key(&conn->transport.peer);
    bool found = false;
    pthread_mutex_lock(&server->lock);
    for (size_t i = 0; i < APP_ADDRESSES && !found; i++)
        found = is_same_address(server->app_addresses[i].key, key) &&
                server->app_addresses[i].until_ms > now_ms(conn);
    pthread_mutex_unlock(&server->lock);
    return found;
}

// --- revocation -------------------------------------------------------------------------------------------

static bool may_use_directory(const struct app *app) {
    return (app->settings.flags & (APP_DIRECTORY | APP_UNIX)) != 0 && (app->settings.flags & APP_PUBLIC) == 0;
}

// Returns an app_access, or -1 on error. *app has an empty name if there is no such application.
static int find_access(struct store *store, struct str name, const struct secret_digest *secret,
                       struct app *app, struct err *err) {
    int found = store_app_named(store, name, app, err);
    if (found < 0) return -1;
    if (found == 0) app->name[0] = '\0';
    if (found == 1 && may_use_directory(app) && secret_equal(secret, &app->secret, sizeof *secret))
        return APP_ADMITTED;
    found = store_retired_secret(store, name, secret, err);
    return found < 0 ? -1 : found == 1 ? APP_FORMER_HOST : APP_REFUSED;
}

// The application is read again only after the database has changed.
static enum app_access check_app(struct ldap_conn *conn, struct view *view) {
    struct bound_app *bound = conn->app;
    if (bound->commits != conn->worker->commits) {
        int access = find_access(view->store, str_of(bound->name), &bound->secret, &bound->app, &view->err);
        view->failed |= access < 0;
        bound->access = access < 0 ? APP_REFUSED : (enum app_access)access;
        if (!view->failed) bound->commits = conn->worker->commits;
    }
    return bound->access;
}

static bool check_user(struct ldap_conn *conn, struct view *view) {
    struct account *account = &conn->worker->user;
    return view_found(
               view, principal_check(&conn->user, view->store, NULL, clock_wall_ms(), account, &view->err)) &&
           view_found(view, store_any_app_admits(view->store, conn->user_in_unix ? APP_UNIX : APP_DIRECTORY,
                                                 account, &view->err)) &&
           (!conn->user_in_unix || view_found(view, store_unix_of(view->store, &account->uuid,
                                                                  &(struct unix_entry){0}, &view->err)));
}

bool bind_is_present(const struct ldap_conn *conn) {
    return conn->app != NULL || conn->user.method != PRINCIPAL_ANONYMOUS;
}

void bind_check(struct ldap_conn *conn) {
    struct view *view = &conn->worker->view;
    view->failed = false;
    enum app_access access = conn->app != NULL ? check_app(conn, view) : APP_REFUSED;
    view->app = access == APP_ADMITTED ? &conn->app->app : NULL;
    view->is_former_host = access == APP_FORMER_HOST;
    view->user =
        conn->user.method != PRINCIPAL_ANONYMOUS && check_user(conn, view) ? &conn->worker->user : NULL;
    unsigned flags = view->app != NULL ? view->app->settings.flags : 0;
    view->sees_people = view->user != NULL ? !conn->user_in_unix : (flags & APP_DIRECTORY) != 0;
    view->sees_unix = view->user != NULL ? conn->user_in_unix : (flags & APP_UNIX) != 0;
    conn->bind_commits = conn->worker->commits;
    if (!view->failed) conn->revoked = bind_is_present(conn) && view_is_anonymous(view);
}

struct view *bind_view(struct ldap_conn *conn) {
    struct view *view = &conn->worker->view;
    bind_check(conn);
    if (view->app != NULL && now_ms(conn) - conn->app->noted_ms >= NOTE_EVERY_MS) note_app_address(conn);
    return view;
}

void bind_forget(struct ldap_conn *conn) {
    free(conn->app);
    conn->app = NULL;
    conn->user = (struct principal){0};
    conn->bind_commits = 0;
    conn->revoked = false;
}

// --- binding ----------------------------------------------------------------------------------------------

static void respond(struct ldap_conn *conn, int id, enum ldap_code code, const char *text) {
    ldap_conn_respond(conn, id, OPERATION_BIND, (struct ldap_response){.code = code, .text = text});
}

static bool names_account(const struct ldap_conn *conn, struct str name) {
    return store_find_login_or_email(conn->worker->view.store, name, &(struct account){0}, NULL) == 1;
}

// An application puts whatever was typed as the username into its DN template, and that may be a password. This copies
// only the containers and the names of accounts. The DN can be malformed, so it is merely split at commas.
static void mask_dn(const struct ldap_conn *conn, struct str dn, struct buf *out) {
    for (size_t at = 0, end = 0; at < dn.len; at = ++end) {
        while (at < dn.len && dn.ptr[at] == ' ') at++;
        for (end = at; end < dn.len && dn.ptr[end] != ',';) end++;
        struct str part = {dn.ptr + at, end - at};
        const char *equals = memchr(part.ptr, '=', part.len);
        size_t prefix = equals != NULL ? (size_t)(equals - part.ptr) + 1 : 0;
        enum attribute type = attribute_find((struct str){part.ptr, prefix - (prefix > 0)}, false);
        bool is_shown = type == ATTRIBUTE_ou || type == ATTRIBUTE_dc || type == ATTRIBUTE_o ||
                        names_account(conn, (struct str){part.ptr + prefix, part.len - prefix});
        if (!is_shown) part.len = type != ATTRIBUTE_UNKNOWN ? prefix : 0;
        (void)buf_printf(out, "%.*s%s%s", (int)part.len, part.ptr, is_shown ? "" : "...",
                         end < dn.len ? "," : "");
    }
}

void bind_log_refusal(struct ldap_conn *conn, const char *key, struct str name, const char *why) {
    struct ldap_server *server = conn->worker->server;
    char client[ADDRESS_TEXT_SIZE];
    pthread_mutex_lock(&server->lock);
    if (now_ms(conn) >= server->refusals.until_ms) {
        server->refusals.until_ms = now_ms(conn) + 60000;
        server->refusals.logged = 0;
    }
    bool allowed = server->refusals.logged < REFUSALS_PER_MINUTE;
    uint64_t suppressed = server->refusals.suppressed;
    server->refusals.logged += allowed;
    server->refusals.suppressed = allowed ? 0 : suppressed + 1;
    pthread_mutex_unlock(&server->lock);
    if (!allowed) return;
    if (name.len > LOGGED_NAME_MAX) name.len = LOGGED_NAME_MAX;
    struct buf masked = {0};
    if (strcmp(key, "dn") == 0) {
        mask_dn(conn, name, &masked);
        name = buf_str(&masked);
    }
    address_format(&conn->transport.peer, client);
    log_info(L_MSG("LDAP bind refused"), L_STR("client", client), L_STRN(key, name), L_STR("why", why),
             suppressed > 0 ? L_UINT("suppressed", suppressed) : (struct log_field){0});
    buf_free(&masked);
}

static void log_refusal(const struct pending_bind *bind, const char *why) {
    const char *of_user = bind->kind == DN_UNIX_USER ? "unix_name" : "login";
    bind_log_refusal(bind->conn, bind->kind == DN_APP ? "app" : of_user,
                     str_of(bind->kind == DN_APP || bind->is_known ? bind->name.data : "..."), why);
}

// Refuses a request for a reason that the client may know.
static void refuse(struct ldap_conn *conn, const struct ldap_request *request, enum ldap_code code,
                   const char *why) {
    bind_log_refusal(conn, "dn", request->name, why);
    respond(conn, request->id, code, why);
}

static void finish(struct pending_bind *bind, enum ldap_code code, const char *text) {
    struct ldap_conn *conn = bind->conn;
    if (code != CODE_SUCCESS) bind_forget(conn);
    respond(conn, bind->id, code, text);
    conn->bind = NULL;
    buf_free(&bind->name);
    buf_wipe(&bind->password);
    free(bind);
}

static void finish_unreadable(struct pending_bind *bind, const struct err *err) {
    log_error(L_MSG("cannot serve an LDAP bind"), L_STR("why", err->text));
    finish(bind, CODE_UNAVAILABLE, "the server cannot read its database; try again later");
}

static void on_verdict(struct request *request) {
    struct pending_bind *bind = request->asker;
    struct ldap_conn *conn = bind->conn;
    switch (request->verdict) {
    case VERDICT_OK:
        conn->user = principal_of_login(request);
        conn->user_in_unix = bind->kind == DN_UNIX_USER;
        finish(bind, CODE_SUCCESS, NULL);
        break;
    case VERDICT_WRONG:
        log_refusal(bind, request->obstacle);
        finish(bind, CODE_INVALID_CREDENTIALS, request->lacks_factor ? request->info : WRONG);
        break;
    case VERDICT_WAIT: // Holding the response would stall the other users of an application's connection.
        log_refusal(bind, "too many failed binds");
        finish(bind, CODE_INVALID_CREDENTIALS, "too many failed binds from your address; wait and try again");
        break;
    default:
        log_refusal(bind, request->info);
        finish(bind, CODE_BUSY, request->info);
        break;
    }
    request_free(request);
    ldap_conn_settle(conn);
}

static struct request *request_for_login(struct pending_bind *bind, struct store *store) {
    struct account account;
    // Case folding can make a login longer than a login may be, so prefer its stored spelling.
    bool known = store_find(store, bind->name.data, &account, NULL, NULL) == 1;
    bind->is_known = known || names_account(bind->conn, str_of(bind->name.data));
    return request_new(REQUEST_VERIFY, &bind->conn->transport.peer,
                       str_of(known ? account.login : bind->name.data), buf_str(&bind->password));
}

// Failures count against the owner's login. An unknown name gets a prefix, so that it slows no user who has it as a login.
static struct request *request_for_unix_name(struct pending_bind *bind, struct store *store) {
    struct unix_entry user;
    bind->is_known = store_unix_named(store, str_of(bind->name.data), &user, NULL) == 1;
    if (!bind->is_known || user.fields.is_group) {
        user.owner = (struct uuid){0};
        (void)snprintf(user.label, sizeof user.label, "unix/%.*s", UNIX_NAME_MAX, bind->name.data);
    }
    struct request *request = request_new(REQUEST_VERIFY, &bind->conn->transport.peer, str_of(user.label),
                                          buf_str(&bind->password));
    if (request == NULL) return NULL;
    request->on_host = true;
    request->unix_owner = user.owner;
    return request;
}

static void bind_user(struct pending_bind *bind) {
    struct ldap_conn *conn = bind->conn;
    struct ldap_worker *worker = conn->worker;
    struct request *request = bind->kind == DN_USER ? request_for_login(bind, worker->view.store)
                                                    : request_for_unix_name(bind, worker->view.store);
    if (request == NULL) {
        finish(bind, CODE_BUSY, OVERLOADED);
        return;
    }
    request->directory = true;
    request->shared_address = is_app_address(conn);
    desk_ask(worker->server->on.desk, request, worker->mailbox, on_verdict, bind);
}

static void accept_app(struct pending_bind *bind, const struct secret_digest *secret,
                       enum app_access access) {
    struct ldap_conn *conn = bind->conn;
    conn->app = malloc(sizeof *conn->app);
    if (conn->app == NULL) {
        finish(bind, CODE_BUSY, OVERLOADED);
        return;
    }
    // No database has made this many commits, so the first request reads the application again.
    *conn->app = (struct bound_app){.secret = *secret, .commits = UINT64_MAX};
    (void)str_copy(str_of(bind->name.data), conn->app->name, sizeof conn->app->name);
    if (access == APP_ADMITTED) note_app_address(conn);
    finish(bind, CODE_SUCCESS, NULL);
}

static void report_app(const struct pending_bind *bind, const struct app *app, enum app_access access) {
    bool exists = app->name[0] != '\0';
    const char *why = access == APP_FORMER_HOST ? "a Linux host uses a former secret, so it sees no users"
                      : !exists                 ? "unknown application"
                      : may_use_directory(app)
                          ? "wrong client secret"
                          : "the application is not registered with --directory or --unix";
    // With login_failed, fail2ban would ban a Linux host that waits for its next secret. Secrets are too long to guess.
    audit_from(AUDIT_client_refused, &bind->conn->transport.peer,
               (struct audit){
                   .details = {L_STR("app", exists ? app->name : bind->name.data), L_STR("reason", why)}});
    log_refusal(bind, why);
}

static void catch_up(struct pending_bind *bind);

// A client secret is long and meant to be random, so it needs neither a throttle nor a slow hash.
static void bind_app(struct pending_bind *bind) {
    struct ldap_worker *worker = bind->conn->worker;
    struct secret_digest digest;
    struct app app;
    struct err err;
    token_digest(buf_str(&bind->password), &digest);
    int access = find_access(worker->view.store, str_of(bind->name.data), &digest, &app, &err);
    if (access < 0) {
        finish_unreadable(bind, &err);
    } else if (access != APP_REFUSED) {
        if (access == APP_FORMER_HOST) report_app(bind, &app, APP_FORMER_HOST);
        accept_app(bind, &digest, (enum app_access)access);
    } else if (worker->server->member != NULL && !bind->caught_up) {
        catch_up(bind); // Another node may have just created the application or its secret.
    } else {
        report_app(bind, &app, APP_REFUSED);
        finish(bind, CODE_INVALID_CREDENTIALS, WRONG);
    }
}

// A node that is starting does not know which credentials were revoked while it was down.
static void proceed(struct pending_bind *bind) {
    struct ldap_worker *worker = bind->conn->worker;
    bool starting = !worker->draining && member_is_starting(worker->server->member);
    if (worker->draining)
        finish(bind, CODE_UNAVAILABLE, "the server is stopping; use another server, or try again later");
    else if (!starting && bind->kind != DN_APP)
        bind_user(bind);
    else if (!starting)
        bind_app(bind);
    else if (!bind->caught_up)
        catch_up(bind);
    else
        finish(
            bind, CODE_UNAVAILABLE,
            "this node is starting and has not caught up with the cluster; try again, or use another node");
}

static void on_caught_up(struct proposal *proposal, void *context) {
    (void)context;
    struct pending_bind *bind = (struct pending_bind *)proposal;
    struct ldap_conn *conn = bind->conn;
    bind->caught_up = true;
    if (!conn->worker->draining) ldap_worker_snapshot(conn->worker);
    proceed(bind);
    ldap_conn_settle(conn);
}

static void catch_up(struct pending_bind *bind) {
    struct ldap_worker *worker = bind->conn->worker;
    bind->catch_up = (struct proposal){.home = worker->mailbox, .done = on_caught_up};
    propose(worker->server->on.proposer, &bind->catch_up);
}

static void authenticate(struct ldap_conn *conn, const struct ldap_request *request) {
    struct ldap_worker *worker = conn->worker;
    struct dn_target target = {0};
    buf_truncate(&worker->name, 0);
    if (dn_normalize(request->name, &worker->name) == NORMALIZED)
        target = dn_locate_with_aliases(&worker->server->base, buf_str(&worker->name));
    if (target.kind != DN_USER && target.kind != DN_UNIX_USER && target.kind != DN_APP) {
        const char *why = "the DN is neither uid=LOGIN,ou=people nor cn=NAME,ou=apps below ldap_base";
        audit_from(AUDIT_login_failed, &conn->transport.peer,
                   (struct audit){.details = {L_STR("reason", why)}});
        bind_log_refusal(conn, "dn", request->name, why);
        respond(conn, request->id, CODE_INVALID_CREDENTIALS, WRONG);
        return;
    }
    struct pending_bind *bind = malloc(sizeof *bind);
    if (bind == NULL) {
        respond(conn, request->id, CODE_BUSY, OVERLOADED);
        return;
    }
    *bind = (struct pending_bind){.conn = conn, .id = request->id, .kind = target.kind};
    conn->bind = bind;
    if (buf_append_str(&bind->name, target.name) == 0 && buf_append(&bind->name, "", 1) == 0 &&
        buf_append_str(&bind->password, request->bind.password) == 0)
        proceed(bind);
    else
        finish(bind, CODE_BUSY, OVERLOADED);
}

void bind_start(struct ldap_conn *conn, const struct ldap_request *request) {
    if (request->bind.version != 3)
        refuse(conn, request, CODE_PROTOCOL_ERROR, "only LDAP version 3 is supported");
    else if (!request->bind.simple)
        refuse(conn, request, CODE_AUTH_METHOD_NOT_SUPPORTED, "SASL is not supported; use a simple bind");
    else if (request->bind.password.len > 0)
        authenticate(conn, request);
    else if (request->name.len > 0) // Applications would mistake this "unauthenticated bind" for a login.
        refuse(conn, request, CODE_UNWILLING_TO_PERFORM, "a bind with a DN needs a password");
    else
        respond(conn, request->id, CODE_SUCCESS, NULL);
}
