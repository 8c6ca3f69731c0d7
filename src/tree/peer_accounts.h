// Which of our accounts another server knows: a named client may be sent only to a server that will let it in. A pure core.
//
// Who registers a name asks every server that is known then, and they keep it. So a server knows the accounts that were
// made here while it was known here, by its id: one that has lost its accounts comes back under a new id. Times are event
// clocks, which stand still while no account is made: being away then costs nothing.
//
//   clock 0          5 W comes     8 W goes    9 a new account   10 W comes back
//   ├── unknown to W ┼─ known to W ┼── unknown to W ─────────────┼─ known to W ──►
//
// What was so is kept from one start to the next as text (peer_accounts_write). Where there is none, the accounts of before
// are taken for known to everybody.
#pragma once

#include "base/buf.h"
#include "base/text.h"

#include <stdbool.h>
#include <stdint.h>
#include <uthash.h>

#define PEER_ACCOUNTS_MAX    4096u // servers that are remembered; then the newest are not
#define PEER_ACCOUNTS_RANGES 4u    // stretches for each; then the shortest is forgotten
#define PEER_ACCOUNTS_ID_MAX 64

struct peer_accounts_range {
    uint64_t after, until; // accounts created after the event clock `after`, up to `until`
};

extern const struct peer_accounts_range acquaint_all[PEER_ACCOUNTS_RANGES],
    acquaint_none[PEER_ACCOUNTS_RANGES];

struct acquaintance {
    char id[PEER_ACCOUNTS_ID_MAX + 1];
    struct peer_accounts_range
        ranges[PEER_ACCOUNTS_RANGES]; // empty ones are 0, 0; an open one ends at UINT64_MAX
    UT_hash_handle hh;
};

struct peer_accounts {
    struct acquaintance *table;
    uint64_t before; // accounts up to this event clock are known to everybody; 0: that is not so
};

void peer_accounts_fini(struct peer_accounts *acquaint);

// The server is known here from now on, or still. NULL: there is no room to remember it, it knows nobody.
// The ranges stay where they are until the end.
const struct acquaintance *peer_accounts_here(struct peer_accounts *acquaint, struct str id, uint64_t clock);
void peer_accounts_gone(struct peer_accounts *acquaint, struct str id, uint64_t clock);
// Nobody else was asked when this account was made, or told when it was changed: no server knows it.
void peer_accounts_alone(struct peer_accounts *acquaint, uint64_t created);
// `created`: the account's event clock, 0: anonymous.
bool peer_accounts_knows(const struct peer_accounts_range ranges[PEER_ACCOUNTS_RANGES], uint64_t created);

// A line for each server, as if all went now; -1: memory is out. Reading takes what is well-formed.
int peer_accounts_write(const struct peer_accounts *acquaint, uint64_t clock, struct buf *out);
void peer_accounts_read(struct peer_accounts *acquaint, struct str text);
