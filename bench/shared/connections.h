// Many connections in one loop. What is to be said gathers in `out` and goes out as the socket takes it; what comes
// is given to the owner behind what had not come whole before.
//
//   connection_dial ──► opened ──► epoll ──► recv into `input`, behind the tail ──► heard ──► what is left: tail
//                                    └─────► connection_send: the rest of `out`
#pragma once

#include "chunked.h"
#include "place.h"
#include "tls_client.h"
#include "websocket.h"

#include "base/buf.h"

#include <stdbool.h>
#include <stdint.h>

// The framing that a connection removes from the bytes that it receives.
enum framing { FRAMING_NONE, FRAMING_WEBSOCKET, FRAMING_CHUNKED };

// Embedded as the first member of what the owner keeps of it.
struct connection {
    int fd;               // -1: none
    bool dialling;        // not open yet
    bool writing;         // waits for its socket to take more
    uint32_t serial;      // how often it was hung up
    struct buf out;       // not yet sent
    struct buf tail;      // the beginning of what has not come whole
    SSL *tls;             // It is NULL without TLS.
    enum framing framing; // The owner sets it before it dials.
    struct websocket websocket;
    struct chunked chunked;
};

// `lost`: it cannot go on; what, and more about that or "". The owner may hang up in each of them, and dial anew.
struct connections_ops {
    void (*opened)(void *context, struct connection *connection);
    // Takes what is whole from the front; how many bytes that was.
    size_t (*heard)(void *context, struct connection *connection, const char *data, size_t len,
                    uint64_t now_ns);
    void (*lost)(void *context, struct connection *connection, const char *what, const char *detail);
};

struct connections {
    const struct connections_ops *ops;
    void *context;
    int epoll;
    char *input;
    size_t longest;    // that may come whole at last
    const char *path;  // for connections with FRAMING_WEBSOCKET
    SSL_CTX *tls;      // If the owner sets it, all connections use TLS, and connections_close frees it.
    uint64_t received; // bytes of all connections, with their framing but without the overhead of TLS
    bool stopped;      // by the owner: the turn ends after the callback
};

int connections_open(struct connections *connections, size_t longest, const struct connections_ops *ops,
                     void *context, struct err *err);
void connections_close(struct connections *connections); // not those who are in it; zeroed is fine
// Waits for readiness, at most until `until_ns`, and serves it.
void connections_turn(struct connections *connections, uint64_t until_ns);

// Its socket takes about `room` bytes that nobody reads; 0: the kernel's usual.
void connection_dial(struct connections *connections, struct connection *connection,
                     const struct place *place, int room);
// Sends what is in `out` as far as the socket takes it; the rest goes out in later turns.
void connection_send(struct connections *connections, struct connection *connection);
// Nothing more is heard of it, though it stays open.
void connection_ignore(struct connections *connections, struct connection *connection);
void connection_hang_up(struct connection *connection);
void connection_fini(struct connection *connection); // wipes: it may have said a secret
