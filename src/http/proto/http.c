// Requests out of bytes. See http.h.
//
//   HEAD      lines are gathered until an empty one        ──► http_parse_head (http_head.c)
//   ADMITTED  by the owner, with a limit for the body
//   LENGTH    so many bytes                                 ──► whole
//   CHUNKS    llhttp decodes                                ──► whole
#include "http/proto/http.h"
#include "http/proto/http_private.h"

#include "http/proto/cors.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>

// A body in chunks of one byte is six times its size; with more framing than this it is no honest one.
#define CHUNKS_RAW_MAX(limit) ((limit) * 8 + HTTP_HEAD_MAX)

void http_init(struct http *http) {
    *http = (struct http){.phase = HTTP_IDLE};
}

static void forget(struct http *http) {
    struct http_work *work = http->work;
    if (work != NULL) {
        buf_wipe(&work->head);
        buf_wipe(&work->body);
        free(work);
    }
    http->work = NULL;
    http->request = (struct http_request){0};
}

void http_fini(struct http *http) {
    forget(http);
}

void http_done(struct http *http) {
    assert(http->phase == HTTP_ANSWERING);
    assert(http_is_whole(http));
    forget(http);
    http->phase = HTTP_IDLE;
}

void http_release(struct http *http) {
    unsigned minor = http->request.minor;
    forget(http);
    http->request.minor = minor;
}

enum http_event http_broken(struct http *http, unsigned status, const char *words) {
    http->fault = (struct http_fault){.status = status, .words = words};
    http->phase = HTTP_BROKEN;
    return HTTP_FAULT;
}

void http_late(struct http *http) {
    http_broken(http, 408, "the request did not arrive in time; send it again without pauses");
}

struct str http_fault_path(const struct http *http) {
    struct str head = http->work != NULL ? buf_str(&http->work->head) : (struct str){0};
    size_t start = strlen("GET "), end = start;
    if (head.len <= start || memcmp(head.ptr, "GET /", start + 1) != 0) return (struct str){0};
    while (end < head.len && strchr(" ?\r\n", head.ptr[end]) == NULL) end++;
    return (struct str){head.ptr + start, end - start};
}

static struct str advance(struct str *input, size_t len) {
    struct str taken = {.ptr = input->ptr, .len = len};
    *input = (struct str){.ptr = input->ptr + len, .len = input->len - len};
    return taken;
}

// --- gathering the head ---------------------------------------------------------------------------------

static bool begins_like_a_request(unsigned char first) {
    return (first >= 'A' && first <= 'Z') || first == '\r' || first == '\n';
}

enum gather { GATHER_MORE, GATHER_END, GATHER_BARE };

// Looks through `piece` for the end of the head. *len: how much of it belongs to the head.
static enum gather gather(struct http_work *work, struct str piece, size_t *len) {
    size_t at = 0;
    const char *newline;
    while (at < piece.len && (newline = memchr(piece.ptr + at, '\n', piece.len - at)) != NULL) {
        size_t line = (size_t)(newline - piece.ptr) - at; // of this piece, without the newline
        char before = line > 0 ? newline[-1] : work->last;
        size_t whole = work->line + line; // with its '\r'
        *len = (size_t)(newline - piece.ptr) + 1;
        if (whole == 0 || before != '\r') return GATHER_BARE;
        if (whole == 1 && work->begun) return GATHER_END;
        if (whole > 1) work->begun = true;
        work->line = 0;
        work->last = '\n';
        at = *len;
    }
    if (at < piece.len) {
        work->line += piece.len - at;
        work->last = piece.ptr[piece.len - 1];
    }
    *len = piece.len;
    return GATHER_MORE;
}

