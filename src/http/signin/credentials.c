// Who asks, as Authorization says: an account by login and password, which the desk verifies; or an admin by a token, whose
// digest is looked up here. Without it, whoever is signed in by the cookie (sessions.c).
#include "http/signin/credentials.h"
#include "auth/audit.h"
#include "auth/signed_in.h"
#include "base/base64.h"
#include "base/clock.h"
#include "base/expiry_date.h"
#include "base/translatable.h"
#include "http/call_answer.h"
#include "http/call_read.h"
#include "http/factors/credential_routes.h"
#include "http/handlers.h"
#include "http/messaging/room_permit.h"
#include "http/oauth/access_tokens.h"
#include "http/oauth/oauth_routes.h"
#include "http/server_private.h"
#include "http/signin/cookie.h"
#include "http/signin/local_token.h"
#include "http/signin/token.h"
#include "http/signup/signup_routes.h"
#include "store/directory/guests.h"
#include "store/messages/rooms.h"
#include "store/signin/grants.h"
#include "store/signin/user_credentials.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

// --- reading --------------------------------------------------------------------------------------------

bool credentials_take_scheme(struct str *value, const char *scheme) {
    size_t len = strlen(scheme);
    if (value->len <= len || strncasecmp(value->ptr, scheme, len) != 0 || value->ptr[len] != ' ')
        return false;
    while (len < value->len && value->ptr[len] == ' ') len++;
    *value = (struct str){value->ptr + len, value->len - len};
    return true;
}

bool credentials_read_basic(struct credentials *credentials, struct str encoded) {
    credentials->kind = CREDENTIALS_BASIC;
    if (base64_decode(encoded, &credentials->text) != 0 || credentials->text.len == 0) return false;
    struct str text = buf_str(&credentials->text);
    const char *colon = memchr(text.ptr, ':', text.len);
    if (colon == NULL) return false;
    size_t len = (size_t)(colon - text.ptr);
    credentials->login = (struct str){text.ptr, len};
    credentials->secret = (struct str){colon + 1, text.len - len - 1};
    return true;
}

static bool read_cookie(struct call *call) {
    struct str value;
    if (!call_cookie(call, &value)) return false;
    if (value.len == 0 || cookie_is_foreign(call)) return true;
    if (!guard_cookie(call)) return false;
    call->credentials.kind = CREDENTIALS_COOKIE;
    token_digest(value, &call->credentials.token);
    return true;
}

static bool read_bearer(struct call *call, struct str token) {
    struct credentials *credentials = &call->credentials;
    if (local_token_is_valid(&call->worker->server->local_key, clock_monotonic_ms(), token)) {
        credentials->kind = CREDENTIALS_LOCAL_TOKEN;
        return true;
    }
    credentials->kind = token_has_kind(token, TOKEN_ACCESS) ? CREDENTIALS_ACCESS_TOKEN : CREDENTIALS_BEARER;
    if (credentials->kind == CREDENTIALS_ACCESS_TOKEN) credentials->secret = token;
    token_digest(token, &credentials->token);
    return true;
}

static bool next_entry(struct str *list, struct str *entry) {
    size_t start = 0, end;
    while (start < list->len && strchr(", \t", list->ptr[start]) != NULL) start++;
    for (end = start; end < list->len && strchr(", \t", list->ptr[end]) == NULL;) end++;
    if (end == start) return false;
    *entry = (struct str){list->ptr + start, end - start};
    *list = (struct str){list->ptr + end, list->len - end};
    return true;
}

bool credentials_find_subprotocol(const struct call *call, const char *prefix, struct str *rest) {
    static const char header[] = "Sec-WebSocket-Protocol";
    size_t len = strlen(prefix);
    struct str name, list, entry;
    for (size_t i = 0; http_header_at(call->request, i, &name, &list); i++) {
        if (name.len != strlen(header) || strncasecmp(name.ptr, header, name.len) != 0) continue;
        while (next_entry(&list, &entry)) {
            if (entry.len < len || memcmp(entry.ptr, prefix, len) != 0) continue;
            *rest = (struct str){entry.ptr + len, entry.len - len};
            return true;
        }
    }
    return false;
}

