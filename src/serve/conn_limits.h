// Limits the number of connections, in total and per client address, across all protocols. Call these
// functions on the main thread, except where noted.
#pragma once

#include "base/address.h"
#include "base/err.h"
#include "net/networks.h"

struct visitor_limits {
    unsigned most;        // max_connections; 0 means no limit
    unsigned per_address; // connections_per_address; 0 means no limit
    // Reverse proxies (the option forwarded_from), to which the per-address limit does not apply.
    struct networks exempt;
};

struct conn_limits;
struct conn_limits *conn_limits_open(const struct visitor_limits *limits, struct err *err);
void conn_limits_set_limits(struct conn_limits *visitors, const struct visitor_limits *limits);
// Admits and counts a new connection. Returns NULL on success, and the caller must later call
// conn_limits_leave. Otherwise returns the reason for the refusal.
const char *conn_limits_enter(struct conn_limits *visitors, const struct address *from);
void conn_limits_leave(struct conn_limits *visitors, const struct address *from);
void conn_limits_close(struct conn_limits *visitors); // accepts NULL

// These counters may be read from any thread.
unsigned conn_limits_now(const struct conn_limits *visitors);
// Returns the number of connections since startup, including refused ones.
uint64_t conn_limits_seen(const struct conn_limits *visitors);
// Returns the number of connections refused since startup.
uint64_t conn_limits_refused(const struct conn_limits *visitors);
