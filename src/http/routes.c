// The table of routes, and finding one.
#include "http/routes.h"

#include "http/api_section.h"
#include "http/apps/app_routes.h"
#include "http/call_answer.h"
#include "http/directory/account_history_route.h"
#include "http/directory/erasure_routes.h"
#include "http/directory/leaver_routes.h"
#include "http/factors/credential_routes.h"
#include "http/files/avatar_routes.h"
#include "http/files/download.h"
#include "http/files/file_routes.h"
#include "http/forward/forward_routes.h"
#include "http/handlers.h"
#include "http/mail/mail_routes.h"
#include "http/mail/missed_routes.h"
#include "http/messaging/features.h"
#include "http/messaging/history.h"
#include "http/messaging/message_schemas.h"
#include "http/messaging/push_routes.h"
#include "http/messaging/reactions.h"
#include "http/messaging/user_room_routes.h"
#include "http/messaging/user_status.h"
#include "http/oauth/oauth_routes.h"
#include "http/ops/privacy.h"
#include "http/ops/status.h"
#include "http/signin/link_check.h"
#include "http/signup/signup_routes.h"
#include "http/unix/unix_routes.h"
#include "http/upstream/upstream_routes.h"
#include "http/webhooks/incoming.h"
#include "http/webhooks/webhook_routes.h"

#include <assert.h>
#include <limits.h>
#include <stdint.h>
#include <string.h>
#include <strings.h>

#define LIST_MOST (1024u * 1024) // of people: some 15,000

#define IDENTITIES "/v1/identities"
#define IDENTITY   "/v1/identities/{uuid}"
#define SESSIONS   "/v1/sessions"
#define GROUPS     "/v1/groups"
#define GROUP      "/v1/groups/{uuid}"
#define MEMBER     "/v1/groups/{uuid}/members/{member}"
#define SETTINGS   "/v1/settings"
#define SETTING    "/v1/settings/{key}"