static enum http_event next_head(struct http *http, struct str *input) {
    struct http_work *work = http->work;
    size_t room = HTTP_HEAD_MAX - work->head.len, len = 0;
    struct str piece = {.ptr = input->ptr, .len = input->len < room ? input->len : room};
    if (work->head.len == 0 && !begins_like_a_request((unsigned char)piece.ptr[0]))
        return http_broken(http, 400,
                           "the data is not an HTTP/1.1 request; use plain HTTP on this connection");
    enum gather found = gather(work, piece, &len);
    if (buf_append_str(&work->head, advance(input, len)) != 0)
        return http_broken(http, 503, "the server is out of memory; try again");
    switch (found) {
    case GATHER_BARE:
        return http_broken(http, 400, "the request line and every header line must end with CR LF");
    case GATHER_END: return http_parse_head(http);
    case GATHER_MORE: break;
    }
    if (work->head.len < HTTP_HEAD_MAX) return HTTP_MORE;
    if (!work->begun) return http_broken(http, 414, "the request line is too long; shorten the URL");
    return http_broken(http, 431, "the headers are too long; send fewer or shorter headers");
}

// --- the body -------------------------------------------------------------------------------------------

bool http_has_body(const struct http *http) {
    const struct http_work *work = http->work;
    return work->chunked || work->length > 0;
}

uint64_t http_declared_length(const struct http *http) {
    return http->work->length;
}

size_t http_body_received(const struct http *http) {
    return http->work != NULL ? http->work->body.len : 0;
}

size_t http_unfinished_size(const struct http *http) {
    const struct http_work *work = http->work;
    return work != NULL && http->phase == HTTP_ARRIVING ? work->head.cap + work->body.cap : 0;
}

bool http_is_whole(const struct http *http) {
    return http->work->stage == WORK_WHOLE || !http_has_body(http);
}

bool http_admit(struct http *http, size_t limit) {
    struct http_work *work = http->work;
    assert(http->phase == HTTP_ANSWERING && work->stage == WORK_HEAD);
    work->stage = work->chunked ? WORK_CHUNKS : WORK_LENGTH;
    work->limit = limit;
    http->phase = HTTP_ARRIVING;
    return http->request.expect_continue && http_has_body(http) && (work->chunked || work->length <= limit);
}

bool http_discard(struct http *http, size_t limit) {
    struct http_work *work = http->work;
    if (work == NULL || http->phase == HTTP_BROKEN || http_is_whole(http) || work->length > limit)
        return false;
    if (work->stage == WORK_HEAD) {
        if (http->request.expect_continue) return false;
        (void)http_admit(http, limit);
    }
    buf_wipe(&work->body);
    work->discards = true;
    return true;
}

int http_body_append(struct http_work *work, struct str bytes) {
    work->arrived += bytes.len;
    return work->discards ? 0 : buf_append_str(&work->body, bytes);
}

static enum http_event whole(struct http *http) {
    http->work->stage = WORK_WHOLE;
    http->phase = HTTP_ANSWERING;
    http->request.body = buf_str(&http->work->body);
    return HTTP_WHOLE;
}

static enum http_event too_large(struct http *http) {
    size_t limit = http->work->limit;
    enum http_event event = http_broken(http, 413, "the body exceeds the size limit of this route");
    http->fault.limit = limit;
    return event;
}

static enum http_event next_length(struct http *http, struct str *input) {
    struct http_work *work = http->work;
    if (work->length > work->limit) return too_large(http);
    size_t missing = (size_t)work->length - work->arrived;
    size_t len = input->len < missing ? input->len : missing;
    if (http_body_append(work, advance(input, len)) != 0)
        return http_broken(http, 503, "the server is out of memory; try again");
    return len == missing ? whole(http) : HTTP_MORE;
}

// llhttp stops where the body ends, and says where that is.
static enum http_event next_chunks(struct http *http, struct str *input) {
    struct http_work *work = http->work;
    size_t room = CHUNKS_RAW_MAX(work->limit) - work->raw;
    struct str piece = {.ptr = input->ptr, .len = input->len < room ? input->len : room};
    if (piece.len == 0) return room == 0 ? too_large(http) : HTTP_MORE;
    enum llhttp_errno result = llhttp_execute(&work->parser, piece.ptr, piece.len);
    if (result == HPE_PAUSED && work->complete) {
        advance(input, (size_t)(llhttp_get_error_pos(&work->parser) - piece.ptr));
        return whole(http);
    }
    work->raw += piece.len;
    advance(input, piece.len);
    if (result != HPE_OK) {
        if (work->memory) return http_broken(http, 503, "the server is out of memory; try again");
        if (work->too_large) return too_large(http);
        return http_broken(http, 400, "the chunked encoding of the body is malformed");
    }
    return work->raw == CHUNKS_RAW_MAX(work->limit) ? too_large(http) : HTTP_MORE;
}

