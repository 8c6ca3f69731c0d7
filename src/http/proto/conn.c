// An HTTP connection. See conn.h. Every callback ends with conn_settle, which empties the shared output buffer.
#include "http/proto/conn.h"

#include "http/proto/reverse_proxy.h"

#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

static void conn_ready(void *context, unsigned events);

// --- life -----------------------------------------------------------------------------------------------

void conn_init(struct conn *conn, struct http_worker *worker, struct conn_limits *limits) {
    evictable_init(limits, &conn->place, &conn->transport.peer, conn->transport.fd, EVICT_IF_SILENT);
    conn->from = conn->transport.peer;
    conn->worker = worker;
    conn->ops = worker->ops;
    conn->transport.mail.deliver = conn_arrived;
}

static bool conn_is_open(const struct conn *conn) {
    return conn->transport.phase == CONNECTION_OPEN;
}

void conn_arrived(struct mail *mail, void *context) {
    (void)context;
    struct conn *conn = (struct conn *)mail;
    struct http_worker *worker = conn->worker;
    http_init(&conn->http);
    if (worker->timer != NULL) worker_tick_soon(worker);
    if (connection_attach(&conn->transport, conn_ready) != 0 || worker->timer == NULL || worker->draining) {
        conn_close(conn);
        return;
    }
    conn_settle(conn);
}

static void release_body(struct conn *conn) {
    struct conn_body *body = conn->body;
    conn->body = NULL;
    if (body != NULL) body->release(body);
}

void conn_close(struct conn *conn) {
    // Another thread may still work for the connection, which then closes when the result arrives.
    if (conn->call != NULL || (conn->body != NULL && conn->body->busy)) {
        conn->doomed = true;
        return;
    }
    conn->ops->unfollow(conn);
    release_body(conn);
    body_share_release(&conn->share);
    buf_free(&conn->refusal);
    http_fini(&conn->http);
    evictable_fini(&conn->place);
    connection_detach(&conn->transport);
    conn->ops->gone(conn);
}

static struct buf *conn_out(struct conn *conn) {
    return connection_output(&conn->transport);
}

void conn_finish(struct conn *conn) {
    if (!conn_is_open(conn)) return;
    if (conn->refusal.len > 0 && buf_append_str(conn_out(conn), buf_str(&conn->refusal)) != 0)
        conn->doomed = true;
    connection_finish(&conn->transport);
    conn->ops->unfollow(conn);
    http_fini(&conn->http);
}

// Cluster nodes and reverse proxies keep their connections, so that a flood of clients cannot displace them.
static bool may_be_evicted(const struct conn *conn) {
    return conn->responded && conn->transport.wait == CONNECTION_WAIT_IDLE && conn->mutual == NULL &&
           !networks_hold(&conn->worker->settings.forwarded_from, &conn->transport.peer);
}

// Returns false if it finds that the connection has been evicted.
static bool set_evictable(struct conn *conn, bool evictable) {
    if (evictable == conn->evictable) return true;
    conn->evictable = evictable;
    return evictable_set(&conn->place, evictable);
}

// --- answering ------------------------------------------------------------------------------------------

void conn_reply(struct conn *conn, const struct http_reply *reply) {
    struct http_worker *worker = conn->worker;
    const struct http_request *request = &conn->http.request;
    struct http_reply last = *reply;
    last.close =
        last.close || worker->draining || conn->http.phase == HTTP_BROKEN || !http_is_whole(&conn->http);
    const char *origins =
        conn->ops->origins != NULL ? conn->ops->origins(conn) : worker->settings.allow_origin;
    if (origins[0] != '\0') {
        buf_truncate(&worker->text, 0);
        if (cors_write(origins, request, &worker->text) != 0) conn->doomed = true;
        last.common = buf_str(&worker->text);
    }
    // Many clients send the whole body before they read. Closing earlier would give them a reset instead of the status.
    bool waits = conn->body_max > 0 && !worker->draining && http_discard(&conn->http, conn->body_max);
    // A failed allocation dooms the connection, and may have left a gap in the headers or the body.
    if (!conn->doomed &&
        http_write(waits ? &conn->refusal : conn_out(conn), request, &last, worker_date(worker)) != 0)
        conn->doomed = true;
    if (!waits) conn->transport.progressed = true;
    conn->responded = true;
    conn->ops->answered(conn, reply->status);
    body_share_release(&conn->share);
    if (!conn->talks) conn->checked = false;
    if (waits || conn->body != NULL) return;
    if (conn->follow != NULL)
        http_release(&conn->http);
    else if (last.close || !request->keep_alive)
        conn_finish(conn);
    else
        http_done(&conn->http);
}

