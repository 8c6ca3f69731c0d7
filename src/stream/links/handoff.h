// A connection from another server (it began with AUTHENTICATE), while a worker hands it to the main thread.
#pragma once

#include "net/loop.h"
#include "net/sock.h"
#include "net/tls_tunnel.h"
#include "wire/frame.h"

struct handoff {
    struct mail mail;
    struct tls_tunnel_end connection; // `tls` is NULL unless it is an encrypted federation link.
    bool member;                      // its certificate identifies it as a node of this cluster
    struct address from;
    struct buf line;      // the AUTHENTICATE line; wiped before it is freed
    struct framer framer; // the bytes that were read after that line
};
struct handoff *handoff_new(const struct address *from, struct str line); // Returns NULL if out of memory.
void handoff_free(struct handoff *adoption);
