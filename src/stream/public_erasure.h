// Counts or deletes the public messages of one account, in slices that keep a worker's event loop responsive.
//
// The ring buffer knows the account behind a message only if the message was published on this server or in its
// cluster. A login proves nothing, because a federated or earlier user can have the same one.
#pragma once

#include "base/uuid.h"
#include "stream/ring/reel.h"

struct stream;

// Set the first three fields, and zero the rest.
struct public_erasure {
    struct uuid account;
    const char *login;   // the account's login, or an empty text if it is unknown
    const char *deleter; // the login for the deletion notices, or NULL to count only
    int64_t own;         // the account's messages so far
    int64_t namesakes;   // the other messages under that login, which stay
    reel_pos position;
};

// Examines the next slice, on the worker's thread. Returns 1 if more remain, 0 at the newest message, and -1 if out of
// memory. A call after 0 continues with the messages that have arrived since.
int public_erasure_step(struct stream *stream, unsigned worker, struct public_erasure *erasure);
