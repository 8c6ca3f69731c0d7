// Stream links between the nodes of a cluster (tree/cluster_peers.h). They use the cluster port and mutual
// TLS, so each node proves its identity with its certificate. Links to other servers are not encrypted.
//
//   trunk_dial ──► cluster_links_seal ──► tunnel ──TLS──► the other node's gateway
//                                                         ──► stream_take_member ──► tunnel ──► trunk_adopt
//
// On both nodes the link code (trunk.c) sees only a plain socket to the tunnel, and does not handle TLS.
#pragma once

#include "net/sock.h"

struct stream;

// Starts TLS on `fd`, which is connected to the node at `host`. Returns a plain socket on which to send
// AUTHENTICATE. On failure it closes `fd`, sets `err` and returns -1.
int cluster_links_seal(struct stream *stream, int fd, const char *host, struct err *err);
