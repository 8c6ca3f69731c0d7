// Drives libcurl's multi interface from an event loop. See http_post.h.
#include "net/http_post.h"

#include "base/clock.h"
#include "net/sock.h"
#include "net/system_cas.h"

#include <curl/curl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <utlist.h>

#define KEPT_CONNECTIONS 256L
#define CA_CACHE_SECONDS 60L

// The queued requests to one scheme, host and port. libcurl's own limit per host would also hold back the other
// requests, and would count the wait towards the timeout.
struct post_origin {
    struct http_post *waiting;
    unsigned running;
    struct post_origin *prev, *next;
    char name[];
};

struct watched_socket {
    struct http_poster *poster;
    struct sock *sock;
    struct watched_socket *prev, *next;
};

struct http_poster {
    struct loop *loop;
    CURLM *multi;                     // NULL until the first request
    struct timer *timeout, *dispatch; // libcurl's timer; starts queued requests
    struct http_post *running;
    unsigned running_count;
    struct post_origin *origins;
    struct watched_socket *sockets;
    bool paused, closing;
};

// --- results -----------------------------------------------------------------------------------------------

// libcurl's detailed messages contain durations, so they would differ at each attempt.
static const char *cause_of(CURLcode code) {
    switch (code) {
    case CURLE_COULDNT_RESOLVE_HOST: return "the host name does not resolve";
    case CURLE_COULDNT_CONNECT: return "the receiver cannot be reached";
    case CURLE_OPERATION_TIMEDOUT: return "the receiver did not respond within 10 seconds";
    case CURLE_GOT_NOTHING:
    case CURLE_SEND_ERROR:
    case CURLE_RECV_ERROR: return "the receiver closed the connection without a response";
    case CURLE_PEER_FAILED_VERIFICATION:
        if (system_lacks_cas(curl_version_info(CURLVERSION_NOW)->cainfo))
            return "this server has no file of trusted CAs; install ca-certificates, or set SSL_CERT_FILE";
        return "the receiver's certificate is not trusted, has expired, or is for another host name";
    case CURLE_SSL_CACERT_BADFILE:
        return "this server's file of trusted CAs is invalid; set SSL_CERT_FILE to a PEM file";
    case CURLE_SSL_CONNECT_ERROR: return "the receiver does not speak TLS 1.2 or later";
    case CURLE_WEIRD_SERVER_REPLY:
    case CURLE_UNSUPPORTED_PROTOCOL: return "the receiver does not speak HTTP";
    default: return curl_easy_strerror(code);
    }
}

static void set_error(struct http_post *post, const char *text) {
    (void)snprintf(post->error, sizeof post->error, "%s", text);
}

// Returns an empty string if the response lacks the header.
static const char *header_of(const struct http_post *post, const char *name) {
    struct curl_header *header;
    return curl_easy_header(post->handle, name, 0, CURLH_HEADER, -1, &header) == CURLHE_OK ? header->value
                                                                                           : "";
}

// A date counts from the response's own Date, so the two clocks need not agree.
static unsigned retry_after_ms(const struct http_post *post) {
    const char *value = header_of(post, "Retry-After");
    uint64_t seconds = 0;
    if (value[strspn(value, "0123456789")] == '\0') {
        seconds = strtoull(value, NULL, 10);
    } else {
        int64_t then = curl_getdate(value, NULL), now = curl_getdate(header_of(post, "Date"), NULL);
        if (now < 0) now = clock_wall_ms() / 1000;
        if (then > now) seconds = (uint64_t)(then - now);
    }
    return 1000 * (seconds < HTTP_POST_RETRY_AFTER_MAX_S ? (unsigned)seconds : HTTP_POST_RETRY_AFTER_MAX_S);
}

// If memory runs out, only the explanation is lost.
static void keep_explanation(struct http_post *post, struct str bytes) {
    size_t space = HTTP_POST_EXPLANATION_MAX - post->explanation.len;
    (void)buf_append(&post->explanation, bytes.ptr, bytes.len < space ? bytes.len : space);
}

