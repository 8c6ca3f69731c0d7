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

struct visitors;
struct visitors *visitors_open(const struct visitor_limits *limits, struct err *err);
void visitors_set_limits(struct visitors *visitors, const struct visitor_limits *limits);
// Counts one in. NULL: it is welcome, and visitors_leave counts it out; else a sentence why not.
const char *visitors_enter(struct visitors *visitors, const struct address *from);
void visitors_leave(struct visitors *visitors, const struct address *from);
void visitors_close(struct visitors *visitors); // NULL is fine

// Any thread.
unsigned visitors_now(const struct visitors *visitors);
uint64_t visitors_seen(const struct visitors *visitors);    // since the start, with those
uint64_t visitors_refused(const struct visitors *visitors); // for whom there was no room
