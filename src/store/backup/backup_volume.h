// Notices that the disk of backup_dir is not mounted. An empty mount point can be writable, and backups would then fill
// the disk below it.
//
// DATA/BACKUP_VOLUME_RECORD names the mount point of backup_dir, unless the data directory is on the same file system.
// Any disk may be mounted there, because admins rotate backup disks.
#pragma once

#include "base/err.h"

#define BACKUP_VOLUME_RECORD "backup_volume"

// If `directory` lies at or below the recorded mount point and nothing is mounted there, sets `err` and returns the
// remedy. Otherwise updates the record and returns NULL. The call blocks while the disk hangs.
const char *backup_volume_check(const char *directory, const char *data, struct err *err);
