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
// The ranges are saved as text across restarts (peer_accounts_write). Without saved ranges, all existing
// accounts are assumed to be known to every server.
#pragma once

#include "base/buf.h"
#include "base/text.h"

#include <stdbool.h>
#include <stdint.h>
#include <uthash.h>

#define PEER_ACCOUNTS_MAX    4096u // servers tracked; further ones are ignored
#define PEER_ACCOUNTS_RANGES 4u    // revision ranges per server; one more evicts the shortest
#define PEER_ACCOUNTS_ID_MAX 64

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
    UT_hash_handle hh;
};

struct peer_accounts {
    struct acquaintance *table;
    uint64_t before; // all servers know the accounts up to this revision; 0 for none
};

void peer_accounts_fini(struct peer_accounts *acquaint);

// Records that another server is linked, and so learns the accounts created from database revision `clock`
// on. Returns NULL if it cannot be tracked, in which case it counts as knowing no accounts. The result stays
// valid as long as `acquaint`.
const struct acquaintance *peer_accounts_here(struct peer_accounts *acquaint, struct str id, uint64_t clock);
void peer_accounts_gone(struct peer_accounts *acquaint, struct str id, uint64_t clock);
// Records that no other server knows this account, because it was created or changed without informing them.
void peer_accounts_alone(struct peer_accounts *acquaint, uint64_t created);
// Returns true if a server with these revision ranges knows the account created at database revision
// `created`. Pass 0 for anonymous.
bool peer_accounts_knows(const struct peer_accounts_range ranges[PEER_ACCOUNTS_RANGES], uint64_t created);

// Writing produces one line per server, as if every server left now, and returns -1 if out of memory. Reading
// skips malformed lines.
int peer_accounts_write(const struct peer_accounts *acquaint, uint64_t clock, struct buf *out);
void peer_accounts_read(struct peer_accounts *acquaint, struct str text);