bool credentials_read(struct call *call) {
    struct credentials *credentials = &call->credentials;
    struct str value;
    bool found;
    if (call->route->who == WHO_SIGNS_IN) return guard_cookie(call); // they come in the body
    if (!call_header(call, "Authorization", &found, &value)) return false;
    // A script cannot set Authorization on a WebSocket, and a token in the URL would end up in logs.
    if (!found && call->route->handle == websocket_open &&
        credentials_find_subprotocol(call, "bearer.", &value))
        return read_bearer(call, value);
    if (!found) return read_cookie(call);
    if (buf_reserve(&credentials->text, value.len) !=
        0) { // so that what is wrong from here on is what they sent
        return call_refuse(call, PROBLEM_BUSY, "the server is out of memory; try again later", NULL);
    }
    if (credentials_take_scheme(&value, "Basic") && credentials_read_basic(credentials, value)) return true;
    if (credentials->kind == CREDENTIALS_NONE && credentials_take_scheme(&value, "Bearer"))
        return read_bearer(call, value);
    return call_refuse(
        call, PROBLEM_CREDENTIALS_WRONG,
        "Authorization must be Basic with base64 of LOGIN:PASSWORD, or Bearer with an admin token",
        "Authorization");
}

// Keys of one asker must not meet those of another. It is who they say they are: a repeat is answered before
// anything is verified, to whoever knows the key. Without credentials it is their address.
void credentials_scope(const struct call *call, struct secret_digest *scope) {
    static const struct secret_key key = {.bytes = "herald idempotency scope"};
    const struct credentials *credentials = &call->credentials;
    struct login login = {0};
    struct str name;
    struct address_key from;
    char address[sizeof from.bytes + 1];
    switch (credentials->kind) {
    case CREDENTIALS_BASIC:
    case CREDENTIALS_COOKIE: // who signs in anew repeats what they have asked before
        name = credentials->kind == CREDENTIALS_BASIC ? credentials->login : str_of(call->account.login);
        if (login_parse(name, &login, NULL) != 0) login.fold[0] = '\0';
        secret_digest2(&key, STR("login"), str_of(login.fold), scope);
        break;
    case CREDENTIALS_BEARER:
    case CREDENTIALS_ACCESS_TOKEN:
        secret_digest2(&key, STR("token"),
                       (struct str){(const char *)credentials->token.bytes, sizeof credentials->token.bytes},
                       scope);
        break;
    case CREDENTIALS_LOCAL_TOKEN: // A retry has another token.
        secret_digest2(&key, STR("control socket"), STR(""), scope);
        break;
    case CREDENTIALS_LINK: // has no key
    case CREDENTIALS_NONE:
        from = address_key(&call->conn->from);
        memcpy(address, from.bytes, sizeof from.bytes);
        address[sizeof from.bytes] = (char)from.family;
        secret_digest2(&key, STR("address"), (struct str){address, sizeof address}, scope);
        break;
    }
}

// --- verifying ------------------------------------------------------------------------------------------

bool credentials_is_admin(struct call *call) {
    struct admin_token token;
    struct err err;
    return store_find_token(worker_store(call->worker), &call->credentials.token, &token, &err) != 0;
}

// Once a connection: an import asks thousands of times.
static void audit_use(struct call *call, const struct admin_token *token) {
    struct conn *conn = call->conn;
    if (memcmp(&conn->token, &token->id, sizeof token->id) == 0) return;
    conn->token = token->id;
    audit_from(AUDIT_token_used, &conn->from, (struct audit){.token = token->label});
}

static bool refuse_expired(struct call *call, const struct admin_token *token) {
    char date[EXPIRY_TEXT_SIZE], detail[160];
    (void)snprintf(detail, sizeof detail,
                   "the admin token has expired (%s); create a new one with herald admin token add",
                   expiry_format(token->expires_ms, date));
    audit_from(AUDIT_token_refused, &call->conn->from,
               (struct audit){.token = token->label, .details = {L_STR("reason", "expired")}});
    return call_refuse(call, PROBLEM_CREDENTIALS_WRONG, detail, "Authorization");
}

