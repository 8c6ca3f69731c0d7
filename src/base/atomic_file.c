// Reads small files and replaces files atomically. See atomic_file.h.
#include "base/atomic_file.h"

#include "base/secret_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define PIECE (256u * 1024) // bytes written at once

// Applies PostgreSQL's rule for key files: only the owner has access, except that the group may read a file
// owned by root (as with Debian's ssl-cert group).
static bool is_private(const struct stat *status) {
    return (status->st_mode & 077) == 0 || (status->st_uid == 0 && (status->st_mode & 037) == 0);
}

int atomic_file_read(const char *path, bool secret, struct buf *bytes, struct err *err) {
    struct stat status;
    int rc = -1, fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK); // opening a FIFO must not block
    if (fd < 0 && errno == ENOENT) return err_set(err, ERR_ABSENT, "file %s does not exist", path);
    if (fd < 0)
        return secret ? secret_file_open_failed(path, errno, err)
                      : err_system(err, errno, "cannot open %s", path);
    if (fstat(fd, &status) != 0) {
        err_system(err, errno, "cannot read %s", path);
    } else if (!S_ISREG(status.st_mode)) {
        err_set(err, ERR_INVALID, "%s is not a regular file", path);
    } else if (status.st_size > (off_t)ATOMIC_FILE_MAX) {
        err_set(err, ERR_LIMIT, "%s is longer than %u bytes", path, ATOMIC_FILE_MAX);
    } else if (secret && !is_private(&status) && !secret_file_is_managed(path, &status)) {
        err_set(err, ERR_INVALID, "other users can read the key in %s: chmod 600 %s", path, path);
    } else if (buf_reserve(bytes, (size_t)status.st_size + 1) != 0) {
        err_set(err, ERR_MEMORY, "out of memory");
    } else {
        ssize_t got = 1;
        while (bytes->len < bytes->cap &&
               (got = read(fd, bytes->data + bytes->len, bytes->cap - bytes->len)) > 0)
            bytes->len += (size_t)got;
        rc = got < 0 ? err_system(err, errno, "cannot read %s", path) : 0;
    }
    close(fd);
    return rc;
}

// Some directories cannot be synced: those without read permission, and those on file systems that order
// directory updates themselves. Neither case counts as an error.
int atomic_file_sync_name(const char *path) {
    char directory[ATOMIC_FILE_PATH] = ".";
    const char *slash = strrchr(path, '/');
    if (slash != NULL)
        (void)str_copy((struct str){path, (size_t)(slash - path) + 1}, directory, sizeof directory);
    int fd = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0) return errno == EACCES ? 0 : -1;
    int rc = fsync(fd) == 0 || errno == EINVAL ? 0 : -1;
    int why = errno;
    close(fd);
    errno = why;
    return rc;
}

// --- replacing a file --------------------------------------------------------------------------------------

int atomic_file_begin(struct atomic_file *whole, const char *path, const char *fresh, struct err *err) {
    *whole = (struct atomic_file){.fd = -1};
    int len = snprintf(whole->fresh, ATOMIC_FILE_PATH, fresh ? "%s" : "%s.XXXXXX", fresh ? fresh : path);
    if (len < 0 || len >= ATOMIC_FILE_PATH || !str_copy(str_of(path), whole->path, ATOMIC_FILE_PATH))
        return err_set(err, ERR_INVALID, "%s: the path is too long", path);
    if (fresh) (void)unlink(fresh); // Remove a temporary file left by an interrupted attempt.
    whole->fd = fresh ? open(fresh, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0600)
                      : mkostemp(whole->fresh, O_CLOEXEC);
    if (whole->fd >= 0) return 0;
    (void)err_system(err, errno, fresh ? "cannot write %s" : "cannot write a temporary file for %s",
                     fresh ? fresh : path);
    return -1;
}

int atomic_file_write_all(int fd, struct str bytes) {
    while (bytes.len > 0) {
        ssize_t put = write(fd, bytes.ptr, bytes.len);
        if (put < 0 && errno != EINTR) return -1;
        if (put <= 0) continue;
        bytes.ptr += put;
        bytes.len -= (size_t)put;
    }
    return 0;
}

static void write_all(struct atomic_file *whole, struct str bytes) {
    if (!whole->failure && atomic_file_write_all(whole->fd, bytes) != 0) whole->failure = errno;
}

static void write_pending(struct atomic_file *whole) {
    write_all(whole, buf_str(&whole->pending));
    buf_truncate(&whole->pending, 0);
}

void atomic_file_piece(struct atomic_file *whole, struct str bytes) {
    if (whole->pending.len + bytes.len >= PIECE) write_pending(whole);
    if (bytes.len >= PIECE)
        write_all(whole, bytes);
    else if (!whole->failure && buf_append_str(&whole->pending, bytes))
        whole->failure = ENOMEM;
}

int atomic_file_sync(struct atomic_file *whole, struct err *err) {
    write_pending(whole);
    if (!whole->failure && !whole->hasty && fsync(whole->fd) != 0) whole->failure = errno;
    return whole->failure ? err_system(err, whole->failure, "cannot write %s", whole->path) : 0;
}

void atomic_file_drop(struct atomic_file *whole) {
    (void)close(whole->fd);
    (void)unlink(whole->fresh);
    buf_wipe(&whole->pending);
}

int atomic_file_commit(struct atomic_file *whole, struct err *err) {
    int rc = atomic_file_sync(whole, err);
    buf_wipe(&whole->pending);
    bool closed = close(whole->fd) == 0;
    if (rc == 0 && (!closed || rename(whole->fresh, whole->path) != 0))
        rc = err_system(err, errno, "cannot write %s", whole->path);
    if (rc != 0) (void)unlink(whole->fresh);
    if (rc != 0 || whole->hasty || atomic_file_sync_name(whole->path) == 0) return rc;
    return err_system(err, errno, "cannot sync %s", whole->path);
}

int atomic_file_write(const char *path, unsigned mode, struct str bytes, struct err *err) {
    struct atomic_file whole;
    char fresh[ATOMIC_FILE_PATH];
    int len = snprintf(fresh, sizeof fresh, "%s.new", path);
    if (len < 0 || (size_t)len >= sizeof fresh)
        return err_set(err, ERR_INVALID, "%s: the path is too long", path);
    if (atomic_file_begin(&whole, path, fresh, err) != 0) return -1;
    if (fchmod(whole.fd, mode) != 0) whole.failure = errno;
    write_all(&whole, bytes);
    return atomic_file_commit(&whole, err);
}

int atomic_file_directory(const char *path, struct err *err) {
    if (mkdir(path, 0700) != 0)
        return errno == EEXIST ? 0 : err_system(err, errno, "cannot create the directory %s", path);
    int parent = -1, rc = -1;
    int made = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (made >= 0) parent = openat(made, "..", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (parent >= 0) rc = fsync(parent); // otherwise a power failure could lose the new directory
    // A parent without read permission cannot be synced. Rely on the file system to order the update.
    if (rc != 0 && errno == EACCES) rc = 0;
    if (rc != 0) (void)err_system(err, errno, "cannot sync the parent of the directory %s", path);
    if (parent >= 0) close(parent);
    if (made >= 0) close(made);
    return rc;
}
