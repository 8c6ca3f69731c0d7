// The server side of mutual TLS between cluster nodes. A client must authenticate before any data is
// exchanged. An unauthenticated client fails the handshake, and sees only the server's certificate.
//
// Two kinds of client are accepted: a node, whose certificate is signed by the cluster's CA, and a guest,
// which proves that it holds a valid join token. Use the context with the connection functions of net/tls.h.
#pragma once

#include "net/tls.h"
#include "net/tls_authority.h"

#include <stdbool.h>

// is_open returns whether the join token whose CA has this fingerprint is still valid. It is called inside
// tls_receive, on the connection's thread, and must not block.
struct tls_tokens {
    bool (*is_open)(void *context, const char *fingerprint);
    void *context;
};

// Creates the server context. `own` comes from tls_member_papers. The caller still owns both certificates and
// may close them at once. Renew and close the context like any other. Returns NULL and sets `err` on failure.
struct tls_context *tls_context_mutual(const struct tls_certificate *own,
                                       const struct tls_certificate *cluster, const struct tls_tokens *tokens,
                                       struct err *err);

struct tls_visitor {
    char member[TLS_MEMBER_SIZE];     // node ID; empty for a machine that is still joining
    char token[TLS_FINGERPRINT_SIZE]; // for a joining machine, the fingerprint of its join token's CA
    char key[TLS_FINGERPRINT_SIZE];   // fingerprint of the client's own key
};
// Identifies the client of a connection for which tls_ready is true. Returns -1 if out of memory.
int tls_visitor(const struct tls *tls, struct tls_visitor *visitor);