bool credentials_admin(struct call *call) {
    struct admin_token token;
    struct err err;
    int found = store_find_token(worker_store(call->worker), &call->credentials.token, &token, &err);
    if (found < 0) return call_fail(call, &err);
    if (found == 0) {
        audit_from(AUDIT_token_refused, &call->conn->from, (struct audit){0});
        return call_refuse(call, PROBLEM_CREDENTIALS_WRONG, "the admin token is unknown or was revoked",
                           "Authorization");
    }
    if (expiry_has_passed(token.expires_ms, clock_wall_ms())) return refuse_expired(call, &token);
    call->asker = ASKER_ADMIN;
    call->principal = (struct principal){.method = PRINCIPAL_ADMIN_TOKEN,
                                         .id = token.id,
                                         .as_of = call->worker->held_clock,
                                         .expires_ms = token.expires_ms,
                                         .token_scopes = token.scopes};
    str_copy(str_of(token.label), call->label, sizeof call->label);
    audit_use(call, &token);
    return permit_scopes(call);
}

void credentials_local(struct call *call) {
    call->asker = ASKER_ADMIN;
    call->principal = (struct principal){.method = PRINCIPAL_LOCAL_TOKEN};
}

void credentials_restrict(struct call *call) {
    call->lacks_factor = call->account.admin &&
                         principal_restrict(&call->principal, worker_store(call->worker), &call->account);
}

int credentials_check(struct http_worker *worker, const struct principal *principal, struct account *account,
                      struct err *err) {
    return principal_check(principal, worker_store(worker), worker->server->signed_in, clock_wall_ms(),
                           account, err);
}

bool credentials_hold(struct call *call) {
    struct account now;
    struct err err;
    int found = credentials_check(call->worker, &call->principal, &now, &err);
    if (found < 0) return call_fail(call, &err);
    if (found == 1 && call->asker == ASKER_ACCOUNT)
        found = now.admin == call->account.admin && strcmp(now.login, call->account.login) == 0;
    if (found == 0)
        return call_refuse(
            call, PROBLEM_CREDENTIALS_WRONG,
            TRANSLATABLE(
                "the credentials were changed or revoked during the request; send the new credentials"),
            "Authorization");
    call->principal.as_of = call->worker->held_clock;
    return true;
}

// --- who may do what: the column `who` of the routes, and what the options say of it -----------------------

bool call_is_admins(const struct call *call) {
    if (call->asker == ASKER_ADMIN) return call->principal.token_scopes == 0;
    return call->asker == ASKER_ACCOUNT && call->account.admin;
}

bool call_is_guests(const struct call *call) {
    return call->asker == ASKER_ACCOUNT && call->account.guest;
}

bool permit_readers(const struct http_settings *settings, enum asker asker, bool admin) {
    return admin || settings->directory == DIRECTORY_PUBLIC ||
           (asker == ASKER_ACCOUNT && settings->directory == DIRECTORY_AUTHENTICATED);
}

bool call_sees_directory(const struct call *call) {
    return !call_is_guests(call) &&
           permit_readers(&call->worker->settings, call->asker, call_is_admins(call));
}

int call_knows(const struct call *call, const struct uuid *user, struct err *err) {
    if (call_sees_directory(call)) return 1;
    return store_knows(worker_store(call->worker), &call->account.uuid, user,
                       (call->principal.limits & PRINCIPAL_NO_DIRECT) == 0, err);
}

bool permit_listeners(const struct http_settings *settings, enum asker asker) {
    return asker != ASKER_NOBODY || settings->anonymous;
}

static bool is_account(const struct call *call, const struct uuid *uuid) {
    return call->asker == ASKER_ACCOUNT && memcmp(&call->account.uuid, uuid, sizeof *uuid) == 0;
}

