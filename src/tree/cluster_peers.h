// How the other nodes of this server's cluster fit into the tree of linked servers. They share this server's
// account database, so they get no lock requests for registrations. They link to each other automatically:
//
//   1. Every node has the same ordered list of online nodes: the coordinator first, then the rest by rank.
//   2. A node looks for a parent among the nodes before it in the list, starting with the first. No cycle can
//      form while the lists agree. A cycle caused by briefly differing lists is broken like any other
//      (node_circle.c).
//   3. Only the coordinator dials the servers that `connect` names. A node dials one parent at most, so any
//      other node with a parent outside the cluster would have no link to the coordinator, and rooms would
//      be split.
#pragma once

#include "tree/peers.h"
#include "tree/settings.h"

#include <string.h>

#define CLUSTER_PEERS_MAX 32

struct cluster_peer {
    char id[PEER_ID_MAX + 1];
    struct settings_target target; // the node's cluster port, which uses TLS
};

struct cluster_peers {
    struct cluster_peer others[CLUSTER_PEERS_MAX];
    size_t count;
    size_t above; // number of leading entries that this node may choose as its parent
    bool follows; // This server is a node of a cluster, and is not known to be its coordinator.
};

// Returns NULL if the server is not a node of this cluster, or is not yet known to be one.
static inline const struct cluster_peer *cluster_peer_find(const struct cluster_peers *cluster,
                                                           struct str id) {
    for (size_t i = 0; i < cluster->count; i++)
        if (str_equal_text(id, cluster->others[i].id)) return &cluster->others[i];
    return NULL;
}
