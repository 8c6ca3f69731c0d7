// What servers of a cluster, and who looks for them, say to all on their network (net/multicast.h), so that they are found without an
// address. It is one JSON object a datagram; `herald` says which word it is:
//
//   GETMASTER cluster                                          who coordinates?
//   MASTER    cluster rank clock address http stream           this one does
//   GETRANK   cluster                                          who is there?
//   RANK      cluster rank clock address http stream           this one is
//   NEWMASTER cluster rank clock address http stream           this one does from now on
//
// Rules:
//  1. `cluster` is the fingerprint of its authority; a question without one is for all clusters.
//  2. Who coordinates answers GETMASTER; all that are there answer GETRANK, also those who have lost the others.
//  3. Nothing of it is believed but that somebody may be reached at `address`, `http` or `stream`. There TLS shows who it is, and
//     to members a join token whether a machine is let in: what is invented, or said again later, leads nowhere.
#pragma once

#include "wire/value.h"

#include <stdbool.h>
#include <stdint.h>

#define BEACON_PORT    3782 // UDP
#define BEACON_CLUSTER 52   // bytes, with the terminator
#define BEACON_ADDRESS 112  // HOST:PORT, the same

enum beacon_word { BEACON_GETMASTER, BEACON_MASTER, BEACON_GETRANK, BEACON_RANK, BEACON_NEWMASTER };

struct beacon {
    enum beacon_word word;
    char cluster[BEACON_CLUSTER];
    unsigned rank;
    uint64_t clock;
    char address[BEACON_ADDRESS], http[BEACON_ADDRESS], stream[BEACON_ADDRESS];
};

int beacon_write(const struct beacon *beacon, struct buf *out);                  // -1: memory is out
bool beacon_read(struct parser *parser, struct str text, struct beacon *beacon); // false: it is none
bool beacon_is_of(const struct beacon *beacon, const char *cluster);             // rule 1