static const struct route routes[] = {
    {METHOD_GET, "/", WHO_ANYONE, TAKES_NOTHING, JSON_MAX, .handle = web_get, .operation = "page",
     .about = "Serves the web UI.", .gives = "200,304,404"},
    {METHOD_GET, "/web/{file}", WHO_ANYONE, TAKES_NOTHING, JSON_MAX, .handle = web_get,
     .operation = "pageFile", .about = "Serves a static file of the web UI.", .gives = "200,304,404"},
    {METHOD_GET, "/sw.js", WHO_ANYONE, TAKES_NOTHING, JSON_MAX, .handle = web_get_service_worker,
     .operation = "serviceWorker", .about = "Serves the web UI's service worker.", .gives = "200,304,404"},

    {METHOD_POST, IDENTITIES, WHO_CREATOR, TAKES_JSON, JSON_MAX, .prepare = identities_create,
     .steps = create_identity_steps, .headers = "Idempotency-Key", .operation = "createIdentity",
     .tag = "identities", .summary = "Create a user",
     .about = "Creates a user account. If the account has no password, only an admin can change it later. "
              "`signup` or `proof` replaces all credentials, and the status is 202 if an admin must approve.",
     .body = "NewIdentity", .gives = "201 Identity,202 SignupReceipt,409,422"},
    {METHOD_GET, IDENTITIES, WHO_READER, TAKES_NOTHING, JSON_MAX, .handle = identities_list, .limited = true,
     .room = ROOM_NOT_NEEDED, .scopes = TOKEN_SCOPE_ACT_AS,
     .query = "app group inactive without order activity disabled admin guest connected lapsed "
              "begins email groups has_password login limit after secrets",
     .headers = "If-None-Match", .guests = true, .operation = "listIdentities", .tag = "identities",
     .summary = "List or search users",
     .about = "Returns a page of the users who match all given filters. With `app`, `group`, `inactive`, "
              "`without`, `disabled`, `admin`, `guest`, `connected`, `lapsed` or `order`, a "
              "page can be short or empty although "
              "`next` is not null. "
              "With `login`, returns that one user instead of a page. A token with the scope `act-as` can "
              "only look up its own users with `login`.",
     .gives = "200 IdentityOrPage,304,404"},
    {METHOD_POST, "/v1/import", WHO_ADMIN, TAKES_BYTES, LIST_MOST, .prepare = import_next,
     .steps = import_steps,
     .query = "file columns encoding update replace_groups allow_self_registered verified "
              "preview moves after",
     .ignored = "codes", .operation = "importPeople", .tag = "identities",
     .summary = "Import users from a file",
     .about =
         "Creates users and their groups from a file in any format that `herald user import` reads. Existing "
         "users are added to the groups that the file lists, and change further only with `update`. Each "
         "request works for about a second. Send the same file again with `after` until `next` is null.",
     .body = "Value", .gives = "200 Import"},

    {METHOD_GET, IDENTITY, WHO_READER, TAKES_NOTHING, JSON_MAX, .handle = identities_get, .limited = true,
     .room = ROOM_NOT_NEEDED, .query = "groups has_password activity", .headers = "If-None-Match",
     .guests = true, .operation = "getIdentity", .tag = "identities", .summary = "Get a user",
     .about = "Returns one user account.", .gives = "200 Identity,304,404"},
    {METHOD_PATCH, IDENTITY, WHO_OWNER, TAKES_PATCH, JSON_MAX, .prepare = identities_modify,
     .headers = "If-Match Idempotency-Key Herald-Notify", .guests = true, .operation = "modifyIdentity",
     .tag = "identities", .summary = "Update a user",
     .about = "Updates the fields that the body contains. Changing the login or password, or disabling the "
              "account, ends the user's open sessions.",
     .body = "IdentityPatch", .gives = "200 Identity,404,409,412,422"},
    {METHOD_DELETE, IDENTITY, WHO_OWNER, TAKES_NOTHING, JSON_MAX, .prepare = identities_delete,
     .headers = "If-Match Idempotency-Key", .operation = "deleteIdentity", .tag = "identities",
     .summary = "Delete a user",
     .about = "Deletes the account and ends its open sessions. The login becomes available again, unless an "
              "application exists.",
     .gives = "204,404,412"},

    {METHOD_GET, IDENTITY "/groups", WHO_OWNER, TAKES_NOTHING, JSON_MAX, .handle = groups_of, .limited = true,
     .query = "limit after", .guests = true, .operation = "listGroupsOf", .tag = "groups",
     .summary = "List a user's groups",
     .about = "Returns a page of the groups that the user belongs to, in order of group creation.",
     .gives = "200 GroupPage,404"},

    {METHOD_POST, SESSIONS, WHO_SIGNS_IN, TAKES_JSON, JSON_MAX, .prepare = sessions_create,
     .steps = sign_in_steps, .operation = "signIn", .tag = "sessions", .summary = "Sign in",
     .about =
         "Signs in from a browser and sets the session cookie that authenticates later requests. "
         "The session of the cookie that it overwrites ends. If the "
         "user has an authenticator app and `code` is missing, the response is 401 `code_required`. "
         "A suspended `passkey` gets 401 `password_required`, until it is sent together with `password`. "
         "The correct password of a sign-up that awaits approval gets 401 with the `field` `login`.",
     .body = "SignIn", .gives = "201 Session,409,422"},
    {METHOD_GET, SESSIONS "/self", WHO_SESSION, TAKES_NOTHING, JSON_MAX, .handle = sessions_self,
     .guests = true, .without_factor = true, .operation = "getSession", .tag = "sessions",
     .summary = "Get the current session", .about = "Returns the user that the session cookie belongs to.",
     .gives = "200 Session"},
    {METHOD_DELETE, SESSIONS "/self", WHO_SESSION, TAKES_NOTHING, JSON_MAX, .prepare = sessions_leave,
     .guests = true, .without_factor = true, .operation = "signOut", .tag = "sessions", .summary = "Sign out",
     .about =
         "Ends the session that the cookie belongs to. If the server cannot store that yet, it responds with "
         "503 `sign_out_pending` and still deletes the cookie.",
     .gives = "204"},

    {METHOD_POST, IDENTITY "/links", WHO_ADMIN, TAKES_NOTHING, JSON_MAX, .prepare = sessions_link,
     .operation = "makeLink", .tag = "sessions", .summary = "Create a password reset link",
     .about =
         "Creates a URL at which the user can set a password. The link works once and expires after 7 days.",
     .gives = "201 Link,404,409"},
    {METHOD_GET, IDENTITY "/sessions", WHO_OWNER, TAKES_NOTHING, JSON_MAX, .handle = sessions_list,
     .guests = true, .operation = "listSessions", .tag = "sessions", .summary = "List a user's sessions",
     .about = "Returns the user's browser sessions. A user has at most 20 sessions.",
     .gives = "200 Sessions,404"},
    {METHOD_DELETE, IDENTITY "/sessions", WHO_OWNER, TAKES_NOTHING, JSON_MAX, .prepare = sessions_end_others,
     .steps = end_sessions_steps, .guests = true, .operation = "endSessions", .tag = "sessions",
     .summary = "End a user's other sessions",
     .about = "Ends all sessions of the user, except the session that sends this request.",
     .gives = "204,404"},
    {METHOD_DELETE, IDENTITY "/sessions/{session}", WHO_OWNER, TAKES_NOTHING, JSON_MAX,
     .prepare = sessions_end_one, .guests = true, .operation = "endSession", .tag = "sessions",
     .summary = "End a session", .about = "Ends one session of the user.", .gives = "204,404"},

    {METHOD_POST, GROUPS, WHO_ADMIN, TAKES_JSON, JSON_MAX, .prepare = groups_create,
     .headers = "Idempotency-Key", .operation = "createGroup", .tag = "groups", .summary = "Create a group",
     .about = "Creates a group, which is also a room for messages.", .body = "NewGroup",
     .gives = "201 Group,409,422"},
    {METHOD_GET, GROUPS, WHO_KNOWN, TAKES_NOTHING, JSON_MAX, .handle = groups_list, .limited = true,
     .query = "name limit after", .guests = true, .operation = "listGroups", .tag = "groups",
     .summary = "List groups",
     .about = "Returns a page of groups. Admins see all groups, and other users see the groups that they "
              "belong to. With `name`, returns that one group instead of a page.",
     .gives = "200 GroupOrPage,404"},
    {METHOD_GET, GROUP, WHO_KNOWN, TAKES_NOTHING, JSON_MAX, .handle = groups_get, .limited = true,
     .room = ROOM_IN_PATH, .guests = true, .operation = "getGroup", .tag = "groups", .summary = "Get a group",
     .about = "Returns one group. Only its members and admins can read it. Admins can also read General.",
     .gives = "200 Group,404"},
    {METHOD_PATCH, GROUP, WHO_ADMIN, TAKES_PATCH, JSON_MAX, .prepare = groups_modify,
     .headers = "If-Match Idempotency-Key", .operation = "modifyGroup", .tag = "groups",
     .summary = "Update a group",
     .about = "Updates the fields that the body contains. General accepts only `speakers`.",
     .body = "GroupPatch", .gives = "200 Group,404,409,412,422"},
    {METHOD_DELETE, GROUP, WHO_ADMIN, TAKES_NOTHING, JSON_MAX, .prepare = groups_delete,
     .headers = "If-Match Idempotency-Key", .operation = "deleteGroup", .tag = "groups",
     .summary = "Delete a group", .about = "Deletes the group. The accounts of its members are not deleted.",
     .gives = "204,404,412"},
    {METHOD_GET, GROUP "/members", WHO_KNOWN, TAKES_NOTHING, JSON_MAX, .handle = groups_members,
     .limited = true, .room = ROOM_IN_PATH, .query = "limit after flagged online begins users details guests",
     .ignored = "status", .guests = true, .operation = "listMembers", .tag = "groups",
     .summary = "List group members",
     .about = "Returns a page of members in the order in which they joined. Only members and admins can read "
              "the list.",
     .gives = "200 MemberPage,403,404"},
    {METHOD_PUT, MEMBER, WHO_MODERATOR, TAKES_JSON, JSON_MAX, .prepare = groups_put_member,
     .headers = "Idempotency-Key", .operation = "putMember", .tag = "groups",
     .summary = "Add or mute a group member",
     .about = "Adds a user to the group, or changes a member's flags. A moderator can only mute and unmute. "
              "The UUID of General is accepted too.",
     .body = "Membership", .gives = "204,404,409"},
    {METHOD_DELETE, MEMBER, WHO_ADMIN, TAKES_NOTHING, JSON_MAX, .prepare = groups_drop_member,
     .headers = "Idempotency-Key", .operation = "deleteMember", .tag = "groups",
     .summary = "Remove a group member", .about = "Removes a user from the group.", .gives = "204,404"},

    {METHOD_POST, "/v1/activities", WHO_KNOWN, TAKES_ACTIVITY, 0, .handle = activities_post, .limited = true,
     .room = ROOM_IN_QUERY, .scopes = TOKEN_SCOPE_ACT_AS, .query = "to with as files thread in_room",
     .headers = "Idempotency-Key", .guests = true, .operation = "postActivity", .tag = "activities",
     .summary = "Publish a message",
     .about =
         "Publishes a message (an activity) to the public stream, with `to` to a room, or with `with` to "
         "one user. The server sets `authenticated_user` to the sender's login. The response to a room "
         "message follows its commit. Without an `Idempotency-Key`, status 500 means that the message may "
         "have been stored. An admin token can publish only with `as`.",
     .body = "Activity", .gives = "202 Accepted,403,404,409,422,500,507"},

    {METHOD_GET, "/v1/activities", WHO_LISTENER, TAKES_NOTHING, JSON_MAX, .handle = activities_hear,
     .limited = true, .room = ROOM_IN_QUERY, .query = "since last rooms to with events heartbeat lastEventId",
     .headers = "Last-Event-ID", .guests = true, .operation = "hearActivities", .tag = "activities",
     .summary = "Subscribe to messages (SSE)",
     .about = "Streams messages as Server-Sent Events. To resume, reconnect to any server of the federation "
              "tree with the `id` of the last event. The server then sends the missed messages and reports "
              "those that it no longer has. `since` also accepts a duration, such as `5m`. For rooms, it "
              "accepts the `id` of a stored message, or `start` for the whole history. An idle stream "
              "gets a comment line every 15 seconds.",
     .gives = "200 MessageEvents,404"},

    {METHOD_PUT, "/v1/activities/{origin}/{number}", WHO_ACCOUNT, TAKES_ACTIVITY, 0,
     .handle = activities_edit, .limited = true, .room = ROOM_OF_MESSAGE, .guests = true,
     .operation = "editActivity", .tag = "activities", .summary = "Edit a room message",
     .about = "Replaces the activity of a stored room message. Only its author can edit it. The room's "
              "subscribers receive the new activity.",
     .body = "Activity", .gives = "204,403,404,507"},

    {METHOD_DELETE, "/v1/activities/{origin}/{number}", WHO_KNOWN, TAKES_NOTHING, JSON_MAX,
     .handle = activities_delete, .limited = true, .room = ROOM_OF_MESSAGE, .guests = true,
     .operation = "deleteActivity", .tag = "activities", .summary = "Delete a message",
     .about = "Deletes a message by its ID, which subscribers receive as `name`. The sender, an admin or a "
              "moderator of its room can delete it, on the server where it was published or on any node of "
              "that server's cluster. "
              "Subscribers that received the message are notified, and later subscribers do not receive it.",
     .gives = "204,404"},

    {METHOD_GET, "/v1/stream", WHO_LISTENER, TAKES_NOTHING, JSON_MAX, .handle = websocket_open,
     .limited = true, .room = ROOM_IN_QUERY, .query = "since last rooms to with events heartbeat lastEventId",
     .headers = "Last-Event-ID", .guests = true, .operation = "openStream", .tag = "activities",
     .summary = "Open a WebSocket",
     .about = "Opens a WebSocket on which each text message is one line of the client protocol. The client "
              "receives messages with cursors for resuming, and can publish with `ACTIVITY_MESSAGE` without "
              "a `secret` field.",
     .gives = "101,404,426"},

    {METHOD_GET, SETTINGS, WHO_READER, TAKES_NOTHING, JSON_MAX, .handle = settings_list,
     .query = "prefix limit after", .ignored = "in_force", .operation = "listSettings", .tag = "settings",
     .summary = "List settings",
     .about = "Returns a page of the settings whose keys start with `prefix`, sorted bytewise by key. Values "
              "are not included.",
     .gives = "200 SettingPage"},
    {METHOD_GET, SETTING, WHO_READER, TAKES_NOTHING, JSON_MAX, .handle = settings_get,
     .headers = "If-None-Match", .operation = "getSetting", .tag = "settings", .summary = "Get a setting",
     .about = "Returns the value of the setting exactly as it was stored.", .gives = "200 Value,304,404"},
    {METHOD_PUT, SETTING, WHO_ADMIN, TAKES_BYTES, CHANGE_VALUE_MAX, .prepare = settings_put,
     .headers = "If-Match If-None-Match Idempotency-Key", .operation = "putSetting", .tag = "settings",
     .summary = "Create or replace a setting",
     .about =
         "Creates (201) or replaces (200) a setting. With `If-Match`, the write succeeds only if the setting "
         "has that version. With `If-None-Match: *`, it succeeds only if the setting does not exist.",
     .body = "Value", .gives = "200 Setting,201 Setting,412"},
    {METHOD_DELETE, SETTING, WHO_ADMIN, TAKES_NOTHING, JSON_MAX, .prepare = settings_delete,
     .headers = "If-Match Idempotency-Key", .operation = "deleteSetting", .tag = "settings",
     .summary = "Delete a setting", .about = "Deletes the setting and its value.", .gives = "204,404,412"},

    {METHOD_GET, "/v1/changes", WHO_READER, TAKES_NOTHING, JSON_MAX, .handle = changes_follow,
     .query = "since lastEventId", .headers = "Last-Event-ID", .operation = "followChanges", .tag = "changes",
     .summary = "Follow the change feed (SSE)",
     .about = "Streams database changes as Server-Sent Events, starting after the revision in `since` or "
              "`Last-Event-ID`. Without either, only new changes are sent. Events contain no passwords or "
              "setting values. An idle stream gets a comment line every 15 seconds.",
     .gives = "200 ChangeEvents,410"},

    {METHOD_GET, "/openapi.yaml", WHO_ANYONE, TAKES_NOTHING, JSON_MAX, .handle = openapi_get,
     .operation = "document", .tag = "health", .summary = "Get the OpenAPI document",
     .about = "Returns this document.", .gives = "200 Document"},

    {METHOD_GET, "/v1/about", WHO_ANYONE, TAKES_NOTHING, JSON_MAX, .handle = about_get,
     .ignored = "options stream_key", .operation = "about", .tag = "health",
     .summary = "Get public server information",
     .about = "Returns the server's name, version and public options. No authentication is required.",
     .gives = "200 About,400,503"},

    {METHOD_GET, "/v1/servers", WHO_ADMIN, TAKES_NOTHING, JSON_MAX, .handle = servers_get,
     .operation = "listServers", .tag = "cluster", .summary = "List linked servers",
     .about = "Returns this server, followed by the other servers that it knows in its federation tree and "
              "the offline nodes of its cluster.",
     .gives = "200 Servers"},
    {METHOD_GET, "/v1/load", WHO_ADMIN, TAKES_NOTHING, JSON_MAX, .handle = load_get, .query = "since",
     .operation = "getLoad", .tag = "health", .summary = "Get the load history",
     .about = "Returns this server's load during the last hour, with one sample (a step) every ten seconds.",
     .gives = "200 Load"},

    {METHOD_GET, "/health/live", WHO_ANYONE, TAKES_NOTHING, JSON_MAX, .handle = health_live,
     .operation = "live", .tag = "health", .summary = "Check liveness",
     .about = "Returns 200 as long as every worker thread responds.", .gives = "200 Health,503"},
    {METHOD_GET, "/health/ready", WHO_ANYONE, TAKES_NOTHING, JSON_MAX, .handle = health_ready,
     .operation = "ready", .tag = "health", .summary = "Check readiness",
     .about = "Returns 200 if the server can read its database, accepts writes and is not stopping.",
     .gives = "200 Health,503"},
    {METHOD_GET, "/metrics", WHO_MONITOR, TAKES_NOTHING, JSON_MAX, .handle = metrics_get,
     .scopes = TOKEN_SCOPE_METRICS, .operation = "metrics", .tag = "health",
     .summary = "Get Prometheus metrics",
     .about = "Returns metrics in the Prometheus text format. The option `metrics` controls access to them.",
     .gives = "200 Metrics"},
};
static const struct api_section core_api = {routes, sizeof routes / sizeof *routes, core_parameters,
                                            core_schemas, core_examples};

