// Keeps the record of which accounts other servers know (tree/peer_accounts.h) up to date, and saves it in
// DIRECTORY/neighbours. All functions run on the main thread.
//
// The record follows the database's change log, so it also covers the changes of other cluster nodes:
//  - A new account is known only to the servers that were linked since this server got its registration lock.
//  - No other server knows an account without such a lock, or an account whose login or password has changed.
//
// The file names its database revision, and a start applies the later changes. A stale file is therefore safe to use. It is
// written at a stop, and in the background after registrations.
#pragma once

#include "base/buf.h"
#include "net/pool.h"

#include <stdint.h>

#define PEER_CACHE_FILE "neighbours"

struct stream;

struct peer_cache {
    struct job job; // It is first, so that the job's mail is also this struct.
    const char *directory;
    uint64_t revision;   // The record includes all changes up to this database revision.
    struct pool *writer; // NULL until the first write in the background
    struct buf text;     // belongs to the writing thread while `is_writing` is set
    bool is_changed, is_writing, has_failed;
};

// Without a readable file, no other server counts as knowing an existing account.
void peer_cache_take(struct stream *stream);
// Applies the new changes of the database, and returns the revision that the record has reached.
uint64_t peer_cache_follow(struct stream *stream);
void peer_cache_turn(struct stream *stream); // Call this in each turn of the loop.
// Writes the file and waits for the disk. A failure is logged.
void peer_cache_leave(struct stream *stream);
