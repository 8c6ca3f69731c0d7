// A connection that began with AUTHENTICATE, on its way from a shard to the core: a server's.
#pragma once

#include "net/loop.h"
#include "net/sock.h"
#include "wire/frame.h"

struct handoff {
    struct mail mail;
    int fd;
    bool member; // of our cluster, as its certificate says
    struct address from;
    struct buf line;      // the AUTHENTICATE line; wiped
    struct framer framer; // what was read behind it
};
struct handoff *handoff_new(const struct address *from, struct str line); // NULL: memory is out
void handoff_free(struct handoff *adoption);
