// Discovery datagrams (beacons). Nodes and clients multicast them on the local network (net/multicast.h) to
// find a cluster without a configured address. Each datagram is one JSON object, whose `herald` field gives
// the type:
//
//   GETMASTER cluster                                  asks which node is the coordinator
//   MASTER    cluster rank clock address http stream   the sender is the coordinator
//   GETRANK   cluster                                  asks which nodes are running
//   RANK      cluster rank clock address http stream   the sender is running
//   NEWMASTER cluster rank clock address http stream   the sender has just become the coordinator
//
// Rules:
//  1. `cluster` is the fingerprint of the cluster's CA. A query without it addresses all clusters.
//  2. The coordinator answers GETMASTER. Every running node answers GETRANK, even if it is partitioned.
//  3. A beacon is only a hint that a server may be reachable at `address`, `http` or `stream`. TLS then
//     authenticates the server, and a join token authenticates a joining machine, so a forged or replayed
//     beacon achieves nothing.
#pragma once

#include "wire/value.h"

#include <stdbool.h>
#include <stdint.h>

#define BEACON_PORT    3782 // UDP
#define BEACON_CLUSTER 52   // size of a cluster fingerprint, including the NUL
#define BEACON_ADDRESS 112  // size of HOST:PORT, including the NUL

enum beacon_word { BEACON_GETMASTER, BEACON_MASTER, BEACON_GETRANK, BEACON_RANK, BEACON_NEWMASTER };

struct beacon {
    enum beacon_word word;
    char cluster[BEACON_CLUSTER];
    unsigned rank;
    uint64_t clock;
    char address[BEACON_ADDRESS], http[BEACON_ADDRESS], stream[BEACON_ADDRESS];
};

int beacon_write(const struct beacon *beacon, struct buf *out); // returns -1 if out of memory
// Parses a datagram. Returns false if it is not a valid beacon.
bool beacon_read(struct parser *parser, struct str text, struct beacon *beacon);
// Returns whether a discovery datagram names this cluster, or is a query without a cluster, which addresses
// all clusters (rule 1).
bool beacon_is_of(const struct beacon *beacon, const char *cluster);
