// Many connections in one loop. See connections.h.
#include "connections.h"

#include "gauge.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#define INPUT  (256u * 1024) // bytes read from one socket in one turn
#define EVENTS 1024

int connections_open(struct connections *connections, size_t longest, const struct connections_ops *ops,
                     void *context, struct err *err) {
    *connections = (struct connections){.ops = ops, .context = context, .longest = longest};
    connections->epoll = epoll_create1(EPOLL_CLOEXEC);
    if (connections->epoll < 0) return err_system(err, errno, "epoll_create1");
    connections->input = malloc(INPUT + longest);
    return connections->input != NULL ? 0 : err_set(err, ERR_MEMORY, "out of memory");
}

void connections_close(struct connections *connections) {
    if (connections->ops != NULL && connections->epoll >= 0) close(connections->epoll);
    free(connections->input);
    SSL_CTX_free(connections->tls);
    *connections = (struct connections){0};
}

static void watch(struct connections *connections, struct connection *connection, int operation, bool write) {
    struct epoll_event event = {.events = EPOLLIN | (write ? EPOLLOUT : 0u), .data.ptr = connection};
    connection->writing = write;
    if (epoll_ctl(connections->epoll, operation, connection->fd, &event) != 0)
        connections->ops->lost(connections->context, connection, "epoll_ctl", strerror(errno));
}

void connection_dial(struct connections *connections, struct connection *connection,
                     const struct place *place, int room) {
    connection->fd = place_dial(place, room);
    connection->dialling = true;
    if (connection->fd < 0)
        connections->ops->lost(connections->context, connection, "connect", strerror(errno));
    else
        watch(connections, connection, EPOLL_CTL_ADD, true);
}

void connection_hang_up(struct connection *connection) {
    SSL_free(connection->tls);
    connection->tls = NULL;
    if (connection->fd >= 0) close(connection->fd);
    connection->fd = -1;
    connection->dialling = connection->writing = false;
    connection->serial++;
    buf_truncate(&connection->out, 0);
    buf_truncate(&connection->tail, 0);
    connection->websocket = (struct websocket){0};
    connection->chunked = (struct chunked){0};
}

void connection_fini(struct connection *connection) {
    connection_hang_up(connection);
    buf_wipe(&connection->out);
    buf_free(&connection->tail);
}

void connection_ignore(struct connections *connections, struct connection *connection) {
    (void)epoll_ctl(connections->epoll, EPOLL_CTL_DEL, connection->fd, NULL);
}

void connection_send(struct connections *connections, struct connection *connection) {
    struct buf *out = &connection->out;
    while (out->len > 0) {
        ssize_t sent = connection->tls != NULL ? tls_client_send(connection->tls, out->data, out->len)
                                               : send(connection->fd, out->data, out->len, MSG_NOSIGNAL);
        if (sent < 0 && errno == EINTR) continue;
        if (sent < 0 && errno == EAGAIN) break;
        if (sent < 0) {
            // What the server had to say about it is worth more than the error: reading finds it.
            buf_truncate(out, 0);
            break;
        }
        buf_consume(out, (size_t)sent);
    }
    bool more = out->len > 0;
    if (more != connection->writing) watch(connections, connection, EPOLL_CTL_MOD, more);
}

// Starts or continues the TLS handshake. Returns 0 when it is complete, and otherwise EAGAIN or another error number.
static int shake_hands(struct connections *connections, struct connection *connection) {
    if (connection->tls == NULL) connection->tls = tls_client_open(connections->tls, connection->fd);
    if (connection->tls == NULL) return ENOMEM;
    return tls_client_handshake(connection->tls) == 0 ? 0 : errno;
}

static void opened(struct connections *connections, struct connection *connection) {
    int failure = 0;
    socklen_t len = sizeof failure;
    (void)getsockopt(connection->fd, SOL_SOCKET, SO_ERROR, &failure, &len);
    if (failure == 0 && connections->tls != NULL) failure = shake_hands(connections, connection);
    // A new socket has space for the client's part, so an unfinished handshake waits for input.
    if (failure == EAGAIN) {
        if (connection->writing) watch(connections, connection, EPOLL_CTL_MOD, false);
        return;
    }
    connection->dialling = false;
    if (failure != 0)
        connections->ops->lost(connections->context, connection, "connect", strerror(failure));
    else if (connection->framing != FRAMING_WEBSOCKET)
        connections->ops->opened(connections->context, connection);
    else if (websocket_ask(&connection->out, connections->path) == 0)
        connection_send(connections, connection);
}

// Without the frames of a WebSocket. The answer to its upgrade opens it.
static size_t unwrapped(struct connections *connections, struct connection *connection, char *data,
                        size_t len) {
    bool open = websocket_is_open(&connection->websocket);
    if (connection->framing == FRAMING_NONE) return len;
    if (connection->framing == FRAMING_CHUNKED) return chunked_decode(&connection->chunked, data, len);
    len = websocket_unwrap(&connection->websocket, data, len);
    if (!open && websocket_is_open(&connection->websocket))
        connections->ops->opened(connections->context, connection);
    return len;
}

// Returns true if TLS may hold more input, which epoll would not report.
static bool readable(struct connections *connections, struct connection *connection) {
    const struct connections_ops *ops = connections->ops;
    char *input = connections->input;
    size_t before = connection->tail.len;
    ssize_t got = connection->tls != NULL ? tls_client_receive(connection->tls, input + before, INPUT)
                                          : recv(connection->fd, input + before, INPUT, 0);
    if (got < 0 && (errno == EAGAIN || errno == EINTR)) return false;
    if (got <= 0) {
        ops->lost(connections->context, connection, "the server closed the connection",
                  got < 0 ? strerror(errno) : "");
        return false;
    }
    connections->received += (uint64_t)got;
    uint64_t now_ns = gauge_now_ns();
    uint32_t serial = connection->serial;
    if (before > 0) memcpy(input, connection->tail.data, before);
    buf_truncate(&connection->tail, 0);
    size_t len = before + unwrapped(connections, connection, input + before, (size_t)got),
           taken = ops->heard(connections->context, connection, input, len, now_ns);
    if (connection->serial != serial) return false; // it has left this connection
    if (len - taken > connections->longest)
        ops->lost(connections->context, connection, "the server sent an oversized message", "");
    else if (len > taken && buf_append(&connection->tail, input + taken, len - taken) != 0)
        ops->lost(connections->context, connection, "out of memory", "");
    return connection->tls != NULL && (size_t)got == INPUT;
}

void connections_turn(struct connections *connections, uint64_t until_ns) {
    struct epoll_event events[EVENTS];
    uint64_t now = gauge_now_ns(), wait = until_ns > now ? until_ns - now : 0;
    struct timespec timeout = {.tv_sec = (time_t)(wait / 1000000000u), .tv_nsec = (long)(wait % 1000000000u)};
    int count = epoll_pwait2(connections->epoll, events, EVENTS, &timeout, NULL);
    for (int i = 0; i < count && !connections->stopped; i++) {
        struct connection *connection = events[i].data.ptr;
        if (connection->fd < 0) continue;
        if (connection->dialling) {
            opened(connections, connection);
            continue;
        }
        if ((events[i].events & EPOLLOUT) != 0) connection_send(connections, connection);
        bool more = (events[i].events & ~(uint32_t)EPOLLOUT) != 0;
        while (more && connection->fd >= 0) more = readable(connections, connection);
    }
}
