// Carries out membership decisions (member_coordinator.h) as etcd transactions. The coordinator's
// transactions succeed only while this node still holds the coordinator key.
#pragma once

#include "cluster/member_coordinator.h"

// Returns 0 if the change was made or another node got there first; read the roster again in either case.
// Returns -1 and sets `err` on failure.
int change_membership(struct etcd *etcd, const struct roster *roster, const struct decision *decision,
                      const char *self, int64_t lease, struct err *err);

// Writes the initial keys of a new cluster: the log ID, this node's record and its log slots.
int found_journal(struct etcd *etcd, const char *identity, const struct roster_member *self, struct err *err);

// Demotes this node to standby. A node calls it when its etcd was removed or has lost its data directory.
int stand_by(struct etcd *etcd, const struct roster_member *self, struct err *err);
// Updates this node's address in etcd's member list and in its roster record.
int move_to(struct etcd *etcd, const struct roster_member *self, const char *address, struct err *err);
