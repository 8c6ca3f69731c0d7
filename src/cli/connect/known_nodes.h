// Caches the other nodes of a cluster, as reported by one of its nodes. The client fails over to them when
// the configured servers are unreachable. The cache is ~/.local/state/herald/members, with one line for each
// node:
//
//   http://10.0.0.1:3781 1763650000 http://10.0.0.2:3781
//   configured server    time       another node of its cluster, or `-` for none
//
// A reported node gains no extra trust. It is contacted in the same way as the server that reported it. With
// TLS, it must have the same key or a trusted certificate. Without TLS, both must be on this machine or both
// on other machines.
#pragma once

#include "wire/value.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define KNOWN_NODES_MOST     31 // nodes per cluster; any further nodes are ignored
#define KNOWN_NODES_URL_SIZE 160

struct api;

struct known_nodes {
    struct member_learnt {
        char url[KNOWN_NODES_URL_SIZE];
        size_t by; // index of the server that reported this node
    } all[KNOWN_NODES_MOST];
    size_t count;
    int64_t asked_s; // Unix time of the last refresh, or 0 for never
};

void known_nodes_recall(struct api *api); // adds the cached nodes to the servers to try
// Silently refreshes the cached list of cluster nodes if it is stale and a server has been reached.
void known_nodes_learn(struct api *api);
bool known_nodes_are_stale(const struct api *api);
// Silently refreshes the cache now. Returns true if the server has listed the nodes of a cluster.
bool known_nodes_refresh(struct api *api);
// Refreshes the cache from a response to GET /v1/cluster from the server with index `by`. `cluster` is NULL
// if that server is not in a cluster.
void known_nodes_take(struct api *api, const struct value *cluster, size_t by);

// Builds the URL of the node at `address` from its HTTP address, such as "10.0.0.2:3781" or "0.0.0.0:3781".
// The scheme is that of `teller`, the server that reported the node. Returns false if the node has no address
// that is safe to use.
bool known_nodes_url(const char *teller, struct str http, struct str address, char url[KNOWN_NODES_URL_SIZE]);
bool known_nodes_is_here(const char *url); // true if the URL is on this machine
// Returns true if the only configured server is a site's public URL, which may lead to a floating address or a load
// balancer. Only the URL can tell, because a client's first request may already fall into a failover.
bool known_nodes_may_float(const struct api *api);
