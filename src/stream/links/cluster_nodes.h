// The addresses of the cluster's other nodes, as reported to clients. A client can log in to any of them with
// the same account.
#pragma once

#define CLUSTER_NODES_SIZE 2048

struct member_view;

// Writes the addresses of the other nodes that are online, such as "10.0.0.2:3780 10.0.0.3:3780". The text is
// empty if there are none.
void cluster_nodes_of(const struct member_view *view, char others[CLUSTER_NODES_SIZE]);