// --- what comes next ------------------------------------------------------------------------------------

enum http_event http_next(struct http *http, struct str *input) {
    assert(http->phase == HTTP_IDLE || http->phase == HTTP_ARRIVING);
    if (http->work == NULL) {
        if (input->len == 0) return HTTP_MORE;
        http->work = calloc(1, sizeof *http->work);
        if (http->work == NULL) return http_broken(http, 503, "the server is out of memory; try again");
        http->request.work = http->work;
        http->phase = HTTP_ARRIVING;
    }
    switch (http->work->stage) {
    case WORK_HEAD: return input->len > 0 ? next_head(http, input) : HTTP_MORE;
    case WORK_LENGTH: return next_length(http, input);
    case WORK_CHUNKS: return next_chunks(http, input);
    default: abort(); // a whole request is answered before the next one
    }
}

// --- the small grammars within a request: percent-encoding and parameters of a query -----------------------

static int digit_of(char c) {
    if (c >= '0' && c <= '9') return c - '0';
    c = (char)(c | 0x20);
    return c >= 'a' && c <= 'f' ? c - 'a' + 10 : -1;
}

int http_decode(struct str encoded, struct buf *out, struct err *err) {
    buf_truncate(out, 0);
    if (buf_reserve(out, encoded.len + 1) != 0) return err_set(err, ERR_MEMORY, "out of memory");
    for (size_t i = 0; i < encoded.len; i++) {
        unsigned char c = (unsigned char)encoded.ptr[i];
        if (c == '%') {
            int high = encoded.len - i > 2 ? digit_of(encoded.ptr[i + 1]) : -1;
            int low = encoded.len - i > 2 ? digit_of(encoded.ptr[i + 2]) : -1;
            if (high < 0 || low < 0)
                return err_set(err, ERR_INVALID, "a %% in the URL is not followed by two hexadecimal digits");
            c = (unsigned char)(high * 16 + low);
            i += 2;
        }
        if (c < 0x20 || c == 0x7f) return err_set(err, ERR_INVALID, "the URL contains a control character");
        out->data[out->len++] = (char)c;
    }
    if (!text_is_utf8(buf_str(out))) return err_set(err, ERR_INVALID, "the URL is not valid UTF-8");
    return 0;
}

bool http_parameter(struct str *query, struct str *name, struct str *value) {
    while (query->len > 0) {
        const char *end = memchr(query->ptr, '&', query->len);
        struct str one = {.ptr = query->ptr, .len = end ? (size_t)(end - query->ptr) : query->len};
        size_t taken = one.len + (end != NULL);
        *query = (struct str){.ptr = query->ptr + taken, .len = query->len - taken};
        if (one.len == 0) continue;
        const char *equals = memchr(one.ptr, '=', one.len);
        size_t len = equals ? (size_t)(equals - one.ptr) : one.len;
        *name = (struct str){.ptr = one.ptr, .len = len};
        *value = equals ? (struct str){.ptr = equals + 1, .len = one.len - len - 1}
                        : (struct str){.ptr = one.ptr + len, .len = 0};
        return true;
    }
    return false;
}

// --- responses into bytes ----------------------------------------------------------------------------------

static const struct {
    unsigned status;
    const char *reason;
} reasons[] = {
    {101, "Switching Protocols"},
    {200, "OK"},
    {201, "Created"},
    {202, "Accepted"},
    {204, "No Content"},
    {206, "Partial Content"},
    {303, "See Other"},
    {304, "Not Modified"},
    {400, "Bad Request"},
    {401, "Unauthorized"},
    {403, "Forbidden"},
    {404, "Not Found"},
    {405, "Method Not Allowed"},
    {408, "Request Timeout"},
    {409, "Conflict"},
    {410, "Gone"},
    {411, "Length Required"},
    {412, "Precondition Failed"},
    {413, "Content Too Large"},
    {414, "URI Too Long"},
    {415, "Unsupported Media Type"},
    {416, "Range Not Satisfiable"},
    {417, "Expectation Failed"},
    {422, "Unprocessable Content"},
    {426, "Upgrade Required"},
    {429, "Too Many Requests"},
    {431, "Request Header Fields Too Large"},
    {500, "Internal Server Error"},
    {501, "Not Implemented"},
    {503, "Service Unavailable"},
    {505, "HTTP Version Not Supported"},
    {507, "Insufficient Storage"},
};

