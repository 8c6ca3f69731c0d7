// docs/openapi.yaml out of the table of routes. tests/system/api/test_http_api.py holds the two together, and
// every answer of a server under test against the schemas.
#include "http/api_section.h"
#include "http/proto/problem.h"
#include "http/routes.h"
#include "http/server.h"

#include <stdlib.h>
#include <string.h>

static const char *const preamble =
    "openapi: 3.1.0\n"
    "info:\n"
    "  title: Herald\n"
    "  version: \"1\"\n"
    "  license: {name: Apache-2.0, identifier: Apache-2.0}\n"
    "  description: >-\n"
    "    The HTTP API for users (identities), sessions, groups, messages\n"
    "    (activities), settings and the change feed. Every GET route also\n"
    "    supports HEAD, and every path supports OPTIONS. Every response has\n"
    "    the server's version in the header Herald-Version. For guides, see\n"
    "    api.md, authentication.md, accounts.md and messaging.md in docs/develop.\n"
    "servers:\n"
    "  - url: http://127.0.0.1:3781\n"
    "paths:\n";

// --- parameters -----------------------------------------------------------------------------------------

static const struct openapi_parameter *parameter_in(const struct api_section *section, struct str name,
                                                    bool in_path) {
    for (const struct openapi_parameter *one = section->parameters; one != NULL && one->name != NULL; one++)
        if (str_equal_text(name, one->name) && in_path == (strcmp(one->where, "path") == 0)) return one;
    return NULL;
}

static int put_parameter(struct buf *out, const struct route *route, struct str name, bool in_path) {
    const struct openapi_parameter *found = parameter_in(api_section_of(route), name, in_path);
    for (unsigned i = 0; found == NULL && api_section_at(i) != NULL; i++)
        found = parameter_in(api_section_at(i), name, in_path);
    if (found == NULL) return -1;
    return buf_printf(
        out, "        - name: %s\n          in: %s\n%s          schema: %s\n          description: \"%s\"\n",
        found->name, found->where, in_path ? "          required: true\n" : "", found->schema, found->about);
}

static int put_ignored(struct buf *out, struct str name) {
    return buf_printf(out,
                      "        - {name: %.*s, in: query, deprecated: true, schema: {type: boolean}, "
                      "description: It has no effect.}\n",
                      (int)name.len, name.ptr);
}

static int put_parameters(struct buf *out, const struct route *route, const char *names) {
    int rc = 0;
    while (names != NULL && *names != '\0') {
        size_t len = strcspn(names, " ");
        struct str name = {names, len};
        rc |=
            text_has(route->ignored, name) ? put_ignored(out, name) : put_parameter(out, route, name, false);
        names += len + strspn(names + len, " ");
    }
    return rc;
}

static int put_all_parameters(struct buf *out, const struct route *route) {
    if (route->who == WHO_ANYONE && strchr(route->path, '{') == NULL) return 0;
    int rc = buf_append_text(out, "      parameters:\n");
    for (const char *open = strchr(route->path, '{'); open != NULL; open = strchr(open + 1, '{'))
        rc |= put_parameter(out, route, (struct str){open + 1, strcspn(open + 1, "}")}, true);
    if (route->who == WHO_ANYONE) return rc;
    rc |= put_parameters(out, route, route->query);
    rc |= put_parameters(out, route, route->ignored);
    rc |= put_parameters(out, route, route->headers);
    rc |= put_parameters(out, route, "Herald-Clock Herald-Consistency");
    return rc | put_parameters(out, route, route->prepare != NULL ? "Herald-Write-Concern" : "");
}

// --- bodies and answers ---------------------------------------------------------------------------------

// The schema of a stream of Server-Sent Events maps the name of each event to the schema of its data.
static bool is_event_stream(struct str schema) {
    const struct str suffix = STR("Events");
    return schema.len >= suffix.len &&
           str_equal((struct str){schema.ptr + schema.len - suffix.len, suffix.len}, suffix);
}

