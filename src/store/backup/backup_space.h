// Lets old backups on the data disk give way to messages, uploads and new backups.
//
// The surplus is the space of the backups that may be deleted (backup_files_surplus). The checks of messages and uploads
// count it as free, so they need not wait for a deletion, and a cluster node reports it to the coordinator. The backup
// thread deletes backups once the uploads' reserve (store/files/file_space.h) is really in use.
//
// This covers all backups in the default folder, and the current backups in another backup_dir on the data disk.
// Backups of earlier epochs do not give way while the database is empty, or in the first week of its epoch. The admin may
// still need any of them, because the database was lost, or the wrong backup was restored.
#pragma once

#include "store/backup/backup_files.h"

// Returns `free`, the free bytes of the data disk, plus the surplus. The backup thread can be busy for minutes, so the
// surplus does not count if fewer than `least` bytes are really free. Any thread may call it.
uint64_t backup_space_add_surplus(uint64_t free, uint64_t least);

// Only the backup thread calls the remaining functions, between backups.

struct backup_disk {
    struct backup_request request;       // Only `directory`, `stop` and `watch` are used.
    const struct backup_series *current; // NULL if backups are off, or backup_dir is unusable
    uint64_t epoch;                      // of the database
    bool is_empty;                       // The database has no accounts.
};
// Measures the surplus, and returns it.
uint64_t backup_space_count(const struct backup_disk *disk);
// Deletes backups, the oldest first, until the uploads' reserve and `extra` more bytes are free. For `extra` bytes, it
// deletes nothing unless the surplus is enough. Returns true if it has tried to delete a backup.
bool backup_space_free(const struct backup_disk *disk, uint64_t extra);
