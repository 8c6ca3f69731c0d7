// One connection of a session. See conn.h.
#include "client/conn.h"

#include "base/address.h"
#include "base/liveness.h"
#include "client/events.h"

#include <assert.h>
#include <errno.h>
#include <linux/sockios.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <unistd.h>

#define SHARE_LEAST_MS 250u // of the time, for one of several addresses

#define IDLE_S 30 // then a machine that says nothing is asked whether it is there

// The first byte of a server's response to a TLS handshake is one of these record types.
#define RECORD_ALERT     21
#define RECORD_HANDSHAKE 22

void conn_init(struct client_conn *conn, int epoll, unsigned slot) {
    *conn = (struct client_conn){.fd = -1, .epoll = epoll, .tag = slot};
}

static void close_socket(struct client_conn *conn) {
    cloak_close(conn->cloak);
    conn->cloak = NULL;
    // Closing alone does not take it out of the set while a child of the program has a copy of it.
    if (conn->wanted != 0) (void)epoll_ctl(conn->epoll, EPOLL_CTL_DEL, conn->fd, NULL);
    if (conn->fd >= 0) close(conn->fd);
    conn->fd = -1;
    conn->wanted = 0;
}

void conn_close(struct client_conn *conn) {
    close_socket(conn);
    framer_fini(&conn->framer);
    buf_wipe(&conn->out);
    uint32_t serial = conn->serial + 1;
    uint64_t tag = (conn->tag & CONN_SLOT) | (uint64_t)serial << CONN_SLOT_BITS;
    *conn = (struct client_conn){.fd = -1, .epoll = conn->epoll, .tag = tag, .serial = serial};
}

void conn_begin(struct client_conn *conn, size_t max_message, uint64_t give_up) {
    assert(conn->state == CONN_NONE);
    conn->state = CONN_FINDING;
    conn->give_up = conn->deadline = give_up;
    framer_init(&conn->framer, max_message);
}

void conn_cloak(struct client_conn *conn, struct trust *trust, const struct where *server) {
    conn->trust = trust;
    conn->server = *server;
}

bool conn_is_opening(const struct client_conn *conn) {
    return conn->state == CONN_DIALLING || conn->state == CONN_GREETING;
}

bool conn_holds(const struct client_conn *conn) {
    return conn->cloak && cloak_holds(conn->cloak);
}

void conn_fail(struct client_conn *conn, const char *why) {
    close_socket(conn);
    (void)str_copy(str_of(why), conn->why, sizeof conn->why);
    conn->state = CONN_FAILED;
}

void conn_want(struct client_conn *conn, bool input, bool output) {
    uint32_t wanted = (input ? (uint32_t)EPOLLIN : 0u) | (output ? (uint32_t)EPOLLOUT : 0u);
    if (conn->fd < 0 || wanted == conn->wanted) return;
    // One that wants nothing leaves the set: an error would wake the program again and again.
    int operation = wanted == 0 ? EPOLL_CTL_DEL : conn->wanted == 0 ? EPOLL_CTL_ADD : EPOLL_CTL_MOD;
    struct epoll_event event = {.events = wanted, .data.u64 = conn->tag};
    if (epoll_ctl(conn->epoll, operation, conn->fd, &event) == 0)
        conn->wanted = wanted;
    else
        conn_fail(conn, strerror(errno));
}

// --- dialling ------------------------------------------------------------------------------------------

// Names the remedy if the server has not responded with TLS, unless the program has asked for TLS everywhere.
static void fail_handshake(struct client_conn *conn, const char *cause) {
    char why[sizeof conn->why];
    bool advises = !conn->heard_tls && trust_exempts_loopback(conn->trust);
    (void)snprintf(why, sizeof why, "%s%s", cause, advises ? EVENTS_NO_TLS EVENTS_TLS_OFF : "");
    conn_fail(conn, why);
}

// Sends and takes what there is of the greeting.
static void greet(struct client_conn *conn) {
    char bytes[4096];
    struct err err;
    ssize_t got = recv(conn->fd, bytes, sizeof bytes, MSG_DONTWAIT);
    if (got < 0 && errno != EAGAIN && errno != EINTR) {
        fail_handshake(conn, strerror(errno));
        return;
    }
    if (got == 0) {
        fail_handshake(conn, "closed the connection during the TLS handshake");
        return;
    }
    if (got > 0 && !conn->heard_tls && bytes[0] != RECORD_HANDSHAKE && bytes[0] != RECORD_ALERT) {
        if (str_starts_with((struct str){bytes, (size_t)got}, "HTTP/"))
            conn_fail(conn, EVENTS_HTTP_PORT);
        else
            fail_handshake(conn, "the server does not offer TLS");
        return;
    }
    conn->heard_tls |= got > 0;
    int status = got > 0 ? cloak_take(conn->cloak, (struct str){bytes, (size_t)got}, &err) : 0;
    bool sent = cloak_flush(conn->cloak, conn->fd) == 0;
    if (status) {
        conn_fail(conn, err.text);
        return;
    }
    if (sent && cloak_ready(conn->cloak)) {
        conn->state = CONN_OPEN;
        memcpy(conn->met, cloak_met(conn->cloak), sizeof conn->met);
    }
    conn_want(conn, true, !sent);
}

