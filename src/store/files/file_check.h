// Checks a copy of a file against its row in the database. Any thread may call these functions, and they wait for the
// disk.
#pragma once

#include "store/files/files.h"

#include <sys/stat.h>

// The function gets the number of a file's bytes that have been handled so far. It returns false to cancel the work.
struct file_progress {
    bool (*may_continue)(void *context, uint64_t bytes);
    void *context;
};

// Returns the size of the regular file at `path`, and 0 for anything else.
uint64_t file_length(const char *path);

// A file's stamp changes when the file is replaced, written, or gets another owner or mode.
struct file_stamp {
    uint64_t inode, size;
    int64_t changed_ns;
};
struct file_stamp file_stamp_of(const struct stat *found);
struct file_stamp file_stamp_at(const char *path); // The stamp of an absent file is all zeros.
bool file_stamp_equal(const struct file_stamp *a, const struct file_stamp *b);

enum file_state {
    FILE_INTACT, // Its first `received` bytes have the right CRC, and are durable. More bytes may follow them.
    FILE_LACKING, // It is absent, unreadable or too short.
    FILE_DIFFERS, // Its CRC is wrong.
    FILE_UNKNOWN, // The check was cancelled, or the process is out of memory or descriptors. `err` says which.
};
enum file_state file_check(const char *path, const struct stored_file *file, struct file_progress progress,
                           struct err *err);

// Returns true if this error number of open or read says nothing about the file itself.
bool file_error_is_transient(int errnum);
// Returns true if this error number of open or write means that the disk or a quota is full.
bool file_error_is_full(int errnum);