unsigned http_status_at(unsigned index) {
    return index < sizeof reasons / sizeof *reasons ? reasons[index].status : 0;
}

const char *http_reason(unsigned status) {
    for (size_t i = 0; i < sizeof reasons / sizeof *reasons; i++)
        if (reasons[i].status == status) return reasons[i].reason;
    return "";
}

static const char *connection_line(const struct http_request *request, const struct http_reply *reply) {
    if (reply->status == 101) return "Connection: Upgrade\r\n";
    bool last = reply->close || request == NULL || !request->keep_alive;
    if (last) return "Connection: close\r\n";
    return request->minor == 0 ? "Connection: keep-alive\r\n" : "";
}

static int put_line(struct buf *out, const char *before, const char *text) {
    return buf_append_text(out, before) | buf_append_text(out, text) | buf_append_text(out, "\r\n");
}

static bool is_bodiless(const struct http_reply *reply) {
    return reply->status == 101 || reply->status == 204 || reply->status == 304;
}

static int write_head(struct buf *out, const struct http_request *request, const struct http_reply *reply,
                      const char *date) {
    int rc = buf_append_text(out, "HTTP/1.1 ") | buf_append_u64(out, reply->status);
    rc |= buf_append_text(out, " ") | buf_append_text(out, http_reason(reply->status));
    rc |= put_line(out, "\r\nHerald-Version: " HERALD_VERSION "\r\nDate: ", date);
    if (reply->type != NULL) rc |= put_line(out, "Content-Type: ", reply->type);
    if (reply->stream)
        rc |= buf_append_text(out, request->minor > 0 ? "Transfer-Encoding: chunked\r\n" : "");
    else if (!is_bodiless(reply))
        rc |= buf_append_text(out, "Content-Length: ") |
              buf_append_u64(out, reply->length > 0 ? reply->length : reply->body.len) |
              buf_append_text(out, "\r\n");
    rc |= buf_append_str(out, reply->headers) | buf_append_str(out, reply->common);
    rc |= buf_append_text(out, connection_line(request, reply));
    return rc | buf_append_text(out, "\r\n");
}

int http_write(struct buf *out, const struct http_request *request, const struct http_reply *reply,
               const char *date) {
    size_t before = out->len;
    bool bodiless = (request != NULL && request->method == METHOD_HEAD) || is_bodiless(reply);
    if (write_head(out, request, reply, date) == 0 && (bodiless || buf_append_str(out, reply->body) == 0))
        return 0;
    buf_truncate(out, before);
    return -1;
}

int http_write_continue(struct buf *out) {
    return buf_append_text(out, "HTTP/1.1 100 Continue\r\n\r\n");
}

int http_make_chunk(struct buf *out, size_t at) {
    size_t len = out->len - at, digits = 0;
    assert(len > 0);
    for (size_t rest = len; rest > 0; rest /= 16) digits++;
    if (buf_reserve(out, digits + 4) != 0) return -1;
    char *chunk = out->data + at;
    memmove(chunk + digits + 2, chunk, len);
    for (size_t i = 0; i < digits; i++) chunk[digits - 1 - i] = "0123456789abcdef"[(len >> (4 * i)) % 16];
    chunk[digits] = '\r';
    chunk[digits + 1] = '\n';
    out->len += digits + 2;
    return buf_append_text(out, "\r\n");
}

int http_write_chunk(struct buf *out, const struct http_request *request, struct str piece) {
    size_t before = out->len;
    if (piece.len == 0) return 0; // would end the stream
    if (buf_append_str(out, piece) == 0 && (request->minor == 0 || http_make_chunk(out, before) == 0))
        return 0;
    buf_truncate(out, before);
    return -1;
}

int http_write_last(struct buf *out, const struct http_request *request) {
    return request->minor == 0 ? 0 : buf_append_text(out, "0\r\n\r\n");
}

