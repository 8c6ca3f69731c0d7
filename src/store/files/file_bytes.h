// The contents of uploaded files, each in DATA/files/ID. Only the server's random IDs form these paths.
//
// The database says how many bytes of a file count (`received`), and has their CRC. The bytes and the file's name are
// on disk before the commit that counts them, so a file can be longer than `received` but never shorter, unless this
// node lacks it. An empty file has no entry in the folder.
#pragma once

#include "base/err.h"
#include "base/uuid.h"

#include <dirent.h>
#include <stdbool.h>
#include <stdint.h>

#define FILES_FOLDER   "files"
#define FILE_PATH_SIZE 4200

void file_folder_path(const char *directory, char path[FILE_PATH_SIZE]);
void file_path(const char *directory, const struct uuid *id, char path[FILE_PATH_SIZE]);
// Returns the CRC-32 of the earlier bytes followed by `bytes`. The CRC of no bytes is 0.
uint32_t file_crc_add(uint32_t crc, struct str bytes);

// These three return -1 with errno set on failure.
int file_folder_create(const char *directory); // The folder may exist, also as a symbolic link or a mount.
// Reads the next entry whose name is an ID as file_path writes it. Returns 1, or 0 at the end.
int file_folder_next(DIR *folder, struct uuid *id);
int file_write_at(int fd, uint64_t offset, struct str bytes);

// These two return 1, or 0 if the file ends before `offset + len`, or -1 with errno set.
int file_read_at(int fd, uint64_t offset, char *bytes, size_t len);
int file_crc_read(int fd, uint64_t offset, uint64_t len, uint32_t *crc); // Adds those bytes to *crc.

// Writes the bytes of one transaction. Zero it before its first use.
struct file_writer {
    bool is_open; // `fd` is the file `id`, and has unsynced bytes.
    int fd;
    struct uuid id;
    uint64_t end; // of the last write to that file
    bool has_new_names;
    int refusal; // The error number if the last file_writer_put could not open or write its file, and otherwise 0.
};

// Writes bytes at an offset, and returns 1. If the file is shorter than the offset, this node lacks its start. The call
// then writes nothing and returns 0, because a hole would hide the loss. Returns -1 with ERR_STORAGE if the disk refuses.
int file_writer_put(struct file_writer *writer, const char *directory, const struct uuid *id, uint64_t offset,
                    struct str bytes, struct err *err);
// Makes everything durable that was written since the previous call. Returns 0, or -1 with ERR_STORAGE.
int file_writer_sync(struct file_writer *writer, const char *directory, struct err *err);
// Gives up the unsynced bytes after a rollback. They are written again if the change is repeated.
void file_writer_discard(struct file_writer *writer);
