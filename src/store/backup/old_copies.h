// Deletes the old copies of the database in the data directory, so that erased text does not stay there forever:
//
//   DATA/before-upgrade.db               upgrade_copy.h
//   DATA/earlier-TIME, DATA/reset-TIME   reset.h
//   DATA/backups/herald-*.backup         unless rotation deletes them, and the shared files that only they need
//
// Each copy stays for 30 days after the server first found it. Its own date does not count, because a restore after a
// long outage must not cost all other backups. DATA/old_copies records when each wait began. The wait begins again if
// the clock was not set then, or has gone back since (store/files/unnamed_files.h).
#pragma once

#include "store/backup/backup_files.h"

// `current` is the series that rotation maintains, or NULL. An empty node ID matches every node. `now_ms` is the wall
// clock time. Only the backup thread calls it, between backups. It logs its failures.
void old_copies_sweep(const char *data, const struct backup_series *current, int64_t now_ms);
