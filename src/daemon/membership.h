// Runs the server as a cluster node (a "member") if it is configured as one or its data directory belongs to
// one.
#pragma once

#include "daemon/config.h"

struct http_server;
struct loop;
struct member;
struct membership;
struct proposer;
struct stream;

// Returns whether the server runs as a node. A single server becomes a node only by a restart.
bool membership_is_node(const struct config *config);
// Starts the node and waits until its database is available. Sets *member to NULL for a standalone server.
// `token` comes from start_check. Returns -1 and sets `err` on failure.
int membership_open(const struct config *config, const char *token, struct member **member, struct err *err);
// Returns true if this machine has a join token and the cluster has not admitted it yet.
bool membership_awaits_admission(const struct config *config);
// Opens the port for traffic between nodes, and publishes this node's addresses to the cluster.
struct membership *membership_serve(struct loop *loop, const struct config *config, struct member *member,
                                    struct proposer *proposer, struct http_server *server,
                                    struct stream *stream, bool http, struct err *err);
// Frees what membership_serve created. Call this after closing the HTTP and stream servers. Accepts NULL.
void membership_close(struct membership *membership);
