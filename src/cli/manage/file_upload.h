// Uploads one local file in requests whose size follows the speed of the network.
#pragma once

#include "cli/manage/file_transfer.h"

#include <sys/stat.h>

struct file_upload {
    const char *path, *name; // `name` is the last part of `path`.
    int fd;
    struct stat opened;      // the file's state when it was opened
    char id[UUID_TEXT_SIZE]; // empty until the server has created the file
};

// Opens a regular file. `path` must outlive the upload. Prints the cause and returns false on failure, after which
// there is nothing to close.
bool file_upload_open(struct file_upload *upload, const char *path);
void file_upload_close(struct file_upload *upload);

// Creates the file on the server and sends its bytes, which it adds to the transfer's progress. It fails if the
// local file changes meanwhile. Prints the cause unless it returns EXIT_DONE.
enum exits file_upload_send(struct file_upload *upload, struct file_transfer *transfer);
// Deletes the server's file, if there is one. It gives up quickly, and returns false if the file may remain.
bool file_upload_discard(const struct file_upload *upload, struct api *api);
