// The HTTP client uses one libcurl easy handle per request. A shared multi handle keeps the connections.
#include "net/http_client.h"

#include "base/clock.h"
#include "base/secret.h"
#include "net/system_cas.h"
#include "net/tls_certificate.h"

#include <curl/curl.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define KEPT_CONNECTIONS 256L
#define PIN_SIZE         (sizeof "sha256//" + HTTP_KEY_SIZE)

_Static_assert(HTTP_KEY_SIZE == TLS_FINGERPRINT_SIZE && HTTP_WORDS_SIZE >= CURL_ERROR_SIZE,
               "a fingerprint fits, and libcurl's words do");

struct http_client {
    CURLM *multi;
    struct client_request *over; // finished requests, oldest first
    struct client_request **last;
};

struct http_client *http_client_open(struct err *err) {
    struct http_client *client = calloc(1, sizeof *client);
    if (client && curl_global_init(CURL_GLOBAL_DEFAULT) == 0) client->multi = curl_multi_init();
    if (client && client->multi) {
        client->last = &client->over;
        curl_multi_setopt(client->multi, CURLMOPT_MAXCONNECTS, KEPT_CONNECTIONS);
        return client;
    }
    free(client);
    err_set(err, ERR_MEMORY, "out of memory");
    return NULL;
}

static void drop(struct http_client *client, struct client_request *request) {
    if (!request->handle) return;
    curl_multi_remove_handle(client->multi, request->handle);
    curl_easy_cleanup(request->handle);
    curl_slist_free_all(request->lines);
    request->handle = request->lines = NULL;
}

void http_client_drop(struct http_client *client, struct client_request *request) {
    struct client_request **at = &client->over;
    drop(client, request);
    while (*at && *at != request) at = &(*at)->next;
    if (!*at) return;
    *at = request->next;
    if (!*at) client->last = at;
}

void http_client_close(struct http_client *client) {
    if (!client) return;
    CURL **all = curl_multi_get_handles(client->multi);
    for (CURL **one = all; one && *one; one++) {
        struct client_request *request = NULL;
        curl_easy_getinfo(*one, CURLINFO_PRIVATE, &request);
        if (request) drop(client, request);
    }
    curl_free((void *)all);
    curl_multi_cleanup(client->multi);
    free(client);
}

// --- receiving the response --------------------------------------------------------------------------------

static size_t take_bytes(char *bytes, size_t size, size_t count, void *context) {
    struct client_request *request = context;
    struct str piece = {bytes, size * count};
    long status = 0;
    curl_easy_getinfo(request->handle, CURLINFO_RESPONSE_CODE, &status);
    if (request->on_bytes && (status == 200 || status == 206)) {
        request->status = (unsigned)status;
        curl_off_t length = 0;
        curl_easy_getinfo(request->handle, CURLINFO_CONTENT_LENGTH_DOWNLOAD_T, &length);
        request->length = length > 0 ? (uint64_t)length : 0;
        bool more = request->on_bytes(request, piece);
        request->taken += piece.len;
        if (more) return piece.len;
        request->end = HTTP_STOPPED;
        return CURL_WRITEFUNC_ERROR;
    }
    size_t most = request->most > 0 ? request->most : HTTP_BODY_MAX;
    if (piece.len > most - request->answer.len || buf_append_str(&request->answer, piece)) {
        err_set(&request->err, ERR_LIMIT, "the response is too long");
        return CURL_WRITEFUNC_ERROR;
    }
    return piece.len;
}

// If `line` ("Name: value\r\n") is the header `name`, sets *value and returns true.
static bool is_header(struct str line, const char *name, struct str *value) {
    size_t len = strlen(name);
    if (line.len <= len || line.ptr[len] != ':' || strncasecmp(line.ptr, name, len) != 0) return false;
    *value = (struct str){line.ptr + len + 1, line.len - len - 1};
    while (value->len > 0 && (*value->ptr == ' ' || *value->ptr == '\t')) value->ptr++, value->len--;
    while (value->len > 0 && strchr("\r\n \t", value->ptr[value->len - 1])) value->len--;
    return true;
}

// A reverse proxy may set cookies of its own.
static void take_cookie(struct client_request *request, struct str cookie) {
    if (cookie.len < 6 || memcmp(cookie.ptr, "herald", 6) != 0) return;
    const char *equals = memchr(cookie.ptr, '=', cookie.len), *end = memchr(cookie.ptr, ';', cookie.len);
    if (equals != NULL && end != NULL && equals < end)
        str_copy((struct str){equals + 1, (size_t)(end - equals - 1)}, request->session,
                 sizeof request->session);
}

