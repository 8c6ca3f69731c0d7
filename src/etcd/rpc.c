// A gRPC call is an HTTP/2 POST whose body is one length-prefixed message. The response is a series of such
// messages and a status.
#include "etcd/rpc.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define FRAME_HEAD 5
#define KEPT       (4u << 20) // largest buffer kept for the next response, in bytes

static int out_of_memory(struct err *err) {
    return err_set(err, ERR_MEMORY, "out of memory");
}

// --- receiving the response --------------------------------------------------------------------------------

static bool take_bytes(void *context, struct str bytes) {
    struct rpc *rpc = context;
    if (rpc->taken > 0) buf_consume(&rpc->told, rpc->taken);
    rpc->taken = 0;
    if (rpc->told.len > rpc->most + FRAME_HEAD || buf_append_str(&rpc->told, bytes) != 0) return false;
    return !rpc->has_come || rpc->has_come(rpc->context);
}

int rpc_next(struct rpc *rpc, struct str *message) {
    uint32_t len;
    size_t left = rpc->told.len - rpc->taken;
    const char *at = rpc->told.data + rpc->taken;
    if (left < FRAME_HEAD) return 0;
    memcpy(&len, at + 1, sizeof len);
    len = ntohl(len);
    // A non-zero first byte marks a compressed gRPC message, which was not requested.
    if (at[0] != 0 || len > rpc->most) return -1;
    if (left - FRAME_HEAD < len) return 0;
    *message = (struct str){at + FRAME_HEAD, len};
    rpc->taken += FRAME_HEAD + len;
    return 1;
}

// If `line` ("Name: value\r\n") is the header `name`, sets *value and returns true.
static bool is_line(struct str line, const char *name, struct str *value) {
    size_t len = strlen(name);
    if (line.len <= len || line.ptr[len] != ':' || strncasecmp(line.ptr, name, len) != 0) return false;
    *value = (struct str){line.ptr + len + 1, line.len - len - 1};
    while (value->len > 0 && *value->ptr == ' ') value->ptr++, value->len--;
    while (value->len > 0 && strchr("\r\n", value->ptr[value->len - 1])) value->len--;
    return true;
}

// Handles a header or a trailer, because the gRPC status can be in either.
static void take_line(void *context, struct str line) {
    struct rpc *rpc = context;
    struct str value;
    uint64_t status;
    if (is_line(line, "grpc-status", &value) && text_parse_u64(value, &status) && status < 100)
        rpc->status = (int)status;
    if (is_line(line, "grpc-message", &value)) str_copy(value, rpc->words, sizeof rpc->words);
}

// --- sending the request -----------------------------------------------------------------------------------

void rpc_init(struct rpc *rpc, size_t most) {
    *rpc = (struct rpc){
        .most = most, .status = -1, .http = {.take = take_bytes, .take_line = take_line, .context = rpc}};
}

void rpc_fini(struct rpc *rpc) {
    http2_fini(&rpc->http);
    buf_free(&rpc->asked);
    buf_free(&rpc->told);
}

int rpc_aim(struct rpc *rpc, const struct etcd_place *place, unsigned url, struct err *err) {
    const struct http2_place there = {.socket = place->socket[0] ? place->socket : NULL,
                                      .authority = place->authority,
                                      .certificate = place->certificate,
                                      .key = place->key};
    (void)str_copy(str_of(there.socket ? "http://localhost" : place->urls[url]), rpc->base, sizeof rpc->base);
    return http2_aim(&rpc->http, &there) == 0 ? 0 : out_of_memory(err);
}

unsigned rpc_next_url(const struct etcd_place *place, unsigned url) {
    for (unsigned i = 1; i <= ETCD_URLS_MAX; i++)
        if (place->urls[(url + i) % ETCD_URLS_MAX][0]) return (url + i) % ETCD_URLS_MAX;
    return 0;
}

struct proto rpc_question(struct rpc *rpc) {
    rpc->asked.len = rpc->told.len = rpc->taken = 0;
    if (rpc->told.cap > KEPT) buf_free(&rpc->told);
    struct proto proto = {.out = &rpc->asked};
    proto.failed = buf_append(&rpc->asked, "\0\0\0\0\0", FRAME_HEAD) != 0;
    return proto;
}