static const struct api_section *const sections[] = {
    &core_api,         &cluster_api,     &backup_api,      &oauth_api,           &apps_api,
    &link_check_api,   &credentials_api, &mail_api,        &history_api,         &user_rooms_api,
    &read_markers_api, &threads_api,     &preferences_api, &features_api,        &reactions_api,
    &typing_api,       &status_api,      &privacy_api,     &forward_api,         &webhooks_api,
    &incoming_api,     &push_api,        &files_api,       &download_api,        &avatars_api,
    &erasure_api,      &signups_api,     &unix_api,        &account_history_api, &leavers_api,
    &missed_api,       &user_status_api, &retention_api,   &group_names_api,     &upstream_api,
    &messages_api,
};
#define SECTIONS (sizeof sections / sizeof sections[0])

const struct api_section *api_section_at(unsigned index) {
    return index < SECTIONS ? sections[index] : NULL;
}

// Returns the section of a route, and the index of that section's first route in *first.
static const struct api_section *locate(const struct route *route, size_t *first) {
    *first = 0;
    for (size_t i = 0;; *first += sections[i++]->count) {
        assert(i < SECTIONS);
        if ((uintptr_t)route - (uintptr_t)sections[i]->routes < sections[i]->count * sizeof *route)
            return sections[i];
    }
}

