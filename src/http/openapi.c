// docs/openapi.yaml out of the table of routes. tests/system/test_http_api.py holds the two together, and
// every answer of a server under test against the schemas.
#include "http/openapi_examples.h"
#include "http/proto/problem.h"
#include "http/routes.h"
#include "http/server.h"

#include <stdlib.h>
#include <string.h>

static const char *const preamble = "openapi: 3.1.0\n"
                                    "info:\n"
                                    "  title: Herald\n"
                                    "  version: \"1\"\n"
                                    "  license: {name: Apache-2.0, identifier: Apache-2.0}\n"
                                    "  description: >-\n"
                                    "    The HTTP API for users (identities), sessions, groups, messages\n"
                                    "    (activities), settings and the change feed. Every GET route also\n"
                                    "    supports HEAD, and every path supports OPTIONS. For guides, see\n"
                                    "    api.md, authentication.md, accounts.md and messaging.md in docs/.\n"
                                    "servers:\n"
                                    "  - url: http://127.0.0.1:3781\n"
                                    "paths:\n";

// --- parameters -----------------------------------------------------------------------------------------

static const struct {
    const char *name, *where, *schema, *about;
} parameters[] = {
    {"uuid", "path", "{$ref: '#/components/schemas/Uuid'}", "The UUID of the user or group."},
    {"member", "path", "{$ref: '#/components/schemas/Uuid'}", "The UUID of the user."},
    {"session", "path", "{$ref: '#/components/schemas/Uuid'}", "The `id` of the session."},
    {"origin", "path", "{type: string}",
     "The first part of the message ID (`name`), which identifies the server."},
    {"number", "path", "{type: integer, minimum: 1}",
     "The second part of the message ID (`name`), a sequence number."},
    {"begins", "query", "{type: string}",
     "Search by prefix of the login or of words in the full name, ignoring case and accents. For admins, "
     "three or more characters also match any part of an e-mail address."},
    {"email", "query", "{type: string}",
     "Return the users with this e-mail address, verified or not. Admins only."},
    {"groups", "query", "{type: boolean, default: false}", "Include the groups of each user. Admins only."},
    {"name", "query", "{type: string}", "Return only the group with this name, ignoring case."},
    {"key", "path", "{type: string, maxLength: 255}",
     "The key of the setting: 1 to 255 printable ASCII characters without spaces. Slashes need no escaping."},
    {"login", "query", "{type: string}",
     "Return only the user with this login, ignoring case. Your own verified e-mail address also matches."},
    {"limit", "query", "{type: integer, minimum: 1, maximum: 1000, default: 100}",
     "The maximum number of items in a page."},
    {"after", "query", "{type: string}", "The `next` value of the previous response."},
    {"file", "query", "{type: string}",
     "The file name. Its extension selects the format; the default is CSV."},
    {"columns", "query", "{type: string}", "Maps fields to columns, such as `login=Email,name=Full name`."},
    {"encoding", "query", "{type: string}",
     "The encoding of the file if it is neither UTF-8 nor UTF-16, such as `windows-1252`."},
    {"preview", "query", "{type: boolean, default: false}",
     "Report what the import would do, without changing anything."},
    {"secrets", "query", "{type: boolean, default: false}",
     "Include password hashes, for migration to another server. Requires an admin token."},
    {"prefix", "query", "{type: string}", "Return only keys that start with this prefix."},
    {"since", "query", "{type: string}",
     "Return only data after this position: the `id` of the last event received or, for the load history, "
     "the time of the last step."},
    {"last", "query", "{type: integer, minimum: 0, default: 0}",
     "Start with this many of the most recent messages. Applies only without `since`."},
    {"to", "query", "{type: string}", "The name or UUID of a group. Only its members receive the message."},
    {"rooms", "query", "{type: boolean, default: false}",
     "Also receive the messages of all rooms that the authenticated user belongs to."},
    {"heartbeat", "query", "{type: integer, minimum: 1, maximum: 60}",
     "The server sends a heartbeat that scripts can see after this many seconds of silence."},
    {"lastEventId", "query", "{type: string}",
     "The same as the `Last-Event-ID` header, for scripts that cannot set headers."},
    {"with", "query", "{enum: [key]}",
     "`key` includes the TLS key and certificate that the server generated."},
    {"If-Match", "header", "{type: string}",
     "One or more ETags. The request fails with 412 unless the current version matches."},
    {"If-None-Match", "header", "{type: string}",
     "On GET, an ETag: the response is 304 if it still matches. On PUT, `*`: the write succeeds only if the "
     "setting does not exist."},
    {"Idempotency-Key", "header", "{type: string, minLength: 1, maxLength: 255}",
     "Makes retries safe. For one day, repeating the request with the same key returns the original response "
     "and does not apply the change again."},
    {"Last-Event-ID", "header", "{type: string}",
     "The same as `since`, and takes precedence over it. Browsers send it when they reconnect."},
    {"Herald-Clock", "header", "{type: string}",
     "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this "
     "revision."},
    {"Herald-Consistency", "header", "{enum: [local, causal, linearizable]}",
     "The consistency level for reads."},
    {"Herald-Write-Concern", "header", "{type: string, default: majority}",
     "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) "
     "or a number."},
};

