// The copies of uploaded files that the backups of one node and epoch share (`backup_files = shared`).
//
//   DATA/files/ID ──copy, sync, read back──► files-NODE-EPOCH/.unfinished ──rename──► files-NODE-EPOCH/ID-SIZE-CRC
//
// A copy never changes, so an upload that has grown gets another copy. It is never a hard link, which would share the
// live file's bad sectors. Each backup lists the copies that it needs (backup_format.h).
//
// Every run checks the size of all copies. It reads one in SHARED_PARTS, and each copy whose live file is known to be
// missing or damaged. A damaged or unreadable copy gets the suffix ".damaged" until it can be replaced. The folder and the
// lists therefore show every known loss, also after a restart.
#pragma once

#include "store/backup/backup.h"
#include "store/files/file_bytes.h"

#define SHARED_PARTS 7

struct shared_folder {
    char name[BACKUP_FOLDER_SIZE], path[FILE_PATH_SIZE];
};
void shared_folder_locate(struct shared_folder *folder, const char *backup_dir, const char *node,
                          uint64_t epoch);

// Below, `records` holds encoded records (backup_record_encode) in byte order, without repeats.

// --- shared_copies.c: writing and verifying ------------------------------------------------------------------

struct shared_run {
    const struct backup_request *request;
    struct shared_folder folder;
    bool lacks_space; // No further copy is written.
};
// Returns the disk space that the absent copies need.
uint64_t shared_copies_growth(const struct shared_run *run, struct str records);
// Makes the copies of a new backup durable, and removes the records that have no copy afterwards. It also reports the
// live files that it finds missing or damaged. Returns 0 or -1.
int shared_copies_save(struct shared_run *run, struct buf *records, struct err *err);
// Verifies and replaces copies that only older backups need. Returns 0 or -1.
int shared_copies_maintain(struct shared_run *run, struct str records, struct err *err);

// --- shared_lists.c: the copies that backups need ------------------------------------------------------------

// Adds to `records` the copies in `folder` that the backup at `path` lists. A backup of another kind lists none.
// Returns 1, or 0 if the file is unreadable or no backup, or -1 if the process is out of memory or descriptors.
int shared_lists_read(const struct shared_folder *folder, const char *path, struct buf *records,
                      struct err *err);
void shared_lists_subtract(struct buf *records, struct str others);
// Returns the number of records whose copy is absent or has the wrong size.
uint64_t shared_lists_count_lost(const struct shared_folder *folder, struct str records);
// Deletes every copy that is not in `records`, and the folder if it is then empty. It touches no other file.
// Returns 0 or -1.
int shared_lists_prune(const struct shared_folder *folder, struct str records, struct err *err);

// --- for both files ------------------------------------------------------------------------------------------

#define SHARED_DAMAGED    ".damaged"
#define SHARED_UNFINISHED ".unfinished"
#define SHARED_PATH_SIZE  (FILE_PATH_SIZE + BACKUP_RECORD_NAME_SIZE)
struct shared_copy {
    struct backup_record record;
    char path[SHARED_PATH_SIZE];
};
// Fills *copy from an encoded record. Returns true if the copy exists with the right size.
bool shared_copy_find(const struct shared_folder *folder, const char *encoded, struct shared_copy *copy);