void http_date(int64_t wall_ms, char date[HTTP_DATE_SIZE]) {
    static const char *const days[] = {"Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"};
    static const char *const months[] = {"Jan", "Feb", "Mar", "Apr", "May", "Jun",
                                         "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"};
    time_t seconds = (time_t)(wall_ms / 1000);
    struct tm tm;
    if (gmtime_r(&seconds, &tm) == NULL || tm.tm_year > 8099) {
        seconds = 0; // a clock beyond all calendars
        gmtime_r(&seconds, &tm);
    }
    // Names are English whatever the locale.
    (void)snprintf(date, HTTP_DATE_SIZE, "%s, %02d %s %04d %02d:%02d:%02d GMT", days[tm.tm_wday], tm.tm_mday,
                   months[tm.tm_mon], tm.tm_year + 1900, tm.tm_hour, tm.tm_min, tm.tm_sec);
}

// --- cross-origin requests ---------------------------------------------------------------------------------

#define SENT                                                                                                 \
    "Authorization, Content-Type, Herald-Clock, Herald-Consistency, Herald-Write-Concern, Idempotency-Key, " \
    "If-Match, If-None-Match, Last-Event-ID, Cache-Control, *" // The wildcard covers what libraries add.
#define SEEN                                                                                                 \
    "Date, ETag, Herald-Account, Herald-Away, Herald-Clock, Herald-Copies, Herald-Version, "                 \
    "Idempotency-Replayed, Location, Retry-After"

// The next of a list with commas; blanks around it do not count. False: there are no more.
static bool next_origin(struct str *list, struct str *origin) {
    if (list->ptr == NULL) return false;
    const char *comma = memchr(list->ptr, ',', list->len);
    struct str one = {list->ptr, comma != NULL ? (size_t)(comma - list->ptr) : list->len};
    *list = comma != NULL ? (struct str){comma + 1, list->len - one.len - 1} : (struct str){0};
    while (one.len > 0 && one.ptr[0] == ' ') one.ptr++, one.len--;
    while (one.len > 0 && one.ptr[one.len - 1] == ' ') one.len--;
    *origin = one;
    return true;
}

static bool is_origin(struct str text) {
    const char *mark = memmem(text.ptr, text.len, "://", 3);
    if (mark == NULL || mark == text.ptr || mark + 3 == text.ptr + text.len) return false;
    for (const char *at = text.ptr; at < text.ptr + text.len; at++)
        if (*at <= ' ' || *at >= 0x7f || strchr("*?#@\\\"", *at) != NULL || (*at == '/' && at > mark + 2))
            return false;
    return true;
}

bool cors_valid(struct str allowed) {
    struct str origin;
    if (str_equal_text(allowed, "*")) return true;
    while (next_origin(&allowed, &origin))
        if (!is_origin(origin)) return false;
    return true;
}

bool cors_allows(const char *allowed, struct str asks) {
    struct str list = str_of(allowed), origin;
    if (strcmp(allowed, "*") == 0) return true;
    while (next_origin(&list, &origin))
        if (origin.len == asks.len && strncasecmp(origin.ptr, asks.ptr, asks.len) == 0) return true;
    return false;
}

int cors_write(const char *allowed, const struct http_request *request, struct buf *out) {
    struct str origin, method;
    bool all = strcmp(allowed, "*") == 0;
    int rc = all ? 0 : buf_append_text(out, "Vary: Origin\r\n");
    if (request->work == NULL || http_header(request, "origin", &origin) != 1) return rc;
    if (!cors_allows(allowed, origin)) return rc;
    rc |= buf_append_text(out, "Access-Control-Allow-Origin: ");
    rc |= buf_append_str(out, all ? STR("*") : origin) | buf_append_text(out, "\r\n");
    if (request->method != METHOD_OPTIONS ||
        http_header(request, "access-control-request-method", &method) != 1)
        return rc | buf_append_text(out, "Access-Control-Expose-Headers: " SEEN "\r\n");
    return rc | buf_append_text(out, "Access-Control-Allow-Methods: GET, HEAD, POST, PUT, PATCH, DELETE\r\n"
                                     "Access-Control-Allow-Headers: " SENT "\r\n"
                                     "Access-Control-Max-Age: 3600\r\n");
}