static void begin_greeting(struct client_conn *conn) {
    struct err err;
    conn->state = CONN_GREETING;
    conn->heard_tls = false;
    conn->cloak = cloak_open(conn->trust, &conn->server, &err);
    if (conn->cloak)
        greet(conn);
    else
        conn_fail(conn, err.text);
}

// Asks the kernel, so that neither a host name nor its spelling can pass for loopback.
static bool peer_is_loopback(int fd) {
    struct address peer = {0};
    socklen_t len = sizeof peer.storage;
    return getpeername(fd, &peer.storage.any, &len) == 0 && address_is_loopback(&peer);
}

static void opened(struct client_conn *conn) {
    conn->state = CONN_OPEN;
    liveness_tune(conn->fd, IDLE_S);
    if (conn->trust && !(trust_exempts_loopback(conn->trust) && peer_is_loopback(conn->fd)))
        begin_greeting(conn);
    else
        conn_want(conn, true, false);
}

// 0, or the errno of why this address cannot be dialled.
static int dial_spot(struct client_conn *conn, const struct spot *spot) {
    conn->fd = socket(spot->addr.any.sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (conn->fd < 0) return errno;
    conn->state = CONN_DIALLING;
    if (connect(conn->fd, &spot->addr.any, spot->len) == 0) {
        opened(conn);
        return 0;
    }
    if (errno != EINPROGRESS) return errno;
    conn_want(conn, false, true);
    return 0;
}

static void dial_next(struct client_conn *conn, int error, uint64_t now) {
    while (conn->spot_next < conn->spot_count) {
        close_socket(conn);
        uint64_t left = conn->give_up > now ? conn->give_up - now : 0;
        uint64_t share = left / (conn->spot_count - conn->spot_next);
        conn->deadline = now + (share > SHARE_LEAST_MS ? share : SHARE_LEAST_MS);
        error = dial_spot(conn, &conn->spots[conn->spot_next++]);
        if (error == 0) return;
    }
    conn_fail(conn, strerror(error));
}

void conn_found(struct client_conn *conn, const struct spot *spots, unsigned count, const char *why,
                uint64_t now) {
    assert(conn->state == CONN_FINDING);
    if (count == 0) {
        conn_fail(conn, why);
        return;
    }
    memcpy(conn->spots, spots, count * sizeof *spots);
    conn->spot_count = count;
    if (conn->spot_next >= count) conn->spot_next = 0; // it has fewer than before
    dial_next(conn, 0, now);
}

void conn_dial_step(struct client_conn *conn, bool ready, uint64_t now) {
    if (conn->state == CONN_GREETING && ready) greet(conn);
    if (conn->state == CONN_GREETING && now >= conn->deadline) {
        if (conn->spot_next < conn->spot_count)
            dial_next(conn, ETIMEDOUT, now);
        else
            fail_handshake(conn, "TLS handshake timed out: does this port use TLS?");
        return;
    }
    if (conn->state != CONN_DIALLING) return;
    int error = 0;
    socklen_t len = sizeof error;
    if (ready && getsockopt(conn->fd, SOL_SOCKET, SO_ERROR, &error, &len) != 0) error = errno;
    if (ready && error == 0)
        opened(conn);
    else if (ready)
        dial_next(conn, error, now);
    else if (now >= conn->deadline)
        dial_next(conn, ETIMEDOUT, now);
}

// --- bytes ---------------------------------------------------------------------------------------------

static enum conn_result broken(struct client_conn *conn) {
    if (errno == EAGAIN || errno == EINTR) return CONN_BLOCKED;
    (void)snprintf(conn->why, sizeof conn->why, "%s", strerror(errno));
    return CONN_OVER;
}

// What was sealed counts as sent: it goes out before anything else, or not at all.
static enum conn_result send_cloaked(struct client_conn *conn, struct str bytes, size_t *sent) {
    struct err err;
    *sent = 0;
    if (cloak_flush(conn->cloak, conn->fd) != 0) return broken(conn);
    if (bytes.len > CLOAK_BATCH) bytes.len = CLOAK_BATCH;
    if (cloak_seal(conn->cloak, bytes, &err) != 0) {
        (void)str_copy(str_of(err.text), conn->why, sizeof conn->why);
        return CONN_OVER;
    }
    *sent = bytes.len;
    return cloak_flush(conn->cloak, conn->fd) == 0 || errno == EAGAIN || errno == EINTR ? CONN_DONE
                                                                                        : broken(conn);
}

enum conn_result conn_send(struct client_conn *conn, struct str bytes, size_t *sent) {
    if (conn->cloak) {
        enum conn_result cloaked = send_cloaked(conn, bytes, sent);
        conn->broken = conn->broken || cloaked == CONN_OVER;
        return cloaked;
    }
    ssize_t len = send(conn->fd, bytes.ptr, bytes.len, MSG_NOSIGNAL | MSG_DONTWAIT);
    *sent = len > 0 ? (size_t)len : 0;
    if (len >= 0) return CONN_DONE;
    enum conn_result result = broken(conn);
    conn->broken = result == CONN_OVER;
    return result;
}

enum conn_result conn_flush(struct client_conn *conn) {
    while (conn->out_sent < conn->out.len) {
        size_t sent;
        struct str rest = {conn->out.data + conn->out_sent, conn->out.len - conn->out_sent};
        enum conn_result result = conn_send(conn, rest, &sent);
        if (result != CONN_DONE) return result;
        conn->out_sent += sent;
    }
    buf_wipe(&conn->out);
    conn->out_sent = 0;
    if (!conn_holds(conn) || cloak_flush(conn->cloak, conn->fd) == 0) return CONN_DONE;
    enum conn_result result = broken(conn);
    conn->broken = result == CONN_OVER;
    return result;
}

#define BEATS_MISSED           3u
#define BEAT_PATIENCE_LEAST_MS 5000u

void conn_beat(struct client_conn *conn, uint64_t now) {
    uint64_t gap = conn->beat_ms != 0 ? now - conn->beat_ms : 0;
    if (gap > conn->beat_gap_ms) conn->beat_gap_ms = gap;
    conn->beat_ms = now;
}

uint64_t conn_patience(const struct client_conn *conn) {
    uint64_t patience = BEATS_MISSED * conn->beat_gap_ms;
    if (conn->beat_gap_ms == 0) return UINT64_MAX;
    return conn->heard_ms + (patience > BEAT_PATIENCE_LEAST_MS ? patience : BEAT_PATIENCE_LEAST_MS);
}

// Bytes sent that the other side has not acknowledged; -1: nobody knows.
static int untaken(const struct client_conn *conn) {
    int bytes = 0;
    return conn->fd >= 0 && ioctl(conn->fd, SIOCOUTQ, &bytes) == 0 ? bytes : -1;
}

bool conn_moves(struct client_conn *conn) {
    int left = untaken(conn);
    bool moves = conn->received > conn->received_before || left < conn->untaken_before;
    conn->received_before = conn->received;
    conn->untaken_before = left;
    return moves;
}

// All that we have sent has arrived, as far as can be known: a server that closes after it has read a LOGOUT
// has acknowledged it by then; one that closed before has not, and a reset is on its way.
static bool all_arrived(const struct client_conn *conn) {
    int error = 0;
    socklen_t len = sizeof error;
    return !conn->broken && !conn_holds(conn) && untaken(conn) == 0 &&
           getsockopt(conn->fd, SOL_SOCKET, SO_ERROR, &error, &len) == 0 && error == 0;
}

// An end without a goodbye is not in order: anybody on the path can make one.
static enum conn_result receive_cloaked(struct client_conn *conn, char *bytes, size_t capacity, size_t *got,
                                        bool *in_order) {
    struct err err;
    assert(capacity >= CONN_INPUT_LEAST);
    ssize_t len = recv(conn->fd, bytes, capacity / 2, MSG_DONTWAIT);
    *got = 0;
    *in_order = len == 0 && cloak_ended(conn->cloak) && all_arrived(conn);
    if (len < 0) return broken(conn);
    conn->received += (size_t)len;
    if (len == 0) {
        (void)snprintf(conn->why, sizeof conn->why, "%s",
                       cloak_ended(conn->cloak) ? "closed the connection"
                                                : "the connection ended without a TLS shutdown");
        return CONN_OVER;
    }
    if (cloak_take(conn->cloak, (struct str){bytes, (size_t)len}, &err) != 0) {
        (void)str_copy(str_of(err.text), conn->why, sizeof conn->why);
        return CONN_OVER;
    }
    *got = cloak_plain(conn->cloak, bytes, capacity);
    return *got > 0 ? CONN_DONE : CONN_BLOCKED;
}

enum conn_result conn_receive(struct client_conn *conn, char *bytes, size_t capacity, size_t *got,
                              bool *in_order) {
    if (conn->cloak) return receive_cloaked(conn, bytes, capacity, got, in_order);
    ssize_t len = recv(conn->fd, bytes, capacity, MSG_DONTWAIT);
    *in_order = len == 0 && all_arrived(conn);
    *got = len > 0 ? (size_t)len : 0;
    conn->received += *got;
    if (len < 0) return broken(conn);
    if (len > 0) return CONN_DONE;
    (void)snprintf(conn->why, sizeof conn->why, "closed the connection");
    return CONN_OVER;
}
