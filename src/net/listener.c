// Listening sockets.
//
//     ready ──> accept4() ──┬─ a descriptor ──> accepted()
//                           ├─ nothing left, or a whole round: back to the loop
//                           ├─ the peer is gone already: the next one
//                           └─ out of descriptors: pause ──100 ms, or listener_retry()──> accept4()
//
// Without the pause the loop would turn hot: the waiting connection keeps the socket readable.
#include "net/sock.h"

#include "base/log.h"
#include "net/inherited_sockets.h"
#include "net/loop_private.h"
#include "net/proxy_protocol.h"

#include <errno.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define BACKLOG      4096
#define ROUND        256 // accepts in one turn; connections that are there already get their turn, too
#define RETRY_MS     100
#define SAY_EVERY_MS 10000 // a server that lives at its limit pauses often and need not say so each time

struct listener {
    struct loop *loop;
    struct sock *sock;
    struct timer *retry; // runs while accepting is paused
    struct address address;
    void (*accepted)(void *context, int fd, const struct address *from);
    void *context;
    struct networks proxies;
    struct proxies *knocking; // where they say for whom they come; NULL: there are none
    bool paused;
    bool *gone; // set while accepting: tells that `accepted` closed us
    uint64_t say_after;
};

static const char *pause_cure(int errnum) {
    switch (errnum) {
    case EMFILE: return "raise the limit of open files (ulimit -n, LimitNOFILE)";
    case ENFILE: return "raise fs.file-max";
    case ENOBUFS:
    case ENOMEM: return "the system is short of memory for sockets";
    default: return "new connections wait until the error clears";
    }
}

static void pause_accepting(struct listener *listener, int errnum) {
    if (listener->paused) return;
    listener->paused = true;
    sock_want(listener->sock, 0);
    timer_start(listener->retry, RETRY_MS, RETRY_MS);
    uint64_t now = loop_now(listener->loop);
    if (now < listener->say_after) return;
    listener->say_after = now + SAY_EVERY_MS;
    char text[ADDRESS_TEXT_SIZE];
    address_format(&listener->address, text);
    log_warn(L_MSG("not accepting connections for now"), L_STR("address", text),
             L_STR("cause", strerror(errnum)), L_STR("cure", pause_cure(errnum)));
}

static void resume_accepting(struct listener *listener) {
    if (!listener->paused) return;
    listener->paused = false;
    timer_stop(listener->retry);
    sock_want(listener->sock, SOCK_WANT_READ);
}

// The connection failed while it waited; accept(2) passes network errors of the new socket on.
static bool is_peer_error(int errnum) {
    switch (errnum) {
    case EINTR:
    case ECONNABORTED:
    case EPROTO:
    case EPERM: // a firewall's word
    case ENETDOWN:
    case ENOPROTOOPT:
    case EHOSTDOWN:
    case ENONET:
    case EHOSTUNREACH:
    case EOPNOTSUPP:
    case ENETUNREACH:
    case ETIMEDOUT: return true;
    default: return false;
    }
}

// An IPv4 client that came to [::] is known by its IPv4 address, as at any other socket.
static void unmap(struct address *from) {
    const struct sockaddr_in6 *v6 = &from->storage.v6;
    if (from->storage.any.sa_family != AF_INET6 || !IN6_IS_ADDR_V4MAPPED(&v6->sin6_addr)) return;
    struct sockaddr_in v4 = {.sin_family = AF_INET, .sin_port = v6->sin6_port};
    memcpy(&v4.sin_addr, &v6->sin6_addr.s6_addr[12], sizeof v4.sin_addr);
    *from = (struct address){.storage.v4 = v4, .len = sizeof v4};
}

static void accept_round(struct listener *listener) {
    bool gone = false;
    listener->gone = &gone;
    bool stuck = false;
    for (int i = 0; i < ROUND; i++) {
        struct address from = {.len = sizeof from.storage};
        int fd = accept4(sock_fd(listener->sock), &from.storage.any, &from.len, SOCK_NONBLOCK | SOCK_CLOEXEC);
        if (fd >= 0) {
            unmap(&from);
            if (listener->knocking != NULL && networks_hold(&listener->proxies, &from))
                proxies_take(listener->knocking, fd, &from);
            else
                listener->accepted(listener->context, fd, &from);
            if (gone) return;
        } else if (errno == EAGAIN) {
            break;
        } else if (!is_peer_error(errno)) {
            pause_accepting(listener, errno);
            stuck = true;
            break;
        }
    }
    listener->gone = NULL;
    if (!stuck) resume_accepting(listener);
}

static void on_ready(void *context, unsigned events) {
    (void)events;
    accept_round(context);
}

static void on_retry(void *context) {
    accept_round(context);
}