const struct api_section *api_section_of(const struct route *route) {
    size_t first;
    return locate(route, &first);
}

const struct route *route_at(unsigned index) {
    size_t rest = index;
    for (size_t i = 0; i < SECTIONS; rest -= sections[i++]->count)
        if (rest < sections[i]->count) return &sections[i]->routes[rest];
    return NULL;
}

unsigned route_index(const struct route *route) {
    size_t first;
    const struct api_section *section = locate(route, &first);
    return (unsigned)(first + (size_t)(route - section->routes));
}

// --- finding --------------------------------------------------------------------------------------------

static struct str segment(struct str *path) {
    const char *slash = memchr(path->ptr, '/', path->len);
    struct str one = {.ptr = path->ptr, .len = slash ? (size_t)(slash - path->ptr) : path->len};
    size_t taken = one.len + (slash != NULL);
    *path = (struct str){.ptr = path->ptr + taken, .len = path->len - taken};
    return one;
}

static bool matches(const char *pattern, struct str path, struct str params[ROUTE_PARAMS]) {
    struct str left = str_of(pattern), *param = params;
    if (pattern[1] == '\0') return str_equal(path, left);
    while (left.len > 0 && path.len > 0) {
        struct str wanted = segment(&left), found = segment(&path);
        if (wanted.len > 0 && wanted.ptr[0] == '{') {
            if (found.len == 0) return false;
            *param++ = found;
            if (str_equal_text(wanted, "{key}")) { // has slashes of its own
                params->len = found.len + (size_t)(path.ptr + path.len - (found.ptr + found.len));
                return true;
            }
        } else if (!str_equal(wanted, found)) {
            return false;
        }
        // Some applications append a slash to the OAuth endpoints.
        if (left.len == 0)
            return path.len == 0 &&
                   (path.ptr[-1] != '/' || strncmp(pattern, "/oauth/", strlen("/oauth/")) == 0);
    }
    return false;
}

