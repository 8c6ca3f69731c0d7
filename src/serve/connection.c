// The transport that HTTP and LDAP share. See connection.h.
#include "serve/connection.h"

#include "base/secret.h"
#include "net/send.h"
#include "net/tls.h"
#include "serve/conn_limits.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>
#include <utlist.h>

// --- sets and deadlines -----------------------------------------------------------------------------------

static void on_evicted(struct input_charge *charge) {
    struct connection *connection =
        (struct connection *)((char *)charge - offsetof(struct connection, charge));
    connection->set->evict(connection);
}

int connection_set_init(struct connection_set *set, struct loop *loop,
                        void (*evict)(struct connection *connection)) {
    *set = (struct connection_set){.loop = loop, .input = malloc(CONNECTION_INPUT), .evict = evict};
    if (set->input != NULL && input_owner_init(&set->owner, loop, on_evicted) == 0) return 0;
    connection_set_fini(set);
    return -1;
}

void connection_set_fini(struct connection_set *set) {
    input_owner_fini(&set->owner);
    if (set->input != NULL) secret_wipe(set->input, CONNECTION_INPUT);
    free(set->input);
    set->input = NULL;
    buf_wipe(&set->plain);
    buf_wipe(&set->scratch);
    buf_free(&set->sealed);
}

static void set_deadline(struct connection *connection, enum connection_wait wait, uint64_t after_ms) {
    struct connection_set *set = connection->set;
    if (connection->wait != CONNECTION_WAIT_NONE) DL_DELETE(set->waits[connection->wait], connection);
    connection->wait = wait;
    if (wait == CONNECTION_WAIT_NONE) return;
    connection->due_ms = loop_now(set->loop) + after_ms;
    DL_APPEND(set->waits[wait], connection);
}

struct connection *connection_set_expired(struct connection_set *set, enum connection_wait *wait) {
    for (int i = 0; i < CONNECTION_WAIT_NONE; i++) {
        struct connection *first = set->waits[i];
        if (first == NULL || first->due_ms > loop_now(set->loop)) continue;
        *wait = first->wait;
        set_deadline(first, CONNECTION_WAIT_NONE, 0);
        return first;
    }
    return NULL;
}

// --- opening and closing ----------------------------------------------------------------------------------

struct connection *connection_admit(struct conn_limits *limits, struct connection_set *set, size_t size,
                                    int fd, const struct address *peer, const char **why) {
    assert(size >= sizeof(struct connection));
    *why = conn_limits_enter(limits, peer);
    if (*why != NULL) return NULL;
    struct connection *connection = calloc(1, size);
    if (connection == NULL) {
        conn_limits_leave(limits, peer);
        *why = "the server is out of memory";
        return NULL;
    }
    *connection = (struct connection){.set = set, .peer = *peer, .fd = fd, .wait = CONNECTION_WAIT_NONE};
    return connection;
}

void connection_release(struct conn_limits *limits, struct connection *connection) {
    conn_limits_leave(limits, &connection->peer);
    if (connection->fd >= 0) close(connection->fd);
    free(connection);
}

int connection_attach(struct connection *connection, void (*ready)(void *context, unsigned events)) {
    struct err err;
    DL_APPEND2(connection->set->all, connection, all_prev, all_next);
    connection->sock = sock_open(connection->set->loop, connection->fd, 0, ready, connection, &err);
    if (connection->sock == NULL) return -1;
    connection->fd = -1;
    return 0;
}

void connection_detach(struct connection *connection) {
    set_deadline(connection, CONNECTION_WAIT_NONE, 0);
    DL_DELETE2(connection->set->all, connection, all_prev, all_next);
    input_charge_release(&connection->charge);
    buf_wipe(&connection->held);
    buf_wipe(&connection->out);
    tls_close(connection->tls);
    connection->tls = NULL;
    sock_close(connection->sock);
    connection->sock = NULL;
}

void connection_finish(struct connection *connection) {
    if (connection->phase != CONNECTION_OPEN) return;
    connection->phase = CONNECTION_CLOSING;
    buf_wipe(&connection->held);
}

