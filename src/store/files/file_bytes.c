// Reads and writes the contents of uploaded files. See file_bytes.h.
#include "store/files/file_bytes.h"

#include "base/atomic_file.h"
#include "base/uninitialized.h"
#include "store/files/file_volume.h"

#include <errno.h>
#include <fcntl.h>
#include <libdeflate.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define CRC_BUFFER ((size_t)256 * 1024)

void file_folder_path(const char *directory, char path[FILE_PATH_SIZE]) {
    (void)snprintf(path, FILE_PATH_SIZE, "%s/" FILES_FOLDER, directory);
}

void file_path(const char *directory, const struct uuid *id, char path[FILE_PATH_SIZE]) {
    char name[UUID_TEXT_SIZE];
    uuid_format(id, name);
    (void)snprintf(path, FILE_PATH_SIZE, "%s/" FILES_FOLDER "/%s", directory, name);
}

int file_folder_create(const char *directory) {
    char folder[FILE_PATH_SIZE];
    file_folder_path(directory, folder);
    return mkdir(folder, 0700) == 0 || errno == EEXIST ? atomic_file_sync_name(folder) : -1;
}

int file_folder_next(DIR *folder, struct uuid *id) {
    char name[UUID_TEXT_SIZE];
    for (;;) {
        errno = 0;
        const struct dirent *entry = readdir(folder);
        if (entry == NULL) return errno == 0 ? 0 : -1;
        if (!uuid_parse(str_of(entry->d_name), id)) continue;
        uuid_format(id, name);
        if (strcmp(name, entry->d_name) == 0) return 1;
    }
}

int file_write_at(int fd, uint64_t offset, struct str bytes) {
    for (size_t at = 0; at < bytes.len;) {
        ssize_t put = pwrite(fd, bytes.ptr + at, bytes.len - at, (off_t)(offset + at));
        if (put < 0 && errno != EINTR) return -1;
        if (put > 0) at += (size_t)put;
    }
    return 0;
}

uint32_t file_crc_add(uint32_t crc, struct str bytes) {
    return bytes.len == 0 ? crc : libdeflate_crc32(crc, bytes.ptr, bytes.len);
}

int file_read_at(int fd, uint64_t offset, char *bytes, size_t len) {
    for (size_t at = 0; at < len;) {
        ssize_t got = pread(fd, bytes + at, len - at, (off_t)(offset + at));
        if (got == 0) return 0;
        if (got < 0 && errno != EINTR) return -1;
        if (got > 0) at += (size_t)got;
    }
    return 1;
}

int file_crc_read(int fd, uint64_t offset, uint64_t len, uint32_t *crc) {
    UNINITIALIZED char bytes[CRC_BUFFER];
    for (uint64_t at = 0; at < len; at += sizeof bytes) {
        size_t part = len - at < sizeof bytes ? (size_t)(len - at) : sizeof bytes;
        int rc = file_read_at(fd, offset + at, bytes, part);
        if (rc != 1) return rc;
        *crc = file_crc_add(*crc, (struct str){bytes, part});
    }
    return 1;
}

static int report_failure(const char *directory, int errnum, struct err *err) {
    file_volume_suspect();
    (void)err_system(err, errnum, "cannot store an uploaded file in %s/" FILES_FOLDER, directory);
    if (err != NULL) err->code = ERR_STORAGE;
    return -1;
}

static int sync_bytes(struct file_writer *writer, const char *directory, struct err *err) {
    if (!writer->is_open) return 0;
    int errnum = fdatasync(writer->fd) == 0 ? 0 : errno;
    close(writer->fd);
    writer->is_open = false;
    return errnum == 0 ? 0 : report_failure(directory, errnum, err);
}

// Creates the folder with the first file, and again if it was removed.
static int create_file(const char *directory, const char *path) {
    const int flags = O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW;
    int fd = open(path, flags, 0600);
    if (fd >= 0 || errno != ENOENT) return fd;
    return file_folder_create(directory) == 0 ? open(path, flags, 0600) : -1;
}

// Returns 1 if the file is open, 0 if this node lacks the bytes before the offset, or -1.
static int open_file(struct file_writer *writer, const char *directory, const struct uuid *id,
                     uint64_t offset, struct err *err) {
    char path[FILE_PATH_SIZE];
    struct stat found;
    if (writer->is_open && uuid_equal(&writer->id, id) && offset == writer->end) return 1;
    if (sync_bytes(writer, directory, err) != 0) return -1;
    file_path(directory, id, path);
    int fd = offset == 0 ? create_file(directory, path) : open(path, O_WRONLY | O_CLOEXEC | O_NOFOLLOW);
    if (fd < 0 && offset > 0 && errno == ENOENT) return 0;
    if (fd < 0) return report_failure(directory, writer->refusal = errno, err);
    int rc =
        fstat(fd, &found) != 0 ? report_failure(directory, errno, err) : (uint64_t)found.st_size >= offset;
    if (rc != 1) {
        close(fd);
        return rc;
    }
    *writer = (struct file_writer){
        .is_open = true, .fd = fd, .id = *id, .has_new_names = writer->has_new_names || offset == 0};
    return 1;
}

int file_writer_put(struct file_writer *writer, const char *directory, const struct uuid *id, uint64_t offset,
                    struct str bytes, struct err *err) {
    writer->refusal = 0;
    int opened = open_file(writer, directory, id, offset, err);
    if (opened != 1) return opened;
    if (file_write_at(writer->fd, offset, bytes) != 0)
        return report_failure(directory, writer->refusal = errno, err);
    writer->end = offset + bytes.len;
    return 1;
}

int file_writer_sync(struct file_writer *writer, const char *directory, struct err *err) {
    char path[FILE_PATH_SIZE];
    if (sync_bytes(writer, directory, err) != 0) return -1;
    if (!writer->has_new_names) return 0;
    writer->has_new_names = false;
    file_path(directory, &writer->id, path);
    return atomic_file_sync_name(path) == 0 ? 0 : report_failure(directory, errno, err);
}

void file_writer_discard(struct file_writer *writer) {
    if (writer->is_open) close(writer->fd);
    *writer = (struct file_writer){0};
}
