// Small files, read with care for who else may read them, written whole or not at all.
#pragma once

#include "base/buf.h"
#include "base/err.h"
#include "base/text.h"

#include <stdbool.h>

#define ATOMIC_FILE_MAX (1024u * 1024) // bytes of a file

// Appends what the file holds. `secret`: others must not be able to read it. -1: ERR_ABSENT: there is none;
// ERR_INVALID: it is no file, or others may read it; ERR_LIMIT: it is longer than ATOMIC_FILE_MAX; or what the system says.
int atomic_file_read(const char *path, bool secret, struct buf *bytes, struct err *err);

// Puts `bytes` in the file's place, and returns when they are on the disk. At every moment, and when the machine
// stops meanwhile, there is the old file or the new one. -1: the old one, but for a disk that could not be synced.
int atomic_file_write(const char *path, unsigned mode, struct str bytes, struct err *err);

// The same piece by piece, beside its place until it is whole:
//
//   atomic_file_begin ──► atomic_file_piece, or write(fd) ──► atomic_file_commit: it is there
//                                           └───► atomic_file_drop: nothing has happened
#define ATOMIC_FILE_PATH 4096
struct atomic_file {
    int fd;
    char path[ATOMIC_FILE_PATH], fresh[ATOMIC_FILE_PATH + 8]; // its place, and where it is until then
    bool hasty;         // a power cut may take it: the disk is not waited for
    struct buf pending; // pieces that are not written yet
    int failure;        // errno of the first; what comes after it is not kept
};
// Mode 0600. `fresh`: in the same directory, for one writer at a time, and what lies there goes; NULL: a name that no other
// writer has. -1: `err`; it is not begun.
int atomic_file_begin(struct atomic_file *whole, const char *path, const char *fresh, struct err *err);
void atomic_file_piece(struct atomic_file *whole, struct str bytes); // what goes wrong is told at the end
// All pieces are on the disk, beside its place: for those that write several files at once. -1: `err`; it is still to be ended.
int atomic_file_sync(struct atomic_file *whole, struct err *err);
int atomic_file_commit(struct atomic_file *whole,
                       struct err *err); // it is over in any case; -1: as of atomic_file_write
void atomic_file_drop(struct atomic_file *whole);

// That the file `path` has its name, or has it no more, is on the disk when it returns. -1: errno.
int atomic_file_sync_name(const char *path);

// Makes a directory (0700) unless it is there; when it returns, it is on the disk.
int atomic_file_directory(const char *path, struct err *err);