static size_t take_header(char *bytes, size_t size, size_t count, void *context) {
    struct client_request *request = context;
    struct str line = {bytes, size * count}, value;
    uint64_t seconds, crc;
    if (is_header(line, "Herald-Checksum", &value) && text_parse_u64(value, &crc))
        request->crc = (uint32_t)crc;
    if (is_header(line, "Herald-Size", &value)) (void)text_parse_u64(value, &request->size);
    if (is_header(line, "Herald-Image", &value)) (void)text_parse_u64(value, &request->image);
    if (is_header(line, "Herald-Clock", &value) && !str_copy(value, request->clock, sizeof request->clock))
        request->clock[0] = '\0';
    if (is_header(line, "ETag", &value) && !str_copy(value, request->etag, sizeof request->etag))
        request->etag[0] = '\0';
    if (is_header(line, "Herald-Version", &value) &&
        !str_copy(value, request->version, sizeof request->version))
        request->version[0] = '\0';
    if (is_header(line, "Retry-After", &value) && text_parse_u64(value, &seconds))
        request->retry_after_s = seconds > 3600 ? 3600 : (unsigned)seconds;
    if (is_header(line, "Set-Cookie", &value)) take_cookie(request, value);
    if (is_header(line, "Idempotency-Replayed", &value)) request->replayed = true;
    return line.len;
}

// Enforces the idle timeout, because libcurl's low-speed limit is an average and reacts late. libcurl calls
// this function on every transfer of data and each time it is polled.
static int watch(void *context, curl_off_t coming, curl_off_t come, curl_off_t going, curl_off_t gone) {
    struct client_request *request = context;
    uint64_t now_ms = clock_monotonic_ms();
    (void)coming, (void)going;
    if (come + gone != request->moved) {
        request->moved = come + gone;
        request->moved_ms = now_ms;
    }
    return now_ms - request->moved_ms > request->silence_ms;
}

// --- sending the request -----------------------------------------------------------------------------------

static int add_lines(struct client_request *request) {
    // Suppress "Expect: 100-continue", so that the body is sent together with the headers.
    static const char *const always[] = {"Expect:", "Accept:", NULL};
    struct curl_slist *lines = NULL;
    const char *const *sets[] = {always, request->headers};
    for (int i = 0; i < 2; i++) {
        for (const char *const *line = sets[i]; *line; line++) {
            struct curl_slist *more = curl_slist_append(lines, *line);
            if (!more) {
                curl_slist_free_all(lines);
                return -1;
            }
            lines = more;
        }
    }
    request->lines = lines;
    return 0;
}

static void write_pin(const char *key, char pin[PIN_SIZE]) {
    size_t len = strlen("SHA256:");
    strcpy(pin, "sha256//"); // NOLINT: the prefix fits, and str_copy bounds the rest
    str_copy(str_of(strlen(key) > len ? key + len : ""), pin + 8, PIN_SIZE - 8);
}

// Returns the system's file of CAs, or NULL if it has none. With a missing file, libcurl would fail before it
// sees the server's certificate, so the caller could not trust that certificate on first use.
static const char *readable_ca_file(CURL *handle) {
    char *built_in = NULL;
    curl_easy_getinfo(handle, CURLINFO_CAINFO, &built_in);
    return system_ca_file(built_in);
}

static CURLcode note_handshake(CURL *handle, void *tls, void *context) {
    (void)handle, (void)tls;
    ((struct client_request *)context)->began_handshake = true;
    return CURLE_OK;
}

