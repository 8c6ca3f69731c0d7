// Links between the members of a cluster (tree/cluster_peers.h): sealed, at the port that members have for each other, where
// each shows by its certificate who it is. Links to other servers are as they always were.
//
//   trunk_dial ──► cluster_links_seal ──► pipe ──TLS──► the other one's gateway ──► stream_take_member ──► pipe ──► trunk_adopt
//
// The trunk has a socket to either pipe, and knows of no TLS.
#pragma once

#include "net/sock.h"

struct stream;

// `fd` is connected to a member at `host`. Returns a socket to say AUTHENTICATE to; -1: `err`, and `fd` is closed.
int cluster_links_seal(struct stream *stream, int fd, const char *host, struct err *err);
