// Herald's identities over HTTP/1.1, on connections that stay.
//
//     GET /v1/identities?login=NAME           ──►  200 and the identity
//     GET /v1/identities?begins=BEGINNING     ──►  200 and a page of identities, behind which there are more
//     POST /v1/identities {"login","name"}    ──►  201 and the identity: it is on the disk
//     GET /v1/identities/UUID                 ──►  200 and the identity
//     PATCH /v1/identities/UUID {"login"}     ──►  200 and the renamed identity
//     DELETE /v1/identities/UUID              ──►  204
//     POST /oauth/token                       ──►  200 and an access token; Glewlwyd differs only in the path
//     GET /forward/bench                      ──►  200 and the cookie's user; nginx sends only the status
#include "inquiry.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#define HEAD_END   "\r\n\r\n"
#define NO_CONTENT "HTTP/1.1 204"
#define LENGTH     "\r\ncontent-length:"
#define LENGTH_LEN (sizeof LENGTH - 1)

static bool does(enum work work) {
    return work != WORK_LOGIN;
}

static int request_token(struct line *line, uint32_t slot, const char *path) {
    const struct inquiry *client = &line->slots[slot];
    char form[640];
    int len = snprintf(form, sizeof form,
                       "grant_type=client_credentials&scope=stream&client_id=%s&client_secret=%s",
                       client->name, client->secret);
    return buf_printf(
        &line->connection.out,
        "POST %s HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: application/x-www-form-urlencoded\r\n"
        "Content-Length: %d" HEAD_END "%s",
        path, len, form);
}

// Chromium's request for a page, as a proxy passes it on. The site has two cookies of its own.
#define CHECK_HEAD                                                                                           \
    "GET /forward/bench HTTP/1.1\r\n"                                                                        \
    "Host: 127.0.0.1\r\n"                                                                                    \
    "X-Forwarded-Method: GET\r\n"                                                                            \
    "X-Forwarded-Uri: /library/albums/2041?sort=date&page=2\r\n"                                             \
    "X-Forwarded-For: 192.0.2.17\r\n"                                                                        \
    "X-Forwarded-Host: bench.example\r\n"                                                                    \
    "X-Forwarded-Proto: https\r\n"                                                                           \
    "Sec-Ch-Ua: \"Chromium\";v=\"140\", \"Not=A?Brand\";v=\"24\"\r\n"                                        \
    "Sec-Ch-Ua-Mobile: ?0\r\n"                                                                               \
    "Sec-Ch-Ua-Platform: \"Linux\"\r\n"                                                                      \
    "Upgrade-Insecure-Requests: 1\r\n"                                                                       \
    "User-Agent: Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 (KHTML, like Gecko) "                    \
    "Chrome/140.0.0.0 Safari/537.36\r\n"                                                                     \
    "Accept: text/html,application/xhtml+xml,application/xml;q=0.9,image/avif,image/webp,*/*;q=0.8\r\n"      \
    "Sec-Fetch-Site: same-origin\r\n"                                                                        \
    "Sec-Fetch-Mode: navigate\r\n"                                                                           \
    "Sec-Fetch-User: ?1\r\n"                                                                                 \
    "Sec-Fetch-Dest: document\r\n"                                                                           \
    "Referer: https://bench.example/library/albums\r\n"                                                      \
    "Accept-Encoding: gzip, deflate, br, zstd\r\n"                                                           \
    "Accept-Language: en-GB,en;q=0.9\r\n"                                                                    \
    "Cookie: theme=dark; session=5f0c9a7e31d24b86a0c47e19b3d8f26a; "

static int request_check(struct line *line, uint32_t slot) {
    struct buf *out = &line->connection.out;
    int rc = buf_append_text(out, CHECK_HEAD);
    rc |= buf_append_text(out, line->slots[slot].secret);
    return rc | buf_append_text(out, line->once ? "\r\nConnection: close" HEAD_END : HEAD_END);
}

static int request_by_uuid(struct line *line, uint32_t slot) {
    const struct inquiry *account = &line->slots[slot];
    struct buf *out = &line->connection.out;
    const char *method = line->work == WORK_MODIFY ? "PATCH" : line->work == WORK_DELETE ? "DELETE" : "GET";
    int rc = buf_printf(out, "%s /v1/identities/%s HTTP/1.1\r\nHost: 127.0.0.1", method, account->uuid);
    if (line->work != WORK_REVERSE && line->token != NULL)
        rc |= buf_printf(out, "\r\nAuthorization: Bearer %s", line->token);
    if (line->work != WORK_MODIFY) return rc | buf_append_text(out, HEAD_END);
    char body[2 * INQUIRY_NAME];
    int len = snprintf(body, sizeof body, "{\"login\":\"" RECORD_RENAMED "%s\"}", account->name);
    return rc | buf_printf(out, "\r\nContent-Type: application/json\r\nContent-Length: %d" HEAD_END "%s", len,
                           body);
}

