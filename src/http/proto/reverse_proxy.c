// Requests that arrive through a reverse proxy. See reverse_proxy.h.
#include "http/proto/reverse_proxy.h"

#include "http/proto/http_private.h"

#include <string.h>
#include <strings.h>

// --- the client's address -------------------------------------------------------------------------------

static bool is_whitespace(char c) {
    return c == ' ' || c == '\t';
}

// Removes the last entry from a comma-separated list and returns it without surrounding whitespace.
static struct str take_last_entry(struct str *list) {
    const char *comma = memrchr(list->ptr, ',', list->len);
    const char *start = comma != NULL ? comma + 1 : list->ptr, *end = list->ptr + list->len;
    list->len = comma != NULL ? (size_t)(comma - list->ptr) : 0;
    while (start < end && is_whitespace(start[0])) start++;
    while (start < end && is_whitespace(end[-1])) end--;
    return (struct str){start, (size_t)(end - start)};
}

// Some load balancers add a port, brackets or an IPv6 zone. None of these identifies the client, so they are dropped.
static bool parse_entry(struct str entry, struct address *address) {
    char text[ADDRESS_TEXT_SIZE];
    struct str host, port;
    address_cut(entry, &host, &port);
    if (host.len > 2 && host.ptr[0] == '[' && host.ptr[host.len - 1] == ']')
        host = (struct str){host.ptr + 1, host.len - 2};
    if (!str_copy(host, text, sizeof text)) return false;
    text[strcspn(text, "%")] = '\0';
    return address_parse(text, 0, address);
}

struct address reverse_proxy_client(const struct http_request *request, const struct address *peer,
                                    const struct networks *trusted) {
    struct address client = *peer;
    struct str name, list;
    if (!networks_hold(trusted, peer)) return client;
    // Several header lines form one list. HAProxy, for example, adds a line and keeps the client's own.
    for (size_t i = request->work->field_count; i-- > 0;) {
        if (!http_header_at(request, i, &name, &list) || !http_is_token(name, "x-forwarded-for")) continue;
        while (list.len > 0) {
            struct str entry = take_last_entry(&list);
            if (entry.len == 0) continue;
            if (!parse_entry(entry, &client) || !networks_hold(trusted, &client)) return client;
        }
    }
    return client;
}

// --- the public URL -------------------------------------------------------------------------------------

// Returns the scheme, host and port of a URL as browsers send them, that is, without the scheme's default port.
static struct str origin_of(const char *url) {
    struct str origin = {url, (size_t)(address_url_path(url) - url)};
    struct str port = str_of(strncmp(url, "https:", 6) == 0 ? ":443" : ":80");
    if (origin.len > port.len && memcmp(url + origin.len - port.len, port.ptr, port.len) == 0)
        origin.len -= port.len;
    return origin;
}

static bool equal_ignoring_case(struct str a, struct str b) {
    return a.len > 0 && a.len == b.len && strncasecmp(a.ptr, b.ptr, a.len) == 0;
}

bool reverse_proxy_is_origin(const char *url, struct str origin) {
    return equal_ignoring_case(origin_of(url), origin);
}

const char *reverse_proxy_prefix(const char *url, const struct http_request *request) {
    const char *path = address_url_path(url), *scheme_end = strstr(url, "://");
    if (path[0] == '\0' || scheme_end == NULL) return "";
    struct str authority = {scheme_end + 3, origin_of(url).len - (size_t)(scheme_end + 3 - url)}, value;
    if (http_header(request, "host", &value) == 1 && equal_ignoring_case(authority, value)) return path;
    return http_header(request, "origin", &value) == 1 && reverse_proxy_is_origin(url, value) ? path : "";
}