// --- receiving --------------------------------------------------------------------------------------------

static enum connection_event peer_ended(struct connection *connection) {
    connection->eof = true;
    return CONNECTION_ENDED;
}

// Decides from the first bytes whether the peer uses TLS.
static enum connection_event detect_tls(struct connection *connection,
                                        const struct connection_security *security, struct str first) {
    connection->detected = true;
    if (security->tls != NULL && tls_is_hello(first.ptr, first.len)) {
        connection->tls = tls_accept(security->tls, security->alpn, NULL);
        if (connection->tls == NULL) return CONNECTION_LOST;
        if (security->tls_1_2) tls_allow_1_2(connection->tls);
        return CONNECTION_MORE;
    }
    if (security->tls_only) return CONNECTION_NEEDS_TLS;
    if (security->plaintext) return CONNECTION_MORE;
    bool local =
        security->proxied ? sock_is_near(sock_fd(connection->sock)) : address_is_loopback(&connection->peer);
    return local ? CONNECTION_MORE : CONNECTION_NEEDS_TLS;
}

static enum connection_event open_records(struct connection *connection, struct str cipher,
                                          struct str *input) {
    struct buf *plain = &connection->set->plain;
    struct err err;
    buf_truncate(plain, 0);
    int rc = tls_receive(connection->tls, cipher, plain, &connection->out, &err);
    *input = buf_str(plain);
    if (rc != 0) {
        connection->tls_closed = true;
        return CONNECTION_TLS_ERROR;
    }
    // A peer can make TLS itself produce output, by requesting key updates, and never read it.
    if (connection->out.len > CONNECTION_OUTPUT_MAX + LINGER_BYTES) return CONNECTION_LOST;
    return tls_ended(connection->tls) ? peer_ended(connection) : CONNECTION_MORE;
}

enum connection_event connection_receive(struct connection *connection,
                                         const struct connection_security *security, struct str *input) {
    *input = (struct str){0};
    size_t size = input_read_size(connection->authenticated, CONNECTION_INPUT);
    ssize_t got = recv(sock_fd(connection->sock), connection->set->input, size, MSG_DONTWAIT);
    if (got < 0) return errno == EAGAIN || errno == EINTR ? CONNECTION_MORE : CONNECTION_LOST;
    if (got == 0) return peer_ended(connection);
    connection->charge.received = true;
    struct str bytes = {.ptr = connection->set->input, .len = (size_t)got};
    enum connection_event event =
        connection->detected ? CONNECTION_MORE : detect_tls(connection, security, bytes);
    if (event != CONNECTION_MORE) return event;
    if (connection->tls != NULL) return open_records(connection, bytes, input);
    *input = bytes;
    return CONNECTION_MORE;
}

enum connection_event connection_discard(struct connection *connection) {
    int fd = sock_fd(connection->sock);
    switch (linger_read(fd, connection->set->input, CONNECTION_INPUT, &connection->discarded)) {
    case LINGER_ON: return CONNECTION_MORE;
    case LINGER_ENDED:
        return connection->phase == CONNECTION_LINGERING ? CONNECTION_LOST : peer_ended(connection);
    default: return CONNECTION_LOST;
    }
}

// --- sending ----------------------------------------------------------------------------------------------

struct buf *connection_output(struct connection *connection) {
    return connection->out.len > 0 && connection->tls == NULL ? &connection->out : &connection->set->scratch;
}

bool connection_is_backlogged(const struct connection *connection) {
    return connection->out.len + connection->set->scratch.len > CONNECTION_OUTPUT_MAX;
}

// Appends the new output to `sealed` as TLS records, followed by close_notify if the connection is finished.
static int seal_output(struct connection *connection, struct str plain, struct buf *sealed) {
    struct tls *tls = connection->tls;
    if (connection->tls_closed) return 0;
    if (plain.len > 0 && (!tls_ready(tls) || tls_send(tls, plain, sealed, NULL) != 0)) return -1;
    if (connection->phase != CONNECTION_CLOSING) return 0;
    connection->tls_closed = true;
    return tls_ready(tls) ? tls_finish(tls, sealed, NULL) : -1;
}

