// Socket addresses: parsing, formatting, and the key by which per-address limits are counted.
#pragma once

#include "base/text.h"

#include <netinet/in.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/socket.h>

struct address { // smaller than sockaddr_storage, because every connection stores an address
    union {
        struct sockaddr any;
        struct sockaddr_in v4;
        struct sockaddr_in6 v6;
    } storage;
    socklen_t len;
};
#define ADDRESS_TEXT_SIZE 64 // "[IPv6%zone]:port" and the terminator
#define ADDRESS_HOST_MAX  255

// Splits "host:port" or "[v6]:port" without resolving the host. An empty host means 127.0.0.1. Returns false
// if the text is malformed.
bool address_split(struct str text, char host[ADDRESS_HOST_MAX + 1], uint16_t *port);
// Splits "host:port" or "[v6]:port" without validating it. The port is optional, and *port is empty if it is
// missing. A bare "::1" counts as a host. An IPv6 host keeps its brackets.
void address_cut(struct str text, struct str *host, struct str *port);
// Formats "host:port", adding brackets to an IPv6 host that has none. Returns false if `text` is too small.
bool address_join(struct str host, unsigned port, char *text, size_t capacity);
// Returns the path of a URL: "/herald" for "https://example.org/herald". Without a path, returns the empty
// string at the end of `url`.
const char *address_url_path(const char *url);
// Like address_cut, but also accepts a URL. Returns the host. `port` may be NULL.
struct str address_url_host(struct str url, struct str *port);
// Returns whether a server can be published under `path`. The path is empty, or consists of segments of letters, digits and
// "-._~" that each follow a slash. "." and ".." are not segments. Trailing slashes are allowed.
bool address_is_base_path(const char *path);
// Parses a numeric IP address. Returns false for anything else, including a host name.
bool address_parse(const char *host, uint16_t port, struct address *address);
// Finds the address to listen on for a machine that others reach as `host`. A numeric host is used as it is.
// A host name gives the IPv4 wildcard, because the name may resolve differently later. Returns false if
// `host` is neither.
bool address_behind(const char *host, uint16_t port, struct address *address);
void address_format(const struct address *address, char text[ADDRESS_TEXT_SIZE]);      // includes the port
void address_format_host(const struct address *address, char text[ADDRESS_TEXT_SIZE]); // omits the port
uint16_t address_port(const struct address *address);
bool address_is_wildcard(const struct address *address);
bool address_is_loopback(const struct address *address);
// These two take "host:port" and resolve no name. The name localhost counts as loopback.
bool address_text_is_wildcard(struct str text);
bool address_text_is_loopback(struct str text);
// Takes the host of a URL, and also accepts the spellings that libcurl resolves without DNS: "LOCALHOST" and "127.1".
bool address_host_is_loopback(struct str host);
// The key that per-address limits count by: a whole IPv4 address (even if IPv4-mapped), or an IPv6 /64
// prefix.
struct address_key {
    uint8_t bytes[8];
    uint8_t family; // 4 or 6
};
struct address_key address_key(const struct address *address);
