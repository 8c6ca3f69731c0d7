// docs/openapi.yaml out of the table of routes. tests/system/test_http_api.py holds the two together, and
// every answer of a server under test against the schemas.
#include "http/proto/problem.h"
#include "http/routes.h"
#include "http/server.h"

#include <string.h>

static const char *const preamble = "openapi: 3.1.0\n"
                                    "info:\n"
                                    "  title: Herald\n"
                                    "  version: \"1\"\n"
                                    "  license: {name: Apache-2.0, identifier: Apache-2.0}\n"
                                    "  description: >-\n"
                                    "    Accounts, settings, the change log, activities. Every GET also "
                                    "answers HEAD; every path answers OPTIONS.\n"
                                    "    docs/http.md says what this page cannot.\n"
                                    "servers:\n"
                                    "  - url: http://127.0.0.1:3781\n"
                                    "paths:\n";

// --- parameters -----------------------------------------------------------------------------------------

static const struct {
    const char *name, *where, *schema, *about;
} parameters[] = {
    {"uuid", "path", "{$ref: '#/components/schemas/Uuid'}", "Of the account, or of the group."},
    {"member", "path", "{$ref: '#/components/schemas/Uuid'}", "Of the account."},
    {"session", "path", "{$ref: '#/components/schemas/Uuid'}", "Its `id`."},
    {"origin", "path", "{type: string}", "The first part of its `name`: a server."},
    {"number", "path", "{type: integer, minimum: 1}", "The second part of its `name`."},
    {"begins", "query", "{type: string}",
     "Beginnings of words: of the login, or of words of the real name, in any case, with or without "
     "accents. For admins, three or more characters also match any part of an e-mail address."},
    {"email", "query", "{type: string}", "Whose it is, and who says so. From admins only."},
    {"groups", "query", "{type: boolean, default: false}",
     "Also the groups that each is in. From admins only."},
    {"name", "query", "{type: string}", "The name of one group, in any case."},
    {"key", "path", "{type: string, maxLength: 255}",
     "1 to 255 printable ASCII characters without blanks; slashes may stand as they are."},
    {"login", "query", "{type: string}", "The login of one account, in any case."},
    {"limit", "query", "{type: integer, minimum: 1, maximum: 1000, default: 100}",
     "The most that a page holds."},
    {"after", "query", "{type: string}", "What the page before had as `next`."},
    {"file", "query", "{type: string}",
     "The name of the file, whose ending says what it is; else it is CSV."},
    {"columns", "query", "{type: string}", "What is what, such as `login=Email,name=Full name`."},
    {"encoding", "query", "{type: string}", "Where it is neither UTF-8 nor UTF-16, such as `windows-1252`."},
    {"preview", "query", "{type: boolean, default: false}", "Only tells what would be done."},
    {"secrets", "query", "{type: boolean, default: false}",
     "Also what is kept of passwords, to take them elsewhere. From admin tokens only."},
    {"prefix", "query", "{type: string}", "What the keys begin with."},
    {"since", "query", "{type: string}",
     "The `id` of the last event that came, or the time of the last step: what came after it."},
    {"last", "query", "{type: integer, minimum: 0, default: 0}",
     "Without `since`: so many of the latest come first."},
    {"to", "query", "{type: string}", "A group, by its name or uuid: only its members hear it."},
    {"rooms", "query", "{type: boolean, default: false}", "Also what is said to the groups of who asks."},
    {"heartbeat", "query", "{type: integer, minimum: 1, maximum: 60}",
     "The server sends a heartbeat that scripts can see after this many seconds of silence."},
    {"lastEventId", "query", "{type: string}", "As the header, of scripts that cannot send it."},
    {"with", "query", "{enum: [key]}",
     "`key`: with the TLS key and certificate that the server has made itself."},
    {"If-Match", "header", "{type: string}",
     "An ETag, or a list of them: only if it is still that version (else 412)."},
    {"If-None-Match", "header", "{type: string}",
     "An ETag: 304 if it is still that; on PUT `*`: only if there is none."},
    {"Idempotency-Key", "header", "{type: string, minLength: 1, maxLength: 255}",
     "The same request with the same key is done once, and answered the same again for a day."},
    {"Last-Event-ID", "header", "{type: string}", "As `since`, and before it; browsers send it."},
    {"Herald-Clock", "header", "{type: string}",
     "EPOCH.CLOCK of an answer: wait until this server has reached it."},
    {"Herald-Consistency", "header", "{enum: [local, causal, linearizable]}",
     "How fresh what is read must be."},
    {"Herald-Write-Concern", "header", "{type: string, default: majority}",
     "`majority`, `all` that are there, or how many members shall have it on disk before it is answered."},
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

static int put_content(struct buf *out, const char *indent, struct str schema) {
    const char *media = media_of(schema);
    int rc = buf_printf(out, "%scontent:\n%s  %s:\n%s    schema: ", indent, indent, media, indent);
    if (strcmp(media, "application/json") != 0) return rc | buf_append_text(out, "{type: string}\n");
    return rc | buf_printf(out, "{$ref: '#/components/schemas/%.*s'}\n", (int)schema.len, schema.ptr);
}

static int put_request_body(struct buf *out, const struct route *route) {
    if (route->body == NULL) return 0;
    int rc = buf_append_text(out, "      requestBody:\n        required: true\n");
    rc |= put_content(out, "        ", str_of(route->body));
    for (unsigned i = 1; route_media(route->takes, i) != NULL; i++) // besides the usual one
        rc |= buf_printf(out, "          %s:\n            schema: {$ref: '#/components/schemas/%s'}\n",
                         route_media(route->takes, i), route->body);
    return rc;
}

static int put_answer(struct buf *out, const struct route *route, struct str status, struct str schema) {
    bool problem = status.ptr[0] >= '4', repeats = status.ptr[0] == '2' && route->prepare != NULL;
    int rc = buf_printf(out, "        \"%.*s\":\n", (int)status.len, status.ptr);
    if (problem) return rc | buf_append_text(out, "          $ref: '#/components/responses/Problem'\n");
    rc |= buf_append_text(out, "          description: Done.\n");
    if (repeats)
        rc |=
            buf_append_text(out, "          headers:\n"
                                 "            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}\n"
                                 "            Herald-Copies: {$ref: '#/components/headers/Copies'}\n"
                                 "            Herald-Away: {$ref: '#/components/headers/Away'}\n");
    return rc | (schema.len > 0 ? put_content(out, "          ", schema) : 0);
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
    int rc = buf_printf(
        out, "    %s:\n      operationId: %s\n      tags: [%s]\n      description: >-\n        %s\n",
        methods[route->method], route->operation, route->tag, route->about);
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
    int rc = buf_append_text(out, "# Made of src/http/routes.c by tests/unit/http/openapi.c.\n");
    rc |= buf_append_text(out, preamble);
    for (unsigned i = 0; (route = route_at(i)) != NULL; i++) {
        if (route->tag == NULL) continue;
        if (strcmp(path, route->path) != 0) rc |= buf_printf(out, "  %s:\n", route->path);
        path = route->path;
        rc |= put_route(out, route);
    }
    rc |= buf_append_text(out,
                          "components:\n"
                          "  headers:\n"
                          "    Replayed:\n"
                          "      description: >-\n"
                          "        The request was done before, under its Idempotency-Key; this is the "
                          "answer that it got then.\n"
                          "      schema: {const: \"true\"}\n"
                          "    Copies:\n"
                          "      description: >-\n"
                          "        How many members of the cluster have the change on their disks; told when "
                          "Herald-Write-Concern asked for more than a majority.\n"
                          "      schema: {type: integer, minimum: 1}\n"
                          "    Away:\n"
                          "      description: Beside Herald-Copies, the members that are not there.\n"
                          "      schema: {type: string}\n"
                          "  responses:\n"
                          "    Problem:\n"
                          "      description: What is wrong, and what to do.\n"
                          "      content:\n"
                          "        application/problem+json:\n"
                          "          schema: {$ref: '#/components/schemas/Problem'}\n");
    for (size_t i = 0; openapi_schemas[i] != NULL; i++) rc |= buf_printf(out, "%s\n", openapi_schemas[i]);
    for (size_t i = 0; i < sizeof codes / sizeof *codes; i++)
        rc |= buf_printf(out, "            - %s\n", codes[i]);
    return rc;
}
