// Counts connections and enforces the connection limits. See conn_limits.h.
// Memory may run out while a table grows: the element then has hh.tbl == NULL.
#define HASH_NONFATAL_OOM          1
#define uthash_nonfatal_oom(entry) ((void)(entry))
#include "serve/conn_limits.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <uthash.h>

struct visitor { // the connection count of one client address
    struct address_key key;
    unsigned connections;
    UT_hash_handle hh;
};

struct conn_limits {
    struct visitor_limits limits;
    struct visitor *all;
    atomic_uint now;
    atomic_uint_fast64_t seen, refused;
};

static struct visitor *visitor_of(const struct conn_limits *visitors, const struct address *from,
                                  struct address_key *key) {
    struct visitor *visitor;
    struct address_key of = address_key(from);
    memset(key, 0, sizeof *key); // zero it first, because keys are compared bytewise
    memcpy(key->bytes, of.bytes, sizeof key->bytes);
    key->family = of.family;
    HASH_FIND(hh, visitors->all, key, sizeof *key, visitor);
    return visitor;
}

static const char *count_in(struct conn_limits *visitors, const struct address *from) {
    struct address_key key;
    struct visitor *visitor = visitor_of(visitors, from, &key);
    const struct visitor_limits *limits = &visitors->limits;
    if (limits->most != 0 && visitors->now >= limits->most)
        return "the server has reached its connection limit (max_connections)";
    if (limits->per_address != 0 && visitor && visitor->connections >= limits->per_address &&
        !networks_hold(&limits->exempt, from))
        return "your address has reached its connection limit (connections_per_address)";
    if (!visitor) {
        visitor = calloc(1, sizeof *visitor);
        if (!visitor) return "the server is out of memory";
        visitor->key = key;
        HASH_ADD(hh, visitors->all, key, sizeof visitor->key, visitor);
        if (!visitor->hh.tbl) {
            free(visitor);
            return "the server is out of memory";
        }
    }
    visitor->connections++;
    visitors->now++;
    return NULL;
}

const char *conn_limits_enter(struct conn_limits *visitors, const struct address *from) {
    const char *why = count_in(visitors, from);
    visitors->seen++;
    if (why) visitors->refused++;
    return why;
}

void conn_limits_leave(struct conn_limits *visitors, const struct address *from) {
    struct address_key key;
    struct visitor *visitor = visitor_of(visitors, from, &key);
    visitors->now--;
    if (--visitor->connections > 0) return;
    HASH_DEL(visitors->all, visitor);
    free(visitor);
}

struct conn_limits *conn_limits_open(const struct visitor_limits *limits, struct err *err) {
    struct conn_limits *visitors = calloc(1, sizeof *visitors);
    if (visitors)
        visitors->limits = *limits;
    else
        (void)err_set(err, ERR_MEMORY, "out of memory");
    return visitors;
}

void conn_limits_set_limits(struct conn_limits *visitors, const struct visitor_limits *limits) {
    visitors->limits = *limits;
}

void conn_limits_close(struct conn_limits *visitors) {
    struct visitor *visitor, *next;
    if (!visitors) return;
    HASH_ITER(hh, visitors->all, visitor, next) {
        HASH_DEL(visitors->all, visitor);
        free(visitor);
    }
    free(visitors);
}

unsigned conn_limits_now(const struct conn_limits *visitors) {
    return atomic_load_explicit(&visitors->now, memory_order_relaxed);
}

uint64_t conn_limits_seen(const struct conn_limits *visitors) {
    return atomic_load_explicit(&visitors->seen, memory_order_relaxed);
}

uint64_t conn_limits_refused(const struct conn_limits *visitors) {
    return atomic_load_explicit(&visitors->refused, memory_order_relaxed);
}
