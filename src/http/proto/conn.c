// A connection. See conn.h for the path of the bytes.
//
// What is answered is written to the worker's scratch and sent from there; only what the socket does not take
// at once is copied into the connection's own `out`. conn_settle ends every callback and leaves the scratch
// empty.
#include "http/proto/conn.h"

#include "http/ops/backups.h"
#include "http/proto/reverse_proxy.h"
#include "net/send.h"
#include "net/sock.h"
#include "net/tls.h"

#include <assert.h>
#include <errno.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include <utlist.h>

static void conn_ready(void *context, unsigned events);

// --- life -----------------------------------------------------------------------------------------------

struct conn *conn_new(int fd, const struct address *from, struct http_worker *worker) {
    struct conn *conn = calloc(1, sizeof *conn);
    if (conn == NULL) return NULL;
    conn->fd = fd;
    conn->peer = *from;
    conn->from = *from;
    conn->worker = worker;
    conn->ops = worker->ops;
    conn->wait = CONN_NOTHING;
    conn->mail.deliver = conn_arrived;
    return conn;
}

void conn_free(struct conn *conn) {
    if (conn->fd >= 0) close(conn->fd);
    free(conn);
}

static void conn_wait(struct conn *conn, enum conn_wait wait, uint64_t after_ms) {
    struct http_worker *worker = conn->worker;
    if (conn->wait != CONN_NOTHING) DL_DELETE(worker->waits[conn->wait], conn);
    conn->wait = wait;
    if (wait == CONN_NOTHING) return;
    conn->due_ms = loop_now(worker->loop) + after_ms;
    DL_APPEND(worker->waits[wait], conn);
}

void conn_arrived(struct mail *mail, void *context) {
    (void)context;
    struct conn *conn = (struct conn *)mail;
    struct http_worker *worker = conn->worker;
    struct err err;
    http_init(&conn->http);
    DL_APPEND2(worker->all, conn, all_prev, all_next);
    if (worker->timer != NULL) worker_tick_soon(worker);
    conn->sock = sock_open(worker->loop, conn->fd, 0, conn_ready, conn, &err);
    if (conn->sock != NULL) conn->fd = -1;
    if (conn->sock == NULL || worker->timer == NULL || worker->draining) {
        conn_close(conn);
        return;
    }
    conn_settle(conn);
}

static void conn_put_down(struct conn *conn) {
    struct body_file *file = conn->file;
    conn->file = NULL;
    if (file != NULL) file->done(file);
}

void conn_close(struct conn *conn) {
    struct http_worker *worker = conn->worker;
    if (conn->call != NULL) { // somebody is still at work for it: its answer ends it
        conn->doomed = true;
        return;
    }
    conn->ops->unfollow(conn);
    conn_put_down(conn);
    conn_wait(conn, CONN_NOTHING, 0);
    DL_DELETE2(worker->all, conn, all_prev, all_next);
    http_fini(&conn->http);
    buf_wipe(&conn->held);
    buf_wipe(&conn->out);
    tls_close(conn->tls);
    conn->tls = NULL;
    if (conn->sock != NULL) sock_close(conn->sock);
    conn->sock = NULL;
    conn->ops->gone(conn);
}

void conn_finish(struct conn *conn) {
    if (conn->phase != CONN_OPEN) return;
    conn->phase = CONN_LEAVING;
    conn->ops->unfollow(conn);
    http_fini(&conn->http);
    buf_wipe(&conn->held);
}

// --- answering ------------------------------------------------------------------------------------------

static struct buf *conn_out(struct conn *conn) {
    return conn->out.len > 0 && conn->tls == NULL ? &conn->out : &conn->worker->scratch;
}

void conn_reply(struct conn *conn, const struct http_reply *reply) {
    struct http_worker *worker = conn->worker;
    const struct http_request *request = &conn->http.request;
    struct http_reply last = *reply;
    last.close = last.close || worker->draining || !http_is_whole(&conn->http);
    if (worker->settings.allow_origin[0] != '\0') {
        buf_truncate(&worker->text, 0);
        if (cors_write(worker->settings.allow_origin, request, &worker->text) != 0) conn->doomed = true;
        last.common = buf_str(&worker->text);
    }
    if (http_write(conn_out(conn), request, &last, worker_date(worker)) != 0) conn->doomed = true;
    conn->fresh = true;
    conn->ops->answered(conn, reply->status);
    if (conn->follow != NULL || conn->file != NULL) return;
    if (last.close || !request->keep_alive)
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
    conn_reply(conn, &(struct http_reply){.status = 101, .headers = headers});
}

