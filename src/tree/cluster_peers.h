// The other members of this server's cluster, among servers. They share its accounts, so they are not asked for names; and
// they find each other by themselves:
//
//  1. Each has the same list of those that live: who coordinates the cluster first, then by rank.
//  2. It looks for a parent among those before it, from the first on. So there is no circle while the lists are the same; what
//     two lists can do for a moment is a circle like any other (node_circle.c).
//  3. Only the coordinator dials the servers that `connect` names. A node dials one parent at most, so any other node
//     with a parent outside the cluster would have no link to the coordinator, and rooms would be split.
#pragma once

#include "tree/peers.h"
#include "tree/settings.h"

#include <string.h>

#define CLUSTER_PEERS_MAX 32

struct cluster_peer {
    char id[PEER_ID_MAX + 1];
    struct settings_target target; // where a member lets others in: with TLS
};

struct cluster_peers {
    struct cluster_peer others[CLUSTER_PEERS_MAX];
    size_t count;
    size_t above; // so many of them, the first ones, come before us
    bool follows; // This server is a node of a cluster, and is not known to be its coordinator.
};

// NULL: it is none, or we do not know yet.
static inline const struct cluster_peer *cluster_peer_find(const struct cluster_peers *cluster,
                                                           struct str id) {
    for (size_t i = 0; i < cluster->count; i++)
        if (str_equal_text(id, cluster->others[i].id)) return &cluster->others[i];
    return NULL;
}
