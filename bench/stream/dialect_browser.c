// The dialects that combine a WebSocket with plain HTTP. dialect_seed004_web handles their WebSocket side.
//
//     sse    ACTIVITY_MESSAGE on a WebSocket ──► an event on GET /v1/activities, for all other clients
//     post   POST /v1/activities, then 202   ──► ACTIVITY_BROADCAST on a WebSocket, for all other clients
#include "dialect.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define CONTENT_LENGTH "\r\ncontent-length:"

// A WebSocket message is a JSON object, whereas events and responses begin with a letter or a colon.
static bool is_websocket_message(const char *data) {
    return data[0] == '{';
}

static int greet(struct buf *out, const struct greeter *greeter) {
    return greeter->events ? buf_append_text(out, "GET /v1/activities HTTP/1.1\r\nHost: bench\r\n"
                                                  "Accept: text/event-stream\r\n\r\n")
                           : 0;
}

static enum sight reject(struct str text, struct sighting *seen) {
    if (text.len >= sizeof seen->what) text.len = sizeof seen->what - 1;
    (void)str_copy(text, seen->what, sizeof seen->what);
    return SIGHT_WRONG;
}

static bool contains(struct str text, const char *part) {
    return memmem(text.ptr, text.len, part, strlen(part)) != NULL;
}

// --- Server-Sent Events ------------------------------------------------------------------------------------

static size_t frame_event(const char *data, size_t len) {
    if (is_websocket_message(data)) return dialect_seed004_web.frame(data, len);
    const char *end = memmem(data, len, "\n\n", 2);
    return end == NULL ? 0 : (size_t)(end - data) + 2;
}

static enum sight look_event(struct parser *parser, struct str event, struct sighting *seen) {
    if (is_websocket_message(event.ptr)) return dialect_seed004_web.look(parser, event, seen);
    if (contains(event, "\nretry: ")) return SIGHT_IN;
    return contains(event, "\nevent: missed\n") ? reject(event, seen) : SIGHT_NOTHING;
}

static int before_message(struct buf *out, const struct greeter *greeter, size_t size) {
    return dialect_seed004_web.before(out, greeter, size);
}

const struct dialect dialect_sse = {.name = "sse",
                                    .path = "/v1/stream",
                                    .events = true,
                                    .last = '\n',
                                    .after = "}\n",
                                    .greet = greet,
                                    .frame = frame_event,
                                    .look = look_event,
                                    .before = before_message};

// --- POST --------------------------------------------------------------------------------------------------

static size_t frame_response(const char *data, size_t len) {
    if (is_websocket_message(data)) return dialect_seed004_web.frame(data, len);
    const char *end = memmem(data, len, "\r\n\r\n", 4);
    if (end == NULL) return 0;
    for (const char *line = data; line + strlen(CONTENT_LENGTH) < end;
         line = memchr(line + 1, '\r', (size_t)(end - line))) {
        if (strncasecmp(line, CONTENT_LENGTH, strlen(CONTENT_LENGTH)) != 0) continue;
        size_t whole = (size_t)(end - data) + 4 + strtoul(line + strlen(CONTENT_LENGTH), NULL, 10);
        return whole <= len ? whole : 0;
    }
    return DIALECT_GARBLED;
}

static enum sight look_response(struct parser *parser, struct str response, struct sighting *seen) {
    const struct str accepted = STR("HTTP/1.1 202 ");
    if (is_websocket_message(response.ptr)) return dialect_seed004_web.look(parser, response, seen);
    return memcmp(response.ptr, accepted.ptr, accepted.len) == 0 ? SIGHT_STORED : reject(response, seen);
}

// A browser sends Sec-Fetch-Site, without which Herald refuses a cookie.
static int before_request(struct buf *out, const struct greeter *greeter, size_t size) {
    return buf_printf(out,
                      "POST /v1/activities HTTP/1.1\r\nHost: bench\r\n%s\r\nSec-Fetch-Site: same-origin\r\n"
                      "Content-Type: application/json\r\nContent-Length: %zu\r\n\r\n",
                      greeter->header, size);
}

const struct dialect dialect_post = {.name = "post",
                                     .path = "/v1/stream",
                                     .posts = true,
                                     .acknowledged = true,
                                     .last = '\n',
                                     .after = "",
                                     .greet = greet,
                                     .frame = frame_response,
                                     .look = look_response,
                                     .before = before_request};
