// The other members of this server's cluster, as clients are told of them: who has an account here has it there.
#pragma once

#define CLUSTER_NODES_SIZE 2048

struct member_view;

// "10.0.0.2:3780 10.0.0.3:3780": those that are there now. Empty: nobody.
void cluster_nodes_of(const struct member_view *view, char others[CLUSTER_NODES_SIZE]);