void conn_reply_stream(struct conn *conn, const char *type, struct str headers) {
    struct http_reply reply = {.status = 200,
                               .type = type,
                               .headers = headers,
                               .stream = true,
                               .close = conn->http.request.minor == 0};
    conn_reply(conn, &reply);
}

void conn_reply_upgrade(struct conn *conn, struct str headers) {
    conn->talks = true;
    conn->doomed |= conn->input_lost;
    conn_reply(conn, &(struct http_reply){.status = 101, .headers = headers});
}

void conn_reply_body(struct conn *conn, const struct http_reply *reply, struct conn_body *body) {
    conn->body = body;
    conn_reply(conn, reply);
}

void conn_end_body(struct conn *conn) {
    release_body(conn);
    if (conn->worker->draining || !conn->http.request.keep_alive)
        conn_finish(conn);
    else
        http_done(&conn->http);
}

static void conn_write_problem(struct conn *conn, bool close, enum problem problem, const char *detail,
                               const char *field, struct str headers) {
    struct http_worker *worker = conn->worker;
    buf_truncate(&worker->body, 0);
    if (problem_write(&worker->body, problem, detail, field) != 0) conn->doomed = true;
    struct http_reply reply = {.status = problem_status(problem),
                               .type = PROBLEM_TYPE,
                               .headers = headers,
                               .body = buf_str(&worker->body),
                               .close = close};
    conn_reply(conn, &reply);
}

void conn_problem(struct conn *conn, enum problem problem, const char *detail, const char *field,
                  struct str headers) {
    conn_write_problem(conn, false, problem, detail, field, headers);
}

bool conn_stream(struct conn *conn, struct str piece) {
    if (!conn->doomed && http_write_chunk(conn_out(conn), &conn->http.request, piece) != 0)
        conn->doomed = true;
    return !conn->doomed;
}

bool conn_write(struct conn *conn, struct str bytes) {
    if (!conn->doomed && buf_append_str(conn_out(conn), bytes) != 0) conn->doomed = true;
    return !conn->doomed;
}

void conn_stream_last(struct conn *conn) {
    if (conn->talks)
        conn->ops->part(conn);
    else if (!conn->doomed && http_write_last(conn_out(conn), &conn->http.request) != 0)
        conn->doomed = true;
}

static void conn_fault(struct conn *conn) {
    const struct http_fault *fault = &conn->http.fault;
    if (conn->refusal.len > 0) {
        conn_finish(conn);
        return;
    }
    if (conn->ops->fault != NULL && conn->ops->fault(conn)) return;
    char with_limit[128];
    (void)snprintf(with_limit, sizeof with_limit, "%s; send at most %zu bytes", fault->words, fault->limit);
    conn->route = NULL;
    conn_write_problem(conn, true, problem_of_status(fault->status),
                       fault->status == 413 ? with_limit : fault->words, NULL, (struct str){0});
}

// --- reading --------------------------------------------------------------------------------------------

// Not now: a request is being answered, or answers are not being read.
static bool conn_must_wait(struct conn *conn) {
    return (conn->http.phase == HTTP_ANSWERING && !conn->talks) || conn->rests ||
           connection_is_backlogged(&conn->transport);
}

// It only hears, and nobody listens to it.
static bool conn_is_deaf(const struct conn *conn) {
    return !conn_is_open(conn) || (conn->follow != NULL && !conn->talks);
}

// What was read before comes before what could be read now.
static bool conn_may_read(struct conn *conn) {
    return conn_is_deaf(conn) || (conn->transport.held.len == 0 && !conn_must_wait(conn));
}

// Any client can send the header, so the warning is logged only once in the life of the process.
static void warn_of_untrusted_proxy(const struct conn *conn) {
    static atomic_bool warned;
    char peer[ADDRESS_TEXT_SIZE];
    struct str value;
    if (http_header(&conn->http.request, "x-forwarded-for", &value) == 0 || atomic_exchange(&warned, true))
        return;
    address_format_host(&conn->transport.peer, peer);
    log_warn(L_MSG("X-Forwarded-For is ignored because the peer is not in forwarded_from"),
             L_STR("peer", peer),
             L_STR("hint", "if this peer is your reverse proxy, add it to forwarded_from; "
                           "until then all its clients share one address for rate limits and logs"));
}

// A reverse proxy sends the requests of many clients over one connection, so this runs for every request.
static void identify_client(struct conn *conn) {
    const struct networks *trusted = &conn->worker->settings.forwarded_from;
    if (conn->mutual != NULL) return; // Cluster nodes connect to each other directly.
    if (!networks_hold(trusted, &conn->transport.peer)) warn_of_untrusted_proxy(conn);
    struct address client = reverse_proxy_client(&conn->http.request, &conn->transport.peer, trusted);
    // The audit log records a token once per connection. Another client that uses the token must be recorded too.
    if (client.len != conn->from.len || memcmp(&client.storage.any, &conn->from.storage.any, client.len) != 0)
        conn->token = (struct uuid){0};
    conn->from = client;
}

