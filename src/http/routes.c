// The table of routes, and finding one.
#include "http/routes.h"

#include "http/handlers.h"
#include "http/ops/metrics.h"

#include <assert.h>
#include <limits.h>
#include <string.h>
#include <strings.h>

#define JSON_MAX  (16u * 1024)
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
     .about = "The page for people.", .gives = "200,304,404"},
    {METHOD_GET, "/web/{file}", WHO_ANYONE, TAKES_NOTHING, JSON_MAX, .handle = web_get,
     .operation = "pageFile", .about = "What it asks for.", .gives = "200,304,404"},

    {METHOD_POST, IDENTITIES, WHO_CREATOR, TAKES_JSON, JSON_MAX, .prepare = identities_create,
     .headers = "Idempotency-Key", .operation = "createIdentity", .tag = "identities",
     .about = "Makes an account. Without a password only an admin can change it later.",
     .body = "NewIdentity", .gives = "201 Identity,409,422"},
    {METHOD_GET, IDENTITIES, WHO_READER, TAKES_NOTHING, JSON_MAX, .handle = identities_list,
     .query = "begins email groups login limit after secrets", .headers = "If-None-Match",
     .operation = "listIdentities", .tag = "identities",
     .about = "With `login` the one account of that login; else a page of all, in the order of their "
              "creation; with "
              "`begins` or `email` of those that it finds.",
     .gives = "200 IdentityOrPage,304,404"},
    {METHOD_POST, "/v1/import", WHO_ADMIN, TAKES_BYTES, LIST_MOST, .prepare = import_next, .many = true,
     .query = "file columns encoding preview after", .operation = "importPeople", .tag = "identities",
     .about = "Reads a list of people as it is, of any kind that `herald import` reads, and makes those who "
              "are not here, with their groups. Who is here stays as they are. It answers after a second or "
              "so: send the same again with `after` until `next` is null.",
     .body = "Value", .gives = "200 Import"},

    {METHOD_GET, IDENTITY, WHO_READER, TAKES_NOTHING, JSON_MAX, .handle = identities_get, .query = "groups",
     .headers = "If-None-Match", .operation = "getIdentity", .tag = "identities", .about = "One account.",
     .gives = "200 Identity,304,404"},
    {METHOD_PATCH, IDENTITY, WHO_OWNER, TAKES_PATCH, JSON_MAX, .prepare = identities_modify,
     .headers = "If-Match Idempotency-Key", .operation = "modifyIdentity", .tag = "identities",
     .about = "Changes what the body has. A new login or password, or being disabled, ends the open sessions "
              "of the "
              "account.",
     .body = "IdentityPatch", .gives = "200 Identity,404,409,412,422"},
    {METHOD_DELETE, IDENTITY, WHO_OWNER, TAKES_NOTHING, JSON_MAX, .prepare = identities_delete,
     .headers = "If-Match Idempotency-Key", .operation = "deleteIdentity", .tag = "identities",
     .about = "Deletes an account. Its open sessions end; its login is free.", .gives = "204,404,412"},

    {METHOD_GET, IDENTITY "/groups", WHO_OWNER, TAKES_NOTHING, JSON_MAX, .handle = groups_of,
     .query = "limit after", .operation = "listGroupsOf", .tag = "groups",
     .about = "The groups that the account is in, in the order of their creation.",
     .gives = "200 GroupPage,404"},

    {METHOD_POST, SESSIONS, WHO_SIGNS_IN, TAKES_JSON, JSON_MAX, .prepare = sessions_create,
     .operation = "signIn", .tag = "sessions",
     .about = "Signs in from a web page: sets the cookie that other requests are then let in by.",
     .body = "SignIn", .gives = "201 Session"},
    {METHOD_GET, SESSIONS "/self", WHO_SESSION, TAKES_NOTHING, JSON_MAX, .handle = sessions_self,
     .operation = "getSession", .tag = "sessions", .about = "Who is signed in by the cookie.",
     .gives = "200 Session"},
    {METHOD_DELETE, SESSIONS "/self", WHO_SESSION, TAKES_NOTHING, JSON_MAX, .prepare = sessions_leave,
     .operation = "signOut", .tag = "sessions", .about = "Signs out.", .gives = "204"},

    {METHOD_POST, IDENTITY "/links", WHO_ADMIN, TAKES_NOTHING, JSON_MAX, .prepare = sessions_link,
     .operation = "makeLink", .tag = "sessions",
     .about = "Makes an address at which the account's owner sets a password, once, within 7 days.",
     .gives = "201 Link,404"},
    {METHOD_GET, IDENTITY "/sessions", WHO_OWNER, TAKES_NOTHING, JSON_MAX, .handle = sessions_list,
     .operation = "listSessions", .tag = "sessions",
     .about = "Browsers that the account is signed in with, 20 at most.", .gives = "200 Sessions"},
    {METHOD_DELETE, IDENTITY "/sessions", WHO_OWNER, TAKES_NOTHING, JSON_MAX, .prepare = sessions_end_others,
     .operation = "endSessions", .tag = "sessions", .about = "Ends all of them but the one that asks.",
     .gives = "204"},
    {METHOD_DELETE, IDENTITY "/sessions/{session}", WHO_OWNER, TAKES_NOTHING, JSON_MAX,
     .prepare = sessions_end_one, .operation = "endSession", .tag = "sessions", .about = "Ends one of them.",
     .gives = "204,404"},

    {METHOD_POST, GROUPS, WHO_ADMIN, TAKES_JSON, JSON_MAX, .prepare = groups_create,
     .headers = "Idempotency-Key", .operation = "createGroup", .tag = "groups", .about = "Makes a group.",
     .body = "NewGroup", .gives = "201 Group,409,422"},
    {METHOD_GET, GROUPS, WHO_KNOWN, TAKES_NOTHING, JSON_MAX, .handle = groups_list,
     .query = "name limit after", .operation = "listGroups", .tag = "groups",
     .about = "With `name` the one group of that name; else a page: for an admin of all, for others of those "
              "that they "
              "are in.",
     .gives = "200 GroupOrPage,404"},
    {METHOD_GET, GROUP, WHO_KNOWN, TAKES_NOTHING, JSON_MAX, .handle = groups_get, .operation = "getGroup",
     .tag = "groups", .about = "One group, for its members and for admins.", .gives = "200 Group,404"},
    {METHOD_PATCH, GROUP, WHO_ADMIN, TAKES_PATCH, JSON_MAX, .prepare = groups_modify,
     .headers = "If-Match Idempotency-Key", .operation = "modifyGroup", .tag = "groups",
     .about = "Changes what the body has.", .body = "GroupPatch", .gives = "200 Group,404,409,412,422"},
    {METHOD_DELETE, GROUP, WHO_ADMIN, TAKES_NOTHING, JSON_MAX, .prepare = groups_delete,
     .headers = "If-Match Idempotency-Key", .operation = "deleteGroup", .tag = "groups",
     .about = "Deletes a group. Its members stay as they are.", .gives = "204,404,412"},
    {METHOD_GET, GROUP "/members", WHO_KNOWN, TAKES_NOTHING, JSON_MAX, .handle = groups_members,
     .query = "limit after", .operation = "listMembers", .tag = "groups",
     .about = "Who is in a group, for its members and for admins, in the order in which they joined.",
     .gives = "200 MemberPage,404"},
    {METHOD_PUT, MEMBER, WHO_ADMIN, TAKES_JSON, JSON_MAX, .prepare = groups_put_member,
     .headers = "Idempotency-Key", .operation = "putMember", .tag = "groups",
     .about = "Takes an account into a group, or changes whether it is muted there.", .body = "Membership",
     .gives = "204,404,409"},
    {METHOD_DELETE, MEMBER, WHO_ADMIN, TAKES_NOTHING, JSON_MAX, .prepare = groups_drop_member,
     .headers = "Idempotency-Key", .operation = "deleteMember", .tag = "groups",
     .about = "Takes an account out of a group.", .gives = "204,404"},

    {METHOD_POST, "/v1/activities", WHO_ACCOUNT, TAKES_ACTIVITY, 0, .handle = activities_post, .query = "to",
     .operation = "postActivity", .tag = "activities",
     .about = "Publishes an activity to everyone who listens now, or `to` a group that the account is in, "
              "stamped with its login like any other.",
     .body = "Activity", .gives = "202 Accepted,403,404"},

    {METHOD_GET, "/v1/activities", WHO_LISTENER, TAKES_NOTHING, JSON_MAX, .handle = activities_hear,
     .query = "since last rooms heartbeat lastEventId", .headers = "Last-Event-ID",
     .operation = "hearActivities", .tag = "activities",
     .about =
         "Activities as Server-Sent Events. Whoever comes again with the `id` of the last event, at any "
         "server of the tree, hears what came meanwhile, or how much of it is gone. `since` may also say "
         "how long ago, such as `5m`. A comment comes every 15 s when nothing else does.",
     .gives = "200 Events"},

    {METHOD_DELETE, "/v1/activities/{origin}/{number}", WHO_KNOWN, TAKES_NOTHING, JSON_MAX,
     .handle = activities_delete, .operation = "deleteActivity", .tag = "activities",
     .about = "Takes an activity back, by the `name` that listeners are told: for the account that has said "
              "it, and for admins, at the server where it was said, or at any member of its cluster. Who "
              "heard it is told, who comes later is spared it.",
     .gives = "204,404"},

    {METHOD_GET, "/v1/stream", WHO_LISTENER, TAKES_NOTHING, JSON_MAX, .handle = websocket_open,
     .query = "since last rooms heartbeat lastEventId", .headers = "Last-Event-ID", .operation = "openStream",
     .tag = "activities",
     .about = "A WebSocket. Its text messages are lines of the stream's protocol: what is said is heard as "
              "by a client that goes on by cursors, and `ACTIVITY_MESSAGE` needs no secret.",
     .gives = "101,426"},

    {METHOD_GET, SETTINGS, WHO_READER, TAKES_NOTHING, JSON_MAX, .handle = settings_list,
     .query = "prefix limit after", .operation = "listSettings", .tag = "settings",
     .about = "A page of the settings whose keys begin with `prefix`, in the order of their bytes, without "
              "their values.",
     .gives = "200 SettingPage"},
    {METHOD_GET, SETTING, WHO_READER, TAKES_NOTHING, JSON_MAX, .handle = settings_get,
     .headers = "If-None-Match", .operation = "getSetting", .tag = "settings",
     .about = "The value of a setting, as it was put.", .gives = "200 Value,304,404"},
    {METHOD_PUT, SETTING, WHO_ADMIN, TAKES_BYTES, CHANGE_VALUE_MAX, .prepare = settings_put,
     .headers = "If-Match If-None-Match Idempotency-Key", .operation = "putSetting", .tag = "settings",
     .about = "Makes (201) or replaces (200) a setting. With `If-Match` only that version, with "
              "`If-None-Match: *` only when "
              "there is none.",
     .body = "Value", .gives = "200 Setting,201 Setting,412"},
    {METHOD_DELETE, SETTING, WHO_ADMIN, TAKES_NOTHING, JSON_MAX, .prepare = settings_delete,
     .headers = "If-Match Idempotency-Key", .operation = "deleteSetting", .tag = "settings",
     .about = "Deletes a setting.", .gives = "204,404,412"},

    {METHOD_GET, "/v1/changes", WHO_READER, TAKES_NOTHING, JSON_MAX, .handle = changes_follow,
     .query = "since lastEventId", .headers = "Last-Event-ID", .operation = "followChanges", .tag = "changes",
     .about = "The change log as Server-Sent Events, from the clock `since` (or `Last-Event-ID`) on, without "
              "secrets and values; without either, what changes from now on. A comment comes every 15 s when "
              "nothing else does.",
     .gives = "200 Events,410"},

    {METHOD_GET, "/v1/backup", WHO_ADMIN, TAKES_NOTHING, JSON_MAX, .handle = backup_get, .query = "with",
     .operation = "getBackup", .tag = "backup",
     .about =
         "The whole roll at one moment, passwords as their hashes, as a file that `herald restore` makes a "
         "data directory of. It begins when the copy is made, which may take a while.",
     .gives = "200 Backup"},

    {METHOD_GET, "/openapi.yaml", WHO_ANYONE, TAKES_NOTHING, JSON_MAX, .handle = openapi_get,
     .operation = "document", .tag = "health", .about = "This document.", .gives = "200 Document"},

    {METHOD_GET, "/v1/about", WHO_ANYONE, TAKES_NOTHING, JSON_MAX, .handle = about_get, .operation = "about",
     .tag = "health", .about = "What anybody may know of the server, before they sign in.",
     .gives = "200 About,503"},

    {METHOD_GET, "/v1/servers", WHO_ADMIN, TAKES_NOTHING, JSON_MAX, .handle = servers_get,
     .operation = "listServers", .tag = "cluster",
     .about = "The servers of the tree as this one knows them, itself first, and the members of its cluster "
              "that are away.",
     .gives = "200 Servers"},
    {METHOD_GET, "/v1/load", WHO_ADMIN, TAKES_NOTHING, JSON_MAX, .handle = load_get, .query = "since",
     .operation = "getLoad", .tag = "health",
     .about = "The last hour of the server that is asked, in steps of ten seconds.", .gives = "200 Load"},
    {METHOD_GET, "/v1/cluster", WHO_READER, TAKES_NOTHING, JSON_MAX, .handle = cluster_get,
     .operation = "getCluster", .tag = "cluster",
     .about = "The members of the cluster, in the order of their admission, as this one sees them.",
     .gives = "200 Cluster,404"},
    {METHOD_POST, "/v1/cluster/tokens", WHO_ADMIN, TAKES_NOTHING, JSON_MAX, .handle = cluster_token,
     .operation = "makeJoinToken", .tag = "cluster",
     .about = "Makes a token that lets one machine join, within an hour.", .gives = "201 JoinToken,404"},
    {METHOD_DELETE, "/v1/cluster/members/{name}", WHO_ADMIN, TAKES_NOTHING, JSON_MAX,
     .handle = cluster_remove, .operation = "removeMember", .tag = "cluster",
     .about = "Takes a member out; `self`: the one that is asked. Its copy of the roll stays where it is.",
     .gives = "202,404,409"},

    {METHOD_GET, "/health/live", WHO_ANYONE, TAKES_NOTHING, JSON_MAX, .handle = health_live,
     .operation = "live", .tag = "health", .about = "This process answers.", .gives = "200 Health"},
    {METHOD_GET, "/health/ready", WHO_ANYONE, TAKES_NOTHING, JSON_MAX, .handle = health_ready,
     .operation = "ready", .tag = "health",
     .about = "This server can be given work: it reads its store and is not stopping.",
     .gives = "200 Health,503"},
    {METHOD_GET, "/metrics", WHO_MONITOR, TAKES_NOTHING, JSON_MAX, .handle = metrics_get,
     .operation = "metrics", .tag = "health",
     .about = "Metrics in the text format of Prometheus. The option `metrics` decides who may read them.",
     .gives = "200 Metrics"},
};
#define ROUTES (sizeof routes / sizeof *routes)
static_assert(ROUTES <= METRICS_ROUTES, "every route is counted");

