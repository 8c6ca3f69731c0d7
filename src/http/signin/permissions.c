// Decides what an authenticated request may do, from the route's columns and the options. credentials.h is the header.
#include "auth/signed_in.h"
#include "base/clock.h"
#include "base/translatable.h"
#include "cluster/log/required_factor.h"
#include "http/call_answer.h"
#include "http/call_read.h"
#include "http/factors/credential_routes.h"
#include "http/handlers.h"
#include "http/messaging/room_permit.h"
#include "http/oauth/oauth_routes.h"
#include "http/server_private.h"
#include "http/signin/credentials.h"
#include "http/signin/local_token.h"
#include "http/signup/signup_routes.h"
#include "store/directory/guests.h"
#include "store/messages/rooms.h"
#include "store/signin/grants.h"
#include "store/signin/user_credentials.h"

#include <string.h>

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
        [WHO_MONITOR] = ("the option `metrics` restricts this route; " NEEDS_TOKEN " --scope metrics"),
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
    return call->edit != NULL && known_setting_requires_factor(call->edit->proposal.change.setting);
}

// A token has no power over admins, and that includes their sessions and second factors.
static bool permit_token(struct call *call) {
    if (call_is_local(call)) return true;
    if (call->asker == ASKER_ADMIN && changes_admin_policy(call))
        return call_refuse(call, PROBLEM_FORBIDDEN,
                           "an admin token cannot change who needs a second factor; sign in as an admin",
                           "Authorization");
    if (call->asker == ASKER_ADMIN && api_section_of(call->route) == &credentials_api && targets_admin(call))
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

bool call_lacks_required_factor(const struct call *call) {
    return call->principal.method == PRINCIPAL_SESSION &&
           factor_is_missing(call->account.bot, call->principal.factors);
}

bool call_refuse_without_factor(struct call *call) {
    return call_refuse(call, PROBLEM_FACTOR_REQUIRED,
                       TRANSLATABLE("this server requires a second factor; set up an authenticator app or a "
                                    "passkey, or sign in with yours"),
                       "Authorization");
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
