// The files of scheduled backups in `backup_dir`: their names, their order and their rotation.
//
//   herald-20270131T031500Z-mail.example.org-3fa9c2d1-1798506123456-17.backup
//          time (UTC)       server name      node     epoch         number
//
// Rotation changes only the backups and the folder of shared copies that have the server's node and epoch. Others are
// deleted only from the default folder (old_copies.h, backup_space.h).
// The server name is for humans and decides nothing, because a container may get a new host name
// at each start. The number orders a server's backups, because the times are wrong if the clock was.
//
// The name ends with ".incomplete.backup" if some uploaded files were missing, and with ".nofiles.backup" if all were
// left out. Rotation spares a backup until a newer one is intact and at least as complete. It deletes a shared copy only
// if no file with ".backup" in its name lists the copy, so a renamed backup stays whole. It deletes no copy while a file
// *.backup is unreadable, unless its name shows another node or epoch.
#pragma once

#include "store/backup/backup.h"

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#define BACKUP_DEFAULT_FOLDER "backups" // in the data directory

#define BACKUP_NODE_SIZE 9 // 8 hex digits and the terminator
#define BACKUP_NAME_SIZE 176
#define BACKUP_PATH_SIZE 4200

struct backup_series { // the backups of one node in one epoch
    const char *directory;
    char node[BACKUP_NODE_SIZE];
    uint64_t epoch;
};

// Returns true for the same node and epoch in the same directory, however its path is spelled.
bool backup_series_equal(const struct backup_series *a, const struct backup_series *b);

// Writes the path of the default folder. Returns false if the folder is absent, a symbolic link or another file system.
// Other servers may use it in the last two cases.
bool backup_files_default_folder(const char *data, char path[BACKUP_PATH_SIZE]);

// If `name` is that of a scheduled backup or of a folder of shared copies, sets the node and the epoch of `series`.
enum backup_entry { BACKUP_ENTRY_OTHER, BACKUP_ENTRY_FILE, BACKUP_ENTRY_SHARED };
enum backup_entry backup_files_identify(const char *name, struct backup_series *series);

// Reads the ID that tells this data directory's backups from others. It creates a new ID if there is none, or if
// the ID was created for another `place` (see server_id_place; empty if unknown), as in a copy of the directory.
// The ID in server.id would not do, because it changes at each start on some file systems. Returns 0 or -1.
int backup_files_node(const char *data, const char *place, char node[BACKUP_NODE_SIZE], struct err *err);

// Checks that `directory` exists and that this process can create files in it. Returns NULL if so. Otherwise
// it returns the remedy, a static text or `text`, and describes the cause in `err`. `data` is the data directory.
#define BACKUP_REMEDY_SIZE 600
const char *backup_files_check(const char *directory, const char *data, char text[BACKUP_REMEDY_SIZE],
                               struct err *err);

// Sets *at_ms to the time of the latest backup that is not dated after `until_ms`, or to 0 if there is none.
// Also removes the node's unfinished files, so no backup may be in progress. Returns 0 or -1.
int backup_files_latest(const struct backup_series *series, int64_t until_ms, int64_t *at_ms,
                        struct err *err);

enum backup_completeness { BACKUP_WITHOUT_FILES, BACKUP_INCOMPLETE, BACKUP_COMPLETE };
struct backup_health {
    enum backup_completeness newest; // BACKUP_COMPLETE if the series has no backup
    uint64_t lost_copies; // shared copies that backups list, but that are absent or known to be damaged
    // The name of a backup that prevents the deletion of shared copies, or empty.
    char unreadable[BACKUP_NAME_SIZE];
};
// Derives the state of a series from its directory alone, without reading databases or copies. No backup may be in
// progress. Returns 0 or -1.
int backup_files_health(const struct backup_series *series, struct backup_health *health, struct err *err);

struct backup_order {
    const char *data; // the data directory
    const char *name; // the server's name
    int64_t at_ms;
    unsigned keep;      // at least 1
    bool files, shared; // These four fields are as in struct backup_request.
    const atomic_bool *stop;
    struct backup_watch *watch;
    // The backup is not due. It is discarded unless it is complete, and no older backup is deleted to make space for it.
    bool is_extra;
};
struct backup_added {
    char name[BACKUP_NAME_SIZE]; // empty if the backup was discarded
    struct store_backup backup;
    unsigned deleted; // the number of old backups that were deleted
    // Why older shared copies could not be verified or deleted. Its text is empty if nothing failed.
    struct err rotation_error;
};
// Writes a backup under a temporary name, verifies it, and gives it its name durably. Only then does it delete
// all but the newest `keep` backups of the series. If the database has meanwhile begun a new epoch, it updates
// series->epoch. The error codes are those of store_backup_verified.
//
// If space is short (see backup_request.free_space), it first deletes older backups, but never one that rotation would spare.
// Otherwise a failure deletes no backup.
int backup_files_add(struct backup_series *series, const struct backup_order *order,
                     struct backup_added *added, struct err *err);

// No backup may be in progress during the remaining functions.

// Returns the size of the backups that rotation to a single backup would delete, and of the shared copies that only they
// list. It assumes that all backups are intact.
uint64_t backup_files_surplus(const struct backup_series *series);
// Deletes such backups, the oldest first, until it has freed `needed` bytes. It first verifies the backups that stay.
// Returns the number of freed bytes.
uint64_t backup_files_trim(const struct backup_series *series, const struct backup_request *request,
                           uint64_t needed);
// Deletes the shared copies that no backup lists. Returns 0 or -1.
int backup_files_prune(const struct backup_series *series, struct err *err);