void conn_reply_file(struct conn *conn, const char *type, struct str headers, struct body_file *file) {
    struct http_reply reply = {
        .status = 200, .type = type, .headers = headers, .length = file->size, .close = true};
    conn->file = file;
    if (conn->http.request.method == METHOD_HEAD) conn_put_down(conn);
    conn_reply(conn, &reply);
}

static void conn_write_problem(struct conn *conn, bool close, enum problem problem, const char *detail,
                               const char *field, struct str headers) {
    struct http_worker *worker = conn->worker;
    buf_truncate(&worker->body, 0);
    if (problem_write(&worker->body, problem, detail, field) != 0) buf_truncate(&worker->body, 0);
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
    int rc = conn->talks ? buf_append_str(conn_out(conn), piece)
                         : http_write_chunk(conn_out(conn), &conn->http.request, piece);
    if (rc != 0) conn->doomed = true;
    return !conn->doomed;
}

void conn_stream_last(struct conn *conn) {
    if (conn->talks)
        conn->ops->part(conn);
    else if (http_write_last(conn_out(conn), &conn->http.request) != 0)
        conn->doomed = true;
}

static void conn_fault(struct conn *conn) {
    const struct http_fault *fault = &conn->http.fault;
    conn->route = NULL;
    conn_write_problem(conn, true, problem_of_status(fault->status), fault->words, NULL, (struct str){0});
}

// --- reading --------------------------------------------------------------------------------------------

// Not now: a request is being answered, or answers are not being read.
static bool conn_must_wait(struct conn *conn) {
    return (conn->http.phase == HTTP_ANSWERING && !conn->talks) || conn->rests ||
           conn->out.len + conn->worker->scratch.len > CONN_OUT_MAX;
}

// It only hears, and nobody listens to it.
static bool conn_is_deaf(const struct conn *conn) {
    return conn->phase != CONN_OPEN || (conn->follow != NULL && !conn->talks);
}

// What was read before comes before what could be read now.
static bool conn_may_read(struct conn *conn) {
    return conn_is_deaf(conn) || (conn->held.len == 0 && !conn_must_wait(conn));
}

// Any client can send the header, so the warning is logged only once in the life of the process.
static void warn_of_untrusted_proxy(const struct conn *conn) {
    static atomic_bool warned;
    char peer[ADDRESS_TEXT_SIZE];
    struct str value;
    if (http_header(&conn->http.request, "x-forwarded-for", &value) == 0 || atomic_exchange(&warned, true))
        return;
    address_format_host(&conn->peer, peer);
    log_warn(L_MSG("X-Forwarded-For is ignored because the peer is not in forwarded_from"),
             L_STR("peer", peer),
             L_STR("hint", "if this peer is your reverse proxy, add it to forwarded_from; "
                           "until then all its clients share one address for rate limits and logs"));
}

// A reverse proxy sends the requests of many clients over one connection, so this runs for every request.
static void identify_client(struct conn *conn) {
    const struct networks *trusted = &conn->worker->settings.forwarded_from;
    if (conn->mutual != NULL) return; // Cluster nodes connect to each other directly.
    if (!networks_hold(trusted, &conn->peer)) warn_of_untrusted_proxy(conn);
    struct address client = reverse_proxy_client(&conn->http.request, &conn->peer, trusted);
    // The audit log records a token once per connection. Another client that uses the token must be recorded too.
    if (client.len != conn->from.len || memcmp(&client.storage.any, &conn->from.storage.any, client.len) != 0)
        conn->token = (struct uuid){0};
    conn->from = client;
}

static void conn_take(struct conn *conn, struct str input) {
    const struct conn_ops *ops = conn->ops;
    size_t body_max;
    while (conn->phase == CONN_OPEN && !conn->doomed) {
        if (conn_must_wait(conn)) {
            if (buf_append_str(&conn->held, input) != 0) conn->doomed = true;
            return;
        }
        if (conn->talks) {
            ops->talk(conn, &input);
            if (input.len == 0) return;
            continue;
        }
        switch (http_next(&conn->http, &input)) {
        case HTTP_MORE: return;
        case HTTP_BEGUN:
            identify_client(conn);
            if (!ops->head(conn, &body_max)) break; // answered
            if (http_admit(&conn->http, body_max) && http_write_continue(conn_out(conn)) != 0)
                conn->doomed = true;
            break;
        case HTTP_WHOLE: ops->request(conn); break;
        case HTTP_FAULT: conn_fault(conn); return;
        }
    }
}

