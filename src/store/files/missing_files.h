// The files that the database names, but whose bytes this node lacks or cannot trust.
//
//   a download, a backup, apply, the startup scan ──► missing_files_report ──► the repair thread
//
// The repair thread (cluster/files/file_repair.h) checks each file again, and fetches it if necessary. A wrong report
// therefore does no lasting harm. That thread also keeps the list across a restart (damaged_files.h).
//
// Like the list of problems, this list belongs to the process. Any thread may call these functions, and they never
// wait for I/O.
#pragma once

#include "base/buf.h"
#include "base/uuid.h"
#include "store/files/file_check.h"

struct missing_file;

// Lists a file that is absent, unreadable or shorter than `received`, or whose CRC is wrong. Returns false if out of
// memory.
bool missing_files_report(const struct uuid *id);
// Returns true until the file has been repaired, found intact or deleted. Its bytes must not be used meanwhile.
bool missing_files_has(const struct uuid *id);
// Returns the number of listed files. If there are any, sets *oldest, which may be NULL, to the first of them.
uint64_t missing_files_count(struct missing_file *oldest);
void missing_files_forget(const struct uuid *id);

// Asks the repair thread to compare the folder with the database again, because the database has been replaced.
void missing_files_request_scan(void);

// --- for the repair thread -----------------------------------------------------------------------------------

struct missing_file { // Every field but the ID is 0 in a new entry.
    struct uuid id;
    bool is_confirmed;       // The repair thread has seen the fault itself.
    struct file_stamp stamp; // The stamp of the local copy that it found faulty.
    int errnum;              // Why that copy cannot be opened, or 0.
    uint64_t fetch_ms;       // The monotonic time before which the other nodes are not asked again.
    unsigned pause_ms;       // The last pause between two attempts.
};

// Appends a struct missing_file for each entry, oldest first. Returns -1 if out of memory.
int missing_files_copy(struct buf *entries);
// Stores the fields of a copied entry, unless the file has been forgotten.
void missing_files_update(const struct missing_file *file);
// Returns true once for any number of calls of missing_files_request_scan.
bool missing_files_take_scan_request(void);
// Sets the function that learns of new entries and of requests for a scan. It must not call this module. NULL removes
// the function and empties the list.
void missing_files_listen(void (*notify)(void *context), void *context);
