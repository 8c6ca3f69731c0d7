// Sockets on a loop: readiness, not buffering. Reading and sending are plain recv() and send() on the
// descriptor by whoever owns the bytes. libuv's own streams hold what they write until the kernel has taken it,
// and the reel's memory may be sent from only within a pass (stream/ring/reel.h). All reads of a thread can share one
// buffer, and a short send leaves nothing behind but a cursor that has not moved.
#pragma once

#include "base/address.h"
#include "base/err.h"
#include "net/loop.h"

#include <stddef.h>
#include <stdint.h>

// --- sockets --------------------------------------------------------------------------------------------
#define SOCK_WANT_READ  1u
#define SOCK_WANT_WRITE 2u

struct sock;
// Takes `fd`, which does not block. `ready` gets the SOCK_WANT_* bits that hold; a hang-up or error counts as
// whatever was wanted, recv() or send() then tells. On error NULL, and `fd` is still the caller's.
struct sock *sock_open(struct loop *loop, int fd, unsigned wanted,
                       void (*ready)(void *context, unsigned events), void *context, struct err *err);
void sock_want(struct sock *sock, unsigned events); // cheap when unchanged
unsigned sock_wanted(const struct sock *sock);
int sock_fd(const struct sock *sock);
// For a TCP socket, listening (those it accepts inherit it) or connecting: no delay for small messages, and a
// peer that has vanished without a word is noticed, while there is nothing to send to it, SOCK_IDLE_S and a minute
// later. What was sent and not acknowledged is to be looked at: base/liveness.h.
#define SOCK_IDLE_S 120
void sock_tune(int fd);
bool sock_is_near(int fd); // the other end is on this machine; of a proxy's connection, that of the proxy
uint64_t sock_network_namespace(void); // Returns the ID of this process's namespace, or 0 without /proc.
int sock_detach(struct sock *sock);    // gives the descriptor back to the caller and frees the rest
void sock_close(struct sock *sock);    // closes the descriptor too; NULL is fine

// --- listening ------------------------------------------------------------------------------------------
struct listener;
// On [::] it serves IPv4, too, unless another socket has that port there.
// `accepted` takes `fd` (non-blocking, close-on-exec). Out of descriptors: accepting pauses by itself,
// says so once in the log, and tries again every 100 ms and at listener_retry().
struct listener *listener_open(struct loop *loop, const struct address *address,
                               void (*accepted)(void *context, int fd, const struct address *from),
                               void *context, struct err *err);
// Connections from `proxies` (copied) begin with the PROXY protocol, within patience_ms: net/proxy_protocol.h. Once, before the loop
// runs on.
struct networks;
int listener_trust(struct listener *listener, const struct networks *proxies, uint64_t patience_ms,
                   struct err *err);
// Gives all further connections to another callback. The socket stays open, so no client is refused.
void listener_redirect(struct listener *listener,
                       void (*accepted)(void *context, int fd, const struct address *from), void *context);
// Like listener_address, but a wildcard becomes a loopback address that belongs to this listener.
void listener_local_address(const struct listener *listener, struct address *address);
void listener_address(const struct listener *listener,
                      struct address *address); // with the port the system chose
void listener_retry(struct listener *listener); // a descriptor was freed
void listener_close(struct listener *listener); // NULL is fine

// --- dialling -------------------------------------------------------------------------------------------
struct dial;
// Resolves and connects without blocking the loop, trying each address the name has. Calls `done` exactly
// once, never before this returns: fd >= 0 is the caller's; fd < 0 and `why` is a sentence. After it the
// dial is gone. NULL: could not start (err says why), no call follows.
struct dial *dial_open(struct loop *loop, const char *host, uint16_t port, uint64_t timeout_ms,
                       void (*done)(void *context, int fd, const struct address *to, const char *why),
                       void *context, struct err *err);
void dial_cancel(struct dial *dial); // `done` will not be called

// --- closing a connection without losing the last word -----------------------------------------------------
// A reset follows input that nobody has read, and destroys what is
// still on its way to the other side. So who has sent all closes its own side only (linger_begin), and reads and throws
// away what still comes until the other side closes, too: for LINGER_MS at most.

#define LINGER_MS    2000u
#define LINGER_BYTES (4u << 20) // thrown away meanwhile

void linger_begin(int fd);

enum lingering {
    LINGER_ON,
    LINGER_ENDED, // the other side has closed its own; it may still read
    LINGER_OVER,  // it is lost, or says too much: close
};
// There may be something to read. `scratch` is overwritten; *thrown counts, from 0.
enum lingering linger_read(int fd, void *scratch, size_t size, size_t *thrown);
