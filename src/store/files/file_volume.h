// Checks whether DATA/files is usable. The folder can be a volume of its own, which fails while the database works.
//
// One thread makes the checks, once a second and on request, so that a volume that hangs blocks only that thread. It also
// writes, renames and unlinks files for the storage thread (file_volume_run), which itself only reads a size or the free
// space, directly after a check. A hang that begins in that instant stops all writes, like a hung database. A check writes
// a test file only at startup and after a failed write.
//
// An empty mount point looks like a folder that has lost its files. A folder that is a mount or a symbolic link therefore
// gets the entry FILE_VOLUME_MARK, and DATA/FILE_VOLUME_RECORD says that this entry must exist. A mount or link that
// holds uploads without the entry is a replacement, to which the files were moved or restored, and gets the entry too.
#pragma once

#include "store/disk.h"
#include "store/files/file_space.h"

#define FILE_VOLUME_MARK   ".volume"
#define FILE_VOLUME_RECORD "files_volume"

enum volume_state {
    VOLUME_USABLE,     // It can still be short of space.
    VOLUME_FULL,       // It is out of blocks, inodes or quota. Files can be read and unlinked.
    VOLUME_UNWRITABLE, // The system reports any other error, also for a symbolic link without a target.
    VOLUME_UNMOUNTED,  // The mark is missing.
    VOLUME_HUNG,       // A check or a job has been running for five seconds.
};

struct file_volume {
    enum volume_state state;
    int errnum;              // the system's error for VOLUME_FULL and VOLUME_UNWRITABLE
    struct file_space space; // what uploads may use; `is_down` is set in the last three states
    struct store_room disk;  // the folder's file system, or zeros if it is not known
    bool is_fuller; // That is a file system of its own, with less free space than the data directory has.
    bool is_plain;  // The folder is neither a mount nor a symbolic link.
};

// Starts the thread of this process. Returns 0 or -1.
int file_volume_watch(const char *directory, struct err *err);
// Stops the thread, if there is one, or abandons it if it hangs. Call it after the threads that request checks have ended.
void file_volume_unwatch(void);

// Returns true if the thread runs, and the folder is not known to be plain. A plain folder hangs only with the database.
bool file_volume_is_separate(void);
// Calls work(job), on the thread if file_volume_is_separate. `job` comes from malloc, and must not point to other memory.
// Returns 0 once the work is done, and the caller then still owns `job`. Returns -1 with ERR_STORAGE, and takes ownership, if
// the volume hangs; the work may then still finish. Only the storage thread may call this.
int file_volume_run(void (*work)(void *job), void *job, struct err *err);

// Any thread may call the remaining functions.

// Waits for a new check, or until the volume counts as hung. Without the thread, the caller checks `directory` itself.
struct file_volume file_volume_check(const char *directory);
// The same for the store's data directory, except that the caller checks a plain, usable folder itself.
struct file_volume store_file_volume(const struct store *store);
// Returns the latest result without waiting. It is all zeros before the first check, and without the thread.
struct file_volume file_volume_latest(void);
// Reports a failed write. Each check then writes a test file, until that succeeds.
void file_volume_suspect(void);

// Sets `err` to a sentence about a volume that is not usable, with `subject` as its subject.
void file_volume_describe(const struct file_volume *volume, const char *subject, struct err *err);
