// The HTTP state of one worker thread (serve/workers.h), shared by its connections. The worker checks their
// deadlines, notifies them of database changes and closes them. Everything here belongs to the worker thread
// unless it is marked for the main thread.
#pragma once

#include "auth/desk.h"
#include "base/log.h"
#include "base/timing.h"
#include "cluster/log/propose.h"
#include "http/http_settings.h"
#include "http/ops/metrics.h"
#include "http/proto/http.h"
#include "serve/connection.h"
#include "store/store.h"
#include "stream/say.h"
#include "wire/message.h"

#define WORKER_INPUT       CONNECTION_INPUT // most bytes that the JSON parser takes at a time
#define WORKER_DEPTH       8u               // maximum JSON nesting depth in a request body
#define WORKER_TICK_MS     250u             // interval between deadline checks
#define WORKER_WHEEL_SLOTS 32u              // ticks; they cover the longest wait of a follower

struct http_server;
struct call;
struct conn;
struct conn_ops;
struct extension;
struct follow;
struct provider;

struct http_worker {
    struct http_server *server;
    const struct conn_ops *ops; // callbacks for the worker's connections
    unsigned index;             // the worker's number
    struct loop *loop;
    struct mailbox *mailbox;
    struct stream *stream;
    struct proposer *proposer;
    struct http_settings settings; // the worker's own copy
    struct store *store;           // read-only database connection; use worker_store
    uint64_t held_clock;           // the database revision on disk when the read snapshot was opened
    uint64_t held_commits;         // proposer_commits at that time
    bool holds;                    // whether a read snapshot is open in this loop iteration
    // How far the read handler that is running has come. Once it has taken its revision, the snapshot must not change.
    enum { HANDLER_NONE, HANDLER_BEGUN, HANDLER_HAS_READ, HANDLER_HAS_REVISION } handler;
    struct parser *parser;
    struct timer *timer;
    bool ticking;
    struct watch *watch;
    // Subscribers have been notified of all database changes up to this revision, and subscribers who lost
    // access have been disconnected.
    uint64_t told;
    struct connection_set connections;
    struct buf body, header; // the response that is being built
    struct buf document;     // docs/openapi.yaml, from the first request for it
    struct buf text;         // decoded parameters; later, the headers common to all responses
    char date[HTTP_DATE_SIZE];
    int64_t date_s;                           // the Unix time that `date` represents
    struct call *parked;                      // requests that wait for a database revision
    struct follow *followers;                 // Those of the change log come first.
    struct follow *wheel[WORKER_WHEEL_SLOTS]; // the followers by the tick of their next check
    uint64_t wheel_tick;                      // the latest tick
    struct provider *provider;                // the caches of the OpenID Connect provider
    struct extension *extensions;             // the extensions of sessions that are being written
    uint64_t extends_from_ms;                 // the monotonic time before which no further extension starts
    bool has_paused_followers;                // Some follower has awaits_revocation.
    bool draining;
    bool has_published; // A request has published a message in this iteration of the event loop.
    uint64_t drain_until_ms;
    struct mail *drained;
    struct metrics metrics;
};

// Allocates the buffers and opens the database in `directory` for reading. Returns -1 on failure, and the
// caller must still call worker_fini.
int worker_init(struct http_worker *worker, const char *directory, struct err *err);
void worker_fini(struct http_worker *worker); // Wipes and frees the buffers.

// Starts the periodic deadline checks. Call it when the worker gets a connection.
void worker_tick_soon(struct http_worker *worker);
const char *worker_date(struct http_worker *worker);
// Returns a database snapshot that includes every write acknowledged so far. All callers share the snapshot
// until the loop iteration ends or the database changes.
struct store *worker_store(struct http_worker *worker);
// Returns the server's public URL. `text` has HTTP_HOME_SIZE bytes, and holds the result if the option `address` is unset.
const char *worker_home(const struct http_worker *worker, char *text);

// --- called on the main thread ----------------------------------------------------------------------------
// Attaches to worker `index` (serve/workers.h) before its thread starts. On failure it frees everything and
// returns -1.
int worker_open(struct http_worker *worker, struct http_server *server, unsigned index, struct err *err);
void worker_reload(struct http_worker *worker, const struct http_settings *settings);
// Starts a graceful shutdown. `drained` is posted to the server's mailbox when no connection is left.
void worker_drain(struct http_worker *worker, struct mail *drained);
// Stops watching for database changes. Call it after the worker thread has ended.
void worker_stop(struct http_worker *worker);
// Frees the worker's HTTP state. Call it after worker_stop, once all pending password checks have finished.
void worker_close(struct http_worker *worker);
