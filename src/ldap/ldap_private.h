// The state of the LDAP server, private to src/ldap.
#pragma once

#include "auth/principal.h"
#include "ldap/protocol.h"
#include "ldap/search_cache.h"
#include "ldap/search_log.h"
#include "ldap/searches.h"
#include "ldap/server.h"
#include "serve/conn_limits.h"
#include "serve/connection.h"

#include <pthread.h>
#include <stdatomic.h>

// A connection is closed when its client has not read its responses for this long.
#define LDAP_UNREAD_MS ((uint64_t)15 * 60 * 1000)
#define LDAP_SLICE_US  2000u // A connection gives way to others after this much work.

// The addresses from which applications have connected recently. Their users share such an address.
#define APP_ADDRESSES  256
#define APP_ADDRESS_MS ((uint64_t)60 * 60 * 1000)
struct app_address {
    struct address_key key;
    uint64_t until_ms;
};

// The LDAP state of one worker thread, shared by its connections.
struct ldap_worker {
    struct mail drain;
    struct ldap_server *server;
    struct connection_set connections;
    struct mailbox *mailbox;
    struct timer *timer; // checks deadlines while there are connections
    bool draining;
    struct codec *codec;
    struct search_cache cache;
    struct view view;     // of the connection that is being served; see bind_view
    uint64_t commits;     // proposer_commits before the current database snapshot
    int64_t active_day;   // the day for which the open connections have been noted as uses
    uint64_t due_commits; // The timer checks the binds that have not been checked since this many commits.
    bool has_snapshot;
    struct account user;        // what view.user points to
    struct buf name, text;      // scratch space for a request's normalized DN and for a response's DN
    struct ldap_search *search; // an unused search whose memory the next one reuses, or NULL
    _Atomic uint64_t responses[OPERATION_COUNT][CODE_END], entries;
};

struct ldap_server {
    struct serving on;
    struct member *member;
    struct dn_base base;
    struct connection_security security;
    _Atomic uint64_t request_timeout_ms;
    atomic_bool log_searches;
    struct listener *listener;
    uint16_t port;
    struct mailbox *mailbox; // receives closed connections from the workers
    uint64_t accepted, refused;
    atomic_uint connections;
    pthread_mutex_t lock; // protects `refusals` and `app_addresses`
    struct {
        uint64_t until_ms; // the end of the current minute
        unsigned logged;
        uint64_t suppressed; // since the last line
    } refusals;
    struct app_address app_addresses[APP_ADDRESSES];
    unsigned worker_count;
    struct ldap_worker workers[];
};

struct ldap_conn {
    struct connection transport;
    struct ldap_worker *worker;
    struct evictable place;
    // A connection is bound as a user, as an application, or not at all.
    struct principal user;
    bool user_in_unix; // The user has bound below ou=unix.
    struct bound_app *app;
    uint64_t bind_commits; // proposer_commits at the last check of the bind
    bool revoked;          // the result of that check
    // One operation runs at a time. Later requests wait in transport.held.
    struct pending_bind *bind;
    struct ldap_search *search;
    struct search_log *search_log; // NULL unless `search` is logged
    size_t checked;   // bytes of transport.held that have been checked for an abandon of `search`
    bool keeps_place; // It has a valid or pending bind, so a connection limit does not evict it.
    bool yielded;     // It has more work, and continues in the next loop iteration.
    bool doomed;      // ldap_conn_settle closes it without sending more.
    bool closed;      // It only waits for the end of `bind`.
};

// --- server.c ---------------------------------------------------------------------------------------------
// Makes view.store include every acknowledged write. Connections share the snapshot until the loop iteration ends.
void ldap_worker_snapshot(struct ldap_worker *worker);
void ldap_worker_release(struct ldap_worker *worker, struct ldap_conn *conn); // Frees a closed connection.

// --- ldap_conn.c ------------------------------------------------------------------------------------------
void ldap_conn_attach(struct ldap_conn *conn);
void ldap_conn_respond(struct ldap_conn *conn, int id, enum ldap_operation operation,
                       struct ldap_response response);
// Serves waiting requests, sends, and sets the deadline. Every callback ends with it, and it may free `conn`.
void ldap_conn_settle(struct ldap_conn *conn);
// Both start to close, and ldap_conn_disconnect first sends a notice of disconnection. ldap_conn_settle must follow.
void ldap_conn_finish(struct ldap_conn *conn);
void ldap_conn_disconnect(struct ldap_conn *conn, enum ldap_code code, const char *text);
void ldap_conn_close(struct ldap_conn *conn);
void ldap_conn_evict(struct connection *transport); // the callback of connection_set_init
// Checks the bind without a request. A connection limit may evict the connection while its bind is revoked.
void ldap_conn_check_bind(struct ldap_conn *conn);

// --- bind.c -----------------------------------------------------------------------------------------------
// Responds at once, or sets conn->bind and responds later.
void bind_start(struct ldap_conn *conn, const struct ldap_request *request);
// Logs why a bind was refused, with a rate limit. `key` says what `name` is: "login", "unix_name", "app" or "dn".
void bind_log_refusal(struct ldap_conn *conn, const char *key, struct str name, const char *why);
void bind_forget(struct ldap_conn *conn);           // Makes the connection anonymous.
bool bind_is_present(const struct ldap_conn *conn); // also true for a revoked bind
// Sets the worker's view to what the connection may see now. A revoked bind sees as little as none.
struct view *bind_view(struct ldap_conn *conn);
void bind_check(struct ldap_conn *conn); // Like bind_view, but it does not count as a use of the connection.
