// Who this server is among servers, from one start to the next: its id, and where its numbers go on. Others keep both in
// mind: some wait for ever for the answers of an id that is gone, and Heralds take of each id only numbers above the last.
//
// It is kept in a file of its own, DIRECTORY/server.id. A copy of the roll does not have it. A copy of the whole directory
// has, and must not be believed, or two servers would be taken for one: the file tells the place that it was written for,
// which is the inode of the directory's lock and when that was made. No copy has the same.
#pragma once

#include "base/secret.h"

#include <stdbool.h>
#include <stdint.h>

#define SERVER_ID_FILE "server.id"
// A number is run * SERVER_ID_STEP + place. Each start has a run of its own, and its places begin at 1: so others can tell what
// they have heard of each.
#define SERVER_ID_STEP (UINT64_C(1) << 32)

struct server_id {
    char id[SECRET_TOKEN_SIZE];
    uint64_t
        first; // number of an activity, and of a round of clients sent away (tree/balance.h): above all earlier ones
    bool linked;     // another Herald may have heard something in the last run
    uint64_t before; // a number of that run; 0: there was none
    uint64_t ended;  // the last one; 0: it did not stop by itself, and nobody knows
};

// At each start, once the directory is ours. A new id, with numbers from 1, when there is none for this place, or the file
// cannot be written; the log says why.
void server_id_take(const char *directory, int64_t wall_ms, struct server_id *ident);
// In this run another Herald hears us. Does not wait for the disk: if that loses it, clients hear some old news at the next start.
void server_id_linked(const char *directory);
void server_id_ended(const char *directory, uint64_t last); // the same of its end: `last` was the last number