static int ask(struct line *line, uint32_t slot) {
    if (work_uses_uuid(line->work)) return request_by_uuid(line, slot);
    if (line->work == WORK_CHECK) return request_check(line, slot);
    if (line->work == WORK_TOKEN) return request_token(line, slot, "/oauth/token");
    const char *name = line->slots[slot].name;
    struct buf *out = &line->connection.out;
    if (line->work == WORK_LOOKUP)
        return buf_printf(out, "GET /v1/identities?login=%s HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n", name);
    if (line->work == WORK_SEARCH)
        return buf_printf(out, "GET /v1/identities?limit=%d&begins=%s HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n",
                          INQUIRY_PAGE, name);
    int rc = buf_printf(out, "POST /v1/identities HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: "
                             "application/json\r\nContent-Length: ");
    size_t length = out->len;
    rc |= buf_append_text(out, "000" HEAD_END);
    size_t body = out->len;
    rc |= buf_printf(out, "{\"login\":\"%s\",\"name\":\"", name) | record_name(out, name) |
          buf_append_text(out, "\"");
    const char *secret = line->slots[slot].secret;
    if (secret != NULL) rc |= buf_printf(out, ",\"password\":\"%s\"", secret);
    rc |= buf_append_text(out, "}");
    if (rc != 0) return -1;
    size_t bytes = out->len - body;
    for (int digit = 2; digit >= 0; digit--, bytes /= 10)
        out->data[length + (size_t)digit] = (char)('0' + bytes % 10);
    return 0;
}

// Bytes of the body that Content-Length tells. False: it tells none.
static bool read_length(struct str head, size_t *length) {
    for (const char *at = head.ptr, *end = head.ptr + head.len; at != NULL && (size_t)(end - at) > LENGTH_LEN;
         at = memchr(at + 1, '\r', (size_t)(end - at - 1))) {
        if (strncasecmp(at, LENGTH, LENGTH_LEN) != 0) continue;
        const char *digits = at + LENGTH_LEN;
        for (*length = 0; digits < end && *digits == ' ';) digits++;
        for (; digits < end && *digits >= '0' && *digits <= '9' && *length < UINT32_MAX; digits++)
            *length = *length * 10 + (size_t)(*digits - '0');
        return true;
    }
    return false;
}

static const char *take_uuid(struct inquiry *account, struct str body) {
    if (!str_take_prefix(&body, "{\"uuid\":\"") || body.len < INQUIRY_UUID) return "the response has no UUID";
    str_copy((struct str){body.ptr, INQUIRY_UUID - 1}, account->uuid, sizeof account->uuid);
    return NULL;
}

static const char *check(const struct line *line, struct str head, struct str body) {
    if (line->work == WORK_DELETE) return str_starts_with(head, NO_CONTENT) ? NULL : "refused";
    const char *name = line->slots[line->oldest].name;
    const char *status = line->work == WORK_CREATE ? "HTTP/1.1 201" : "HTTP/1.1 200";
    if (strncmp(head.ptr, status, strlen(status)) != 0) return "refused";
    if (line->work == WORK_CHECK)
        return record_has(head, "\r\nRemote-User: ", name, "\r\n") ? NULL
                                                                   : "the response is for another user";
    if (line->work == WORK_TOKEN)
        return record_has(body, "\"access_token\":\"", "", "") ? NULL : "the response has no access token";
    if (line->work == WORK_SEARCH)
        return record_has(body, "],\"next\":\"", "", "") ? NULL : "the page is not full";
    const char *before = line->work == WORK_MODIFY ? "\"login\":\"" RECORD_RENAMED : "\"login\":\"";
    if (!record_has(body, before, name, "\"")) return "the response is for another user";
    return line->work == WORK_CREATE ? take_uuid(&line->slots[line->oldest], body) : NULL;
}

typedef const char *check_function(const struct line *line, struct str head, struct str body);

static size_t take_checked(struct line *line, const char *data, size_t len, check_function *verify) {
    size_t taken = 0;
    while (taken < len) {
        const char *at = data + taken, *end = memmem(at, len - taken, HEAD_END, 4);
        if (end == NULL) break;
        struct str head = {at, (size_t)(end - at) + 2}, body = {end + 4, 0};
        size_t length = 0;
        if (head.len < 12 || strncmp(at, "HTTP/1.1 ", 9) != 0) return INQUIRY_GARBLED;
        if (!read_length(head, &length) && !str_starts_with(head, NO_CONTENT)) return INQUIRY_GARBLED;
        size_t whole = head.len + 2 + length;
        if (whole > len - taken) break;
        body.len = length;
        line_answered_next(line, verify(line, head, body), (struct str){at, whole});
        taken += whole;
    }
    return taken;
}

static size_t take(struct line *line, const char *data, size_t len) {
    return take_checked(line, data, len, check);
}

const struct manner manner_herald = {.name = "herald", .does = does, .ask = ask, .take = take};

static bool glewlwyd_does(enum work work) {
    return work == WORK_TOKEN;
}

static int glewlwyd_ask(struct line *line, uint32_t slot) {
    return request_token(line, slot, "/api/oidc/token");
}

const struct manner manner_glewlwyd = {
    .name = "glewlwyd", .does = glewlwyd_does, .ask = glewlwyd_ask, .take = take};

static bool nginx_does(enum work work) {
    return work == WORK_CHECK;
}

static const char *check_status(const struct line *line, struct str head, struct str body) {
    (void)line;
    (void)body;
    return strncmp(head.ptr, "HTTP/1.1 200", strlen("HTTP/1.1 200")) == 0 ? NULL : "refused";
}

static size_t nginx_take(struct line *line, const char *data, size_t len) {
    return take_checked(line, data, len, check_status);
}

const struct manner manner_nginx = {
    .name = "nginx", .does = nginx_does, .ask = request_check, .take = nginx_take};