static int put_parameter(struct buf *out, const char *name, size_t len) {
    for (size_t i = 0; i < sizeof parameters / sizeof *parameters; i++) {
        if (strlen(parameters[i].name) != len || strncmp(parameters[i].name, name, len) != 0) continue;
        return buf_printf(
            out,
            "        - name: %s\n          in: %s\n%s          schema: %s\n          description: \"%s\"\n",
            parameters[i].name, parameters[i].where,
            strcmp(parameters[i].where, "path") == 0 ? "          required: true\n" : "",
            parameters[i].schema, parameters[i].about);
    }
    return -1;
}

static int put_parameters(struct buf *out, const char *names) {
    int rc = 0;
    while (names != NULL && *names != '\0') {
        size_t len = strcspn(names, " ");
        rc |= put_parameter(out, names, len);
        names += len + strspn(names + len, " ");
    }
    return rc;
}

static int put_all_parameters(struct buf *out, const struct route *route) {
    if (route->who == WHO_ANYONE) return 0;
    int rc = buf_append_text(out, "      parameters:\n");
    if (strstr(route->path, "{uuid}") != NULL) rc |= put_parameters(out, "uuid");
    if (strstr(route->path, "{member}") != NULL) rc |= put_parameters(out, "member");
    if (strstr(route->path, "{session}") != NULL) rc |= put_parameters(out, "session");
    if (strstr(route->path, "{key}") != NULL) rc |= put_parameters(out, "key");
    if (strstr(route->path, "{origin}") != NULL) rc |= put_parameters(out, "origin number");
    rc |= put_parameters(out, route->query) | put_parameters(out, route->headers);
    rc |= put_parameters(out, "Herald-Clock Herald-Consistency");
    return rc | put_parameters(out, route->prepare != NULL ? "Herald-Write-Concern" : "");
}

// --- bodies and answers ---------------------------------------------------------------------------------

static const char *media_of(struct str schema) {
    static const char *const others[][2] = {{"Value", "application/octet-stream"},
                                            {"Events", "text/event-stream"},
                                            {"Backup", "application/vnd.sqlite3"},
                                            {"Metrics", "text/plain"},
                                            {"Document", "application/yaml"}};
    for (size_t i = 0; i < sizeof others / sizeof *others; i++)
        if (str_equal_text(schema, others[i][0])) return others[i][1];
    return "application/json";
}

// Appends the example for `schema` to a media type object. An example for this operation takes precedence
// over the general example of the schema.
static int put_example(struct buf *out, const char *indent, const struct route *route, struct str schema) {
    const char *value = NULL;
    for (const struct openapi_example *one = openapi_examples; one->schema != NULL; one++) {
        if (!str_equal_text(schema, one->schema)) continue;
        if (one->operation == NULL ? value == NULL : strcmp(one->operation, route->operation) == 0)
            value = one->value;
    }
    return value != NULL ? buf_printf(out, "%s    example: %s\n", indent, value) : 0;
}

static int put_content(struct buf *out, const char *indent, const struct route *route, struct str schema) {
    const char *media = media_of(schema);
    int rc = buf_printf(out, "%scontent:\n%s  %s:\n%s    schema: ", indent, indent, media, indent);
    if (strcmp(media, "application/json") != 0)
        rc |= buf_append_text(out, "{type: string}\n");
    else
        rc |= buf_printf(out, "{$ref: '#/components/schemas/%.*s'}\n", (int)schema.len, schema.ptr);
    return rc | put_example(out, indent, route, schema);
}

static int put_request_body(struct buf *out, const struct route *route) {
    if (route->body == NULL) return 0;
    int rc = buf_append_text(out, "      requestBody:\n        required: true\n");
    rc |= put_content(out, "        ", route, str_of(route->body));
    for (unsigned i = 1; route_media(route->takes, i) != NULL; i++) // besides the usual one
        rc |= buf_printf(out, "          %s:\n            schema: {$ref: '#/components/schemas/%s'}\n",
                         route_media(route->takes, i), route->body);
    return rc;
}

static int put_answer(struct buf *out, const struct route *route, struct str status, struct str schema) {
    bool problem = status.ptr[0] >= '4', repeats = status.ptr[0] == '2' && route->prepare != NULL;
    int rc = buf_printf(out, "        \"%.*s\":\n", (int)status.len, status.ptr);
    if (problem) return rc | buf_append_text(out, "          $ref: '#/components/responses/Problem'\n");
    rc |=
        buf_printf(out, "          description: %s.\n", http_reason((unsigned)strtoul(status.ptr, NULL, 10)));
    if (repeats)
        rc |=
            buf_append_text(out, "          headers:\n"
                                 "            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}\n"
                                 "            Herald-Copies: {$ref: '#/components/headers/Copies'}\n"
                                 "            Herald-Away: {$ref: '#/components/headers/Away'}\n");
    return rc | (schema.len > 0 ? put_content(out, "          ", route, schema) : 0);
}