static void conn_take_held(struct conn *conn) {
    struct buf held = conn->held;
    conn->held = (struct buf){0};
    conn_take(conn, buf_str(&held));
    buf_wipe(&held);
}

// The other side sends no more, but may read on: what it asked is still answered.
static void conn_ended(struct conn *conn) {
    conn->eof = true;
    if (conn->follow != NULL) conn->doomed = true;
    if (conn->http.phase == HTTP_ARRIVING) conn->doomed = true; // the rest will never come
}

// The first bytes of a connection tell whether it speaks TLS. False: in the clear, which is not for it.
static bool conn_unveil(struct conn *conn, struct str input) {
    const struct http_settings *settings = &conn->worker->settings;
    struct tls_context *context = conn->mutual != NULL ? conn->mutual : settings->tls;
    conn->unveiled = true;
    if (context != NULL && tls_is_hello(input.ptr, input.len)) {
        conn->tls = tls_accept(context, "http/1.1", NULL);
        conn->doomed = conn->tls == NULL;
        return true;
    }
    if (conn->mutual != NULL) conn->doomed = true;
    bool near =
        settings->proxy_from.count > 0 ? sock_is_near(sock_fd(conn->sock)) : address_is_loopback(&conn->peer);
    return conn->mutual != NULL || settings->plaintext || near;
}

// What came in under TLS.
static void conn_take_sealed(struct conn *conn, struct str cipher) {
    struct buf *plain = &conn->worker->plain;
    struct err err;
    buf_truncate(plain, 0);
    int rc = tls_receive(conn->tls, cipher, plain, &conn->out, &err);
    bool first = !conn->spoken && plain->len > 0;
    conn->spoken |= first;
    if (first && conn->ops->words != NULL && conn->ops->words(conn, buf_str(plain))) return;
    conn_take(conn, buf_str(plain));
    if (rc != 0) {
        conn->farewell = true; // the alert is
        conn_finish(conn);
    } else if (conn->out.len > CONN_OUT_MAX + LINGER_BYTES) {
        conn->doomed = true; // it asks for more than it reads
    } else if (tls_ended(conn->tls)) {
        conn_ended(conn);
    }
}

static void conn_take_input(struct conn *conn, struct str input) {
    if (!conn->unveiled && !conn_unveil(conn, input))
        conn_write_problem(conn, true, PROBLEM_BAD_REQUEST,
                           "this server requires TLS for remote clients; use https://", NULL,
                           (struct str){0});
    else if (conn->tls != NULL)
        conn_take_sealed(conn, input);
    else if (!conn->doomed)
        conn_take(conn, input);
}

static void conn_read(struct conn *conn) {
    struct http_worker *worker = conn->worker;
    int fd = sock_fd(conn->sock);
    if (conn_is_deaf(conn)) {
        enum lingering linger = linger_read(fd, worker->input, WORKER_INPUT, &conn->thrown);
        if (linger == LINGER_ENDED) conn_ended(conn);
        if (linger == LINGER_OVER || (linger == LINGER_ENDED && conn->phase == CONN_LINGERING))
            conn->doomed = true;
        return;
    }
    ssize_t got = recv(fd, worker->input, WORKER_INPUT, MSG_DONTWAIT);
    if (got < 0 && (errno == EAGAIN || errno == EINTR)) return;
    if (got < 0)
        conn->doomed = true;
    else if (got == 0)
        conn_ended(conn);
    else
        conn_take_input(conn, (struct str){.ptr = worker->input, .len = (size_t)got});
}

static void conn_ready(void *context, unsigned events) {
    struct conn *conn = context;
    if ((events & SOCK_WANT_READ) != 0) {
        // Most requests are answered before the client has more to say: only now is it worth a system call.
        if (conn_may_read(conn))
            conn_read(conn);
        else
            sock_want(conn->sock, sock_wanted(conn->sock) & ~SOCK_WANT_READ);
    }
    conn_settle(conn);
}

// --- sending --------------------------------------------------------------------------------------------