const struct route *route_match(enum http_method method, struct str path, struct str params[ROUTE_PARAMS],
                                unsigned *allowed) {
    enum http_method asked = method == METHOD_HEAD ? METHOD_GET : method;
    struct str found[ROUTE_PARAMS];
    *allowed = 0;
    memset(params, 0, sizeof found);
    const struct route *route;
    for (unsigned i = 0; (route = route_at(i)) != NULL; i++) {
        if (route->method != asked || (path.len > 1 && route->path[1] != path.ptr[1])) continue;
        memset(found, 0, sizeof found);
        if (!matches(route->path, path, found)) continue;
        memcpy(params, found, sizeof found);
        return route;
    }
    for (unsigned i = 0; (route = route_at(i)) != NULL; i++)
        if (matches(route->path, path, found)) *allowed |= 1u << route->method;
    return NULL;
}

const char *route_media(enum takes takes, unsigned index) {
    static const char *const types[][4] = {
        [TAKES_JSON] = {"application/json"},
        [TAKES_PATCH] = {"application/json", "application/merge-patch+json"},
        [TAKES_ACTIVITY] = {"application/json", "application/activity+json", "application/ld+json"},
        [TAKES_FORM] = {"application/x-www-form-urlencoded"},
        [TAKES_BYTES] = {"application/octet-stream"}, // as one says that it may be any
    };
    return types[takes][index];
}

