// Restores the uploaded files of a backup. See restore_private.h.
//
// A record's ID is 16 arbitrary bytes, which become a name only as hexadecimal digits. A record's size only limits how
// much of the input is read. The name of a waiting file includes its size and CRC, so that only the file that the
// database describes is found.
#include "store/backup/restore_private.h"

#include "base/atomic_file.h"
#include "store/backup/shared_copies.h"
#include "store/files/file_bytes.h"
#include "store/files/file_check.h"
#include "store/files/file_volume.h"
#include "store/files/files.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#define STAGED    "restoring"
#define DIRECTORY (O_RDONLY | O_DIRECTORY | O_CLOEXEC)

// --- the folders ---------------------------------------------------------------------------------------------

static void open_existing(struct restore_files *files) {
    if (files->folder < 0) files->folder = openat(files->directory, FILES_FOLDER, DIRECTORY);
    if (files->folder >= 0 && files->staged < 0)
        files->staged = openat(files->folder, STAGED, DIRECTORY | O_NOFOLLOW);
}

// When running as root, gives a file to the owner of the data directory. Returns -1 and sets errno on failure.
static int give_to_owner(const struct restore_files *files, int fd) {
    struct stat owner;
    if (geteuid() != 0) return 0;
    return fstat(files->directory, &owner) == 0 ? fchown(fd, owner.st_uid, owner.st_gid) : -1;
}

static int create_folders(struct restore_files *files, struct err *err) {
    files->created = mkdirat(files->directory, FILES_FOLDER, 0700) == 0;
    if (files->created || errno == EEXIST)
        files->folder = openat(files->directory, FILES_FOLDER, DIRECTORY | (files->created ? O_NOFOLLOW : 0));
    if (files->folder < 0 && errno == ENOENT)
        return err_set(err, ERR_SYSTEM,
                       "the target of the link " FILES_FOLDER
                       " is missing; mount or create it, or delete the link (%s)",
                       files->how->directory);
    if (files->folder >= 0 && (!files->created || give_to_owner(files, files->folder) == 0) &&
        mkdirat(files->folder, STAGED, 0700) == 0)
        open_existing(files);
    return files->staged >= 0 ? 0 : restore_write_failed(files->how, errno, err);
}

void restore_files_clear(struct restore_files *files) {
    open_existing(files);
    DIR *listing = files->staged >= 0 ? fdopendir(files->staged) : NULL;
    if (listing != NULL) {
        for (const struct dirent *entry; (entry = readdir(listing)) != NULL;)
            (void)unlinkat(files->staged, entry->d_name, 0); // This fails harmlessly for "." and "..".
        closedir(listing);
        (void)unlinkat(files->folder, STAGED, AT_REMOVEDIR);
    } else if (files->staged >= 0) {
        close(files->staged);
    }
    if (files->folder >= 0) close(files->folder);
    if (files->created) (void)unlinkat(files->directory, FILES_FOLDER, AT_REMOVEDIR); // only if it is empty
    files->folder = files->staged = -1;
    files->created = false;
}

// --- unpacking -----------------------------------------------------------------------------------------------

