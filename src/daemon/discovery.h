// Lets cluster nodes find each other by multicast (wire/beacon.h). A node replies to queries on the local
// network, and sends its own queries while it cannot reach a quorum.
#pragma once

#include "cluster/members/member.h"
#include "net/loop.h"

struct discovery;
// Starts multicast discovery. Returns NULL and sets `err` on failure. The node can run without discovery.
struct discovery *discovery_open(struct loop *loop, struct member *member, struct err *err);
// Sends any discovery queries and announcements that are due. Call it several times a second.
void discovery_look(struct discovery *discovery, const struct member_view *view);
// Stops multicast discovery. Accepts NULL.
void discovery_close(struct discovery *discovery);
