// Checks a copy of a file. See file_check.h.
#include "store/files/file_check.h"

#include "store/files/file_bytes.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

uint64_t file_length(const char *path) {
    struct stat found;
    return lstat(path, &found) == 0 && S_ISREG(found.st_mode) ? (uint64_t)found.st_size : 0;
}

struct file_stamp file_stamp_of(const struct stat *found) {
    return (struct file_stamp){.inode = found->st_ino,
                               .size = (uint64_t)found->st_size,
                               .changed_ns =
                                   found->st_ctim.tv_sec * INT64_C(1000000000) + found->st_ctim.tv_nsec};
}

struct file_stamp file_stamp_at(const char *path) {
    struct stat found;
    return lstat(path, &found) == 0 ? file_stamp_of(&found) : (struct file_stamp){0};
}

bool file_stamp_equal(const struct file_stamp *a, const struct file_stamp *b) {
    return a->inode == b->inode && a->size == b->size && a->changed_ns == b->changed_ns;
}

bool file_error_is_transient(int errnum) {
    return errnum == EMFILE || errnum == ENFILE || errnum == ENOMEM || errnum == EINTR;
}

bool file_error_is_full(int errnum) {
    return errnum == ENOSPC || errnum == EDQUOT || errnum == EFBIG;
}

static enum file_state judge_error(const char *path, int errnum, struct err *err) {
    (void)err_system(err, errnum, "cannot read %s", path);
    return file_error_is_transient(errnum) ? FILE_UNKNOWN : FILE_LACKING;
}

static enum file_state check_bytes(int fd, const char *path, const struct stored_file *file,
                                   struct file_progress progress, struct err *err) {
    uint32_t crc = 0;
    for (uint64_t at = 0; at < file->received; at += FILE_CHUNK_MAX) {
        if (!progress.may_continue(progress.context, at)) {
            (void)err_set(err, ERR_BUSY, "this server is stopping");
            return FILE_UNKNOWN;
        }
        uint64_t left = file->received - at;
        int rc = file_crc_read(fd, at, left < FILE_CHUNK_MAX ? left : FILE_CHUNK_MAX, &crc);
        if (rc != 1) return rc < 0 ? judge_error(path, errno, err) : FILE_LACKING;
    }
    if (crc != file->crc) return FILE_DIFFERS;
    // The copy may come from a process that was killed, or from an admin's rsync.
    return fdatasync(fd) == 0 || errno == EROFS ? FILE_INTACT : judge_error(path, errno, err);
}

enum file_state file_check(const char *path, const struct stored_file *file, struct file_progress progress,
                           struct err *err) {
    if (file->received == 0) return FILE_INTACT;
    if (file_length(path) < file->received) return FILE_LACKING;
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    if (fd < 0) return judge_error(path, errno, err);
    enum file_state state = check_bytes(fd, path, file, progress, err);
    close(fd);
    return state;
}