int route_allow(unsigned allowed, struct buf *out) {
    if (allowed & 1u << METHOD_GET) allowed |= 1u << METHOD_HEAD;
    allowed |= 1u << METHOD_OPTIONS;
    int rc = buf_append_text(out, "Allow: ");
    const char *before = "";
    for (int i = 0; i < METHOD_COUNT; i++) {
        if ((allowed & 1u << i) == 0) continue;
        rc |= buf_printf(out, "%s%s", before, http_method_name((enum http_method)i));
        before = ", ";
    }
    return rc | buf_append_text(out, "\r\n");
}

// --- heads of requests: is there such a route, and does it take such a body? -------------------------------

static void refuse_method(struct conn *conn, unsigned allowed) {
    struct buf *header = &conn->worker->header;
    if (forward_refuse_method(conn)) return;
    buf_truncate(header, 0);
    if (route_allow(allowed, header) != 0) conn->doomed = true;
    if (conn->http.request.method == METHOD_OPTIONS) {
        struct http_reply reply = {.status = 204, .headers = buf_str(header)};
        conn_reply(conn, &reply);
        return;
    }
    conn_problem(conn, PROBLEM_METHOD, "the Allow header lists the supported methods", NULL, buf_str(header));
}

// "application/json; charset=utf-8": the type without its parameters.
bool route_takes_media(enum takes takes, struct str value) {
    for (unsigned i = 0; route_media(takes, i) != NULL; i++) {
        const char *type = route_media(takes, i);
        size_t len = strlen(type);
        if (value.len >= len && strncasecmp(value.ptr, type, len) == 0 &&
            (value.len == len || strchr("; \t", value.ptr[len]) != NULL))
            return true;
    }
    return false;
}