static const char *media_of(struct str schema) {
    static const char *const others[][2] = {{"Value", "application/octet-stream"},
                                            {"Backup", "application/vnd.sqlite3"},
                                            {"Metrics", "text/plain"},
                                            {"Text", "text/plain"},
                                            {"Document", "application/yaml"}};
    for (size_t i = 0; i < sizeof others / sizeof *others; i++)
        if (str_equal_text(schema, others[i][0])) return others[i][1];
    return is_event_stream(schema) ? "text/event-stream" : "application/json";
}

// An example for this operation takes precedence over the general example of the schema.
static const char *example_in(const struct api_section *section, const struct route *route,
                              struct str schema) {
    const char *value = NULL;
    for (const struct openapi_example *one = section->examples; one != NULL && one->schema != NULL; one++) {
        if (!str_equal_text(schema, one->schema)) continue;
        if (one->operation == NULL ? value == NULL : strcmp(one->operation, route->operation) == 0)
            value = one->value;
    }
    return value;
}

// Appends the example for `schema` to a media type object.
static int put_example(struct buf *out, const char *indent, const struct route *route, struct str schema) {
    const char *value = example_in(api_section_of(route), route, schema);
    for (unsigned i = 0; value == NULL && api_section_at(i) != NULL; i++)
        value = example_in(api_section_at(i), route, schema);
    return value != NULL ? buf_printf(out, "%s    example: %s\n", indent, value) : 0;
}

// The media type of a download depends on the file's contents. Avatars and the logo are always images.
static int put_file_contents(struct buf *out, const char *indent, const struct route *route) {
    static const char *const types[] = {
        "application/octet-stream", "image/png",  "image/jpeg", "image/gif", "image/webp", "video/mp4",
        "video/quicktime",          "video/webm", "video/ogg",  "audio/mp4", "audio/mpeg", "audio/ogg"};
    enum { FIRST_VIDEO = 5 };
    size_t count = strcmp(route->tag, "files") == 0 ? sizeof types / sizeof *types : FIRST_VIDEO;
    int rc = buf_printf(out, "%scontent:\n", indent);
    for (size_t i = 0; i < count; i++)
        rc |= buf_printf(out, "%s  %s:\n%s    schema: {type: string, format: binary}\n", indent, types[i],
                         indent);
    return rc;
}

static int put_content(struct buf *out, const char *indent, const struct route *route, struct str schema) {
    if (str_equal_text(schema, "FileContents")) return put_file_contents(out, indent, route);
    const char *media = media_of(schema);
    int rc = buf_printf(out, "%scontent:\n%s  %s:\n%s    schema: ", indent, indent, media, indent);
    if (strcmp(media, "application/json") != 0)
        rc |= buf_append_text(out, "{type: string}\n");
    else
        rc |= buf_printf(out, "{$ref: '#/components/schemas/%.*s'}\n", (int)schema.len, schema.ptr);
    if (is_event_stream(schema))
        rc |= buf_printf(out, "%s    x-events: {$ref: '#/components/schemas/%.*s'}\n", indent,
                         (int)schema.len, schema.ptr);
    return rc | put_example(out, indent, route, schema);
}

static int put_request_body(struct buf *out, const struct route *route) {
    if (route->body == NULL) return 0;
    int rc = buf_printf(out, "      requestBody:\n        required: %s\n",
                        route->optional_body ? "false" : "true");
    rc |= put_content(out, "        ", route, str_of(route->body));
    for (unsigned i = 1; route_media(route->takes, i) != NULL; i++) // besides the usual one
        rc |= buf_printf(out, "          %s:\n            schema: {$ref: '#/components/schemas/%s'}\n",
                         route_media(route->takes, i), route->body);
    return rc;
}

static int put_answer(struct buf *out, const struct route *route, unsigned status, struct str schema) {
    bool repeats =
        status / 100 == 2 && (route->prepare != NULL || text_has(route->headers, STR("Idempotency-Key")));
    int rc = buf_printf(out, "        \"%u\":\n", status);
    if (status >= 400) return rc | buf_append_text(out, "          $ref: '#/components/responses/Problem'\n");
    rc |= buf_printf(out, "          description: %s.\n", http_reason(status));
    if (repeats)
        rc |=
            buf_append_text(out, "          headers:\n"
                                 "            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}\n"
                                 "            Herald-Copies: {$ref: '#/components/headers/Copies'}\n"
                                 "            Herald-Away: {$ref: '#/components/headers/Away'}\n");
    else if (str_equal_text(schema, "FileContents"))
        rc |= buf_append_text(out, "          headers:\n"
                                   "            Herald-Checksum: {$ref: '#/components/headers/Checksum'}\n");
    return rc | (schema.len > 0 ? put_content(out, "          ", route, schema) : 0);
}

