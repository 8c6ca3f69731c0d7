// The HTTP state of one worker thread. See worker.h.
#include "http/worker.h"
#include "http/call_answer.h"
#include "http/forward/forward_routes.h"

#include "auth/signed_in.h"
#include "base/clock.h"
#include "cluster/log/propose.h"
#include "http/messaging/follow.h"
#include "http/messaging/websocket.h"
#include "http/oauth/provider.h"
#include "http/routes.h"
#include "http/server.h"
#include "http/server_private.h"
#include "http/signin/sign_out_retry.h"
#include "http/steps.h"
#include "serve/workers.h"

#include <stdlib.h>
#include <utlist.h>

int worker_init(struct http_worker *worker, const char *directory, struct err *err) {
    worker->date_s = -1;
    worker->parser = parser_open(WORKER_INPUT, WORKER_DEPTH);
    worker->provider = provider_open();
    if (connection_set_init(&worker->connections, worker->loop, conn_evict) != 0 || worker->parser == NULL ||
        worker->provider == NULL)
        return err_set(err, ERR_MEMORY, "out of memory");
    worker->store = store_open_reader(directory, err);
    if (worker->store == NULL) return -1;
    store_use(worker->store, proposer_cache(worker->proposer));
    return 0;
}

static void release_snapshot(struct http_worker *worker) {
    if (worker->holds) store_release(worker->store);
    worker->holds = false;
}

void worker_fini(struct http_worker *worker) {
    if (worker->store != NULL) release_snapshot(worker);
    store_close(worker->store);
    if (worker->parser != NULL) parser_close(worker->parser);
    connection_set_fini(&worker->connections);
    buf_free(&worker->body);
    buf_free(&worker->header);
    buf_free(&worker->text);
    buf_free(&worker->document);
    provider_close(worker->provider);
    worker->provider = NULL;
    worker->store = NULL;
    worker->parser = NULL;
}

void worker_tick_soon(struct http_worker *worker) {
    if (worker->ticking) return;
    worker->ticking = true;
    timer_start(worker->timer, WORKER_TICK_MS, WORKER_TICK_MS);
}

const char *worker_date(struct http_worker *worker) {
    int64_t now = clock_wall_ms();
    if (now / 1000 != worker->date_s) {
        worker->date_s = now / 1000;
        http_date(now, worker->date);
    }
    return worker->date;
}

// --- database snapshots -----------------------------------------------------------------------------------

const char *worker_home(const struct http_worker *worker, char *text) {
    if (worker->settings.address[0] != '\0') return worker->settings.address;
    http_server_home(worker->server, text);
    return text;
}

// Read the revision before opening the snapshot. The snapshot then contains every write that was durable at
// that revision (see proposer_clock). Sessions, grants and messages do not advance the revision, so the number
// of commits is compared too.
struct store *worker_store(struct http_worker *worker) {
    struct err err;
    if (worker->handler == HANDLER_HAS_REVISION) return worker->store;
    if (worker->handler == HANDLER_BEGUN) worker->handler = HANDLER_HAS_READ;
    uint64_t clock = proposer_clock(worker->proposer), commits = proposer_commits(worker->proposer);
    if (worker->held_clock != clock || worker->held_commits != commits) release_snapshot(worker);
    if (worker->holds) return worker->store;
    worker->held_clock = clock;
    worker->held_commits = commits;
    worker->holds = store_hold(worker->store, clock, &err) == 0;
    return worker->store;
}

// --- timers and change notifications ----------------------------------------------------------------------

static void on_tick(void *context) {
    struct http_worker *worker = context;
    uint64_t now = loop_now(worker->loop);
    struct connection *late;
    enum connection_wait wait;
    while ((late = connection_set_expired(&worker->connections, &wait)) != NULL)
        conn_late((struct conn *)late, wait);
    steps_clock(worker);
    follow_tick(worker);
    if (worker->draining && now >= worker->drain_until_ms) {
        struct connection *each, *next;
        DL_FOREACH_SAFE2(worker->connections.all, each, next, all_next) {
            struct conn *conn = (struct conn *)each;
            // A request that waits for another thread still gets its response, and a later tick closes it.
            if (conn->call == NULL) conn_close(conn);
        }
    }
    if (sign_out_retry(worker) || worker->connections.all != NULL) return;
    timer_stop(worker->timer);
    worker->ticking = false;
}

static void on_turned(void *context) {
    struct http_worker *worker = context;
    release_snapshot(worker);
    worker->has_published = false;
}

static void on_told(uint64_t clock, const struct ended *ended, void *context) {
    struct http_worker *worker = context;
    if (clock != worker->told && !signed_in_is_empty(worker->server->signed_in))
        signed_in_shorten(worker->server->signed_in, worker_store(worker));
    worker->told = clock;
    if (worker->parked != NULL) steps_clock(worker);
    if (worker->followers != NULL) follow_told(worker, ended);
}

// --- closed connections -----------------------------------------------------------------------------------

// Frees a closed connection. Runs on the main thread.
static void on_gone(struct mail *mail, void *context) {
    struct http_server *server = context;
    connection_release(server->on.visitors, (struct connection *)mail);
    if (server->listener != NULL) listener_retry(server->listener); // A file descriptor is available again.
}

