// For one who speaks in the clear, a connection that is sealed: what it says to a local socket goes out by TLS.
//
//   owner ── fd ══ near ──► tls_send ────► far ── another machine
//                   ◄────── tls_receive ◄──
//
// Neither side is read while the other one has not taken what was said, so a pipe holds a piece (TLS_TUNNEL_PIECE) and what its
// records add. When one side says no more, the other is told; it ends when both do, or when one breaks.
//
// All of a thread's are in a list, which its owner keeps.
#pragma once

#include "net/loop.h"
#include "net/tls.h"

#define TLS_TUNNEL_PIECE (4u * TLS_RECORD_MAX)

struct tls_tunnel;

struct tls_tunnel_end {
    int fd; // non-blocking
    struct tls *tls;
    struct buf out; // of the handshake, not sent yet
};
// Takes all of `far`, and empties it. Returns the owner's socket. -1: `err`, and `far` is still the caller's.
int tls_tunnel_open(struct tls_tunnel **all, struct loop *loop, struct tls_tunnel_end *far, struct err *err);
void tls_tunnel_close_all(struct tls_tunnel **all); // whatever they hold; the thread's loop must not run
