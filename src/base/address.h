// Addresses as people write them, as machines hold them, and as limits count them.
#pragma once

#include "base/text.h"

#include <netinet/in.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/socket.h>

struct address { // there is one of these per connection: no room for families that TCP does not have
    union {
        struct sockaddr any;
        struct sockaddr_in v4;
        struct sockaddr_in6 v6;
    } storage;
    socklen_t len;
};
#define ADDRESS_TEXT_SIZE 64 // "[IPv6%zone]:port" and the terminator
#define ADDRESS_HOST_MAX  255

// "host:port", "[v6]:port"; an empty host means 127.0.0.1. Host is not resolved. False: malformed.
bool address_split(struct str text, char host[ADDRESS_HOST_MAX + 1], uint16_t *port);
// Cuts "host:port", "[v6]:port", and either without a port; a bare "::1" is a host. *port is empty when there is none; a host
// keeps its brackets. Nothing is checked.
void address_cut(struct str text, struct str *host, struct str *port);
// The other way: a host of colons gets its brackets, if it has none. False: it does not fit.
bool address_join(struct str host, unsigned port, char *text, size_t capacity);
// Returns the path of a URL: "/herald" for "https://example.org/herald". Without a path, returns the URL's terminator.
const char *address_url_path(const char *url);
// Returns whether a server can be published under `path`. The path is empty, or consists of segments of letters, digits and
// "-._~" that each follow a slash. "." and ".." are not segments. Trailing slashes are allowed.
bool address_is_base_path(const char *path);
// Numeric host only.
bool address_parse(const char *host, uint16_t port, struct address *address);
// Where a machine listens that others reach as `host`: there, or all of its IPv4 addresses when that is a name, which may
// mean another one tomorrow. False: it is neither.
bool address_behind(const char *host, uint16_t port, struct address *address);
void address_format(const struct address *address, char text[ADDRESS_TEXT_SIZE]);      // with port
void address_format_host(const struct address *address, char text[ADDRESS_TEXT_SIZE]); // without
uint16_t address_port(const struct address *address);
bool address_is_wildcard(const struct address *address);
bool address_is_loopback(const struct address *address);
// What per-address limits count by: IPv4 whole (also when mapped into IPv6), IPv6 its /64.
struct address_key {
    uint8_t bytes[8];
    uint8_t family; // 4 or 6
};
struct address_key address_key(const struct address *address);