static int set_up(CURL *handle, struct client_request *request) {
    char pin[PIN_SIZE];
    int failed = 0;
#define SET(option, value) (failed |= curl_easy_setopt(handle, CURLOPT_##option, (value)) != CURLE_OK)
    SET(NOSIGNAL, 1L);
    SET(QUICK_EXIT, 1L); // A request that times out must not wait for the name resolver.
    SET(PROXY, "");
    SET(PROTOCOLS_STR, "http,https");
    SET(HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
    SET(SSLVERSION, (long)CURL_SSLVERSION_TLSv1_3);
    SET(USERAGENT, "herald/" HERALD_VERSION);
    SET(URL, request->url);
    // Do not normalize the URL path. Otherwise a segment such as ".." would address another resource.
    SET(PATH_AS_IS, 1L);
    SET(CUSTOMREQUEST, request->method);
    SET(HTTPHEADER, request->lines);
    SET(CONNECTTIMEOUT_MS, (long)request->connect_ms);
    SET(TIMEOUT_MS, (long)request->answer_ms);
    SET(PRIVATE, request);
    SET(WRITEFUNCTION, take_bytes);
    SET(WRITEDATA, request);
    SET(HEADERFUNCTION, take_header);
    SET(HEADERDATA, request);
    SET(TCP_KEEPALIVE, 1L);
    if (request->proxy_header) SET(HAPROXYPROTOCOL, 1L);
    if (request->notes_handshake) SET(SSL_CTX_FUNCTION, note_handshake);
    if (request->notes_handshake) SET(SSL_CTX_DATA, request);
    if (request->probe_s) SET(TCP_KEEPIDLE, (long)request->probe_s);
    if (request->probe_s) SET(TCP_KEEPINTVL, (long)request->probe_s);
    if (request->body.ptr) {
        SET(POSTFIELDSIZE_LARGE, (curl_off_t)request->body.len);
        SET(POSTFIELDS, request->body.ptr);
    }
    SET(ERRORBUFFER, request->words);
    if (request->silence_ms) {
        request->moved = 0;
        request->moved_ms = clock_monotonic_ms();
        SET(XFERINFOFUNCTION, watch);
        SET(XFERINFODATA, request);
        SET(NOPROGRESS, 0L);
    }
    struct curl_blob text = {.data = (void *)(uintptr_t)request->ca_text.ptr,
                             .len = request->ca_text.len,
                             .flags = CURL_BLOB_COPY};
    if (request->ca) SET(CAINFO, request->ca);
    if (text.len > 0) SET(CAINFO_BLOB, &text);
    if (request->ca || text.len > 0 || request->certificate) {
        SET(CAPATH, TLS_NOBODY);
    } else {
        SET(CAINFO, readable_ca_file(handle));
        if (system_ca_directory()) SET(CAPATH, system_ca_directory());
    }
    if (request->certificate) SET(SSLCERT, request->certificate);
    if (request->certificate) SET(SSLKEY, request->private_key);
    if (request->any_name) SET(SSL_VERIFYHOST, 0L);
    if (request->key) {
        write_pin(request->key, pin);
        SET(PINNEDPUBLICKEY, pin);
        SET(SSL_VERIFYPEER, 0L);
        SET(SSL_VERIFYHOST, 0L);
    }
#undef SET
    return failed ? -1 : 0;
}

int http_client_send(struct http_client *client, struct client_request *request, struct err *err) {
    request->end = HTTP_UNREACHED;
    request->status = request->retry_after_s = request->connect_us = 0;
    request->clock[0] = request->etag[0] = request->version[0] = request->session[0] = '\0';
    request->replayed = request->began_handshake = false;
    request->crc = -1;
    request->fault = HTTP_NONE;
    request->words[0] = request->here[0] = '\0';
    request->length = request->taken = request->size = request->image = 0;
    request->err = (struct err){0};
    request->next = NULL;
    request->answer.len = 0;
    request->lines = NULL;
    request->handle = curl_easy_init();
    if (!request->handle || add_lines(request) || set_up(request->handle, request) ||
        curl_multi_add_handle(client->multi, request->handle) != CURLM_OK) {
        curl_easy_cleanup(request->handle);
        curl_slist_free_all(request->lines);
        request->handle = request->lines = NULL;
        return err_set(err, ERR_MEMORY, "out of memory");
    }
    return 0;
}

// --- classifying the result --------------------------------------------------------------------------------

// Returns whether the request was sent, possibly on an earlier connection. When a reused connection closes
// without a response, libcurl retries by itself, and may then report only that it could not connect.
static bool was_asked(CURL *handle) {
    curl_off_t at = 0;
    long sent = 0;
    curl_easy_getinfo(handle, CURLINFO_PRETRANSFER_TIME_T, &at);
    curl_easy_getinfo(handle, CURLINFO_REQUEST_SIZE, &sent);
    return at > 0 && sent > 0;
}

// Returns whether only the host name check failed. OpenSSL verifies the chain and reports failures as codes
// of 2 or more. libcurl checks the name afterwards, and leaves the code at 0, or at 1 (unspecified).
static bool is_misnamed(CURL *handle, CURLcode code) {
    long verified = 0;
    if (code != CURLE_PEER_FAILED_VERIFICATION) return false;
    curl_easy_getinfo(handle, CURLINFO_SSL_VERIFYRESULT, &verified);
    return verified < 2;
}

static enum http_fault fault_of(const struct client_request *request, CURLcode code) {
    switch (code) {
    case CURLE_OK: return HTTP_NONE;
    case CURLE_COULDNT_RESOLVE_HOST: return HTTP_NO_NAME;
    case CURLE_COULDNT_CONNECT: return HTTP_NOBODY;
    case CURLE_ABORTED_BY_CALLBACK:
    case CURLE_OPERATION_TIMEDOUT: return HTTP_LATE;
    case CURLE_GOT_NOTHING: return HTTP_CLOSED;
    case CURLE_PEER_FAILED_VERIFICATION:
        return is_misnamed(request->handle, code) ? HTTP_MISNAMED : HTTP_STRANGER;
    case CURLE_SSL_PINNEDPUBKEYNOTMATCH: return HTTP_OTHER_KEY;
    case CURLE_SSL_CONNECT_ERROR: return HTTP_NO_TLS;
    case CURLE_WEIRD_SERVER_REPLY:
    case CURLE_UNSUPPORTED_PROTOCOL: return HTTP_NO_HTTP;
    case CURLE_SSL_CERTPROBLEM:
    case CURLE_SSL_CACERT_BADFILE: return HTTP_BAD_PAPERS;
    case CURLE_WRITE_ERROR: return HTTP_TOO_LONG;
    case CURLE_OUT_OF_MEMORY: return HTTP_NO_MEMORY;
    default: // only libcurl's message shows that the server aborted the handshake
        return strstr(request->words, "alert") ? HTTP_UNWELCOME : HTTP_OTHER;
    }
}

static void say_failure(struct client_request *request, CURLcode code, bool asked) {
    static const struct {
        enum err_code code;
        const char *text;
    } words[] = {
        [HTTP_NO_NAME] = {ERR_ABSENT, "cannot resolve the host name"},
        [HTTP_NOBODY] = {ERR_ABSENT, "cannot connect: nothing is listening at that address"},
        [HTTP_CLOSED] = {ERR_ABSENT, "the server closed the connection without a response"},
        [HTTP_STRANGER] = {ERR_INVALID, "its certificate is not signed by a trusted CA"},
        [HTTP_MISNAMED] = {ERR_INVALID, "its certificate is trusted, but is for another host name"},
        [HTTP_OTHER_KEY] = {ERR_INVALID, "its public key does not match the expected fingerprint"},
        [HTTP_NO_TLS] = {ERR_INVALID, "the server does not speak TLS 1.3; use http:// if it has no TLS"},
        [HTTP_NO_HTTP] = {ERR_INVALID,
                          "the server does not speak HTTP on this port; use the port of its API"},
        [HTTP_OTHER] = {ERR_SYSTEM, NULL},
    };
    struct err *err = &request->err;
    enum http_fault fault = request->fault;
    if (fault == HTTP_LATE)
        err_set(err, ERR_ABSENT, "%s",
                !asked              ? "cannot connect: timed out"
                : request->on_bytes ? "no data received; a reverse proxy may be buffering the response"
                                    : "timed out waiting for the response");
    else if (code == CURLE_SSL_CACERT_BADFILE)
        err_set(err, ERR_INVALID, "cannot read the file given with --ca");
    else if (words[fault].text)
        err_set(err, words[fault].code, "%s", words[fault].text);
    else
        err_set(err, ERR_SYSTEM, "%s", curl_easy_strerror(code));
}

static enum http_end end_of(CURLcode code, bool asked) {
    switch (code) {
    case CURLE_PEER_FAILED_VERIFICATION:
    case CURLE_SSL_PINNEDPUBKEYNOTMATCH: return HTTP_DISTRUSTED;
    case CURLE_SSL_CACERT_BADFILE:
    case CURLE_WEIRD_SERVER_REPLY: // a server that does not speak HTTP cannot have run the request
    case CURLE_UNSUPPORTED_PROTOCOL: return HTTP_UNREACHED;
    default: return asked ? HTTP_LOST : HTTP_UNREACHED;
    }
}

static void finish(struct http_client *client, struct client_request *request, CURLcode code) {
    curl_off_t named = 0, connected = 0;
    long status = 0, connects = 0;
    const char *here = NULL;
    curl_easy_getinfo(request->handle, CURLINFO_RESPONSE_CODE, &status);
    curl_easy_getinfo(request->handle, CURLINFO_NUM_CONNECTS, &connects);
    curl_easy_getinfo(request->handle, CURLINFO_NAMELOOKUP_TIME_T, &named);
    curl_easy_getinfo(request->handle, CURLINFO_CONNECT_TIME_T, &connected);
    curl_easy_getinfo(request->handle, CURLINFO_LOCAL_IP, &here);
    str_copy(str_of(here), request->here, sizeof request->here);
    if (connects > 0 && connected > 0)
        request->connect_us = connected > named ? (uint32_t)(connected - named) + 1 : 1;
    request->status = (unsigned)status;
    if (code == CURLE_OK) {
        request->end = HTTP_ANSWERED;
    } else if (request->end != HTTP_STOPPED) {
        bool asked = was_asked(request->handle);
        if (asked && code == CURLE_COULDNT_CONNECT) code = CURLE_GOT_NOTHING;
        request->end = end_of(code, asked);
        request->fault = fault_of(request, code);
        if (!request->err.text[0]) say_failure(request, code, asked);
    }
    drop(client, request);
    *client->last = request;
    client->last = &request->next;
}

static void perform(struct http_client *client) {
    int running, left;
    CURLMsg *message;
    curl_multi_perform(client->multi, &running);
    while ((message = curl_multi_info_read(client->multi, &left))) {
        struct client_request *request = NULL;
        if (message->msg != CURLMSG_DONE) continue;
        CURLcode code = message->data.result; // copy it, because removing the handle frees the message
        curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &request);
        finish(client, request, code);
    }
}

