// The server's part on one worker thread (serve/workers.h), and what its connections share: looks at their deadlines, tells them
// that the roll has changed, lets them go. What is not said to be the core thread's belongs to that thread.
#pragma once

#include "auth/desk.h"
#include "base/log.h"
#include "base/timing.h"
#include "cluster/propose.h"
#include "http/http_settings.h"
#include "http/ops/metrics.h"
#include "http/proto/http.h"
#include "store/store.h"
#include "stream/say.h"
#include "wire/message.h"

#define WORKER_INPUT   (64u * 1024) // bytes read from one connection at a time
#define WORKER_TICK_MS 250u         // how often deadlines are looked at

// What a connection's deadline is for; each has its list, and one length of wait.
enum conn_wait {
    CONN_IDLES,
    CONN_ARRIVES,
    CONN_BLOCKED,
    CONN_LINGERS,
    CONN_WAITS,
    CONN_NOTHING = CONN_WAITS
};

struct http_server;
struct call;
struct conn;
struct conn_ops;
struct follow;

struct http_worker {
    struct http_server *server;
    const struct conn_ops *ops; // of its connections
    unsigned index;             // of the worker
    struct loop *loop;
    struct mailbox *mailbox;
    struct stream *stream;
    struct proposer *proposer;
    struct http_settings settings; // a copy; the worker's own
    struct store *store;           // a reader: worker_store
    uint64_t held_clock;           // durable when what it holds was begun
    bool holds;                    // one view for the whole turn
    struct parser *parser;
    struct timer *timer;
    bool ticking;
    struct watch *watch;
    uint64_t told;           // all up to that clock, and who had to go for it, has
    char *input;             // WORKER_INPUT bytes
    struct buf plain;        // what was read under TLS
    struct buf scratch;      // what is being answered to the connection that is served just now
    struct buf body, header; // of the reply that is being made
    struct buf text;         // decoded parameters; at the end, headers that every answer has
    char date[HTTP_DATE_SIZE];
    int64_t date_s; // the second that `date` says
    struct conn *all;
    struct conn *waits[CONN_WAITS]; // by what for; soonest first
    struct call *parked;            // calls that wait for the clock
    struct follow *followers;
    bool draining;
    uint64_t drain_until_ms;
    struct mail *drained;
    struct metrics metrics;
};

// Takes what it needs to read with: buffers, a reader of the store in `directory`. -1: worker_fini all the same.
int worker_init(struct http_worker *worker, const char *directory, struct err *err);
void worker_fini(struct http_worker *worker); // wipes

void worker_tick_soon(
    struct http_worker *worker); // there is a connection: deadlines are looked at from now on
const char *worker_date(struct http_worker *worker);
// The roll as of now, or later: whoever was answered before this sees what was answered. Until the turn ends
// (worker_let_go), or something changes, all who look see the same.
struct store *worker_store(struct http_worker *worker);
void worker_let_go(struct http_worker *worker);

// --- on the core thread -------------------------------------------------------------------------------------
// On that worker (serve/workers.h), whose thread does not run yet. -1: nothing was left behind.
int worker_open(struct http_worker *worker, struct http_server *server, unsigned index, struct err *err);
void worker_reload(struct http_worker *worker, const struct http_settings *settings);
void worker_drain(struct http_worker *worker,
                  struct mail *drained);       // posted to the server's mailbox when done
void worker_stop(struct http_worker *worker);  // when the thread has ended: watches the proposer no more
void worker_close(struct http_worker *worker); // after it, when the desk has answered all