const struct route *route_at(unsigned index) {
    return index < ROUTES ? &routes[index] : NULL;
}

unsigned route_index(const struct route *route) {
    return (unsigned)(route - routes);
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
        if (left.len == 0) return path.len == 0 && path.ptr[-1] != '/';
    }
    return false;
}

const struct route *route_find(enum http_method method, struct str path, struct str params[ROUTE_PARAMS],
                               unsigned *allowed) {
    enum http_method asked = method == METHOD_HEAD ? METHOD_GET : method;
    struct str found[ROUTE_PARAMS];
    *allowed = 0;
    memset(params, 0, sizeof found);
    for (unsigned i = 0; i < ROUTES; i++) {
        if (routes[i].method != asked || (path.len > 1 && routes[i].path[1] != path.ptr[1])) continue;
        memset(found, 0, sizeof found);
        if (!matches(routes[i].path, path, found)) continue;
        memcpy(params, found, sizeof found);
        return &routes[i];
    }
    for (unsigned i = 0; i < ROUTES; i++)
        if (matches(routes[i].path, path, found)) *allowed |= 1u << routes[i].method;
    return NULL;
}

const char *route_media(enum takes takes, unsigned index) {
    static const char *const types[][4] = {
        [TAKES_JSON] = {"application/json"},
        [TAKES_PATCH] = {"application/json", "application/merge-patch+json"},
        [TAKES_ACTIVITY] = {"application/json", "application/activity+json", "application/ld+json"},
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
    buf_truncate(header, 0);
    if (route_allow(allowed, header) != 0) conn->doomed = true;
    if (conn->http.request.method == METHOD_OPTIONS) {
        struct http_reply reply = {.status = 204, .headers = buf_str(header)};
        conn_reply(conn, &reply);
        return;
    }
    conn_problem(conn, PROBLEM_METHOD, "see the header Allow for what it knows", NULL, buf_str(header));
}

// "application/json; charset=utf-8": the type without its parameters.
static bool is_taken(struct str value, enum takes takes) {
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
    if (takes == TAKES_NOTHING) return true;
    if (!request->has_length) {
        conn_problem(conn, PROBLEM_LENGTH, "send Content-Length, or Transfer-Encoding: chunked", NULL,
                     (struct str){0});
        return false;
    }
    if (takes == TAKES_BYTES) return true;
    if (http_header(request, "content-type", &type) == 1 && is_taken(type, takes)) return true;
    conn_problem(conn, PROBLEM_MEDIA, "send JSON with the header Content-Type: application/json", NULL,
                 (struct str){0});
    return false;
}

bool head_take(struct conn *conn, size_t *body_max) {
    const struct http_request *request = &conn->http.request;
    unsigned allowed = 0;
    conn->route = route_find(request->method, request->path, conn->params, &allowed);
    if (conn->route != NULL) {
        *body_max = conn->route->limit > 0 ? conn->route->limit : conn->worker->settings.max_message;
        return check_body(conn);
    }
    if (request->method == METHOD_OPTIONS && str_equal_text(request->path, "*")) allowed = UINT_MAX;
    if (allowed != 0)
        refuse_method(conn, allowed);
    else
        conn_problem(conn, PROBLEM_NO_ROUTE, "GET /openapi.yaml lists what there is", NULL, (struct str){0});
    return false;
}
