// Checks and normalizes server addresses. See addresses.h.
#include "cli/connect/addresses.h"

#include "base/address.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#define STREAM_PORT "3780"
#define HTTP_PORT   "3781"
#define SIZE        (ARGS_SERVER_MAX + 1)

struct parts {
    const char *scheme; // "http://", "https://" or ""
    char host[SIZE], port[SIZE], path[SIZE];
};

static int refuse(struct err *err, const char *what, const char *why) {
    return err_set(err, ERR_INVALID, "%.*s: %s", (int)strnlen(what, 80), what, why);
}

// Splits "[::1]:5" into "[::1]" and "5", and "::1" into "[::1]" and "". Returns false if the host is invalid.
static bool split_host(const char *text, struct parts *parts) {
    struct str name, digits;
    address_cut(str_of(text), &name, &digits);
    if (name.len == 0 || strpbrk(text, "/?#@\\ \"<>^`{|}")) return false;
    bool bare_v6 = name.ptr[0] != '[' && memchr(name.ptr, ':', name.len);
    if (!str_copy(digits, parts->port, SIZE) ||
        snprintf(parts->host, SIZE, bare_v6 ? "[%.*s]" : "%.*s", (int)name.len, name.ptr) >= SIZE)
        return false;
    return bare_v6 || (text[0] == '[') == (parts->host[strlen(parts->host) - 1] == ']');
}

static int split(const char *server, struct parts *parts, struct err *err) {
    char text[SIZE];
    uint64_t port;
    *parts = (struct parts){.scheme = !args_is_url(server) ? "" : server[4] == ':' ? "http://" : "https://"};
    size_t start = strlen(parts->scheme), len = strlen(server);
    while (start > 0 && len > start && server[len - 1] == '/') len--;
    (void)str_copy((struct str){server, len}, text, sizeof text);
    if (start > 0) { // A reverse proxy may serve the API under a path.
        size_t at = (size_t)(address_url_path(text) - text);
        (void)str_copy(str_of(text + at), parts->path, SIZE);
        text[at] = '\0';
    }
    if (!address_is_base_path(parts->path))
        return refuse(err, server,
                      "has an invalid path; use letters, digits and -._~, as in https://example.org/herald");
    if (!split_host(text + start, parts))
        return refuse(err, server, "invalid server address; use a URL such as http://127.0.0.1:" HTTP_PORT);
    if (parts->port[0] && (!text_parse_u64(str_of(parts->port), &port) || port == 0 || port > 65535))
        return refuse(err, server, "invalid port; use a number from 1 to 65535");
    return 0;
}

bool address_list_add(struct address_list *list, const char *address) {
    if (list->count == ARGS_SERVERS || !str_copy(str_of(address), list->items[list->count], SIZE))
        return false;
    list->count++;
    return true;
}

// `port` applies if the address has none, and may be empty.
static int add(struct address_list *list, const struct parts *parts, const char *port, struct err *err) {
    char text[4 * SIZE];
    if (parts->port[0]) port = parts->port;
    (void)snprintf(text, sizeof text, "%s%s%s%s%s", parts->scheme, parts->host, port[0] ? ":" : "", port,
                   parts->path);
    if (address_list_add(list, text)) return 0;
    return refuse(err, text,
                  list->count == ARGS_SERVERS ? "too many servers are listed" : "the address is too long");
}

static int add_url(struct addresses *out, const char *server, struct parts parts, const char *port,
                   const struct security *security, struct err *err) {
    bool may_be_plain = security->plaintext || address_host_is_loopback(str_of(parts.host));
    if (port == NULL) port = parts.scheme[0] ? "" : HTTP_PORT;
    if (!parts.scheme[0]) parts.scheme = may_be_plain && !security->tls ? "http://" : "https://";
    if (!may_be_plain && strcmp(parts.scheme, "http://") == 0)
        return refuse(err, server,
                      "passwords and messages would cross the network unencrypted; use https://, or add "
                      "--plaintext if you trust the network");
    return add(&out->urls, &parts, port, err);
}

int addresses_of_options(struct addresses *out, const struct args *args, bool http,
                         const struct security *security, struct err *err) {
    const char *port = args->numport ? args->numport : STREAM_PORT;
    struct parts parts;
    out->urls.count = out->streams.count = 0;
    bool has_course_flags = args->host != NULL || args->port != NULL;
    size_t count = args->server_count == 0 && !has_course_flags ? 1 : args->server_count;
    for (size_t i = 0; i < count; i++) {
        const char *server = args->server_count > 0 ? args->servers[i] : "127.0.0.1";
        if (split(server, &parts, err) != 0 ||
            (http || parts.scheme[0] ? add_url(out, server, parts, args->numport, security, err)
                                     : add(&out->streams, &parts, port, err)) != 0)
            return -1;
    }
    if (!has_course_flags) return 0;
    if (!split_host(args->host ? args->host : "localhost", &parts) || parts.port[0])
        return refuse(err, "-rh", "needs a host name or an IP address, without a port");
    parts.scheme = "";
    parts.path[0] = '\0';
    return add(&out->streams, &parts, args->port ? args->port : port, err);
}

int addresses_of_list(struct addresses *out, const char *list, bool needs_url,
                      const struct security *security, struct err *err) {
    char server[SIZE];
    struct parts parts;
    out->urls.count = out->streams.count = 0;
    needs_url &= strstr(list, "://") == NULL;
    for (const char *at = list + strspn(list, ", "); *at != '\0'; at += strspn(at, ", ")) {
        struct str entry = {at, strcspn(at, ", ")};
        at += entry.len;
        if (!str_copy(entry, server, sizeof server)) return refuse(err, entry.ptr, "the address is too long");
        if (split(server, &parts, err) != 0) return -1;
        if (!parts.scheme[0] && add(&out->streams, &parts, STREAM_PORT, err) != 0) return -1;
        if (!parts.scheme[0] && strcmp(parts.port, STREAM_PORT) == 0) parts.port[0] = '\0';
        if ((parts.scheme[0] || needs_url) && add_url(out, server, parts, NULL, security, err) != 0)
            return -1;
    }
    return out->urls.count + out->streams.count > 0 ? 0 : refuse(err, "HERALD_SERVERS", "lists no server");
}

const char *addresses_at(const struct addresses *addresses, size_t index) {
    if (index < addresses->streams.count) return addresses->streams.items[index];
    index -= addresses->streams.count;
    return index < addresses->urls.count ? addresses->urls.items[index] : NULL;
}

int addresses_write(const struct addresses *addresses, struct buf *out) {
    const char *address;
    int status = 0;
    for (size_t i = 0; status == 0 && (address = addresses_at(addresses, i)) != NULL; i++)
        status = buf_printf(out, "%s%s", i > 0 ? "," : "", address);
    return status;
}

bool addresses_have(const struct addresses *addresses, struct str wanted) {
    const char *address;
    for (size_t i = 0; (address = addresses_at(addresses, i)) != NULL; i++)
        if (strlen(address) == wanted.len && strncasecmp(address, wanted.ptr, wanted.len) == 0) return true;
    return false;
}

bool addresses_are_among(const struct addresses *some, const struct addresses *all) {
    const char *address;
    for (size_t i = 0; (address = addresses_at(some, i)) != NULL; i++)
        if (!addresses_have(all, str_of(address))) return false;
    return true;
}

bool addresses_have_default_ports(const struct addresses *addresses) {
    for (size_t i = 0; i < addresses->streams.count; i++)
        if (strcmp(strrchr(addresses->streams.items[i], ':') + 1, STREAM_PORT) != 0) return false;
    return true;
}