// The status counts even if the rest of the response is too long or never arrives.
static void note_result(struct http_post *post, CURLcode code) {
    long status = 0;
    curl_easy_getinfo(post->handle, CURLINFO_RESPONSE_CODE, &status);
    post->status = status >= 200 ? (unsigned)status : 0;
    if (post->keeps_body && code != CURLE_OK) post->status = 0;
    if (post->keeps_body && post->received > HTTP_POST_RESPONSE_MAX)
        set_error(post, "the receiver's response is longer than 64 KiB");
    else if (post->status == 0)
        set_error(post, cause_of(code == CURLE_OK ? CURLE_WEIRD_SERVER_REPLY : code));
    else if (status >= 300)
        (void)snprintf(post->error, sizeof post->error, "the receiver responded with status %ld%s", status,
                       status < 400 ? ", and redirects are not followed" : "");
    if (status < 400) return;
    post->retry_after_ms = retry_after_ms(post);
    if (post->explanation.len == 0 && !post->keeps_body)
        keep_explanation(post, str_of(header_of(post, "X-WNS-Error-Description")));
}

static void free_handle(struct http_post *post) {
    curl_easy_cleanup(post->handle);
    curl_slist_free_all(post->lines);
    post->handle = post->lines = NULL;
}

static void detach(struct http_post *post) {
    struct http_poster *poster = post->poster;
    if (post->handle != NULL) {
        curl_multi_remove_handle(poster->multi, post->handle);
        free_handle(post);
        DL_DELETE(poster->running, post);
        poster->running_count--;
        if (post->origin != NULL) post->origin->running--;
    } else {
        DL_DELETE(post->origin->waiting, post);
    }
    if (post->origin != NULL) timer_start(poster->dispatch, 0, 0);
    post->poster = NULL;
    post->origin = NULL;
}

void http_post_cancel(struct http_post *post) {
    if (!http_post_is_pending(post)) return;
    detach(post);
    buf_wipe(&post->explanation);
}

static void act(struct http_poster *poster, curl_socket_t fd, int events) {
    int count;
    const CURLMsg *message;
    curl_multi_socket_action(poster->multi, fd, events, &count);
    while ((message = curl_multi_info_read(poster->multi, &count)) != NULL) {
        struct http_post *post = NULL;
        curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &post);
        note_result(post, message->data.result);
        detach(post);
        struct buf explanation = post->explanation; // `done` may free or restart the request.
        post->done(post);
        buf_wipe(&explanation);
    }
}

// --- libcurl's sockets and timer -----------------------------------------------------------------------------

static void on_ready(void *context, unsigned events) {
    const struct watched_socket *watched = context;
    act(watched->poster, sock_fd(watched->sock),
        (events & SOCK_WANT_READ ? CURL_CSELECT_IN : 0) | (events & SOCK_WANT_WRITE ? CURL_CSELECT_OUT : 0));
}

static void unwatch(struct watched_socket *watched) {
    DL_DELETE(watched->poster->sockets, watched);
    (void)sock_detach(watched->sock);
    free(watched);
}

// An error result would abort all requests. A request whose socket cannot be watched times out instead.
static int watch_socket(CURL *handle, curl_socket_t fd, int what, void *context, void *assigned) {
    struct http_poster *poster = context;
    struct watched_socket *watched = assigned;
    unsigned wanted =
        (what & CURL_POLL_IN ? SOCK_WANT_READ : 0) | (what & CURL_POLL_OUT ? SOCK_WANT_WRITE : 0);
    (void)handle;
    if (what == CURL_POLL_REMOVE) {
        if (watched != NULL) unwatch(watched);
    } else if (watched != NULL) {
        sock_want(watched->sock, wanted);
    } else {
        watched = calloc(1, sizeof *watched);
        if (watched == NULL) return 0;
        watched->poster = poster;
        watched->sock = sock_open(poster->loop, fd, wanted, on_ready, watched, NULL);
        if (watched->sock == NULL) {
            free(watched);
            return 0;
        }
        DL_APPEND(poster->sockets, watched);
        curl_multi_assign(poster->multi, fd, watched);
    }
    return 0;
}

static void on_timeout(void *context) {
    act(context, CURL_SOCKET_TIMEOUT, 0);
}