#define STATUS_END 600u

// Adds a list such as "200 Identity,304,404" to `schemas`, which is indexed by status. A status that is listed
// gets a pointer that is not NULL. Returns -1 if a status is invalid, or if it would lose its earlier schema.
static int add_statuses(struct str schemas[STATUS_END], const char *list) {
    while (*list != '\0') {
        char *rest;
        unsigned long status = strtoul(list, &rest, 10);
        rest += strspn(rest, " ");
        struct str schema = {rest, strcspn(rest, ",")};
        if (status < 100 || status >= STATUS_END) return -1;
        if (schemas[status].len == 0) schemas[status] = schema;
        if (schema.len > 0 && !str_equal(schemas[status], schema)) return -1;
        list = rest + schema.len + (rest[schema.len] == ',');
    }
    return 0;
}

// Writes each status once: the route's own statuses, and the errors that follow from its permissions and body.
static int put_answers(struct buf *out, const struct route *route) {
    struct str schemas[STATUS_END] = {0};
    int rc = add_statuses(schemas, route->gives);
    if (route->who != WHO_ANYONE) rc |= add_statuses(schemas, "400,401,403,429,503");
    if (route->takes != TAKES_NOTHING) rc |= add_statuses(schemas, "411,413");
    if (route->takes != TAKES_NOTHING && route->takes != TAKES_BYTES) rc |= add_statuses(schemas, "415");
    if (route->prepare != NULL) rc |= add_statuses(schemas, "422");
    rc |= buf_append_text(out, "      responses:\n");
    for (unsigned status = 0; status < STATUS_END; status++)
        if (schemas[status].ptr != NULL) rc |= put_answer(out, route, status, schemas[status]);
    return rc;
}

static int put_security(struct buf *out, const struct route *route) {
    static const char *const lines[] = {
        [WHO_ANYONE] = "[]",
        [WHO_VISITOR] = "[{}, {session: []}]",
        [WHO_READER] = "[{}, {account: []}, {session: []}, {admin: []}]",
        [WHO_LISTENER] = "[{}, {account: []}, {session: []}, {admin: []}]",
        [WHO_MONITOR] = "[{}, {account: []}, {session: []}, {admin: []}]",
        [WHO_CREATOR] = "[{}, {session: []}, {admin: []}]",
        [WHO_OWNER] = "[{account: []}, {session: []}, {admin: []}]",
        [WHO_ACCOUNT] = "[{account: []}, {session: []}]",
        [WHO_KNOWN] = "[{account: []}, {session: []}, {admin: []}]",
        [WHO_SIGNS_IN] = "[]",
        [WHO_SESSION] = "[{session: []}]",
        [WHO_MODERATOR] = "[{account: []}, {session: []}, {admin: []}]",
        [WHO_ADMIN] = "[{account: []}, {session: []}, {admin: []}]",
    };
    const char *line = lines[route->who];
    char names[TOKEN_SCOPES_SIZE];
    int rc = buf_printf(out, "      security: %.*s%s", (int)strlen(line) - 1, line,
                        route->limited ? ", {accessToken: []}" : "");
    for (unsigned scope = 1; scope <= route->scopes; scope <<= 1)
        if ((route->scopes & scope) != 0)
            rc |= buf_printf(out, ", {scopedToken: [%s]}", token_scopes_format(scope, "", names));
    return rc | buf_append_text(out, "]\n");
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
    rc |= put_security(out, route) | put_all_parameters(out, route) | put_request_body(out, route);
    return rc | put_answers(out, route);
}

