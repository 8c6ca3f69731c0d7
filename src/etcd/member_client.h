// Sends HTTP requests to the cluster port of another node, over mutual TLS (net/tls_mutual.h). Calls block,
// so do not make them on an event loop.
//
// A joining machine knows only the fingerprint of the cluster's CA, from its join token. Its first contact is
// therefore a TLS handshake without a request, from which it takes the CA certificate.
#pragma once

#include "base/buf.h"
#include "base/err.h"

#include <stdbool.h>
#include <stdint.h>

#define MEMBER_BODY_MAX (1u << 20)

struct member_papers {             // TLS credentials; the strings must outlive the client
    const char *certificate, *key; // PEM files of the client certificate and key
    // PEM file of the cluster's CA. If NULL, the CA is taken from the server's chain by its fingerprint,
    // `print`.
    const char *authority;
    const char *print;
};

// Calls return 0, or -1 with one of these values in err->code:
//   ERR_BUSY      the node is unreachable, is in another cluster, rejected this machine, or did not respond.
//                 Retry on any node, because all requests to the cluster port are safe to repeat.
//   ERR_LIMIT     the request or the response is too long
//   ERR_INVALID   a certificate or key file is unusable
struct member_client;
// Creates a client for the node at `address`, which is HOST:PORT.
struct member_client *member_client_open(const char *address, const struct member_papers *papers,
                                         struct err *err);
void member_client_close(struct member_client *ask); // accepts NULL
// Sets the connect timeout and the idle timeout. The default is 10 s.
void member_client_patience(struct member_client *ask, uint32_t ms);

// Describes a whole database snapshot when a response carries one part of it. A field is 0 if its header is
// absent.
struct member_whole {
    uint64_t size;  // total size in bytes, from the Herald-Size header
    uint64_t image; // identifies the snapshot; from the Herald-Image header
};
// Sends a GET, or a POST with a JSON body. Appends the response body of at most `most` bytes to `answer`,
// whatever the status. `whole` may be NULL. After a failure, `answer` may hold a partial response.
int member_client_ask(struct member_client *ask, const char *method, const char *path, struct str body,
                      size_t most, struct buf *answer, unsigned *status, struct member_whole *whole,
                      struct err *err);

struct member_get {
    const char *path;
    size_t most;              // the limit of the response body, in bytes
    uint32_t patience_ms;     // See member_client_patience; 0 keeps the default.
    struct buf *response;     // The body is appended here; NULL discards it.
    const char *foreign_name; // may be NULL; see `has_foreign_name`

    // The remaining fields are results.
    unsigned status;
    char here[64]; // the local address, at which the other node can reach this machine; empty if unknown
    // The request failed because the node is in another cluster, and its unverified certificate has `foreign_name`.
    bool has_foreign_name;
};
// Sends one GET request to the node at `address`, on a connection of its own.
int member_client_get(const char *address, const struct member_papers *papers, struct member_get *get,
                      struct err *err);