// Returns true if the data directory has a file that starts with the record's bytes. That file is longer if its upload
// continued after the backup. Keeping it also lets a restore in place work without space for a second copy.
static bool is_in_place(const struct restore_files *files, const struct backup_record *record) {
    char name[UUID_TEXT_SIZE];
    uint32_t crc = 0;
    uuid_format(&record->id, name);
    int fd = openat(files->folder, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    if (fd < 0) return false;
    bool is_whole = file_crc_read(fd, 0, record->size, &crc) == 1;
    close(fd);
    return is_whole && crc == record->crc;
}

// Copies a file's contents to `fd`, or skips them if `fd` is -1. Returns 1 if they have the record's CRC, 0 if not, or -1.
static int copy_contents(struct restore_input *input, const struct backup_record *record, int fd,
                         struct err *err) {
    struct str bytes;
    uint32_t crc = 0;
    for (uint64_t left = record->size; left > 0; left -= bytes.len) {
        if (restore_read(input, left, &bytes, err) != 0) return -1;
        if (bytes.len == 0) return err_set(err, ERR_INVALID, BACKUP_INVALID);
        if (fd >= 0 && atomic_file_write_all(fd, bytes) != 0)
            return restore_write_failed(input->how, errno, err);
        crc = file_crc_add(crc, bytes);
    }
    return crc == record->crc;
}

// Returns a descriptor for writing, or -1.
static int begin_staged(const struct restore_files *files, const char *name, struct err *err) {
    int fd = openat(files->staged, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0 && errno == EEXIST) return err_set(err, ERR_INVALID, BACKUP_INVALID);
    return fd >= 0 ? fd : restore_write_failed(files->how, errno, err);
}

// Closes the file. It keeps the file if `intact` is 1, and removes it if that is 0. Returns `intact` or -1.
static int end_staged(const struct restore_files *files, const char *name, int fd, int intact,
                      struct err *err) {
    if ((intact == 1 && (give_to_owner(files, fd) != 0 || fsync(fd) != 0)) ||
        (intact == 0 && unlinkat(files->staged, name, 0) != 0))
        intact = restore_write_failed(files->how, errno, err);
    close(fd);
    return intact;
}

static int unpack_file(const struct restore_files *files, struct restore_input *input,
                       const struct backup_record *record, struct err *err) {
    char name[BACKUP_RECORD_NAME_SIZE];
    if (files->how->without_files || is_in_place(files, record))
        return copy_contents(input, record, -1, err) < 0 ? -1 : 0;
    backup_record_name(record, name);
    int fd = begin_staged(files, name, err);
    return fd < 0 || end_staged(files, name, fd, copy_contents(input, record, fd, err), err) < 0 ? -1 : 0;
}

int restore_files_unpack(struct restore_files *files, struct restore_input *input, struct err *err) {
    if (!files->how->without_files && create_folders(files, err) != 0) return -1;
    for (;;) {
        struct str bytes;
        struct backup_record record;
        struct backup_summary summary;
        if (restore_read(input, BACKUP_RECORD_SIZE, &bytes, err) != 0) return -1;
        if (bytes.len == BACKUP_RECORD_SIZE && backup_summary_decode(bytes.ptr, &summary)) return 0;
        if (bytes.len < BACKUP_RECORD_SIZE || !backup_record_decode(bytes.ptr, &record))
            return err_set(err, ERR_INVALID, BACKUP_INVALID);
        if (unpack_file(files, input, &record, err) != 0) return -1;
    }
}

// --- fetching shared copies ----------------------------------------------------------------------------------

struct fetching {
    const struct restore_files *files;
    int folder;      // the folder of shared copies
    uint64_t copied; // in bytes
};

static int open_beside(const char *path, const char *name) {
    char beside[FILE_PATH_SIZE];
    const char *slash = strrchr(path, '/');
    (void)snprintf(beside, sizeof beside, "%.*s%s", slash != NULL ? (int)(slash + 1 - path) : 0, path, name);
    return open(beside, DIRECTORY);
}

// If the backup's path is a symbolic link, the folder may be beside the link or beside its target.
static int open_shared_folder(const char *path, const char *name, struct err *err) {
    char target[PATH_MAX];
    if (path == NULL)
        return err_set(
            err, ERR_ABSENT,
            "the uploaded files of this backup are in the folder %s beside it: name the backup's file "
            "instead of standard input, or restore only the database with --without-files",
            name);
    int fd = open_beside(path, name);
    if (fd < 0 && errno == ENOENT && realpath(path, target) != NULL) fd = open_beside(target, name);
    if (fd >= 0) return fd;
    if (errno != ENOENT) return err_system(err, errno, "cannot read the folder %s beside the backup", name);
    return err_set(
        err, ERR_ABSENT,
        "the folder %s with the uploaded files is not beside the backup: copy it from backup_dir, or "
        "restore only the database with --without-files",
        name);
}

// This function and the next return 1, or 0 if the copy is missing or damaged, or -1.
static int fetch_contents(struct fetching *fetching, const struct backup_record *record, int from, int to,
                          struct err *err) {
    char block[BACKUP_BLOCK];
    uint32_t crc = 0;
    for (uint64_t at = 0; at < record->size; at += sizeof block) {
        const struct str bytes = {block, record->size - at < sizeof block ? (size_t)(record->size - at)
                                                                          : sizeof block};
        if (file_read_at(from, at, block, bytes.len) != 1) return 0;
        if (atomic_file_write_all(to, bytes) != 0)
            return restore_write_failed(fetching->files->how, errno, err);
        crc = file_crc_add(crc, bytes);
        fetching->copied += bytes.len;
        if (restore_report(fetching->files->how, fetching->copied, NULL, err) != 0) return -1;
    }
    return crc == record->crc;
}

static int fetch_file(struct fetching *fetching, const struct backup_record *record, struct err *err) {
    char name[BACKUP_RECORD_NAME_SIZE], damaged[sizeof name + sizeof SHARED_DAMAGED];
    const int flags = O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK;
    const struct restore_files *files = fetching->files;
    if (restore_report(files->how, fetching->copied, NULL, err) != 0) return -1;
    if (is_in_place(files, record)) return 1;
    backup_record_name(record, name);
    (void)snprintf(damaged, sizeof damaged, "%s" SHARED_DAMAGED, name);
    int from = openat(fetching->folder, name, flags);
    // The server may only have been unable to read the copy, so the CRC decides.
    if (from < 0 && errno == ENOENT) from = openat(fetching->folder, damaged, flags);
    if (from < 0 && (errno == EACCES || file_error_is_transient(errno)))
        return err_system(err, errno, "cannot read %s in the folder beside the backup", name);
    if (from < 0) return 0;
    int to = begin_staged(files, name, err);
    int intact =
        to < 0 ? -1 : end_staged(files, name, to, fetch_contents(fetching, record, from, to, err), err);
    close(from);
    return intact;
}

int restore_files_fetch(struct restore_files *files, const struct backup_list *list,
                        struct store_restored *restored, struct err *err) {
    struct fetching fetching = {.files = files,
                                .folder = open_shared_folder(files->how->path, list->folder, err)};
    if (fetching.folder < 0) return -1;
    int rc = create_folders(files, err);
    for (size_t at = 0; rc >= 0 && at < list->records.len; at += BACKUP_RECORD_SIZE) {
        struct backup_record record;
        (void)backup_record_decode(list->records.ptr + at, &record);
        rc = fetch_file(&fetching, &record, err);
        restored->lost_copies += rc == 0;
    }
    close(fetching.folder);
    if (rc == 0 && restored->lost_copies == list->records.len / BACKUP_RECORD_SIZE)
        return err_set(err, ERR_ABSENT,
                       "the folder %s has no intact file of this backup: copy it again from backup_dir, or "
                       "restore only the database with --without-files",
                       list->folder);
    return rc < 0 ? -1 : 0;
}

// --- moving the files into place -----------------------------------------------------------------------------

struct placing {
    const struct restore_files *files;
    struct store_restored *restored;
    int errnum;
};

static bool place_file(const struct stored_file *file, void *context) {
    struct placing *placing = context;
    const struct restore_files *files = placing->files;
    char from[BACKUP_RECORD_NAME_SIZE], to[UUID_TEXT_SIZE];
    struct stat found;
    backup_record_name(&(struct backup_record){file->id, file->received, file->crc}, from);
    uuid_format(&file->id, to);
    if (files->staged >= 0 && renameat(files->staged, from, files->folder, to) != 0 && errno != ENOENT)
        placing->errnum = errno;
    else if (file->received == 0 ||
             (files->folder >= 0 && fstatat(files->folder, to, &found, AT_SYMLINK_NOFOLLOW) == 0 &&
              S_ISREG(found.st_mode) && (uint64_t)found.st_size >= file->received))
        placing->restored->files++;
    else
        placing->restored->missing_files++;
    return placing->errnum == 0;
}

int restore_files_place(struct restore_files *files, struct store *store, struct store_restored *restored,
                        struct err *err) {
    struct placing placing = {.files = files, .restored = restored};
    open_existing(files);
    if (store_files(store, &(struct uuid){0}, UINT32_MAX, place_file, &placing, err) < 0) return -1;
    if (files->created)
        (void)unlinkat(files->directory, FILE_VOLUME_RECORD, 0); // The new folder is no volume.
    if (placing.errnum == 0 && files->staged >= 0 &&
        (fsync(files->folder) != 0 || fsync(files->directory) != 0))
        placing.errnum = errno;
    return placing.errnum == 0 ? 0 : restore_write_failed(files->how, placing.errnum, err);
}