int rpc_begin(struct rpc *rpc, const struct proto *question, const char *method, enum rpc_manner manner,
              uint32_t patience_ms, struct err *err) {
    char url[sizeof rpc->base + 64], deadline[40];
    // Suppress "Expect: 100-continue", so that the body is sent together with the headers.
    const char *lines[] = {"Expect:", "Accept:", "Content-Type: application/grpc", "TE: trailers", NULL,
                           NULL,      NULL};
    size_t count = 4;
    if (manner != RPC_ANY) lines[count++] = "hasleader: true";
    // gRPC allows at most eight digits in the timeout.
    snprintf(deadline, sizeof deadline, "grpc-timeout: %um", patience_ms % 100000000);
    if (manner != RPC_STREAM) lines[count] = deadline;
    rpc->http.sent = rpc->told.len = rpc->taken = 0;
    rpc->status = -1;
    rpc->words[0] = '\0';
    if (question->failed) return out_of_memory(err);
    size_t len = rpc->asked.len - FRAME_HEAD;
    if (len > RPC_QUESTION_MAX)
        return err_set(err, ERR_INVALID, "the request to etcd is larger than 1.5 MiB");
    uint32_t bytes = htonl((uint32_t)len);
    memcpy(rpc->asked.data + 1, &bytes, sizeof bytes);
    snprintf(url, sizeof url, "%s/etcdserverpb.%s", rpc->base, method);
    return http2_begin(&rpc->http, url, lines, buf_str(&rpc->asked), patience_ms / 2 + 1) == 0
               ? 0
               : out_of_memory(err);
}

// --- classifying the result --------------------------------------------------------------------------------

// etcd acts only on a complete request, and libcurl reads the body only once it has a connection.
bool rpc_was_sent(const struct rpc *rpc) {
    return rpc->http.sent > 0;
}

// Maps a gRPC status and a substring of etcd's message to Herald's error. The first match wins.
static const struct {
    const char *part, *text;
    int status;
    enum err_code code;
} answers[] = {
    {"no leader", "etcd has no leader", 14, ERR_BUSY},
    {"not supported for learner", "this etcd member is not a voter yet", 14, ERR_BUSY},
    {"not supported for learner", "this etcd member is not a voter yet", 9, ERR_BUSY}, // etcd 3.6
    {"unhealthy cluster", "not all etcd members are connected yet", 14, ERR_BUSY},
    {"not capable", "etcd is starting", 14, ERR_BUSY},
    {"not capable", "etcd is starting", 9, ERR_BUSY}, // etcd 3.6
    {"space exceeded", "etcd's database is full", 8, ERR_LIMIT},
    {"too many requests", "etcd is overloaded", 8, ERR_BUSY},
    {"in sync with leader", "the new etcd member has not caught up yet", 9, ERR_BUSY},
    {"can only promote a learner", "the etcd member is already a voter", 9, ERR_EXISTS},
    {"too many learner", "another etcd member is joining", 9, ERR_BUSY},
    {"not enough started", "too few etcd members are running for this change", 9, ERR_BUSY},
    {"already exist", "the etcd member or lease already exists", 9, ERR_EXISTS},
    {"not leader", "this etcd member is not the leader", 9, ERR_INVALID},
    {"corrupt cluster", "an etcd alarm blocks all writes", 15, ERR_STORAGE},
    {"", "not found in etcd", 5, ERR_ABSENT},
    {"future revision", "etcd has not reached that revision", 11, ERR_INVALID},
    {"has been compacted", "etcd no longer has that revision", 11, ERR_ABSENT},
    {"", "etcd rejected the request", 3, ERR_INVALID},
    {"", "etcd rejected the request", 9, ERR_INVALID},
    {"", "this etcd does not support the request", 12, ERR_INVALID},
    {"", "etcd requires authentication", 7, ERR_INVALID},
    {"", "etcd requires authentication", 16, ERR_INVALID},
};

static int say_status(const struct rpc *rpc, struct err *err) {
    for (size_t i = 0; i < sizeof answers / sizeof *answers; i++)
        if (answers[i].status == rpc->status && strstr(rpc->words, answers[i].part))
            return err_set(err, answers[i].code, "%s (%s)", answers[i].text, rpc->words);
    return err_set(err, ERR_UNKNOWN, "the request to etcd failed: %s",
                   rpc->words[0] ? rpc->words : "no reason given");
}

static int say_failure(struct rpc *rpc, enum http_fault fault, struct err *err) {
    if (fault == HTTP_STRANGER)
        return err_set(err, ERR_BUSY, "etcd has a certificate of another cluster, or for another address");
    if (fault == HTTP_BAD_PAPERS) return err_set(err, ERR_INVALID, "a certificate or its key cannot be read");
    if (rpc_was_sent(rpc))
        return err_set(err, ERR_UNKNOWN, "%s",
                       fault == HTTP_LATE ? "etcd does not respond" : "the connection to etcd was lost");
    return err_set(err, ERR_BUSY, "cannot connect to etcd: %s", rpc->http.why);
}

int rpc_end(struct rpc *rpc, enum http_fault fault, struct err *err) {
    if (rpc->status > 0) return say_status(rpc, err);
    if (fault != HTTP_NONE) return say_failure(rpc, fault, err);
    if (rpc->status < 0) return err_set(err, ERR_UNKNOWN, "the server at that address is not etcd");
    return 0;
}