static int set_timeout(CURLM *multi, long ms, void *context) {
    struct http_poster *poster = context;
    (void)multi;
    if (ms < 0)
        timer_stop(poster->timeout);
    else // The loop's clock is rounded down. A timer that fired early would not be set again.
        timer_start(poster->timeout, ms > 0 ? (uint64_t)ms + 1 : 0, 0);
    return 0;
}

static int open_multi(struct http_poster *poster) {
    if (poster->multi != NULL) return 0;
    if (curl_global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK) poster->multi = curl_multi_init();
    if (poster->multi == NULL) return -1;
    curl_multi_setopt(poster->multi, CURLMOPT_MAXCONNECTS, KEPT_CONNECTIONS);
    curl_multi_setopt(poster->multi, CURLMOPT_SOCKETFUNCTION, watch_socket);
    curl_multi_setopt(poster->multi, CURLMOPT_SOCKETDATA, poster);
    curl_multi_setopt(poster->multi, CURLMOPT_TIMERFUNCTION, set_timeout);
    curl_multi_setopt(poster->multi, CURLMOPT_TIMERDATA, poster);
    return 0;
}

// --- starting requests ---------------------------------------------------------------------------------------

// NOLINTNEXTLINE(readability-non-const-parameter): libcurl defines the type of the callback.
static size_t on_body(char *bytes, size_t size, size_t count, void *context) {
    struct http_post *post = context;
    long status = 0;
    curl_easy_getinfo(post->handle, CURLINFO_RESPONSE_CODE, &status);
    if (status >= 400 && !post->keeps_body) keep_explanation(post, (struct str){bytes, size * count});
    post->received += size * count;
    if (post->received > HTTP_POST_RESPONSE_MAX ||
        (post->keeps_body && buf_append(&post->explanation, bytes, size * count) != 0))
        return CURL_WRITEFUNC_ERROR;
    return size * count;
}

static int add_headers(struct http_post *post) {
    post->lines = curl_slist_append(NULL, "Expect:"); // Send the body together with the headers.
    for (const char *const *header = post->headers; post->lines != NULL && *header != NULL; header++)
        if (curl_slist_append(post->lines, *header) == NULL) return -1;
    return post->lines != NULL ? 0 : -1;
}