// Writes the path of the route at `first` with all its operations, unless an earlier route has written it.
static int put_path(struct buf *out, unsigned first) {
    const char *path = route_at(first)->path;
    const struct route *route, *by_method[METHOD_COUNT] = {0};
    int rc = 0;
    for (unsigned i = 0; (route = route_at(i)) != NULL; i++) {
        if (route->tag == NULL || strcmp(route->path, path) != 0) continue;
        if (i < first) return 0;
        if (by_method[route->method] != NULL) return -1; // No request could reach the second route.
        by_method[route->method] = route;
        if (i == first) rc |= buf_printf(out, "  %s:\n", path);
        rc |= put_route(out, route);
    }
    return rc;
}

static const char *const security_schemes[] = {
    "  securitySchemes:",
    "    account: {type: http, scheme: basic, description: \"A user's login and password.\"}",
    ("    admin: {type: http, scheme: bearer, description: \"An admin token without scopes. An admin's login "
     "and password are also accepted.\"}"),
    "    scopedToken: {type: http, scheme: bearer, description: \"An admin token that has scopes.\"}",
    ("    accessToken: {type: http, scheme: bearer, description: \"An access token with the scope "
     "`stream`.\"}"),
    ("    session: {type: apiKey, in: cookie, name: herald_3781, description: \"The cookie that `signIn` "
     "sets. Its name ends with the port of the request.\"}"),
    "  schemas:",
    NULL,
};

// The error codes follow the last line.
static const char *const problem_schema[] = {
    "    Problem:",
    "      description: \"An error with its cause and remedy (RFC 9457).\"",
    "      type: object",
    "      required: [type, title, status, code]",
    "      properties:",
    "        type: {type: string, pattern: '^urn:herald:problem:'}",
    "        title: {type: string}",
    "        status: {type: integer, format: int32}",
    "        detail: {type: string}",
    ("        field: {type: string, description: \"The body field, parameter or header that caused the "
     "error.\"}"),
    ("        received: {type: integer, format: int64, description: \"With `offset_mismatch`, the offset at "
     "which the upload continues.\"}"),
    "        reason:",
    "          description: With `signup_invalid`, why the link does not work.",
    "          type: string",
    "          x-extensible-enum: [used_up, expired, deleted, ended, unknown]",
    "        code:",
    "          type: string",
    "          x-extensible-enum:",
    NULL,
};

static int put_lines(struct buf *out, const char *const *lines) {
    int rc = 0;
    for (; lines != NULL && *lines != NULL; lines++) rc |= buf_printf(out, "%s\n", *lines);
    return rc;
}

int http_server_openapi(struct buf *out) {
    static const char *const codes[] = {
#define OPENAPI_CODE(name, code, status, title) code,
        PROBLEMS(OPENAPI_CODE)
#undef OPENAPI_CODE
    };
    const struct route *route;
    int rc = buf_append_text(
        out, "# Generated from src/http/routes.c by tests/unit/http/openapi.c. Do not edit.\n");
    rc |= buf_append_text(out, preamble);
    for (unsigned i = 0; (route = route_at(i)) != NULL; i++)
        if (route->tag != NULL) rc |= put_path(out, i);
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
                               "      schema: {type: integer, format: int32, minimum: 1}\n"
                               "    Away:\n"
                               "      description: The offline nodes. Sent together with Herald-Copies.\n"
                               "      schema: {type: string}\n"
                               "    Checksum:\n"
                               "      description: The CRC-32 of the whole file, even for a range.\n"
                               "      schema: {type: integer, format: int64, minimum: 0}\n"
                               "  responses:\n"
                               "    Problem:\n"
                               "      description: An error, with its cause and remedy.\n"
                               "      content:\n"
                               "        application/problem+json:\n"
                               "          schema: {$ref: '#/components/schemas/Problem'}\n"
                               "          example: {type: 'urn:herald:problem:login_taken', status: 409,\n"
                               "            title: Login already taken, code: login_taken, field: login,\n"
                               "            detail: another account has this login; choose another login}\n");
    rc |= put_lines(out, security_schemes);
    for (unsigned i = 0; api_section_at(i) != NULL; i++) rc |= put_lines(out, api_section_at(i)->schemas);
    rc |= put_lines(out, problem_schema);
    for (size_t i = 0; i < sizeof codes / sizeof *codes; i++)
        if (i == 0 || strcmp(codes[i], codes[i - 1]) != 0)
            rc |= buf_printf(out, "            - %s\n", codes[i]);
    return rc;
}