// Answers become records, behind what is not sent yet.
static void conn_seal(struct conn *conn) {
    struct http_worker *worker = conn->worker;
    struct err err;
    if (worker->scratch.len > 0 && !conn->farewell &&
        (!tls_ready(conn->tls) || tls_send(conn->tls, buf_str(&worker->scratch), &conn->out, &err) != 0))
        conn->doomed = true;
    buf_truncate(&worker->scratch, 0);
    if (conn->phase != CONN_LEAVING || conn->farewell || conn->doomed) return;
    conn->farewell = true;
    if (!tls_ready(conn->tls) || tls_finish(conn->tls, &conn->out, &err) != 0) conn->doomed = true;
}

static void conn_flush(struct conn *conn) {
    struct http_worker *worker = conn->worker;
    if (conn->tls != NULL) conn_seal(conn);
    size_t unsent = conn->out.len + worker->scratch.len;
    if (unsent == 0) return;
    if (send_held(sock_fd(conn->sock), &conn->out, buf_str(&worker->scratch)) == SENT_LOST)
        conn->doomed = true;
    conn->fresh |= conn->wait == CONN_BLOCKED && conn->out.len < unsent; // it reads on
    buf_truncate(&worker->scratch, 0);
}

// The next piece of a file, when the last one is taken.
static void conn_carry(struct conn *conn) {
    struct body_file *file = conn->file;
    if (file == NULL || conn->out.len > 0 || conn->doomed) return;
    if (body_file_next(file, conn_out(conn)) != 0) conn->doomed = true;
    if (file->at == file->size) {
        conn_put_down(conn);
        conn_finish(conn);
    }
    conn_flush(conn);
}

// All is sent.
static void conn_leave(struct conn *conn) {
    if (conn->phase != CONN_LEAVING || conn->out.len > 0) return;
    if (conn->eof) {
        conn->doomed = true;
        return;
    }
    conn->phase = CONN_LINGERING;
    linger_begin(sock_fd(conn->sock));
}

static void conn_arm(struct conn *conn) {
    const struct http_settings *settings = &conn->worker->settings;
    enum conn_wait wait = CONN_NOTHING;
    uint64_t after_ms = settings->idle_timeout_ms;
    if (conn->phase == CONN_LINGERING) {
        wait = CONN_LINGERS;
        after_ms = LINGER_MS;
    } else if (conn->out.len > 0) {
        wait = CONN_BLOCKED;
    } else if (conn->http.phase == HTTP_ARRIVING || (conn->tls != NULL && !tls_ready(conn->tls))) {
        wait = CONN_ARRIVES;
        after_ms = settings->request_timeout_ms;
    } else if (conn->http.phase == HTTP_IDLE) {
        wait = CONN_IDLES;
    }
    if (wait != conn->wait || conn->fresh) conn_wait(conn, wait, after_ms);
    conn->fresh = false;

    bool reads = !conn->eof && conn_may_read(conn);
    unsigned wanted = sock_wanted(conn->sock) & (conn->eof ? 0 : SOCK_WANT_READ);
    if (reads) wanted |= SOCK_WANT_READ;
    if (conn->out.len > 0 || conn->file != NULL) wanted |= SOCK_WANT_WRITE;
    sock_want(conn->sock, wanted);
}

void conn_settle(struct conn *conn) {
    conn_flush(conn);
    conn_carry(conn);
    while (conn->held.len > 0 && conn->phase == CONN_OPEN && !conn->doomed && conn->out.len == 0 &&
           !conn_must_wait(conn)) {
        conn_take_held(conn);
        conn_flush(conn);
    }
    while (conn->follow != NULL && conn->out.len == 0 && !conn->doomed && conn->ops->pump(conn))
        conn_flush(conn);
    if (conn->eof && conn->phase == CONN_OPEN && conn->http.phase == HTTP_IDLE) conn_finish(conn);
    conn_leave(conn);
    if (conn->doomed)
        conn_close(conn);
    else
        conn_arm(conn);
}

// --- from the worker --------------------------------------------------------------------------------------

void conn_late(struct conn *conn) {
    switch (conn->wait) {
    case CONN_ARRIVES:
        http_late(&conn->http);
        conn_fault(conn);
        break;
    case CONN_IDLES: conn_finish(conn); break;
    default: conn->doomed = true; break;
    }
    conn_settle(conn);
}

void conn_drain(struct conn *conn) {
    if (conn->phase == CONN_OPEN && conn->follow != NULL) conn_stream_last(conn);
    if (conn->phase == CONN_OPEN && conn_may_read(conn)) conn_read(conn); // what was asked is answered
    if (conn->phase == CONN_OPEN && (conn->http.phase != HTTP_ANSWERING || conn->follow != NULL))
        conn_finish(conn);
    conn_settle(conn);
}
