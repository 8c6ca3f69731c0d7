// Servers that are found without an address: members of a cluster that answer on this network (wire/beacon.h).
//
//   GETRANK ─► all on this network ─► RANK, several ─► discover_choose ─► args->servers, as if they were named
//
//  1. An answer says where somebody may be reached, and no more. Who that is shows its key.
//  2. With --tls-fingerprint, all that answer are asked, and each must have that key.
//  3. Without it, only those are that this user knows by their keys from earlier.
//  4. One that answers on this machine, and for it alone, is asked as 127.0.0.1 is: without TLS.
//  5. What is left by 3 and 4 must be of one cluster: else a person has to choose.
#pragma once

#include "cli/args.h"
#include "cli/say.h"
#include "net/http_client.h"
#include "wire/beacon.h"

struct find {
    char server[ARGS_SERVER_MAX + 1]; // as of --server
    char known[HTTP_KEY_SIZE];        // the key that it is known by; empty: it is not known
    char cluster[BEACON_CLUSTER];     // what it says; counts for those that are `here`
    bool here;                        // rule 4
};

// Fills args->servers. Else it was said what is wrong, and how it ends.
enum exits discover_servers(struct args *args);

// Its parts. What an answer tells of who gave it, `here` when it was heard on this machine alone. False: nothing, for it is no
// way to a server that this command can ask.
bool discover_read(const struct args *args, const struct beacon *answer, bool here, struct find *find);
enum exits discover_choose(struct args *args, const struct find *finds, size_t count);
