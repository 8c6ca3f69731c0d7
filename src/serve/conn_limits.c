// Counts connections and enforces the connection limits. See conn_limits.h.
// Memory may run out while a table grows: the element then has hh.tbl == NULL.
#define HASH_NONFATAL_OOM          1
#define uthash_nonfatal_oom(entry) ((void)(entry))
#include "serve/conn_limits.h"

#include "base/log.h"

#include <assert.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <uthash.h>
#include <utlist.h>

#define EVICTING_MAX 256 // evicted connections that are not closed yet, and so exceed the limits

struct visitor { // the connection count of one client address
    struct address_key key;
    unsigned connections;
    struct evictable *evictable; // oldest first
    UT_hash_handle hh;
};

struct conn_limits {
    struct visitor_limits limits;
    struct visitor *all;
    atomic_uint now;
    atomic_uint full_at; // the value of max_connections at which a client was last refused, or 0
    atomic_uint_fast64_t seen, refused;
    uint64_t evictions;
    pthread_mutex_t lock;        // protects the fields below, every struct evictable, and the visitors' lists
    struct evictable *evictable; // oldest first
    unsigned evicting;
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

static void set_listed(struct conn_limits *visitors, struct evictable *connection, bool listed) {
    if (listed == connection->listed) return;
    connection->listed = listed;
    if (listed) {
        DL_APPEND(visitors->evictable, connection);
        DL_APPEND2(connection->visitor->evictable, connection, visitor_prev, visitor_next);
    } else {
        DL_DELETE(visitors->evictable, connection);
        DL_DELETE2(connection->visitor->evictable, connection, visitor_prev, visitor_next);
    }
}

void evictable_init(struct conn_limits *visitors, struct evictable *connection, const struct address *from,
                    int fd, enum eviction eviction) {
    struct address_key key;
    *connection = (struct evictable){
        .limits = visitors, .visitor = visitor_of(visitors, from, &key), .fd = fd, .eviction = eviction};
    assert(connection->visitor != NULL);
}

bool evictable_set(struct evictable *connection, bool evictable) {
    struct conn_limits *visitors = connection->limits;
    pthread_mutex_lock(&visitors->lock);
    bool present = !connection->evicted;
    set_listed(visitors, connection, evictable && present);
    pthread_mutex_unlock(&visitors->lock);
    return present;
}

void evictable_fini(struct evictable *connection) {
    struct conn_limits *visitors = connection->limits;
    pthread_mutex_lock(&visitors->lock);
    set_listed(visitors, connection, false);
    if (connection->evicted) visitors->evicting--;
    pthread_mutex_unlock(&visitors->lock);
}

static bool has_request_waiting(const struct evictable *connection) {
    int unread;
    return connection->eviction == EVICT_IF_SILENT && ioctl(connection->fd, FIONREAD, &unread) == 0 &&
           unread > 0;
}

// Evicts the oldest evictable connection of one address, or of any if `visitor` is NULL. Returns false if it cannot.
static bool evict(struct conn_limits *visitors, struct visitor *visitor) {
    pthread_mutex_lock(&visitors->lock);
    struct evictable **list = visitor != NULL ? &visitor->evictable : &visitors->evictable;
    while (*list != NULL && has_request_waiting(*list)) set_listed(visitors, *list, false);
    struct evictable *oldest = *list;
    bool found = oldest != NULL && visitors->evicting < EVICTING_MAX;
    if (found) {
        set_listed(visitors, oldest, false);
        oldest->evicted = true;
        visitors->evicting++;
        // The lock keeps its owner from closing the descriptor.
        (void)shutdown(oldest->fd, oldest->eviction == EVICT_IF_SILENT ? SHUT_RD : SHUT_RDWR);
    }
    pthread_mutex_unlock(&visitors->lock);
    // Log only one eviction in a thousand, so that a connection flood does not fill the log.
    if (found && visitors->evictions++ % 1000 == 0)
        log_warn(L_MSG("idle or unauthenticated connection closed to admit a new one"),
                 L_STR("limit", visitor != NULL ? "connections_per_address" : "max_connections"));
    return found;
}

static const char *count_in(struct conn_limits *visitors, const struct address *from) {
    struct address_key key;
    struct visitor *visitor = visitor_of(visitors, from, &key);
    const struct visitor_limits *limits = &visitors->limits;
    bool full = limits->most != 0 && visitors->now >= limits->most;
    bool address_full = limits->per_address != 0 && visitor && visitor->connections >= limits->per_address &&
                        !networks_hold(&limits->exempt, from);
    bool refused = (full || address_full) && !evict(visitors, address_full ? visitor : NULL);
    if (refused && full) visitors->full_at = limits->most;
    if (refused)
        return full ? "the server has reached its connection limit (max_connections)"
                    : "your address has reached its connection limit (connections_per_address)";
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
    if (visitors->now < visitors->full_at - visitors->full_at / 10) visitors->full_at = 0;
    if (--visitor->connections > 0) return;
    HASH_DEL(visitors->all, visitor);
    free(visitor);
}

struct conn_limits *conn_limits_open(const struct visitor_limits *limits, struct err *err) {
    struct conn_limits *visitors = calloc(1, sizeof *visitors);
    if (!visitors) {
        (void)err_set(err, ERR_MEMORY, "out of memory");
        return NULL;
    }
    visitors->limits = *limits;
    pthread_mutex_init(&visitors->lock, NULL);
    return visitors;
}

void conn_limits_set_limits(struct conn_limits *visitors, const struct visitor_limits *limits) {
    if (limits->most != visitors->limits.most) visitors->full_at = 0;
    visitors->limits = *limits;
}

void conn_limits_close(struct conn_limits *visitors) {
    struct visitor *visitor, *next;
    if (!visitors) return;
    HASH_ITER(hh, visitors->all, visitor, next) {
        HASH_DEL(visitors->all, visitor);
        free(visitor);
    }
    pthread_mutex_destroy(&visitors->lock);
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

unsigned conn_limits_reached(const struct conn_limits *visitors) {
    return visitors->full_at;
}
