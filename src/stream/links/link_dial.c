// Connects to a parent. See link_dial.h.
#include "stream/links/link_dial.h"

#include "net/send.h"
#include "net/sock.h"
#include "net/tls_link.h"
#include "stream/links/cluster_links.h"
#include "stream/stream_private.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>

#define HANDSHAKE_READ 4096u
#define WHY_SIZE       1024u

struct link_dial {
    struct stream *stream;
    struct settings_target target;
    link_dial_done *done;
    void *context;
    struct dial *connecting;
    struct address to;
    // These exist only during the handshake.
    struct tls_tunnel_end far;
    struct sock *sock; // watches far.fd, which it does not own
    struct timer *timer;
};

void link_dial_cancel(struct link_dial *dial) {
    if (dial == NULL) return;
    if (dial->connecting != NULL) dial_cancel(dial->connecting);
    if (dial->sock != NULL) (void)sock_detach(dial->sock);
    timer_close(dial->timer);
    tls_tunnel_end_close(&dial->far);
    free(dial);
}

static void finish(struct link_dial *dial, struct tls_tunnel_end connection, const char *why) {
    struct link_dial ended = *dial;
    link_dial_cancel(dial);
    ended.done(ended.context, &connection, &ended.to, why);
    tls_tunnel_end_close(&connection);
}

// `fd` carries plaintext, or is negative after a failure.
static void finish_plain(struct link_dial *dial, int fd, const char *why) {
    finish(dial, (struct tls_tunnel_end){.fd = fd}, why);
}

// --- the handshake ------------------------------------------------------------------------------------------

// The peer has not proved that it has the key, so this server sends it nothing more.
static void fail_handshake(struct link_dial *dial, const char *cause, const char *first_remedy) {
    char address[ADDRESS_HOST_MAX + 16], why[WHY_SIZE];
    (void)address_join(str_of(dial->target.host), dial->target.port, address, sizeof address);
    if (tls_link_state(dial->far.tls) == TLS_LINK_OTHER_SECRET)
        (void)snprintf(why, sizeof why,
                       "%s has another server secret, or none; give both the same secret_file", address);
    else
        (void)snprintf(why, sizeof why,
                       "no encrypted link to %s (%s); %s, or, for a third-party server on a network that you "
                       "trust, set connect = " SETTINGS_PLAINTEXT "%s",
                       address, cause, first_remedy, address);
    finish_plain(dial, -1, why);
}

static void on_timeout(void *context) {
    fail_handshake(context, "it did not answer the TLS handshake",
                   "check that it is running, and is Herald 0.8.0 or later");
}

static int exchange(struct tls_tunnel_end *far, struct err *err) {
    char input[HANDSHAKE_READ];
    struct buf plain = {0}; // It stays empty, because a parent sends nothing before AUTHENTICATE.
    ssize_t got = recv(far->fd, input, sizeof input, MSG_DONTWAIT);
    if (got == 0 || (got < 0 && errno != EAGAIN && errno != EINTR))
        return err_set(err, ERR_INVALID, "it closed the connection");
    int rc = got > 0 ? tls_receive(far->tls, (struct str){input, (size_t)got}, &plain, &far->out, err) : 0;
    buf_free(&plain);
    if (send_held(far->fd, &far->out, (struct str){0}) == SENT_LOST && rc == 0)
        return err_set(err, ERR_INVALID, "it closed the connection");
    return rc;
}

static void on_ready(void *context, unsigned events) {
    (void)events;
    struct link_dial *dial = context;
    struct err err = {0};
    if (exchange(&dial->far, &err) != 0) {
        fail_handshake(dial, err.text,
                       "upgrade it to Herald 0.8.0 or later, and bypass any proxy that terminates TLS");
    } else if (tls_link_state(dial->far.tls) != TLS_LINK_READY) {
        sock_want(dial->sock, SOCK_WANT_READ | (dial->far.out.len > 0 ? SOCK_WANT_WRITE : 0));
    } else {
        struct tls_tunnel_end connection = dial->far;
        dial->far = (struct tls_tunnel_end){.fd = -1};
        finish(dial, connection, NULL);
    }
}

static int begin_handshake(struct link_dial *dial, int fd, struct err *err) {
    struct loop *loop = dial->stream->loop;
    dial->far.fd = fd;
    dial->far.tls = tls_link_connect(dial->stream->hub.tls_links, &dial->far.out, err);
    if (dial->far.tls != NULL) dial->sock = sock_open(loop, fd, SOCK_WANT_WRITE, on_ready, dial, err);
    if (dial->sock != NULL) dial->timer = timer_open(loop, on_timeout, dial, err);
    if (dial->timer == NULL) return -1;
    timer_start(dial->timer, LINK_DIAL_TIMEOUT_MS, 0);
    return 0;
}

// --- connecting ---------------------------------------------------------------------------------------------

static void on_connected(void *context, int fd, const struct address *to, const char *why) {
    struct link_dial *dial = context;
    struct err err = {0};
    dial->connecting = NULL;
    if (fd >= 0) dial->to = *to;
    if (fd >= 0 && dial->target.member) // A node's certificate has the host of its option `cluster`.
        finish_plain(dial, cluster_links_seal(dial->stream, fd, dial->target.host, &err), err.text);
    else if (fd < 0 || dial->target.plaintext || address_is_loopback(to))
        finish_plain(dial, fd, why);
    else if (begin_handshake(dial, fd, &err) != 0)
        finish_plain(dial, -1, err.text);
}

struct link_dial *link_dial_open(struct stream *stream, const struct settings_target *target,
                                 link_dial_done *done, void *context, struct err *err) {
    struct link_dial *dial = malloc(sizeof *dial);
    if (dial == NULL) {
        err_set(err, ERR_MEMORY, "out of memory");
        return NULL;
    }
    *dial = (struct link_dial){
        .stream = stream, .target = *target, .done = done, .context = context, .far.fd = -1};
    dial->connecting =
        dial_open(stream->loop, target->host, target->port, LINK_DIAL_TIMEOUT_MS, on_connected, dial, err);
    if (dial->connecting != NULL) return dial;
    free(dial);
    return NULL;
}
