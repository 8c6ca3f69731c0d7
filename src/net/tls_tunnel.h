// A TLS tunnel for code that speaks only plaintext. Data written to a local socket is forwarded over TLS.
//
//   owner ── fd ══ near ──► tls_send ────► far ── another machine
//                   ◄────── tls_receive ◄──
//
// The tunnel does not read from one side while the other side has unsent data. It therefore buffers at most
// TLS_TUNNEL_PIECE bytes plus TLS record overhead. EOF from one side is forwarded to the other. The tunnel
// closes when both sides have sent EOF, or when either fails.
//
// The owner keeps all tunnels of a thread in one list.
#pragma once

#include "net/loop.h"
#include "net/tls.h"

#define TLS_TUNNEL_PIECE (4u * TLS_RECORD_MAX)

struct tls_tunnel;

struct tls_tunnel_end {
    int fd; // non-blocking
    struct tls *tls;
    struct buf out; // handshake bytes that are not sent yet
};
// Starts a tunnel over the TLS connection `far`, takes ownership of its contents and clears it. Returns the
// local plaintext socket. On failure, returns -1 and sets `err`, and the caller still owns `far`.
int tls_tunnel_open(struct tls_tunnel **all, struct loop *loop, struct tls_tunnel_end *far, struct err *err);
// Closes the contents of `far` that no tunnel has taken.
void tls_tunnel_end_close(struct tls_tunnel_end *far);
// Closes all tunnels and discards their buffered data. The thread's event loop must not be running.
void tls_tunnel_close_all(struct tls_tunnel **all);