bool permit_private(const struct call *call, const struct uuid *account) {
    // An application gets the e-mail address only through the scope `email`.
    return call_is_admins(call) ||
           (is_account(call, account) && (call->principal.limits & PRINCIPAL_MESSAGING_ONLY) == 0);
}

int call_find_by_own_address(const struct call *call, struct str text, struct account *account,
                             struct err *err) {
    struct email email;
    if (call->asker != ASKER_ACCOUNT || email_parse_stored(text, &email, NULL) != 0) return 0;
    int found = store_find_verified(worker_store(call->worker), email.fold, account, err);
    return found == 1 ? is_account(call, &account->uuid) : found;
}

// Returns whether users look up their own account, by its UUID, login or verified address. Clients do that before a change.
static bool asks_for_itself(const struct call *call) {
    struct str query = call->request->query, name, value;
    struct login asked, own;
    struct account account;
    if (is_account(call, &call->target)) return true;
    if (call->asker != ASKER_ACCOUNT) return false;
    if (login_parse(str_of(call->account.login), &own, NULL) != 0) return false;
    while (http_parameter(&query, &name, &value)) {
        if (!str_equal_text(name, "login")) continue;
        if (http_decode(value, &call->worker->text, NULL) != 0) return false;
        struct str text = buf_str(&call->worker->text);
        if (login_parse(text, &asked, NULL) == 0) {
            if (strcmp(asked.fold, own.fold) == 0) return true;
            // The login of another account wins over the user's equal address.
            if (store_find(worker_store(call->worker), asked.fold, &account, NULL, NULL) != 0) return false;
        }
        return call_find_by_own_address(call, text, &account, NULL) == 1;
    }
    return false;
}

// The target must be a group or General. A user room has routes of its own.
static bool is_moderator(const struct call *call) {
    struct room_view view;
    return call->asker == ASKER_ACCOUNT &&
           store_room_view(worker_store(call->worker), &call->account.uuid,
                           &(struct room_ref){.uuid = call->target}, &view, NULL) == 1 &&
           view.moderator && !view.user_room;
}

static bool may(const struct call *call) {
    const struct http_settings *settings = &call->worker->settings;
    bool admin = call_is_admins(call);
    if (call->principal.token_scopes != 0) return (call->principal.token_scopes & call->route->scopes) != 0;
    switch (call->route->who) {
    case WHO_ANYONE:
    case WHO_VISITOR: return true;
    case WHO_READER: // The routes that are open to guests find only the users whom the guest knows.
        return call_is_guests(call) || call_sees_directory(call) || asks_for_itself(call);
    case WHO_LISTENER: return permit_listeners(settings, call->asker);
    case WHO_CREATOR: return admin || settings->registration == REGISTRATION_OPEN;
    case WHO_OWNER: return admin || is_account(call, &call->target);
    case WHO_SIGNS_IN:
    case WHO_ACCOUNT: return call->asker == ASKER_ACCOUNT;
    case WHO_SESSION: return call->credentials.kind == CREDENTIALS_COOKIE;
    case WHO_KNOWN: return call->asker != ASKER_NOBODY;
    case WHO_ADMIN: return admin;
    case WHO_MODERATOR: return admin || is_moderator(call);
    case WHO_MONITOR: return admin || (call->asker == ASKER_ACCOUNT && settings->metrics != DIRECTORY_ADMIN);
    }
    return false;
}

#define LACKS_FACTOR                                                                                         \
    TRANSLATABLE("this server requires a second factor for admins; set up an authenticator app or a "        \
                 "passkey, and sign in with it")

#define NEEDS_TOKEN                                                                                          \
    "send an admin token (Bearer); to create one, run on the server: herald admin token add LABEL"

#define USE_ROOMS "users create, join and leave user rooms instead (/v1/rooms)"

