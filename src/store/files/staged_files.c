// The staging folders for files from other nodes. See staged_files.h.
#include "store/files/staged_files.h"

#include "base/atomic_file.h"
#include "store/files/file_volume.h"
#include "store/files/files_private.h"
#include "store/files/missing_files.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

static void folder_of(struct staging staging, char path[FILE_PATH_SIZE]) {
    (void)snprintf(path, FILE_PATH_SIZE, "%s/" FILES_FOLDER "/%s", staging.directory, staging.name);
}

void staged_path(struct staging staging, const struct uuid *id, char path[FILE_PATH_SIZE]) {
    char name[UUID_TEXT_SIZE];
    uuid_format(id, name);
    (void)snprintf(path, FILE_PATH_SIZE, "%s/" FILES_FOLDER "/%s/%s", staging.directory, staging.name, name);
}

int staged_create(struct staging staging, const struct uuid *id) {
    const int flags = O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW;
    char path[FILE_PATH_SIZE], folder[FILE_PATH_SIZE];
    staged_path(staging, id, path);
    int fd = open(path, flags, 0600);
    if (fd >= 0 || errno != ENOENT) return fd;
    folder_of(staging, folder);
    if (file_folder_create(staging.directory) != 0 || mkdir(folder, 0700) != 0) return -1;
    return open(path, flags, 0600);
}

int staged_install(struct staging staging, const struct uuid *id, struct err *err) {
    char from[FILE_PATH_SIZE], to[FILE_PATH_SIZE];
    staged_path(staging, id, from);
    file_path(staging.directory, id, to);
    return rename(from, to) == 0 ? 0 : err_system(err, errno, "cannot replace %s", to);
}

int staged_sync(struct staging staging, struct err *err) {
    char folder[FILE_PATH_SIZE];
    folder_of(staging, folder);
    if (atomic_file_sync_name(folder) == 0) return 0;
    return err_system(err, errno, "cannot sync %s/" FILES_FOLDER, staging.directory);
}

void staged_clear(struct staging staging) {
    char path[FILE_PATH_SIZE];
    struct uuid id;
    folder_of(staging, path);
    DIR *folder = opendir(path);
    if (folder == NULL) return;
    while (file_folder_next(folder, &id) == 1) {
        char copy[FILE_PATH_SIZE];
        staged_path(staging, &id, copy);
        (void)unlink(copy);
    }
    closedir(folder);
    (void)rmdir(path);
}

struct install_job {
    char directory[FILE_PATH_SIZE];
    struct uuid id;
    int rc;
    struct err err;
};

static void install_and_sync(void *context) {
    struct install_job *job = context;
    const struct staging staging = {job->directory, STAGING_REPAIR};
    job->rc = staged_install(staging, &job->id, &job->err) == 0 ? staged_sync(staging, &job->err) : -1;
}

// If the volume hangs, the file stays listed as missing, so the repair checks whatever a late rename has installed.
static int install_repair(const char *directory, const struct uuid *id, struct err *err) {
    struct install_job *job = calloc(1, sizeof *job);
    if (job == NULL) return err_set(err, ERR_MEMORY, "out of memory");
    (void)str_copy(str_of(directory), job->directory, sizeof job->directory);
    job->id = *id;
    if (file_volume_run(install_and_sync, job, err) != 0) return -1;
    int rc = job->rc;
    if (rc != 0 && err != NULL) *err = job->err;
    free(job);
    return rc;
}

int staged_end_repair(struct store *writer, const struct stored_file *file, bool is_staged, struct err *err) {
    struct stored_file now;
    int found = store_file(writer, &file->id, &now, err);
    if (found == 0) missing_files_forget(&file->id);
    if (found != 1) return found;
    if (now.received != file->received || now.crc != file->crc) return 0;
    if (is_staged && install_repair(writer->directory, &file->id, err) != 0) return -1;
    missing_files_forget(&file->id);
    return 1;
}