static void refuse_evicted(struct conn *conn) {
    conn_write_problem(conn, true, PROBLEM_BUSY, CONNECTION_EVICTED, NULL, STR("Retry-After: 1\r\n"));
}

void conn_admit(struct conn *conn, size_t body_max) {
    if (conn->input_lost) {
        refuse_evicted(conn);
        return;
    }
    conn->body_max = body_max;
    if (http_admit(&conn->http, body_max) && http_write_continue(conn_out(conn)) != 0) conn->doomed = true;
}

// Counts the body that has arrived so far against the budget. Returns false if it has refused the request.
static bool charge_body(struct conn *conn) {
    if (body_share_raise(&conn->share, &conn->from, http_body_received(&conn->http),
                         conn->route != NULL && conn->route->bulk_body))
        return true;
    conn_write_problem(conn, true, PROBLEM_BUSY,
                       "too many large requests are in progress; send fewer at a time, or try again later",
                       NULL, STR("Retry-After: 1\r\n"));
    return false;
}

static void conn_take(struct conn *conn, struct str input) {
    const struct conn_ops *ops = conn->ops;
    size_t body_max;
    while (conn_is_open(conn) && !conn->doomed) {
        if (conn_must_wait(conn)) {
            if (buf_append_str(&conn->transport.held, input) != 0) conn->doomed = true;
            return;
        }
        if (conn->talks) {
            ops->talk(conn, &input);
            if (input.len == 0) return;
            continue;
        }
        enum http_event event = http_next(&conn->http, &input);
        if (event != HTTP_FAULT && !charge_body(conn)) return;
        switch (event) {
        case HTTP_MORE: return;
        case HTTP_BEGUN:
            conn->body_max = 0;
            identify_client(conn);
            if (ops->head(conn, &body_max)) conn_admit(conn, body_max);
            break;
        case HTTP_WHOLE:
            if (conn->refusal.len > 0)
                conn_finish(conn);
            else
                ops->request(conn);
            break;
        case HTTP_FAULT: conn_fault(conn); return;
        }
    }
}

static void conn_take_held(struct conn *conn) {
    struct buf held = conn->transport.held;
    conn->transport.held = (struct buf){0};
    conn_take(conn, buf_str(&held));
    buf_wipe(&held);
}

// The other side sends no more, but may read on: what it asked is still answered.
static void conn_ended(struct conn *conn) {
    if (conn->follow != NULL) conn->doomed = true;
    if (conn->http.phase == HTTP_ARRIVING) conn->doomed = true; // the rest will never come
}

static enum connection_event conn_receive(struct conn *conn) {
    const struct http_settings *settings = &conn->worker->settings;
    const struct connection_security security = {.tls = conn->mutual != NULL ? conn->mutual : settings->tls,
                                                 .alpn = "http/1.1",
                                                 .tls_only = conn->mutual != NULL,
                                                 .plaintext = settings->plaintext,
                                                 .proxied = settings->proxy_from.count > 0};
    struct str input;
    enum connection_event event = connection_receive(&conn->transport, &security, &input);
    if (input.len == 0 || event == CONNECTION_LOST) return event;
    bool first = conn->transport.tls != NULL && !conn->spoken;
    conn->spoken |= first;
    if (first && conn->ops->words != NULL && conn->ops->words(conn, input)) return CONNECTION_MORE;
    conn_take(conn, input);
    return event;
}

static void conn_read(struct conn *conn) {
    conn->responded = false;
    if (!set_evictable(conn, false)) { // A request that has crossed the eviction is not executed.
        conn_finish(conn);
        conn->doomed = true;
        return;
    }
    switch (conn_is_deaf(conn) ? connection_discard(&conn->transport) : conn_receive(conn)) {
    case CONNECTION_MORE: break;
    case CONNECTION_ENDED: conn_ended(conn); break;
    case CONNECTION_TLS_ERROR: conn_finish(conn); break;
    case CONNECTION_LOST: conn->doomed = true; break;
    case CONNECTION_NEEDS_TLS:
        if (conn->mutual != NULL)
            conn->doomed = true;
        else
            conn_write_problem(conn, true, PROBLEM_BAD_REQUEST, PROBLEM_NEEDS_TLS, NULL, (struct str){0});
        break;
    }
}

