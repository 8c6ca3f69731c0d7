// Relays between a local plaintext socket and a TLS connection. See tls_tunnel.h.
#include "net/tls_tunnel.h"

#include "base/uninitialized.h"
#include "net/send.h"
#include "net/sock.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>
#include <utlist.h>

struct side {
    struct sock *sock;
    struct buf unsent; // bytes waiting to be written to this end of the tunnel
    bool ended;        // EOF has been received from this end of the tunnel
    bool told;         // EOF has been sent to this end of the tunnel
};

struct tls_tunnel {
    struct side near, far;
    struct tls *tls;
    struct tls_tunnel **all;
    struct tls_tunnel *prev, *next;
};

static void pipe_close(struct tls_tunnel *pipe) {
    DL_DELETE(*pipe->all, pipe);
    sock_close(pipe->near.sock);
    sock_close(pipe->far.sock);
    buf_wipe(&pipe->near.unsent);
    buf_wipe(&pipe->far.unsent);
    tls_close(pipe->tls);
    free(pipe);
}

// Reads from one end of the tunnel. Returns the byte count, 0 if nothing is available, or -1 on error. EOF
// sets side->ended.
static ssize_t take(struct side *side, char *piece) {
    ssize_t got = recv(sock_fd(side->sock), piece, TLS_TUNNEL_PIECE, MSG_DONTWAIT);
    if (got == 0) side->ended = true;
    return got < 0 && (errno == EAGAIN || errno == EINTR) ? 0 : got;
}

// Reads plaintext from the local socket and encrypts it for the remote side. Returns -1 on error.
static int from_near(struct tls_tunnel *pipe) {
    UNINITIALIZED char piece[TLS_TUNNEL_PIECE];
    ssize_t got = take(&pipe->near, piece);
    if (got <= 0) return (int)got;
    return tls_send(pipe->tls, (struct str){piece, (size_t)got}, &pipe->far.unsent, NULL);
}

static int from_far(struct tls_tunnel *pipe) {
    UNINITIALIZED char piece[TLS_TUNNEL_PIECE];
    ssize_t got = take(&pipe->far, piece);
    if (got <= 0) return (int)got;
    int rc =
        tls_receive(pipe->tls, (struct str){piece, (size_t)got}, &pipe->near.unsent, &pipe->far.unsent, NULL);
    pipe->far.ended |= tls_ended(pipe->tls);
    return rc;
}

static int flush(struct side *side) {
    return send_held(sock_fd(side->sock), &side->unsent, (struct str){0}) == SENT_LOST ? -1 : 0;
}

// Sends EOF to one end of the tunnel (`side`) once the other end has sent EOF and all of its data has been
// forwarded.
static void tell_end(struct side *side, const struct side *other) {
    if (!other->ended || side->told || side->unsent.len > 0) return;
    side->told = true;
    (void)shutdown(sock_fd(side->sock), SHUT_WR);
}

static void want(struct side *side, bool reads) {
    sock_want(side->sock,
              (reads && !side->ended ? SOCK_WANT_READ : 0) | (side->unsent.len > 0 ? SOCK_WANT_WRITE : 0));
}

// Flushes pending data in both directions, then chooses the socket events to wait for.
static void settle(struct tls_tunnel *pipe) {
    struct side *near = &pipe->near, *far = &pipe->far;
    int rc = flush(near) | flush(far);
    if (near->ended && !far->told && far->unsent.len == 0) {
        rc |= tls_finish(pipe->tls, &far->unsent, NULL); // adds close_notify on the first call only
        rc |= flush(far);
    }
    tell_end(far, near);
    tell_end(near, far);
    if (rc != 0 || (near->told && far->told)) {
        pipe_close(pipe);
        return;
    }
    want(near, far->unsent.len == 0 && tls_ready(pipe->tls));
    want(far, near->unsent.len == 0);
}

static void on_near(void *context, unsigned events) {
    struct tls_tunnel *pipe = context;
    if ((events & SOCK_WANT_READ) != 0 && from_near(pipe) != 0)
        pipe_close(pipe);
    else
        settle(pipe);
}

static void on_far(void *context, unsigned events) {
    struct tls_tunnel *pipe = context;
    if ((events & SOCK_WANT_READ) != 0 && from_far(pipe) != 0) {
        (void)flush(&pipe->far); // try to send the TLS alert that gives the reason
        pipe_close(pipe);
    } else {
        settle(pipe);
    }
}

int tls_tunnel_open(struct tls_tunnel **all, struct loop *loop, struct tls_tunnel_end *far, struct err *err) {
    int pair[2];
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, pair) != 0)
        return err_system(err, errno, "cannot create a socket pair");
    struct tls_tunnel *pipe = calloc(1, sizeof *pipe);
    if (pipe == NULL) {
        err_set(err, ERR_MEMORY, "out of memory");
    } else {
        pipe->near.sock = sock_open(loop, pair[1], 0, on_near, pipe, err);
        if (pipe->near.sock != NULL) pipe->far.sock = sock_open(loop, far->fd, 0, on_far, pipe, err);
        if (pipe->far.sock != NULL) {
            pipe->tls = far->tls;
            pipe->far.unsent = far->out;
            pipe->all = all;
            *far = (struct tls_tunnel_end){.fd = -1};
            DL_APPEND(*all, pipe);
            settle(pipe);
            return pair[0];
        }
        if (pipe->near.sock != NULL) (void)sock_detach(pipe->near.sock);
        free(pipe);
    }
    close(pair[0]);
    close(pair[1]);
    return -1;
}

void tls_tunnel_end_close(struct tls_tunnel_end *far) {
    if (far->fd >= 0) close(far->fd);
    tls_close(far->tls);
    buf_free(&far->out);
    *far = (struct tls_tunnel_end){.fd = -1};
}

void tls_tunnel_close_all(struct tls_tunnel **all) {
    struct tls_tunnel *pipe, *next;
    DL_FOREACH_SAFE(*all, pipe, next) pipe_close(pipe);
}
