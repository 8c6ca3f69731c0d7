// What a reverse proxy hides from the server: the client's address, and the path under which clients see the server.
// These functions use no socket and no clock. docs/admin/proxies.md has the configurations of the proxies.
#pragma once

#include "http/proto/http.h"
#include "net/networks.h"

// Returns the address of the client that sent `request` over a connection from `peer`.
//
// Each proxy appends the address of its own peer to X-Forwarded-For, so only the right end of the header is reliable. The
// client is the rightmost address that is not in `trusted`, where `peer` counts as the last entry. If the entries run out, or
// an entry is not an address, the result is the last proxy that was reached. An address from the header has port 0.
struct address reverse_proxy_client(const struct http_request *request, const struct address *peer,
                                    const struct networks *trusted);

// In the functions below, `url` is the option `address` without a trailing slash. It may be empty.

// Returns whether the value of an Origin header has the scheme, host and port of `url`.
bool reverse_proxy_is_origin(const char *url, struct str origin);

// Returns the path that the client puts before every route, such as "/herald". That is the path of `url` if the request's Host
// or Origin matches `url`. It is "" for a client that bypasses the proxy. The result points into `url` or is a constant.
const char *reverse_proxy_prefix(const char *url, const struct http_request *request);
