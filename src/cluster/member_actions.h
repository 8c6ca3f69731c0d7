// Doing what was decided (member_coordinator.h): writes to etcd, each of which holds only while we coordinate.
#pragma once

#include "cluster/member_coordinator.h"

// 0: done, or overtaken: look again. -1: `err`.
int change_membership(struct etcd *etcd, const struct roster *roster, const struct decision *decision,
                      const char *self, int64_t lease, struct err *err);

// What a founder writes before there is anybody: the journal's identity, itself, its slots.
int found_journal(struct etcd *etcd, const char *identity, const struct roster_member *self, struct err *err);

// Said by a member whose etcd was taken out, or has lost its folder: it follows from now on.
int stand_by(struct etcd *etcd, const struct roster_member *self, struct err *err);
// Said by a member that others reach at another address now: its etcd, and its record.
int move_to(struct etcd *etcd, const struct roster_member *self, const char *address, struct err *err);
