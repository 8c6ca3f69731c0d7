// Carries out membership decisions (member_coordinator.h) as etcd transactions. The coordinator's
// transactions succeed only while this node still holds the coordinator key.
#pragma once

#include "cluster/members/member_coordinator.h"

// Carries out one membership decision. Returns 0 if the change was made or another node made it first; read
// the cluster state again in either case. Returns -1 and sets `err` on failure.
int change_membership(struct etcd *etcd, const struct roster *roster, const struct decision *decision,
                      const char *self, int64_t lease, struct err *err);

// Writes the initial etcd keys of a new cluster: the ID of the replicated log, this node's membership record,
// and the keys through which this node appends to the log.
int found_journal(struct etcd *etcd, const char *identity, const struct roster_member *self, struct err *err);

// Marks a voter or a standby as leaving, which any node may do. The write has no effect if any membership record has changed since
// `roster` was read, so that two removals cannot each count on the other's node. Read the cluster state again to find out.
int mark_leaving(struct etcd *etcd, const struct roster *roster, const struct roster_member *member,
                 struct err *err);

// Demotes this node to a standby, which runs no etcd of its own. A node calls this when its etcd was removed
// from the etcd cluster or has lost its data directory.
int stand_by(struct etcd *etcd, const struct roster_member *self, struct err *err);
// Updates this node's address in etcd's member list and in the node's membership record.
int move_to(struct etcd *etcd, const struct roster_member *self, const char *address, struct err *err);
