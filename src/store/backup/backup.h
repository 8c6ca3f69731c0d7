// A backup is one file that holds a server's database and its uploaded files (backup_format.h).
// A shared backup only lists the files, whose copies are in a folder beside it (shared_copies.h).
//
//   store_backup_open     database ──store_image_make──► snapshot ──► stream, which adds the files and the checksum
//
// The table backup_made has the time of the backup, unless an earlier release created the file.
#pragma once

#include "base/err.h"
#include "store/backup/backup_stream.h"

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

// The file names of the server's self-generated TLS key and certificate ("papers"). The names are the same in
// a data directory and in a backup.
#define STORE_PAPERS 2
extern const char *const store_papers[STORE_PAPERS];

// A backup that makes no progress for this long is aborted, because it holds back the unlinking of deleted files.
#define BACKUP_STALL_MS (10 * 60 * 1000u)

// Lets another thread notice that store_backup_verified has stalled. Zero it before its first use.
struct backup_watch {
    atomic_bool holds_files; // The backup is being copied, and holds back unlinking (file_unlink.h).
    atomic_uint progress;    // It keeps changing meanwhile, unless a disk hangs.
};
// Ends the hold, if there is one. Any thread may call it after it has set the backup's `stop`.
void backup_watch_release(struct backup_watch *watch);

struct backup_request {
    const char *directory;   // the data directory
    const char *path;        // for the snapshot; it must not exist
    bool files;              // Include the uploaded files.
    bool papers;             // Include the TLS key and certificate. ERR_ABSENT: they do not exist.
    const atomic_bool *stop; // may be NULL
    // Only store_backup_verified uses the rest.
    struct backup_watch *watch;
    bool shared;                   // With `files`, write a shared backup.
    const char *backup_dir, *node; // They locate the folder of shared copies.
    uint64_t number; // It selects the shared copies to verify, and grows by one with each backup.
    // Called if space for the files is short and the new snapshot is intact. The files fit if it frees `needed` bytes,
    // which can be 0. Freeing `wanted` bytes also leaves space for uploads and for the next snapshot. It may be NULL.
    void (*free_space)(const struct backup_request *request, uint64_t needed, uint64_t wanted);
    void *context;
};
// Advances the request's progress. Returns -1 with ERR_BUSY if the backup must stop.
int backup_note_progress(const struct backup_request *request, struct err *err);

struct store_backup {
    uint64_t epoch, clock, bytes;
    // Only store_backup_verified sets the rest.
    struct backup_summary files;
    bool omits_files; // The server has files, but they were not requested, or the disk has no space for them.
    bool lacks_space; // Some or all files did not fit. A shared backup counts them as missing.
};

// Takes a snapshot under the conditions of store_image_make, and returns the stream of a backup, or NULL. The snapshot
// has no name any more when the call returns. For a backup with files, the caller must hold back unlinking from
// before the call until it closes the stream.
struct backup_stream *store_backup_open(const struct backup_request *request, struct store_backup *made,
                                        struct err *err);

// Writes a backup to request->path under the conditions of store_image_make_lasting. It then syncs the file, reads it
// back, and checks its checksum and the integrity of its database. A failure removes the file.
//   ERR_LIMIT    there is too little disk space even for the database
//   ERR_INVALID  the database or its copy is damaged
//   ERR_BUSY     *stop became true
int store_backup_verified(const struct backup_request *request, struct store_backup *made, struct err *err);
// Reads an older backup as a part of the request. Returns true if it was read to its end and has the right checksum.
bool store_backup_is_intact(const struct backup_request *request, const char *path);
