// Restores the uploaded files of a backup. See restore_private.h.
//
// A record's ID is 16 arbitrary bytes, which become a name only as hexadecimal digits. A record's size only limits how
// much of the input is read.
#include "store/backup/restore_private.h"

#include "base/atomic_file.h"
#include "store/files/file_bytes.h"
#include "store/files/files.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#define STAGED    "restoring"
#define NAME_SIZE 80
#define DIRECTORY (O_RDONLY | O_DIRECTORY | O_CLOEXEC)

// The name includes the size and the CRC, so that only the file that the database describes is found.
static void staged_name(const struct backup_record *record, char name[NAME_SIZE]) {
    char id[UUID_TEXT_SIZE];
    uuid_format(&record->id, id);
    (void)snprintf(name, NAME_SIZE, "%s-%" PRIu64 "-%08" PRIx32, id, record->size, record->crc);
}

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

static int unpack_file(const struct restore_files *files, struct restore_input *input,
                       const struct backup_record *record, struct err *err) {
    char name[NAME_SIZE];
    if (is_in_place(files, record)) return copy_contents(input, record, -1, err) < 0 ? -1 : 0;
    staged_name(record, name);
    int fd = openat(files->staged, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0 && errno == EEXIST) return err_set(err, ERR_INVALID, BACKUP_INVALID);
    if (fd < 0) return restore_write_failed(files->how, errno, err);
    int intact = copy_contents(input, record, fd, err);
    if ((intact == 1 && (give_to_owner(files, fd) != 0 || fsync(fd) != 0)) ||
        (intact == 0 && unlinkat(files->staged, name, 0) != 0))
        intact = restore_write_failed(files->how, errno, err);
    close(fd);
    return intact < 0 ? -1 : 0;
}

int restore_files_unpack(struct restore_files *files, struct restore_input *input, struct err *err) {
    if (create_folders(files, err) != 0) return -1;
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

// --- moving the files into place -----------------------------------------------------------------------------

struct placing {
    const struct restore_files *files;
    struct store_restored *restored;
    int errnum;
};

static bool place_file(const struct stored_file *file, void *context) {
    struct placing *placing = context;
    const struct restore_files *files = placing->files;
    char from[NAME_SIZE], to[UUID_TEXT_SIZE];
    struct stat found;
    staged_name(&(struct backup_record){file->id, file->received, file->crc}, from);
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
    if (placing.errnum == 0 && files->staged >= 0 &&
        (fsync(files->folder) != 0 || fsync(files->directory) != 0))
        placing.errnum = errno;
    return placing.errnum == 0 ? 0 : restore_write_failed(files->how, placing.errnum, err);
}
