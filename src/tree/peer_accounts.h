// Tracks which of this server's accounts each other server knows, because a logged-in client may be
// redirected only to a server that will accept its login. This module does no I/O.
//
// A registration asks every server that is known at the time, and those servers store the account. So a
// server knows the accounts that were created here while its id was known here. A server that loses its
// accounts returns with a new id. Time is measured in database revisions, which do not advance while no
// account is created, so a server that is offline during such a period misses nothing.
//
//   revision 0       5 W joins     8 W leaves  9 new account     10 W returns
//     ├── unknown to W ┼─ known to W ┼── unknown to W ─────────────┼─ known to W ──►
//
// A server creates an account up to a lock_window after it got the account's lock. A server that was not linked for all of
// that time may lack the account, so peer_accounts_leave_out removes the revision from its ranges.
//
// The ranges are saved as text across restarts (peer_accounts_write).
#pragma once

#include "base/buf.h"
#include "base/text.h"

#include <stdbool.h>
#include <stdint.h>
#include <uthash.h>

#define PEER_ACCOUNTS_MAX     4096u // servers tracked; further ones are ignored
#define PEER_ACCOUNTS_RANGES  4u    // revision ranges per server; one more evicts the shortest
#define PEER_ACCOUNTS_ID_MAX  64
#define PEER_ACCOUNTS_NO_LOCK 0u // the serial number for an account that no other server knows

struct peer_accounts_range {
    uint64_t after, until; // accounts created at revisions in (after, until]
};

extern const struct peer_accounts_range acquaint_all[PEER_ACCOUNTS_RANGES],
    acquaint_none[PEER_ACCOUNTS_RANGES];

struct acquaintance {
    char id[PEER_ACCOUNTS_ID_MAX + 1];
    // The database revisions whose new accounts this server knows. Unused ranges are {0, 0}; an open range
    // ends at UINT64_MAX.
    struct peer_accounts_range ranges[PEER_ACCOUNTS_RANGES];
    uint64_t
        missed_locks; // The server may lack the locks up to this serial number; UINT64_MAX while it is gone.
    UT_hash_handle hh;
};

struct peer_accounts {
    struct acquaintance *table;
};

void peer_accounts_fini(struct peer_accounts *acquaint);

// Records that another server is linked, and so learns the accounts created from database revision `clock`
// on. Returns NULL if it cannot be tracked, in which case it counts as knowing no accounts. The result stays
// valid as long as `acquaint`. `last_lock` is the serial number of this server's latest lock (tree/locks.h).
const struct acquaintance *peer_accounts_here(struct peer_accounts *acquaint, struct str id, uint64_t clock,
                                              uint64_t last_lock);
void peer_accounts_gone(struct peer_accounts *acquaint, struct str id, uint64_t clock);
// Records that only the servers that have been linked since before the lock with this serial number know the account.
void peer_accounts_leave_out(struct peer_accounts *acquaint, uint64_t created, uint64_t lock);
// Records that no server knows an account up to database revision `clock`.
void peer_accounts_forget(struct peer_accounts *acquaint, uint64_t clock);
// Returns true if a server with these revision ranges knows the account created at database revision
// `created`. Pass 0 for anonymous.
bool peer_accounts_knows(const struct peer_accounts_range ranges[PEER_ACCOUNTS_RANGES], uint64_t created);

// Writing produces one line per server, as if every server left now, and returns -1 if out of memory. Reading
// skips malformed lines.
int peer_accounts_write(const struct peer_accounts *acquaint, uint64_t clock, struct buf *out);
void peer_accounts_read(struct peer_accounts *acquaint, struct str text);