static bool check_body(struct conn *conn) {
    const struct http_request *request = &conn->http.request;
    enum takes takes = conn->route->takes;
    struct str type;
    if (takes == TAKES_NOTHING || takes == TAKES_FORM) return true;
    if (conn->route->optional_body && !http_has_body(&conn->http)) return true;
    if (!request->has_length) {
        conn_problem(conn, PROBLEM_LENGTH, "send Content-Length, or Transfer-Encoding: chunked", NULL,
                     (struct str){0});
        return false;
    }
    if (takes == TAKES_BYTES) return true;
    if (http_header(request, "content-type", &type) == 1 && route_takes_media(takes, type)) return true;
    conn_problem(conn, PROBLEM_MEDIA, "send JSON with the header Content-Type: application/json", NULL,
                 (struct str){0});
    return false;
}

static size_t body_limit(const struct conn *conn) {
    return conn->route->limit > 0 ? conn->route->limit : conn->worker->settings.max_message;
}

static enum step_result step_admit_body(struct call *call) {
    struct conn *conn = call->conn;
    if (call->worker->draining)
        return step_refuse(call, PROBLEM_STOPPING, "use another server, or try again later", NULL);
    steps_forget(conn);
    conn->checked = true;
    conn_admit(conn, body_limit(conn));
    return STEP_OVER;
}

