// What the parts of a restore share: restore.c handles the database, and restore_files.c the uploaded files.
#pragma once

#include "store/backup/restore.h"
#include "store/store.h"

#define RESTORE_PIECE (1u << 20)

// --- restore_input.c -----------------------------------------------------------------------------------------

// Reads a backup once from its start to its end, reports the progress, and computes the checksum.
struct restore_input {
    const struct store_restore *how;
    int fd;
    struct backup_check check;
    char piece[RESTORE_PIECE];
};
// Reads `len` bytes, but at most RESTORE_PIECE, and fewer at the end of the input. *bytes is valid until the next call.
int restore_read(struct restore_input *input, uint64_t len, struct str *bytes, struct err *err);
// Reports the progress. Returns -1 with ERR_BUSY if the caller of store_restore cancels.
int restore_report(const struct store_restore *how, uint64_t copied, const char *doing, struct err *err);
// Describes a failure to write in the data directory, and returns -1.
int restore_write_failed(const struct store_restore *how, int errnum, struct err *err);

// --- restore_files.c -----------------------------------------------------------------------------------------

// The files of a backup wait in DATA/files/restoring until the whole backup is verified. That folder is inside
// DATA/files, because DATA/files may be another disk.
struct restore_files {
    const struct store_restore *how;
    int directory;      // the data directory, borrowed
    int folder, staged; // DATA/files and DATA/files/restoring; -1 while they are not open
    bool created;       // This restore has created DATA/files.
};
// Removes the files that wait, also those of a restore that was killed, and closes the folders.
void restore_files_clear(struct restore_files *files);
// Reads the records that follow BACKUP_FILES_MARK, up to and including the summary. It skips damaged files, and files
// that the data directory already has.
int restore_files_unpack(struct restore_files *files, struct restore_input *input, struct err *err);
// Does the same for the copies that a shared backup lists, and counts the missing and damaged ones in `restored`.
// Fails with ERR_ABSENT if their folder is not beside the backup, or if it provides none of them.
int restore_files_fetch(struct restore_files *files, const struct backup_list *list,
                        struct store_restored *restored, struct err *err);
// Moves the files that the restored database names into DATA/files durably, and counts the files in `restored`. Only a
// file with the database's size and CRC is moved. It replaces only a damaged or shorter file.
int restore_files_place(struct restore_files *files, struct store *store, struct store_restored *restored,
                        struct err *err);

// --- restore_owner.c -----------------------------------------------------------------------------------------

// Gives the uploaded files and the server's other files to the owner of the data directory, which only root can do.
// Returns false if any of them still has another owner.
bool restore_owner_set(int directory);