static const char *bind_cure(int errnum) {
    switch (errnum) {
    case EADDRINUSE:
        return "; it may be another heraldd's HTTP port, which is its TCP port plus one; stop the program or "
               "herald.socket that uses it, or choose another address or port";
    case EADDRNOTAVAIL: return "; this machine does not have that address";
    case EACCES: return "; ports below 1024 are reserved, choose a higher one";
    case EAFNOSUPPORT: return "; this machine has no IPv6, choose an IPv4 address";
    default: return "";
    }
}

// [::] is for IPv4, too, as far as no other socket has that port there.
static int bind_to(int fd, const struct address *address) {
    bool v6 = address->storage.any.sa_family == AF_INET6;
    if (v6 &&
        setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &(int){!address_is_wildcard(address)}, sizeof(int)) < 0)
        return -1;
    if (bind(fd, &address->storage.any, address->len) == 0) return 0;
    if (!v6 || !address_is_wildcard(address) || errno != EADDRINUSE) return -1;
    if (setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &(int){1}, sizeof(int)) < 0) return -1;
    return bind(fd, &address->storage.any, address->len);
}

// A bound, listening descriptor, or -1.
static int listen_on(const struct address *address, struct err *err) {
    int family = address->storage.any.sa_family, fd = inherited_sockets_take(address);
    if (fd >= 0) {
        sock_tune(fd);
        if (listen(fd, BACKLOG) < 0) goto fail;
        return fd;
    }
    fd = socket(family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0) goto fail;
    if (setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int)) < 0) goto fail;
    sock_tune(fd);
    if (bind_to(fd, address) < 0) goto fail;
    if (listen(fd, BACKLOG) < 0) goto fail;
    return fd;
fail:;
    int errnum = errno;
    char text[ADDRESS_TEXT_SIZE];
    address_format(address, text);
    if (fd >= 0) close(fd);
    return err_set(err, ERR_SYSTEM, "cannot listen on %s: %s%s", text, strerror(errnum), bind_cure(errnum));
}

struct listener *listener_open(struct loop *loop, const struct address *address,
                               void (*accepted)(void *context, int fd, const struct address *from),
                               void *context, struct err *err) {
    int fd = -1;
    struct listener *listener = calloc(1, sizeof *listener);
    if (listener == NULL) {
        loop_error(err, UV_ENOMEM, "listen");
        return NULL;
    }
    listener->loop = loop;
    listener->accepted = accepted;
    listener->context = context;
    fd = listen_on(address, err);
    if (fd < 0) goto fail;
    listener->address.len = sizeof listener->address.storage;
    if (getsockname(fd, &listener->address.storage.any, &listener->address.len) < 0) {
        err_system(err, errno, "cannot get the address of the listening socket");
        goto fail;
    }
    listener->retry = timer_open(loop, on_retry, listener, err);
    if (listener->retry == NULL) goto fail;
    listener->sock = sock_open(loop, fd, SOCK_WANT_READ, on_ready, listener, err);
    if (listener->sock == NULL) goto fail;
    return listener;
fail:
    timer_close(listener->retry);
    if (fd >= 0) close(fd);
    free(listener);
    return NULL;
}

static void on_proxied(void *context, int fd, const struct address *from) {
    struct listener *listener = context;
    listener->accepted(listener->context, fd, from);
}

int listener_trust(struct listener *listener, const struct networks *proxies, uint64_t patience_ms,
                   struct err *err) {
    if (proxies->count == 0) return 0;
    listener->proxies = *proxies;
    listener->knocking = proxies_open(listener->loop, patience_ms, on_proxied, listener, err);
    return listener->knocking != NULL ? 0 : -1;
}

void listener_redirect(struct listener *listener,
                       void (*accepted)(void *context, int fd, const struct address *from), void *context) {
    listener->accepted = accepted;
    listener->context = context;
}

void listener_address(const struct listener *listener, struct address *address) {
    *address = listener->address;
}

void listener_local_address(const struct listener *listener, struct address *address) {
    int v6_only = 0;
    socklen_t len = sizeof v6_only;
    listener_address(listener, address);
    if (!address_is_wildcard(address)) return;
    (void)getsockopt(sock_fd(listener->sock), IPPROTO_IPV6, IPV6_V6ONLY, &v6_only, &len);
    (void)address_parse(v6_only ? "::1" : "127.0.0.1", address_port(address), address);
}

void listener_retry(struct listener *listener) {
    // Not here and now: who frees a descriptor is in the middle of something, and `accepted` may be big.
    if (listener->paused) timer_start(listener->retry, 0, RETRY_MS);
}

void listener_close(struct listener *listener) {
    if (listener == NULL) return;
    if (listener->gone != NULL) *listener->gone = true;
    proxies_close(listener->knocking);
    timer_close(listener->retry);
    sock_close(listener->sock);
    free(listener);
}
