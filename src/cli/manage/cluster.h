// `herald cluster`: shows the cluster's status and manages its nodes.
#pragma once

#include "cli/say.h"

#include <stdbool.h>

struct api;
struct buf;
struct value;
// Requests /v1/cluster like exchange_get.
enum exits cluster_read(struct api *api, const struct value **cluster);
// Formats the response of /v1/cluster as readable lines. Returns -1 if out of memory.
int cluster_write(const struct value *cluster, struct buf *out);
// If that response lists two nodes with quorum, says on standard error which failure would stop them.
void cluster_warn_of_two_nodes(const struct value *cluster);
