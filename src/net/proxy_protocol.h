// The PROXY protocol (haproxy.org, proxy-protocol.txt), versions 1 and 2: by the first bytes of a connection a proxy tells for
// whom it has made it. Reading it, without a socket.
#pragma once

#include "base/address.h"
#include "net/networks.h"
#include "net/sock.h"

#include <stddef.h>

#define PROXY_MAX                                                                                            \
    107 // bytes that tell; behind them version 2 may carry more, such as the client's certificate

enum proxy_result {
    PROXY_MORE,  // all of these bytes belong to the header, and it goes on
    PROXY_DONE,  // the first *used bytes are the header; it may be longer than what was looked at
    PROXY_NONE,  // it does not begin as one
    PROXY_WRONG, // it does, but cannot be understood
};

// Looks at the `len` first bytes of a connection; PROXY_MAX are enough. DONE: *from is the client's address; it stays as it was
// when the header names none, for the proxy speaks for itself.
enum proxy_result proxy_read(const char *bytes, size_t len, size_t *used, struct address *from);

// --- connections of proxies, until they have told for whom they are ----------------------------------------
// Nothing behind the header is read. On the loop's thread.

#define PROXIES_MOST 1024u // at a time; one more is closed

struct proxies;
// `accepted` gets each as from a listener, with the address that its header names. Who sends no header within patience_ms, or
// something else, is closed, and that is logged.
struct proxies *proxies_open(struct loop *loop, uint64_t patience_ms,
                             void (*accepted)(void *context, int fd, const struct address *from),
                             void *context, struct err *err);
void proxies_take(struct proxies *proxies, int fd, const struct address *proxy); // takes `fd`
void proxies_close(struct proxies *proxies); // and all that wait there; NULL is fine
