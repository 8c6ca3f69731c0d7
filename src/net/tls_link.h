// TLS for federation links. Both ends prove that they have the key of base/link_key.h, as an external pre-shared key
// with an ephemeral key exchange. No certificate is involved.
//
// The first handshake after each change of the secret derives the key, which blocks its thread for about 50 ms. A
// server without encrypted links therefore never pays for the key, and no peer can make a server derive it twice.
#pragma once

#include "net/tls.h"

// The server secret and its key. Any thread may use it.
struct tls_links;

struct tls_links *tls_links_open(const char *secret, struct err *err); // Copies the secret.
// Sets the secret of later handshakes. Returns true if it differs from the previous secret.
bool tls_links_set_secret(struct tls_links *links, const char *secret);
void tls_links_close(struct tls_links *links); // Call it after closing its connections. NULL is allowed.

// Like tls_accept, but the peer may also use the key. If `certified` is NULL, every other handshake fails.
struct tls *tls_link_accept(struct tls_links *links, struct tls_context *certified, const char *protocol,
                            struct err *err);
// Starts a link, and appends the ClientHello to `out`. The connection becomes ready only if the peer has the key.
// Returns NULL if the secret is too short, or if out of memory.
struct tls *tls_link_connect(struct tls_links *links, struct buf *out, struct err *err);

enum tls_link_state {
    TLS_LINK_NONE,         // The key was not used: not yet, not by this peer, or the connection has failed.
    TLS_LINK_READY,        // Both ends have the key.
    TLS_LINK_OTHER_SECRET, // The handshake failed, because the two ends have different keys.
    TLS_LINK_SHORT_SECRET, // The peer asked for a link, but this server's secret is too short for one.
};
enum tls_link_state tls_link_state(const struct tls *tls);
