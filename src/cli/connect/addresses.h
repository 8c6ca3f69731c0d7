// Parses lists of server addresses. A server has two: the URL of its HTTP API, and "host:port" of its TCP protocol (the stream).
#pragma once

#include "cli/args.h"

#define ADDRESSES_DEFAULT "127.0.0.1:3780"

struct address_list {
    char items[ARGS_SERVERS][ARGS_SERVER_MAX + 1];
    size_t count;
};

// Servers that share their accounts. A URL has a lower-case scheme and no final slash, and a stream address has a port.
struct addresses {
    struct address_list urls, streams;
};

// How the user has chosen to connect. Without any of these, a connection uses TLS unless it goes to loopback.
struct security {
    bool tls, plaintext;
    const char *ca, *fingerprint; // NULL if not given
};

// Each function returns -1 with the cause and the remedy in `err`, or 0. It refuses a remote http URL without `plaintext`.

// Reads --server, -rh, -rp and --numport. An address without a scheme is that of the HTTP API if `http` is set.
int addresses_of_options(struct addresses *out, const struct args *args, bool http,
                         const struct security *security, struct err *err);
// Reads a list such as HERALD_SERVERS, which has URLs and stream addresses. If `needs_url` is set and the list has no URL, each
// entry also gives a URL: port 3780 becomes 3781, and any other port stays.
int addresses_of_list(struct addresses *out, const char *list, bool needs_url,
                      const struct security *security, struct err *err);

const char *addresses_at(const struct addresses *addresses, size_t index); // of both kinds; NULL at the end
// Appends a text that addresses_of_list accepts. Returns nonzero if out of memory.
int addresses_write(const struct addresses *addresses, struct buf *out);
bool addresses_have(const struct addresses *addresses, struct str address); // ignores case
bool addresses_are_among(const struct addresses *some, const struct addresses *all);
bool address_list_add(struct address_list *list, const char *address); // Returns false if it does not fit.
bool addresses_have_default_ports(const struct addresses *addresses);  // Every stream address has port 3780.
