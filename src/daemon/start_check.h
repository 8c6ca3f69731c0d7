// Decides whether the server may start with what its data directory holds. A machine that belonged to a cluster must
// never serve an empty or stale database as a cluster of its own, because a load balancer would send users there.
//
// The first row that matches applies. store/backup/reset.h describes the files that record a reset and a restore.
//
//   an unfinished reset, or a node that has left   refuse
//   a node                                         restart; the join token is optional
//   a restored database                            refuse with a token; otherwise start, also despite `join_file`
//   a join token                                   join
//   `join_file` without a token, or a reset        refuse
//   anything else                                  start, as a new cluster if `cluster` is set
#pragma once

#include "daemon/config.h"

struct data_lock {
    int fd;      // Initialize it to -1.
    bool is_new; // start_check has created the directory.
};

// Locks the data directory against commands that need a stopped server, and applies the table. A refusal creates
// nothing. It then copies a database that needs a migration (store/backup/upgrade_copy.h).
// On success `token` holds the join token, or an empty string, with a terminator.
// Whatever the result, the caller wipes `token`, and calls start_check_unlock when the server stops.
int start_check(const struct config *config, struct data_lock *lock, struct buf *token, struct err *err);
// Also removes a new directory that is still empty, because the start has failed.
void start_check_unlock(const struct config *config, const struct data_lock *lock);
// Logs how a machine that is not a node can join a cluster or restore a backup.
void start_check_log_remedies(const struct config *config);