static void conn_ready(void *context, unsigned events) {
    struct conn *conn = context;
    if ((events & SOCK_WANT_WRITE) != 0 && conn->body != NULL) conn->body->blocked = false;
    if ((events & SOCK_WANT_READ) != 0) {
        // Most requests are answered before the client has more to say: only now is it worth a system call.
        if (conn_may_read(conn))
            conn_read(conn);
        else
            connection_pause(&conn->transport);
    }
    conn_settle(conn);
}

// --- sending --------------------------------------------------------------------------------------------

static void conn_flush(struct conn *conn) {
    if (connection_flush(&conn->transport) != 0) conn->doomed = true;
}

static void continue_body(struct conn *conn) {
    struct conn_body *body = conn->body;
    if (body == NULL || body->busy || body->blocked || conn->transport.out.len > 0 || conn->doomed) return;
    body->send_more(body);
    if (conn->body == NULL) conn_flush(conn); // A connection that closes now still owes the last TLS record.
}

static bool is_authenticated(const struct conn *conn) {
    return conn->checked || (conn->mutual != NULL && conn->spoken);
}

static int conn_arm(struct conn *conn) {
    const struct http_settings *settings = &conn->worker->settings;
    struct connection_interest interest = {.wait = CONNECTION_WAIT_NONE,
                                           .request_timeout_ms = settings->request_timeout_ms,
                                           .idle_timeout_ms = settings->idle_timeout_ms,
                                           .read = conn_may_read(conn),
                                           .unfinished = http_unfinished_size(&conn->http),
                                           .client = &conn->from,
                                           .authenticated = is_authenticated(conn)};
    if (conn->talks && conn->follow != NULL) interest.unfinished = conn->ops->unfinished(conn);
    if (conn->body != NULL && conn->body->stall_ms > 0 && conn->body->stall_ms < interest.idle_timeout_ms)
        interest.idle_timeout_ms = conn->body->stall_ms;
    if (conn->http.phase == HTTP_ARRIVING) interest.wait = CONNECTION_WAIT_REQUEST;
    if (conn->http.phase == HTTP_IDLE) interest.wait = CONNECTION_WAIT_IDLE;
    if (conn->body != NULL && conn->body->blocked) {
        interest.wait = CONNECTION_WAIT_SEND;
        interest.write = true;
    }
    return connection_arm(&conn->transport, &interest);
}

void conn_settle(struct conn *conn) {
    conn_flush(conn);
    continue_body(conn);
    while (conn->transport.held.len > 0 && conn_is_open(conn) && !conn->doomed &&
           conn->transport.out.len == 0 && !conn_must_wait(conn)) {
        conn_take_held(conn);
        conn_flush(conn);
    }
    while (conn->follow != NULL && conn->transport.out.len == 0 && !conn->doomed && conn->ops->pump(conn))
        conn_flush(conn);
    if (conn->transport.eof && conn_is_open(conn) && conn->http.phase == HTTP_IDLE) conn_finish(conn);
    if (conn->doomed || conn_arm(conn) != 0 || !set_evictable(conn, may_be_evicted(conn))) conn_close(conn);
}

// --- from the worker --------------------------------------------------------------------------------------

void conn_late(struct conn *conn, enum connection_wait wait) {
    switch (wait) {
    case CONNECTION_WAIT_REQUEST:
        http_late(&conn->http);
        conn_fault(conn);
        break;
    case CONNECTION_WAIT_IDLE: conn_finish(conn); break;
    default: conn->doomed = true; break;
    }
    conn_settle(conn);
}

void conn_evict(struct connection *transport) {
    struct conn *conn = (struct conn *)transport;
    bool arriving = conn_is_open(conn) && conn->http.phase == HTTP_ARRIVING;
    // The rest of a large body is discarded, so that a client that is still sending gets the status.
    bool discards = arriving && conn->checked;
    buf_wipe(&transport->held);
    if (conn->call != NULL) { // The request may already have had an effect, so it still gets its response.
        conn->input_lost = true;
        conn->body_max = 0;
        conn->http.request.keep_alive = false;
        return;
    }
    if (discards) {
        refuse_evicted(conn);
    } else if (arriving) {
        (void)http_broken(&conn->http, 503, CONNECTION_EVICTED);
        conn_fault(conn);
    } else if (conn->talks && conn->follow != NULL) {
        conn->ops->evict(conn);
    }
    if (!discards) conn->doomed = true;
    conn_settle(conn);
}

void conn_drain(struct conn *conn) {
    if (conn_is_open(conn) && conn->follow != NULL) conn_stream_last(conn);
    if (conn_is_open(conn) && conn_may_read(conn)) conn_read(conn); // what was asked is answered
    if (conn_is_open(conn) && (conn->http.phase != HTTP_ANSWERING || conn->follow != NULL)) conn_finish(conn);
    conn_settle(conn);
}