// "200 Identity,304,404"
static int put_listed(struct buf *out, const struct route *route, const char *list) {
    int rc = 0;
    while (*list != '\0') {
        size_t len = strcspn(list, ",");
        const char *blank = memchr(list, ' ', len);
        size_t status = blank != NULL ? (size_t)(blank - list) : len;
        struct str schema = {blank != NULL ? blank + 1 : list, blank != NULL ? len - status - 1 : 0};
        rc |= put_answer(out, route, (struct str){list, status}, schema);
        list += len + (list[len] == ',');
    }
    return rc;
}

// What follows from who may and what is taken.
static int put_answers(struct buf *out, const struct route *route) {
    int rc = buf_append_text(out, "      responses:\n") | put_listed(out, route, route->gives);
    if (route->who == WHO_ANYONE) return rc;
    rc |= put_listed(out, route, "400,401,403,429,503");
    if (route->takes != TAKES_NOTHING) rc |= put_listed(out, route, "411,413");
    if (route->takes != TAKES_NOTHING && route->takes != TAKES_BYTES) rc |= put_listed(out, route, "415");
    if (route->prepare != NULL && strstr(route->gives, "422") == NULL) rc |= put_listed(out, route, "422");
    return rc;
}

static int put_security(struct buf *out, enum who who) {
    static const char *const lines[] = {
        [WHO_ANYONE] = "[]",
        [WHO_READER] = "[{}, {account: []}, {session: []}, {admin: []}]",
        [WHO_LISTENER] = "[{}, {account: []}, {session: []}, {admin: []}]",
        [WHO_MONITOR] = "[{}, {account: []}, {session: []}, {admin: []}]",
        [WHO_CREATOR] = "[{}, {session: []}, {admin: []}]",
        [WHO_OWNER] = "[{account: []}, {session: []}, {admin: []}]",
        [WHO_ACCOUNT] = "[{account: []}, {session: []}]",
        [WHO_KNOWN] = "[{account: []}, {session: []}, {admin: []}]",
        [WHO_SIGNS_IN] = "[]",
        [WHO_SESSION] = "[{session: []}]",
        [WHO_ADMIN] = "[{account: []}, {session: []}, {admin: []}]",
    };
    return buf_printf(out, "      security: %s\n", lines[who]);
}

static int put_route(struct buf *out, const struct route *route) {
    static const char *const methods[METHOD_COUNT] = {[METHOD_GET] = "get",
                                                      [METHOD_POST] = "post",
                                                      [METHOD_PUT] = "put",
                                                      [METHOD_PATCH] = "patch",
                                                      [METHOD_DELETE] = "delete"};
    int rc = buf_printf(out,
                        "    %s:\n      operationId: %s\n      tags: [%s]\n      summary: %s\n"
                        "      description: >-\n        %s\n",
                        methods[route->method], route->operation, route->tag, route->summary, route->about);
    rc |= put_security(out, route->who) | put_all_parameters(out, route) | put_request_body(out, route);
    return rc | put_answers(out, route);
}

int http_server_openapi(struct buf *out) {
    static const char *const codes[] = {
#define OPENAPI_CODE(name, code, status, title) code,
        PROBLEMS(OPENAPI_CODE)
#undef OPENAPI_CODE
    };
    const struct route *route;
    const char *path = "";
    int rc = buf_append_text(
        out, "# Generated from src/http/routes.c by tests/unit/http/openapi.c. Do not edit.\n");
    rc |= buf_append_text(out, preamble);
    for (unsigned i = 0; (route = route_at(i)) != NULL; i++) {
        if (route->tag == NULL) continue;
        if (strcmp(path, route->path) != 0) rc |= buf_printf(out, "  %s:\n", route->path);
        path = route->path;
        rc |= put_route(out, route);
    }
    rc |= buf_append_text(out, "components:\n"
                               "  headers:\n"
                               "    Replayed:\n"
                               "      description: >-\n"
                               "        A request with this Idempotency-Key was already processed, and "
                               "this is its original response.\n"
                               "      schema: {const: \"true\"}\n"
                               "    Copies:\n"
                               "      description: >-\n"
                               "        The number of nodes that have the write on disk. Sent when "
                               "Herald-Write-Concern requested more than a majority.\n"
                               "      schema: {type: integer, minimum: 1}\n"
                               "    Away:\n"
                               "      description: The offline nodes. Sent together with Herald-Copies.\n"
                               "      schema: {type: string}\n"
                               "  responses:\n"
                               "    Problem:\n"
                               "      description: An error, with its cause and remedy.\n"
                               "      content:\n"
                               "        application/problem+json:\n"
                               "          schema: {$ref: '#/components/schemas/Problem'}\n"
                               "          example: {type: 'urn:herald:problem:login_taken', status: 409,\n"
                               "            title: Login already taken, code: login_taken, field: login,\n"
                               "            detail: another account has this login; choose another login}\n");
    for (size_t i = 0; openapi_schemas[i] != NULL; i++) rc |= buf_printf(out, "%s\n", openapi_schemas[i]);
    for (size_t i = 0; i < sizeof codes / sizeof *codes; i++)
        rc |= buf_printf(out, "            - %s\n", codes[i]);
    return rc;
}
