// HTTP/2 POST requests through libcurl, each sent at most once. See http2.h.
#include "net/http2.h"

#include "net/tls_certificate.h"

#include <curl/curl.h>
#include <string.h>

// --- a single request --------------------------------------------------------------------------------------

static size_t take_bytes(char *bytes, size_t size, size_t count, void *context) {
    struct http2 *http = context;
    if (http->may_come && !http->may_come(http->context)) return CURL_WRITEFUNC_PAUSE;
    return http->take(http->context, (struct str){bytes, size * count}) ? size * count : CURL_WRITEFUNC_ERROR;
}

static size_t take_line(char *bytes, size_t size, size_t count, void *context) {
    struct http2 *http = context;
    http->take_line(http->context, (struct str){bytes, size * count});
    return size * count;
}

static size_t give_bytes(char *to, size_t size, size_t count, void *context) {
    struct http2 *http = context;
    size_t len = size * count, left = http->body.len - http->sent;
    if (len > left) len = left;
    memcpy(to, http->body.ptr + http->sent, len);
    http->sent += len;
    return len;
}

#define SET(option, value) (failed |= curl_easy_setopt(http->handle, CURLOPT_##option, (value)) != CURLE_OK)

static int set_up(struct http2 *http) {
    int failed = 0;
    SET(NOSIGNAL, 1L);
    SET(PROXY, "");
    SET(PROTOCOLS_STR, "http,https");
    SET(USERAGENT, "herald/" HERALD_VERSION);
    SET(POST, 1L);
    SET(READFUNCTION, give_bytes); // no seek callback is set, so libcurl cannot resend the body
    SET(READDATA, http);
    SET(WRITEFUNCTION, take_bytes);
    SET(WRITEDATA, http);
    SET(HEADERFUNCTION, take_line);
    SET(HEADERDATA, http);
    SET(PRIVATE, http);
    SET(TCP_KEEPALIVE, 1L);
    SET(DNS_CACHE_TIMEOUT, 0L); // a host name may resolve differently next time
    return failed;
}

// Replaces the libcurl handle, which also discards its connections.
static int renew(struct http2 *http) {
    curl_easy_cleanup(http->handle);
    http->handle = curl_global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK ? curl_easy_init() : NULL;
    http->broken = !http->handle || set_up(http) != 0;
    return http->broken ? -1 : 0;
}

void http2_fini(struct http2 *http) {
    curl_easy_cleanup(http->handle);
    curl_slist_free_all(http->lines);
    http->handle = http->lines = NULL;
}

int http2_aim(struct http2 *http, const struct http2_place *place) {
    int failed = 0;
    if ((!http->handle || http->broken) && renew(http) != 0) return -1;
    if (place->socket) {
        SET(UNIX_SOCKET_PATH, place->socket);
        SET(HTTP_VERSION, (long)CURL_HTTP_VERSION_2_PRIOR_KNOWLEDGE);
    } else {
        SET(UNIX_SOCKET_PATH, NULL);
        SET(HTTP_VERSION, (long)CURL_HTTP_VERSION_2TLS);
        SET(SSLVERSION, (long)CURL_SSLVERSION_TLSv1_3);
        SET(CAINFO, place->authority);
        SET(CAPATH, TLS_NOBODY);
        SET(SSLCERT, place->certificate);
        SET(SSLKEY, place->key);
    }
    return failed ? -1 : 0;
}

int http2_begin(struct http2 *http, const char *url, const char *const *headers, struct str body,
                uint32_t connect_ms) {
    int failed = 0;
    curl_slist_free_all(http->lines);
    http->lines = NULL;
    for (; *headers; headers++) {
        struct curl_slist *more = curl_slist_append(http->lines, *headers);
        if (!more) return -1;
        http->lines = more;
    }
    http->body = body;
    http->sent = 0;
    SET(URL, url);
    SET(HTTPHEADER, http->lines);
    SET(POSTFIELDSIZE_LARGE, (curl_off_t)body.len);
    SET(CONNECTTIMEOUT_MS, (long)connect_ms);
    return failed ? -1 : 0;
}

static enum http_fault end_of(struct http2 *http, CURLcode code) {
    http->broken |= code != CURLE_OK;
    http->why = curl_easy_strerror(code);
    switch (code) {
    case CURLE_OK: return HTTP_NONE;
    case CURLE_PEER_FAILED_VERIFICATION: return HTTP_STRANGER;
    case CURLE_SSL_CACERT_BADFILE:
    case CURLE_SSL_CERTPROBLEM: return HTTP_BAD_PAPERS;
    case CURLE_OPERATION_TIMEDOUT: return HTTP_LATE;
    default: return HTTP_OTHER;
    }
}

enum http_fault http2_perform(struct http2 *http, uint32_t timeout_ms) {
    curl_easy_setopt(http->handle, CURLOPT_TIMEOUT_MS, (long)timeout_ms);
    return end_of(http, curl_easy_perform(http->handle));
}

void http2_resume(struct http2 *http) {
    curl_easy_pause(http->handle, CURLPAUSE_CONT);
}

// --- concurrent requests: struct http2_many is libcurl's multi handle --------------------------------------

struct http2_many *http2_open(void) {
    CURLM *multi = curl_global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK ? curl_multi_init() : NULL;
    // Use one connection per concurrent request, so that no response waits behind another.
    if (multi) curl_multi_setopt(multi, CURLMOPT_PIPELINING, CURLPIPE_NOTHING);
    return (struct http2_many *)multi;
}

void http2_close(struct http2_many *many) {
    curl_multi_cleanup((CURLM *)many);
}

int http2_add(struct http2_many *many, struct http2 *http) {
    curl_easy_setopt(http->handle, CURLOPT_FORBID_REUSE, 0L);
    return curl_multi_add_handle((CURLM *)many, http->handle) == CURLM_OK ? 0 : -1;
}

void http2_drop(struct http2_many *many, struct http2 *http) {
    curl_easy_setopt(http->handle, CURLOPT_FORBID_REUSE, 1L);
    curl_multi_remove_handle((CURLM *)many, http->handle);
    http->broken = true;
}

struct http2 *http2_next(struct http2_many *many, enum http_fault *fault) {
    struct http2 *http = NULL;
    int left;
    CURLMsg *message = curl_multi_info_read((CURLM *)many, &left);
    if (!message) return NULL;
    CURLcode code = message->data.result; // copy it, because removing the handle frees the message
    curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &http);
    curl_multi_remove_handle((CURLM *)many, http->handle);
    *fault = end_of(http, code);
    return http;
}

void http2_work(struct http2_many *many) {
    int running;
    curl_multi_perform((CURLM *)many, &running);
}

void http2_wait(struct http2_many *many, int timeout_ms) {
    curl_multi_poll((CURLM *)many, NULL, 0, timeout_ms, NULL);
}

void http2_wake(struct http2_many *many) {
    curl_multi_wakeup((CURLM *)many);
}