static int set_options(struct http_post *post) {
    int failed = 0;
#define SET(option, value) (failed |= curl_easy_setopt(post->handle, CURLOPT_##option, (value)) != CURLE_OK)
    SET(NOSIGNAL, 1L);
    SET(QUICK_EXIT, 1L); // Do not wait for a hanging DNS lookup.
    SET(PROXY, "");
    SET(PROTOCOLS_STR, "http,https");
    SET(HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
    SET(SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2);
    SET(USERAGENT, "herald/" HERALD_VERSION);
    SET(URL, post->url);
    SET(HTTPHEADER, post->lines);
    SET(POSTFIELDSIZE_LARGE, (curl_off_t)post->body.len);
    SET(POSTFIELDS, post->body.len > 0 ? post->body.ptr : "");
    if (post->get) SET(HTTPGET, 1L);
    SET(TIMEOUT_MS, (long)HTTP_POST_TIMEOUT_MS);
    SET(PRIVATE, post);
    SET(WRITEFUNCTION, on_body);
    SET(WRITEDATA, post);
    SET(TCP_KEEPALIVE, 1L);
    // libcurl parses the file of CAs for every connection, unless no directory of CAs is set.
    const char *file = system_ca_file(curl_version_info(CURLVERSION_NOW)->cainfo);
    const char *directory = system_ca_directory();
    SET(CAINFO, file);
    if (directory != NULL || file != NULL) SET(CAPATH, directory);
    SET(CA_CACHE_TIMEOUT, CA_CACHE_SECONDS);
#undef SET
    return failed ? -1 : 0;
}

static int run(struct http_poster *poster, struct http_post *post, struct post_origin *origin) {
    post->handle = open_multi(poster) == 0 ? curl_easy_init() : NULL;
    if (post->handle == NULL || add_headers(post) != 0 || set_options(post) != 0 ||
        curl_multi_add_handle(poster->multi, post->handle) != CURLM_OK) {
        free_handle(post);
        set_error(post, "out of memory");
        return -1;
    }
    post->poster = poster;
    post->origin = origin;
    if (origin != NULL) origin->running++;
    DL_APPEND(poster->running, post);
    poster->running_count++;
    return 0;
}

static bool has_capacity(const struct http_poster *poster, const struct post_origin *origin) {
    return origin->running < (poster->running_count < HTTP_POST_CROWDED ? HTTP_POST_PER_ORIGIN : 1);
}

// Starts the queued requests whose turn has come, and frees the unused origins.
static void dispatch(void *context) {
    struct http_poster *poster = context;
    struct post_origin *origin, *next;
    DL_FOREACH_SAFE(poster->origins, origin, next) {
        while (!poster->paused && origin->waiting != NULL && has_capacity(poster, origin)) {
            struct http_post *post = origin->waiting;
            DL_DELETE(origin->waiting, post);
            post->poster = NULL;
            if (post->prepare != NULL && !post->prepare(post)) continue;
            if (run(poster, post, origin) != 0) post->done(post);
        }
        if (origin->waiting != NULL || origin->running > 0) continue;
        DL_DELETE(poster->origins, origin);
        free(origin);
    }
}

// Returns NULL if memory runs out.
static struct post_origin *origin_of(struct http_poster *poster, const char *url) {
    const char *slashes = strstr(url, "//"), *host = slashes != NULL ? slashes + 2 : url;
    struct str name = {url, (size_t)(host - url) + strcspn(host, "/?#")};
    struct post_origin *origin;
    DL_FOREACH(poster->origins, origin) {
        if (str_equal_text(name, origin->name)) return origin;
    }
    origin = calloc(1, sizeof *origin + name.len + 1);
    if (origin == NULL) return NULL;
    memcpy(origin->name, name.ptr, name.len);
    DL_APPEND(poster->origins, origin);
    return origin;
}

int http_post_start(struct http_poster *poster, struct http_post *post) {
    post->status = post->retry_after_ms = 0;
    post->explanation = (struct buf){0};
    post->error[0] = '\0';
    post->received = 0;
    post->handle = post->lines = NULL;
    if (!poster->closing && !post->queued) return run(poster, post, NULL);
    post->origin = poster->closing ? NULL : origin_of(poster, post->url);
    if (post->origin == NULL) {
        set_error(post, poster->closing ? "the server is stopping" : "out of memory");
        return -1;
    }
    post->poster = poster;
    DL_APPEND(post->origin->waiting, post);
    timer_start(poster->dispatch, 0, 0);
    return 0;
}

// --- the poster ----------------------------------------------------------------------------------------------

struct http_poster *http_poster_open(struct loop *loop, struct err *err) {
    struct http_poster *poster = calloc(1, sizeof *poster);
    if (poster == NULL) {
        err_set(err, ERR_MEMORY, "out of memory");
        return NULL;
    }
    poster->loop = loop;
    poster->timeout = timer_open(loop, on_timeout, poster, err);
    poster->dispatch = timer_open(loop, dispatch, poster, err);
    if (poster->timeout != NULL && poster->dispatch != NULL) return poster;
    http_poster_close(poster);
    return NULL;
}

static struct http_post *any_pending(const struct http_poster *poster) {
    for (const struct post_origin *origin = poster->origins; origin != NULL; origin = origin->next)
        if (origin->waiting != NULL) return origin->waiting;
    return poster->running;
}

void http_poster_close(struct http_poster *poster) {
    if (poster == NULL) return;
    poster->closing = true;
    for (struct http_post *post; (post = any_pending(poster)) != NULL;) {
        http_post_cancel(post);
        set_error(post, "the server is stopping");
        post->done(post);
    }
    dispatch(poster);
    curl_multi_cleanup(poster->multi);
    while (poster->sockets != NULL) unwatch(poster->sockets);
    timer_close(poster->timeout);
    timer_close(poster->dispatch);
    free(poster);
}

unsigned http_poster_running(const struct http_poster *poster) {
    return poster->running_count;
}

void http_poster_pause(struct http_poster *poster, bool paused) {
    if (poster->paused && !paused) timer_start(poster->dispatch, 0, 0);
    poster->paused = paused;
}
