// The PROXY protocol, versions 1 and 2 (haproxy.org, proxy-protocol.txt). A reverse proxy sends the client's
// address in a header at the start of the connection. The parser, proxy_read, does no I/O.
#pragma once

#include "base/address.h"
#include "net/networks.h"
#include "net/sock.h"

#include <stddef.h>

// Bytes needed to parse any PROXY header. A version 2 header may carry more data after them, such as the
// client's certificate.
#define PROXY_MAX 107

enum proxy_result {
    PROXY_MORE,  // all bytes so far belong to the header, which is incomplete
    PROXY_DONE,  // the header is *used bytes long, which may exceed the bytes given
    PROXY_NONE,  // the data does not start with a PROXY header
    PROXY_WRONG, // the header is malformed
};

// Parses the first `len` bytes of a connection. PROXY_MAX bytes are always enough. On PROXY_DONE, *from is
// the client's address. It is unchanged if the header has no address, as on the proxy's own connections.
enum proxy_result proxy_read(const char *bytes, size_t len, size_t *used, struct address *from);

// --- proxy connections that are waiting for their header ---------------------------------------------------
// These functions read nothing beyond the header. Call them on the event loop's thread.

// Most connections that may wait for their PROXY header. Further connections are closed.
#define PROXIES_MOST 1024u

struct proxies;
// `accepted` receives each connection, as from a listener, with the client address from its header. A
// connection that sends no valid header within patience_ms is closed and logged.
struct proxies *proxies_open(struct loop *loop, uint64_t patience_ms,
                             void (*accepted)(void *context, int fd, const struct address *from),
                             void *context, struct err *err);
void proxies_take(struct proxies *proxies, int fd, const struct address *proxy); // takes ownership of `fd`
void proxies_close(struct proxies *proxies); // also closes pending connections; accepts NULL
