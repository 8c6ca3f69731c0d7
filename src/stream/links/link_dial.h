// Connects to a parent, and chooses how the link is protected.
//
//   a node of this cluster ──────────────► a tunnel with mutual TLS (cluster_links.h)
//   plaintext://, or a loopback address ─► plaintext
//   any other server ────────────────────► TLS with the key of the server secret (net/tls_link.h)
//
// The address that was really connected to decides, not the name. The caller gets the socket of an encrypted link only
// after the handshake, because it sends the secret at once, and takes a silent peer for a third-party server.
#pragma once

#include "net/tls_tunnel.h"
#include "tree/settings.h"

#define LINK_DIAL_TIMEOUT_MS 5000u // for connecting, and again for the TLS handshake

struct stream;
struct link_dial;

// Gets the connection, and may take its contents. Its `tls` is NULL if the socket carries plaintext. After a failure,
// its `fd` is negative, and `why` has the cause and the remedy.
typedef void link_dial_done(void *context, struct tls_tunnel_end *connection, const struct address *to,
                            const char *why);

// Calls `done` once, after this function has returned. The dial is freed by then. Returns NULL if it cannot start.
struct link_dial *link_dial_open(struct stream *stream, const struct settings_target *target,
                                 link_dial_done *done, void *context, struct err *err);
void link_dial_cancel(struct link_dial *dial); // `done` is not called. NULL is allowed.