static struct client_request *take(struct http_client *client) {
    struct client_request *request = client->over;
    if (!request) return NULL;
    client->over = request->next;
    if (!client->over) client->last = &client->over;
    request->next = NULL;
    return request;
}

struct client_request *http_client_wait(struct http_client *client, int timeout_ms, int also) {
    struct curl_waitfd extra = {.fd = also, .events = CURL_WAIT_POLLIN};
    if (client->over) return take(client);
    perform(client);
    if (client->over) return take(client);
    curl_multi_poll(client->multi, &extra, also >= 0 ? 1 : 0, timeout_ms, NULL);
    perform(client);
    return take(client);
}

// --- inspecting a server's certificate on first contact ----------------------------------------------------

int http_client_look(struct client_request *request, http_certificate_line *each, void *context) {
    struct curl_certinfo *shown = NULL;
    CURL *handle = request->handle = curl_easy_init();
    request->words[0] = '\0';
    int failed = handle == NULL || set_up(handle, request) != 0;
#define SET(option, value) (failed |= curl_easy_setopt(handle, CURLOPT_##option, (value)) != CURLE_OK)
    if (!failed) {
        SET(CONNECT_ONLY, 1L);
        SET(CERTINFO, 1L);
        SET(SSL_VERIFYPEER, 0L);
        SET(SSL_VERIFYHOST, 0L);
    }
#undef SET
    CURLcode code = failed ? CURLE_OUT_OF_MEMORY : curl_easy_perform(handle);
    request->fault = fault_of(request, code);
    if (code == CURLE_OK)
        curl_easy_getinfo(handle, CURLINFO_CERTINFO, &shown);
    else
        say_failure(request, code, false);
    bool more = true;
    for (int i = 0; shown && more && i < shown->num_of_certs; i++)
        for (struct curl_slist *line = shown->certinfo[i]; line && more; line = line->next)
            more = each(context, i, line->data);
    curl_easy_cleanup(handle);
    request->handle = NULL;
    return code == CURLE_OK ? 0 : -1;
}

struct shown_key {
    char *key;
    struct err *err;
    int status;
};

static bool take_key(void *context, int number, const char *line) {
    struct shown_key *shown = context;
    if (number > 0 || strncmp(line, "Cert:", 5) != 0) return number == 0;
    shown->status = tls_fingerprint_of(str_of(line + 5), shown->key, shown->err);
    return false;
}

int http_client_meet(const char *url, unsigned connect_ms, char key[HTTP_KEY_SIZE], struct err *err) {
    struct client_request request = {.url = url, .connect_ms = connect_ms, .answer_ms = connect_ms};
    struct shown_key shown = {.key = key, .err = err, .status = 1};
    if (http_client_look(&request, take_key, &shown) != 0)
        return err_set(err, request.err.code, "%s", request.err.text);
    return shown.status > 0 ? err_set(err, ERR_INVALID, "the server presented no certificate") : shown.status;
}