static const char *cure(const struct call *call) {
    static const char *const cures[] = {
        [WHO_ANYONE] = "",
        [WHO_VISITOR] = "",
        [WHO_READER] = "log in with an account's login and password (Basic), or an admin token (Bearer)",
        [WHO_LISTENER] = "log in with an account's login and password (Basic), or an admin token (Bearer)",
        [WHO_CREATOR] = "only admins can create accounts on this server; send an admin token (Bearer)",
        [WHO_OWNER] = "send the account's own login and password (Basic), or an admin token (Bearer)",
        [WHO_ACCOUNT] = "send an account's login and password (Basic)",
        [WHO_KNOWN] = "log in with an account's login and password (Basic), or an admin token (Bearer)",
        [WHO_SIGNS_IN] = "",
        [WHO_MODERATOR] = "send an admin token (Bearer), or sign in as an admin or a moderator of the group",
        [WHO_MONITOR] = "the option `metrics` restricts this route; " NEEDS_TOKEN " --scope metrics",
        [WHO_SESSION] = "this route requires a session cookie; sign in with POST /v1/sessions",
        [WHO_ADMIN] = NEEDS_TOKEN,
    };
    if (call->lacks_factor) return LACKS_FACTOR;
    if (call->lapsed) return TRANSLATABLE("your session has ended; sign in again");
    if (call->route->who == WHO_CREATOR && call->asker == ASKER_NOBODY && call->worker->settings.is_private)
        return "this server is private; send an admin token (Bearer), or start heraldd with --open for a "
               "public server";
    if (call->route->who == WHO_READER && call->worker->settings.directory == DIRECTORY_ADMIN)
        return "users can look up only their own account on this server; send an admin token (Bearer)";
    if (call->asker == ASKER_ACCOUNT && call->route->method != METHOD_GET &&
        strncmp(call->route->path, "/v1/groups", strlen("/v1/groups")) == 0)
        return call->route->who == WHO_MODERATOR
                   ? "this needs an admin or a moderator of the group; " USE_ROOMS
                   : "only admins manage groups; " USE_ROOMS;
    if (call->route->scopes == TOKEN_SCOPE_BACKUP) return NEEDS_TOKEN " --scope backup";
    if (call->route->scopes == TOKEN_SCOPE_ACT_AS && call->route->who == WHO_ADMIN)
        return NEEDS_TOKEN " --act-for GROUP";
    return cures[call->route->who];
}

// Returns whether the account in the path is an admin. A failed lookup counts as yes, so that the checks below fail closed.
static bool targets_admin(struct call *call) {
    struct account target;
    int found = store_find_uuid(worker_store(call->worker), &call->target, &target, NULL, NULL);
    return found < 0 || (found == 1 && target.admin);
}

static bool changes_admin_policy(const struct call *call) {
    return call->edit != NULL && strcmp(call->edit->proposal.change.setting, ADMIN_FACTOR_SETTING) == 0;
}

// A token has no power over admins, and that includes their sessions and second factors.
static bool permit_token(struct call *call) {
    if (call_is_local(call)) return true;
    if (call->asker == ASKER_ADMIN &&
        (changes_admin_policy(call) ||
         (api_section_of(call->route) == &credentials_api && targets_admin(call))))
        return call_refuse(call, PROBLEM_FORBIDDEN,
                           "an admin token cannot manage the second factors of admins; sign in as an admin",
                           "Authorization");
    bool of_sessions = call->route->handle == sessions_list || call->route->handle == grants_list ||
                       (call->edit != NULL && call->edit->proposal.change.kind == CHANGE_SESSION_END);
    if (call->asker != ASKER_ADMIN || !of_sessions || !targets_admin(call)) return true;
    return call_refuse(call, PROBLEM_FORBIDDEN,
                       "an admin token cannot list or end an admin's sessions; sign in as an admin",
                       "Authorization");
}

// A new e-mail address counts, because a reset link can be mailed to it.
static bool sets_password(const struct change *change) {
    return (change->kind == CHANGE_MODIFY && change->sets & (CHANGE_SETS_SECRET | CHANGE_SETS_EMAIL)) ||
           (change->kind == CHANGE_SESSION_ADD && change->session == SESSION_LINK);
}