static void say_drained(struct http_worker *worker) {
    if (worker->connections.all != NULL || worker->drained == NULL) return;
    mailbox_post(worker->server->mailbox, worker->drained);
    worker->drained = NULL;
}

static void conn_gone(struct conn *conn) {
    struct http_worker *worker = conn->worker;
    conn->transport.mail.deliver = on_gone;
    mailbox_post(worker->server->mailbox, &conn->transport.mail);
    say_drained(worker);
}

static bool refuse_fault(struct conn *conn) {
    return conn->http.fault.status == 413 ? call_refuse_large_body(conn) : forward_refuse_fault(conn);
}

static const struct conn_ops conn_ops = {.head = head_take,
                                         .request = steps_request,
                                         .fault = refuse_fault,
                                         .answered = steps_answered,
                                         .origins = provider_origins,
                                         .pump = follow_pump,
                                         .unfollow = follow_end,
                                         .talk = websocket_talk,
                                         .part = websocket_part,
                                         .unfinished = websocket_unfinished_size,
                                         .evict = websocket_evict,
                                         .gone = conn_gone};

// --- opening and closing ----------------------------------------------------------------------------------

int worker_open(struct http_worker *worker, struct http_server *server, unsigned index, struct err *err) {
    const struct serving *on = &server->on;
    *worker = (struct http_worker){.server = server,
                                   .ops = &conn_ops,
                                   .index = index,
                                   .stream = server->stream,
                                   .proposer = on->proposer,
                                   .loop = workers_loop(on->workers, index),
                                   .settings = server->settings};
    if (worker_init(worker, on->directory, err) == 0)
        worker->mailbox = mailbox_open(worker->loop, worker, err);
    if (worker->mailbox != NULL) worker->timer = timer_open(worker->loop, on_tick, worker, err);
    if (worker->timer != NULL) {
        worker->watch = proposer_watch(worker->proposer, worker->mailbox, on_told, worker);
        if (worker->watch == NULL) err_set(err, ERR_MEMORY, "out of memory");
    }
    if (worker->watch == NULL) {
        worker_close(worker);
        return -1;
    }
    worker->told = proposer_clock(worker->proposer); // No subscribers exist yet.
    workers_on_turn(on->workers, index, on_turned, worker);
    if (signed_in_has_unwritten(server->signed_in)) worker_tick_soon(worker);
    return 0;
}

void worker_stop(struct http_worker *worker) {
    if (worker->watch != NULL) proposer_unwatch(worker->proposer, worker->watch);
    worker->watch = NULL;
    worker->draining = true; // Requests that resume after this point are rejected.
    if (worker->mailbox != NULL) mailbox_drain(worker->mailbox); // Responses to publications need the stream.
    follow_stop(worker);
}

void worker_close(struct http_worker *worker) {
    struct connection *each, *next;
    if (worker->mailbox != NULL) mailbox_drain(worker->mailbox); // Deliver pending connections and results.
    DL_FOREACH_SAFE2(worker->connections.all, each, next, all_next) {
        struct conn *conn = (struct conn *)each;
        if (conn->call != NULL) steps_answered(conn, 503);
        conn_close(conn);
    }
    timer_close(worker->timer);
    mailbox_close(worker->mailbox);
    worker_fini(worker);
}

// --- commands from the main thread ------------------------------------------------------------------------

struct order {
    struct mail mail;
    struct http_worker *worker;
    struct http_settings settings;
    struct mail *drained;
};

static void give_order(struct http_worker *worker, struct order order) {
    struct order *mailed = malloc(sizeof *mailed);
    if (mailed == NULL) {
        log_error(L_MSG("out of memory: cannot send a reload or drain command to a worker thread"));
        if (order.drained != NULL) mailbox_post(worker->server->mailbox, order.drained);
        return;
    }
    *mailed = order;
    mailed->worker = worker;
    mailbox_post(worker->mailbox, &mailed->mail);
}

static void on_reload(struct mail *mail, void *context) {
    (void)context;
    struct order *order = (struct order *)mail;
    order->worker->settings = order->settings;
    follow_reload(order->worker);
    free(order);
}

void worker_reload(struct http_worker *worker, const struct http_settings *settings) {
    give_order(worker, (struct order){.mail.deliver = on_reload, .settings = *settings});
}

static void on_drain(struct mail *mail, void *context) {
    (void)context;
    struct order *order = (struct order *)mail;
    struct http_worker *worker = order->worker;
    worker->draining = true;
    worker->drain_until_ms = loop_now(worker->loop) + worker->settings.drain_ms;
    worker->drained = order->drained;
    free(order);
    steps_clock(worker);
    struct connection *each, *next;
    DL_FOREACH_SAFE2(worker->connections.all, each, next, all_next) conn_drain((struct conn *)each);
    say_drained(worker);
}

void worker_drain(struct http_worker *worker, struct mail *drained) {
    give_order(worker, (struct order){.mail.deliver = on_drain, .drained = drained});
}