// Sends `out` and then `fresh`, and keeps in `out` what the socket does not take.
static int send_output(struct connection *connection, struct str fresh) {
    int rc = 0;
    if (connection->tls != NULL) {
        struct buf *sealed = &connection->set->sealed;
        buf_truncate(sealed, 0);
        rc = seal_output(connection, fresh, sealed);
        fresh = buf_str(sealed);
    }
    size_t unsent = connection->out.len + fresh.len;
    if (unsent == 0) return rc;
    if (send_held(sock_fd(connection->sock), &connection->out, fresh) == SENT_LOST) rc = -1;
    if (connection->wait == CONNECTION_WAIT_SEND && connection->out.len < unsent)
        connection->progressed = true;
    return rc;
}

int connection_flush(struct connection *connection) {
    struct buf *scratch = &connection->set->scratch;
    int rc = send_output(connection, buf_str(scratch));
    buf_truncate(scratch, 0);
    return rc;
}

int connection_send(struct connection *connection, struct str *bytes) {
    assert(connection->phase == CONNECTION_OPEN);
    if (connection->out.len > 0 || connection->set->scratch.len > 0) return 0;
    if (connection->tls == NULL) return send_bytes(sock_fd(connection->sock), bytes) == SENT_LOST ? -1 : 0;
    // Every encrypted record must be sent, so a piece is no larger than the output that a connection may keep.
    while (bytes->len > 0 && connection->out.len == 0) {
        size_t len = bytes->len < CONNECTION_OUTPUT_MAX ? bytes->len : CONNECTION_OUTPUT_MAX;
        if (send_output(connection, (struct str){bytes->ptr, len}) != 0) return -1;
        *bytes = (struct str){bytes->ptr + len, bytes->len - len};
    }
    return 0;
}

// --- waiting ----------------------------------------------------------------------------------------------

static void arm_deadline(struct connection *connection, const struct connection_interest *interest) {
    enum connection_wait wait = interest->wait;
    if (connection->phase == CONNECTION_LINGERING)
        wait = CONNECTION_WAIT_CLOSE;
    else if (connection->out.len > 0)
        wait = CONNECTION_WAIT_SEND;
    else if (connection->tls != NULL && !tls_ready(connection->tls))
        wait = CONNECTION_WAIT_REQUEST;
    uint64_t after_ms = interest->idle_timeout_ms;
    if (wait == CONNECTION_WAIT_CLOSE) after_ms = LINGER_MS;
    if (wait == CONNECTION_WAIT_REQUEST) after_ms = interest->request_timeout_ms;
    if (wait != connection->wait || connection->progressed) set_deadline(connection, wait, after_ms);
    connection->progressed = false;
}

static void charge_input(struct connection *connection, const struct connection_interest *interest) {
    struct connection_set *set = connection->set;
    size_t bytes = interest->unfinished + connection->held.cap;
    if (connection->tls != NULL) bytes += tls_unfinished_size(connection->tls);
    const struct address *client = interest->client != NULL ? interest->client : &connection->peer;
    connection->authenticated = interest->authenticated;
    input_charge_update(&connection->charge, &set->owner, bytes, client, interest->authenticated,
                        loop_now(set->loop));
}

int connection_arm(struct connection *connection, const struct connection_interest *interest) {
    if (connection->phase == CONNECTION_CLOSING && connection->out.len == 0) {
        if (connection->eof) return -1;
        connection->phase = CONNECTION_LINGERING;
        linger_begin(sock_fd(connection->sock));
    }
    arm_deadline(connection, interest);
    charge_input(connection, interest);
    unsigned wanted = 0;
    if (!connection->eof)
        wanted = interest->read ? SOCK_WANT_READ : sock_wanted(connection->sock) & SOCK_WANT_READ;
    if (connection->out.len > 0 || interest->write) wanted |= SOCK_WANT_WRITE;
    sock_want(connection->sock, wanted);
    return 0;
}

void connection_pause(struct connection *connection) {
    sock_want(connection->sock, sock_wanted(connection->sock) & ~SOCK_WANT_READ);
}
