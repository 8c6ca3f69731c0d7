// The session cookie, and the checks of the page that a request comes from. See cookie.h.
//
// Browsers attach a cookie no matter which page made the request. To prevent CSRF, the cookie is accepted only
// if the browser's headers show that the page belongs to this server. Browsers also send a cookie to every port
// of a host, so the cookie name includes the port.
#include "http/signin/cookie.h"

#include "http/call_answer.h"
#include "http/call_read.h"
#include "http/oauth/provider.h"
#include "http/proto/cors.h"
#include "http/proto/reverse_proxy.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#define COOKIE_NAME_SIZE 16

// --- the cookie -----------------------------------------------------------------------------------------

static void name_cookie(const struct call *call, char name[COOKIE_NAME_SIZE]) {
    struct str host = call_header_text(call, "host");
    size_t at = host.len;
    while (at > 0 && host.ptr[at - 1] >= '0' && host.ptr[at - 1] <= '9') at--;
    int digits = (int)(host.len - at);
    bool port = at > 0 && host.ptr[at - 1] == ':' && digits > 0 && digits <= 5;
    (void)snprintf(name, COOKIE_NAME_SIZE, "herald%s%.*s", port ? "_" : "", port ? digits : 0,
                   port ? host.ptr + at : "");
}

bool call_cookie(struct call *call, struct str *value) {
    char name[COOKIE_NAME_SIZE];
    struct str left;
    bool found;
    if (!call_header(call, "Cookie", &found, &left)) return false;
    *value = (struct str){0};
    if (!found) return true;
    name_cookie(call, name);
    size_t len = strlen(name);
    while (left.len > 0 && value->len == 0) {
        const char *end = memchr(left.ptr, ';', left.len);
        struct str one = {left.ptr, end != NULL ? (size_t)(end - left.ptr) : left.len};
        size_t taken = one.len + (end != NULL);
        left = (struct str){left.ptr + taken, left.len - taken};
        while (one.len > 0 && one.ptr[0] == ' ') one = (struct str){one.ptr + 1, one.len - 1};
        if (one.len > len && memcmp(one.ptr, name, len) == 0 && one.ptr[len] == '=')
            *value = (struct str){one.ptr + len + 1, one.len - len - 1};
    }
    return true;
}

bool call_is_https(const struct call *call) {
    struct str origin = call_header_text(call, "origin");
    return call->conn->transport.tls != NULL || (origin.len > 8 && memcmp(origin.ptr, "https://", 8) == 0);
}

void cookie_set(struct call *call, const char *secret, int64_t keep_ms) {
    char name[COOKIE_NAME_SIZE];
    name_cookie(call, name);
    struct buf *header = &call->worker->header;
    int rc = buf_printf(header, "Set-Cookie: %s=%s; HttpOnly; SameSite=Lax; Path=%s/", name,
                        secret != NULL ? secret : "",
                        reverse_proxy_prefix(call->worker->settings.address, call->request));
    if (secret == NULL || keep_ms > 0) rc |= buf_printf(header, "; Max-Age=%" PRId64, keep_ms / 1000);
    if ((rc | buf_append_text(header, call_is_https(call) ? "; Secure\r\n" : "\r\n")) != 0)
        call->conn->doomed = true;
}

// --- origin checks ----------------------------------------------------------------------------------------

static bool is_of_host(const struct call *call, struct str origin) {
    struct str host = call_header_text(call, "host");
    const char *address = call->worker->settings.address; // A reverse proxy may have rewritten Host.
    if (reverse_proxy_is_origin(address, origin)) return true;
    const char *scheme = memmem(origin.ptr, origin.len, "://", 3);
    if (scheme == NULL || host.len == 0) return false;
    return (size_t)(origin.ptr + origin.len - (scheme + 3)) == host.len &&
           strncasecmp(scheme + 3, host.ptr, host.len) == 0;
}

// Over plain HTTP to a remote host, browsers omit Sec-Fetch-Site. They still send Origin, except with a GET.
bool guard_cookie(struct call *call) {
    struct str site = call_header_text(call, "sec-fetch-site"), origin = call_header_text(call, "origin");
    bool reads = call->route->method == METHOD_GET, signs_in = call->route->who == WHO_SIGNS_IN, ours;
    if (reads)
        ours = !str_equal_text(site, "cross-site");
    else if (site.len > 0)
        ours = str_equal_text(site, "same-origin") || str_equal_text(site, "none");
    else
        // A sign-in request without an Origin header does not come from a browser, so it needs no CSRF check.
        ours = is_of_host(call, origin) || (signs_in && origin.len == 0);
    if (ours) return true;
    return call_refuse(
        call, PROBLEM_FORBIDDEN,
        "the session cookie is accepted only from this server's own origin; send Authorization instead",
        site.len > 0 ? "Sec-Fetch-Site" : "Origin");
}

// Browsers also attach the session cookie to requests from pages on other ports and subdomains, and a page
// cannot open a WebSocket without it. The cookie is ignored in such requests.
bool cookie_is_foreign(const struct call *call) {
    struct str site = call_header_text(call, "sec-fetch-site"),
               mode = call_header_text(call, "sec-fetch-mode");
    struct str origin = call_header_text(call, "origin");
    if (call->route->method != METHOD_GET) return false; // guard_cookie checks other methods.
    if (str_equal_text(site, "same-origin") || str_equal_text(site, "none")) return false;
    if (site.len == 0 && mode.len > 0) return false; // Node.js fetch; browsers send both headers or neither.
    if (origin.len == 0) // Ignore the cookie for embedded images and scripts, but not for followed links.
        return str_equal_text(site, "same-site") && mode.len > 0 && !str_equal_text(mode, "navigate");
    if (str_equal_text(site, "cross-site")) // guard_cookie refuses origins that are not allowed.
        return cors_allows(provider_origins(call->conn), origin);
    return site.len > 0 || !is_of_host(call, origin);
}

// Browsers do not apply CORS to WebSockets, so the server must check the origin itself. A request without
// Origin does not come from a browser.
bool guard_page(struct call *call) {
    struct str site = call_header_text(call, "sec-fetch-site"), origin = call_header_text(call, "origin");
    bool ours = origin.len == 0 || str_equal_text(site, "same-origin") || is_of_host(call, origin);
    if (ours ||
        (call->credentials.kind != CREDENTIALS_COOKIE && cors_allows(provider_origins(call->conn), origin)))
        return true;
    return call_refuse(call, PROBLEM_FORBIDDEN,
                       "a WebSocket may be opened only from this server's own origin or, without the session "
                       "cookie, from an origin in allow_origin",
                       "Origin");
}
