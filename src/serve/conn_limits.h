// How many connections there are, in all and from each address, whatever they speak. On the core thread, but for what is said.
#pragma once

#include "base/address.h"
#include "base/err.h"
#include "net/networks.h"

struct visitor_limits {
    unsigned most;          // max_connections
    unsigned per_address;   // connections_per_address; of either 0: no limit
    struct networks exempt; // forwarded_from: per_address does not apply to reverse proxies
};

struct conn_limits;
struct conn_limits *conn_limits_open(const struct visitor_limits *limits, struct err *err);
void conn_limits_set_limits(struct conn_limits *visitors, const struct visitor_limits *limits);
// Counts one in. NULL: it is welcome, and conn_limits_leave counts it out; else a sentence why not.
const char *conn_limits_enter(struct conn_limits *visitors, const struct address *from);
void conn_limits_leave(struct conn_limits *visitors, const struct address *from);
void conn_limits_close(struct conn_limits *visitors); // NULL is fine

// Any thread.
unsigned conn_limits_now(const struct conn_limits *visitors);
uint64_t conn_limits_seen(const struct conn_limits *visitors);    // since the start, with those
uint64_t conn_limits_refused(const struct conn_limits *visitors); // for whom there was no room