// Returns whether the change would let the holder of a cookie choose the password of the signed-in account
// indirectly, through another admin account.
static bool gives_control(struct call *call) {
    const struct change *change = &call->edit->proposal.change;
    if (change->is_admin) return call->account.admin;
    return sets_password(change) && targets_admin(call);
}

bool call_has_old_cookie(const struct call *call) {
    return call->credentials.kind == CREDENTIALS_COOKIE &&
           clock_wall_ms() - call->session.made_ms > SIGNED_IN_RECENT_MS;
}

// The status is 401, because signing in again helps.
bool permit_recent(struct call *call) {
    if (!call_has_old_cookie(call)) return true;
    return call_refuse(
        call, PROBLEM_CREDENTIALS_MISSING,
        TRANSLATABLE("this request needs a sign-in within the last ten minutes; sign in again, or "
                     "send your current password (Basic)"),
        "Authorization");
}

// The commit that adds TOTP also marks the session that confirmed it, and may have happened since this request
// read its session. Returns 1 if the session still has no factor, 0 if it has one, and -1 on error.
static int session_lacks_factor(struct call *call, struct err *err) {
    struct stored_session session;
    struct account account;
    int found = store_session(worker_store(call->worker), &call->session.id, &session, &account, err);
    return found < 0 ? -1 : found == 0 || session.factors == 0;
}

bool permit_credential_change(struct call *call) {
    struct err err;
    if (!permit_recent(call)) return false;
    if (!is_account(call, &call->target) || call->principal.factors != 0) return true;
    int factors = store_factors(worker_store(call->worker), &call->target, &err);
    if (factors > 0 && call->credentials.kind == CREDENTIALS_COOKIE)
        factors = session_lacks_factor(call, &err);
    if (factors < 0) return call_fail(call, &err);
    if (factors > 0)
        return call_refuse(
            call, PROBLEM_CREDENTIALS_MISSING,
            TRANSLATABLE(
                "this request needs a sign-in with your second factor; sign in again with your passkey"),
            "Authorization");
    return true;
}

// An unattended browser must not be enough to take over its account, or to copy the account database.
bool permit_cookie(struct call *call) {
    const struct change *own =
        call->edit != NULL && is_account(call, &call->target) ? &call->edit->proposal.change : NULL;
    if (own != NULL && sets_password(own)) return permit_credential_change(call);
    if (own != NULL && own->kind == CHANGE_DELETE) {
        struct err err;
        int factors = store_factors(worker_store(call->worker), &call->target, &err);
        if (factors < 0) return call_fail(call, &err);
        return factors == 0 || permit_credential_change(call);
    }
    if (!call_has_old_cookie(call)) return true;
    bool copies = call->route->handle == cluster_token || call->route->handle == backup_get;
    return !(copies || changes_admin_policy(call) || (call->edit != NULL && gives_control(call))) ||
           permit_recent(call);
}

// A user who already has a look-alike login may send it unchanged along with other fields.
static bool assigns_look_alike(const struct call *call) {
    const struct change *change = &call->edit->proposal.change;
    struct account account;
    if (!login_deceives(&change->login)) return false;
    return change->kind != CHANGE_MODIFY ||
           store_find(worker_store(call->worker), change->login.fold, &account, NULL, NULL) != 1 ||
           strcmp(account.login, change->login.name) != 0;
}

static bool is_closed_to_guests(const struct route *route) {
    enum who who = route->who;
    return !route->guests && who != WHO_ANYONE && who != WHO_VISITOR && who != WHO_SIGNS_IN &&
           who != WHO_CREATOR;
}

bool call_refuse_guest(struct call *call) {
    return call_refuse(call, PROBLEM_FORBIDDEN, GUESTS_CANNOT, "Authorization");
}

