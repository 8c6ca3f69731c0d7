// Implements --discover: finds cluster nodes on the local network, without an address (wire/beacon.h).
//
//   GETRANK ─► local network ─► RANK responses ─► discover_choose ─► args->route, as if given by --server
//
//  1. A response only gives an address. The server's TLS key establishes its identity.
//  2. With --tls-fingerprint, every node that responds is used, and each must have that key.
//  3. Without it, only nodes whose keys this user has already saved are used.
//  4. A node on this machine that serves only local clients is used without TLS, like 127.0.0.1.
//  5. The nodes selected by rules 3 and 4 must belong to one cluster. Otherwise the user has to choose.
//  6. The saved token goes only to loopback addresses, because the user may have saved the key of somebody else's cluster.
#pragma once

#include "cli/args.h"
#include "cli/say.h"
#include "net/http_client.h"
#include "wire/beacon.h"

struct find {
    char server[ARGS_SERVER_MAX + 1]; // in the format of --server
    char known[HTTP_KEY_SIZE];        // the saved key of this server, or empty
    char cluster[BEACON_CLUSTER];     // the cluster ID that it claims; trusted only if `here` is set
    bool here;                        // serves only this machine, so it is used without TLS (rule 4)
};

// Fills the addresses of args->route. On failure, prints the cause and returns the exit status.
enum exits discover_servers(const struct args *args);

// Converts one discovery response into a candidate server. `here` means that the response came from this
// machine only. Returns false if the response has no address that this command can use.
bool discover_read(const struct args *args, const struct beacon *answer, bool here, struct find *find);
enum exits discover_choose(const struct args *args, const struct find *finds, size_t count);
