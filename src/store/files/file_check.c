// Checks a copy of a file. See file_check.h.
#include "store/files/file_check.h"

#include "store/files/file_bytes.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

uint64_t file_length(const char *path) {
    struct stat found;
    return lstat(path, &found) == 0 && S_ISREG(found.st_mode) ? (uint64_t)found.st_size : 0;
}

uint64_t file_version(const char *path) {
    struct stat found;
    if (lstat(path, &found) != 0) return 0;
    const uint64_t facts[] = {found.st_ino, (uint64_t)found.st_size, (uint64_t)found.st_ctim.tv_sec,
                              (uint64_t)found.st_ctim.tv_nsec};
    return file_crc_add(0, (struct str){(const char *)facts, sizeof facts});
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
    char piece[FILE_CHUNK_MAX];
    uint32_t crc = 0;
    for (uint64_t at = 0; at < file->received;) {
        if (!progress.may_continue(progress.context, at)) {
            (void)err_set(err, ERR_BUSY, "this server is stopping");
            return FILE_UNKNOWN;
        }
        uint64_t left = file->received - at;
        ssize_t got = read(fd, piece, left < sizeof piece ? (size_t)left : sizeof piece);
        if (got <= 0) return got < 0 ? judge_error(path, errno, err) : FILE_LACKING;
        crc = file_crc_add(crc, (struct str){piece, (size_t)got});
        at += (uint64_t)got;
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
