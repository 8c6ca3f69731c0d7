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
// Admits and counts a new connection, at a limit in place of the oldest evictable one. Returns NULL on success,
// and the caller must later call conn_limits_leave. Otherwise returns the reason for the refusal.
const char *conn_limits_enter(struct conn_limits *visitors, const struct address *from);
void conn_limits_leave(struct conn_limits *visitors, const struct address *from);
void conn_limits_close(struct conn_limits *visitors); // accepts NULL

enum eviction {
    EVICT_ABRUPTLY, // The socket is shut down in both directions.
    // A connection with unread input is protected instead. Otherwise only the input is shut down, so that the owner
    // can end TLS properly. The owner must protect the connection before each read.
    EVICT_IF_SILENT,
};

// A connection that may have to give up its place at a limit. Eviction makes its socket readable, and its owner then
// closes it. The fields are private.
struct evictable {
    struct conn_limits *limits;
    struct visitor *visitor;
    int fd;
    enum eviction eviction;
    bool listed, evicted;
    struct evictable *prev, *next;                 // among all
    struct evictable *visitor_prev, *visitor_next; // among those of its address
};

// Prepares a connection that conn_limits_enter has just admitted. It starts out protected.
void evictable_init(struct conn_limits *visitors, struct evictable *connection, const struct address *from,
                    int fd, enum eviction eviction);
// Protects the connection, or makes it the newest evictable one. Returns false if it has already been evicted. Any
// thread may call this.
bool evictable_set(struct evictable *connection, bool evictable);
// Call this once, on any thread, before the socket is closed.
void evictable_fini(struct evictable *connection);

// These counters may be read from any thread.
unsigned conn_limits_now(const struct conn_limits *visitors);
// Returns the number of connections since startup, including refused ones.
uint64_t conn_limits_seen(const struct conn_limits *visitors);
// Returns the number of connections refused since startup.
uint64_t conn_limits_refused(const struct conn_limits *visitors);
// Returns max_connections if it has made the server refuse a client and 90% of it have been in use since. Otherwise
// returns 0.
unsigned conn_limits_reached(const struct conn_limits *visitors);