bool permit_call(struct call *call) {
    bool nobody = call->asker == ASKER_NOBODY || call->route->who == WHO_SESSION;
    enum problem problem = nobody ? PROBLEM_CREDENTIALS_MISSING : PROBLEM_FORBIDDEN;
    const char *member = call->edit != NULL ? call->edit->of_admins : NULL;
    if ((call->principal.limits & PRINCIPAL_MESSAGING_ONLY) != 0 && !call->route->limited)
        return call_refuse(
            call, PROBLEM_FORBIDDEN,
            "these credentials are limited to messaging and lookups; sign in with the account's password",
            "Authorization");
    if (call_is_guests(call) && is_closed_to_guests(call->route)) return call_refuse_guest(call);
    if (!room_permit_call(call)) return false;
    if (!may(call)) return call_refuse(call, problem, cure(call), "Authorization");
    if (!permit_token(call) || !permit_cookie(call)) return false;
    if (call_is_admins(call)) return true;
    if (call->edit != NULL && assigns_look_alike(call))
        return call_refuse(call, PROBLEM_FIELD, LOGIN_LOOKS_ALIKE, "login");
    if (member == NULL) return true;
    return call_refuse(call, problem,
                       call->lacks_factor
                           ? LACKS_FACTOR
                           : "only admins may send this field; omit it, or send an admin token (Bearer)",
                       member);
}

void credentials_record(const struct call *call, struct change *change) {
    const struct account *account = &call->account;
    if (call_is_local(call)) change->machine = true;
    if (call->asker == ASKER_ADMIN) change->admin = call->principal.id;
    if (call->asker != ASKER_ACCOUNT) return;
    if (call->route->who == WHO_SIGNS_IN) {
        change->member = account->uuid;
        change->credential = account->credential_version;
    } else if (call->route->who == WHO_OWNER &&
               memcmp(&account->uuid, &call->target, sizeof call->target) == 0) {
        change->credential = account->credential_version;
    } else if (account->admin) {
        change->person = account->uuid;
        change->person_credential = account->credential_version;
    } else if (call->route->who == WHO_MODERATOR) {
        change->room = (struct room_change){.sets = ROOM_BY_MODERATOR, .actor = account->uuid};
        change->credential = account->credential_version;
    }
}

bool permit_self_service(struct call *call) {
    if (call->route->who != WHO_OWNER || call->edit == NULL || call_is_admins(call)) return true;
    const struct change *change = &call->edit->proposal.change;
    // A private server restricts what applications rely on, and they never receive avatars.
    const struct http_settings *settings = &call->worker->settings;
    // A guest could pose as a colleague, or learn from a conflict that a login exists.
    enum self_service of_profile = call_is_guests(call) ? SELF_SERVICE_PASSWORD : settings->self_service;
    if ((change->kind == CHANGE_AVATAR_PUT ? settings->given_self_service : of_profile) == SELF_SERVICE_ALL)
        return signup_permit_rename(call);
    if (settings->given_self_service == SELF_SERVICE_ALL && signup_corrects_address(call))
        return signup_permit_address(call);
    // Users who remove their password lock themselves out, so that is treated like deleting the account.
    bool sets_password = change->sets == CHANGE_SETS_SECRET && call->edit->hashes;
    bool edits_profile =
        change->kind == CHANGE_AVATAR_PUT || (change->kind == CHANGE_MODIFY && !sets_password);
    if (change->kind != CHANGE_DELETE && !edits_profile) return true;
    return call_refuse(
        call, PROBLEM_FORBIDDEN,
        settings->given_self_service == SELF_SERVICE_ALL
            ? TRANSLATABLE("on this server you can only change your password and avatar; ask an admin for "
                           "other changes")
            : TRANSLATABLE(
                  "on this server you can only change your password; ask an admin for other changes"),
        NULL);
}

// --- admin tokens. A digest without argon2id is enough: nobody guesses 256 bits ----------------------------

void token_make(char text[TOKEN_TEXT_SIZE]) {
    uint8_t bits[32];
    secret_random(bits, sizeof bits);
    size_t len = (size_t)snprintf(text, TOKEN_TEXT_SIZE, "herald_");
    for (size_t i = 0; i < sizeof bits; i++, len += 2) {
        text[len] = "0123456789abcdef"[bits[i] >> 4];
        text[len + 1] = "0123456789abcdef"[bits[i] & 15];
    }
    text[len] = '\0';
    secret_wipe(bits, sizeof bits);
}