// The route's own steps check the credentials again, because they may be revoked while the body arrives.
static const struct step before_body_steps[] = {
    STEPS_AUTHORIZE,
    STEP(step_admit_body),
};
static const struct step before_webhook_body_steps[] = {STEP(step_started), STEP(incoming_step_authenticate),
                                                        STEP(step_admit_body)};

static_assert(JSON_MAX <= BODY_FREE,
              "sign-ins and other small requests must not depend on the budget of bodies");

// Only a client that may use the route gets memory from the budget of bodies. Returns true if the body cannot need
// any. A refusal before the body closes the connection, so a small body is read first.
static bool check_credentials(struct conn *conn, size_t body_max) {
    uint64_t length = http_declared_length(&conn->http);
    if (length == 0 && http_has_body(&conn->http)) length = body_max; // The body is chunked.
    if (length <= BODY_FREE || length > body_max) return true;
    conn->body_max = body_max;
    steps_begin(conn,
                api_section_of(conn->route) == &incoming_api ? before_webhook_body_steps : before_body_steps);
    return false;
}

bool head_take(struct conn *conn, size_t *body_max) {
    const struct http_request *request = &conn->http.request;
    unsigned allowed = 0;
    conn->route = route_match(request->method, request->path, conn->params, &allowed);
    if (conn->route != NULL && conn->route->relayed && http_has_body(&conn->http)) {
        // A proxy may pass on the visitor's Content-Length without the body. The response closes the connection.
        steps_begin(conn, conn->route->steps);
        return false;
    }
    if (conn->route != NULL) {
        *body_max = body_limit(conn);
        return check_body(conn) && check_credentials(conn, *body_max);
    }
    if (request->method == METHOD_OPTIONS && str_equal_text(request->path, "*")) allowed = UINT_MAX;
    if (allowed != 0)
        refuse_method(conn, allowed);
    else
        conn_problem(conn, PROBLEM_NO_ROUTE, "no such route; GET /openapi.yaml lists all routes", NULL,
                     (struct str){0});
    return false;
}
