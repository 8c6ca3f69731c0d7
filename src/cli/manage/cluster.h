// `herald cluster`: shows the cluster's status and manages its nodes.
#pragma once

struct buf;
struct value;
// Formats the response of /v1/cluster as readable lines. Returns -1 if out of memory.
int cluster_write(const struct value *cluster, struct buf *out);
// If that response lists two nodes with quorum, says on standard error which failure would stop them.
void cluster_warn_of_two_nodes(const struct value *cluster);
