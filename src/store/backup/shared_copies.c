// Writes and verifies the copies that backups share. See shared_copies.h.
#include "store/backup/shared_copies.h"

#include "base/atomic_file.h"
#include "base/log.h"
#include "store/backup/image.h"
#include "store/files/file_check.h"
#include "store/files/missing_files.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#define DISK_BLOCK 4096u // A copy can take this much more space than its size.

static int write_failed(const struct shared_run *run, struct err *err) {
    if (file_error_is_full(errno)) return err_set(err, ERR_LIMIT, "the disk of backup_dir is full");
    return err_system(err, errno, "cannot write to %s", run->folder.path);
}

// Reads the record's bytes from the start of the file at `path`, and writes them to `to` unless that is -1. Returns 1 if
// they are intact, 0 if they are damaged or unreadable, or -1.
static int read_file(const struct shared_run *run, const char *path, const struct backup_record *record,
                     int to, struct err *err) {
    char block[BACKUP_BLOCK];
    uint32_t crc = 0;
    int rc = 1, fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    if (fd < 0) return file_error_is_transient(errno) ? err_system(err, errno, "cannot open %s", path) : 0;
    if (to < 0) (void)posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED); // Verify the disk, not the page cache.
    for (uint64_t at = 0; rc == 1 && at < record->size; at += sizeof block) {
        const struct str bytes = {block, record->size - at < sizeof block ? (size_t)(record->size - at)
                                                                          : sizeof block};
        if (backup_note_progress(run->request, err) != 0)
            rc = -1;
        else if (file_read_at(fd, at, block, bytes.len) != 1)
            rc = 0;
        else if (to >= 0 && atomic_file_write_all(to, bytes) != 0)
            rc = write_failed(run, err);
        else
            crc = file_crc_add(crc, bytes);
    }
    close(fd);
    return rc == 1 ? crc == record->crc : rc;
}

// Returns 1, or 0 if the live file is missing or damaged, or -1. ERR_LIMIT means that the copy does not fit.
static int write_copy(const struct shared_run *run, const struct shared_copy *copy, struct err *err) {
    char live[FILE_PATH_SIZE], unfinished[SHARED_PATH_SIZE];
    file_path(run->request->directory, &copy->record.id, live);
    if (file_length(live) < copy->record.size) return 0;
    if (store_image_spare(run->request->directory, run->folder.path) < (int64_t)copy->record.size)
        return err_set(err, ERR_LIMIT, "disk space is short");
    (void)snprintf(unfinished, sizeof unfinished, "%s/" SHARED_UNFINISHED, run->folder.path);
    (void)unlink(unfinished);
    int fd = open(unfinished, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0) return write_failed(run, err);
    int rc = read_file(run, live, &copy->record, fd, err);
    if (rc == 1 && fsync(fd) != 0) rc = write_failed(run, err);
    close(fd);
    if (rc == 1) {
        rc = read_file(run, unfinished, &copy->record, -1, err);
        if (rc == 0)
            rc =
                err_set(err, ERR_INVALID, "the new copy of a file has a wrong checksum when it is read back");
    }
    if (rc == 1 && rename(unfinished, copy->path) != 0) rc = write_failed(run, err);
    if (rc != 1) (void)unlink(unfinished);
    return rc;
}

// The last byte of an ID is random. The number is always 1 if another program moves the backups away.
static bool is_due(const struct shared_run *run, const struct backup_record *record) {
    const uint64_t number = run->request->number;
    return number == 1 ||
           record->id.bytes[sizeof record->id.bytes - 1] % SHARED_PARTS == number % SHARED_PARTS;
}

// Writes or replaces the copy if necessary. Returns 1 if the folder has it afterwards, 0 if not, or -1.
static int provide_copy(struct shared_run *run, const char *encoded, bool must_verify, struct err *err) {
    char damaged[SHARED_PATH_SIZE + sizeof SHARED_DAMAGED];
    struct shared_copy copy;
    int rc = shared_copy_find(&run->folder, encoded, &copy);
    if (backup_note_progress(run->request, err) != 0) return -1;
    if (rc == 1 && (must_verify || is_due(run, &copy.record)))
        rc = read_file(run, copy.path, &copy.record, -1, err);
    if (rc != 0) return rc;
    (void)snprintf(damaged, sizeof damaged, "%s" SHARED_DAMAGED, copy.path);
    if (rename(copy.path, damaged) == 0)
        log_warn(L_MSG("a file of the shared backups is damaged"), L_STR("file", copy.path),
                 L_STR("cure",
                       "check the disk of backup_dir; the server replaces the file if it has the original"));
    else if (errno != ENOENT)
        return write_failed(run, err);
    if (!run->lacks_space) rc = write_copy(run, &copy, err);
    if (rc < 0 && err->code != ERR_LIMIT) return -1;
    if (rc < 0) run->lacks_space = true;
    if (rc == 1) {
        (void)unlink(damaged);
        return 1;
    }
    // A read error may have been temporary, as on a network mount.
    rc = file_length(damaged) == copy.record.size ? read_file(run, damaged, &copy.record, -1, err) : 0;
    return rc == 1 && rename(damaged, copy.path) != 0 ? write_failed(run, err) : rc;
}

// Nothing else reads a live file that has a copy and that no user downloads.
static int check_live_file(const struct shared_run *run, const struct backup_record *record,
                           struct err *err) {
    char live[FILE_PATH_SIZE];
    file_path(run->request->directory, &record->id, live);
    if (file_length(live) < record->size) return 0;
    return is_due(run, record) || missing_files_has(&record->id) ? read_file(run, live, record, -1, err) : 1;
}

static int sync_folder(const struct shared_run *run, struct err *err) {
    char entry[SHARED_PATH_SIZE];
    (void)snprintf(entry, sizeof entry, "%s/" SHARED_UNFINISHED, run->folder.path);
    if (atomic_file_sync_name(entry) == 0 && atomic_file_sync_name(run->folder.path) == 0) return 0;
    return err_system(err, errno, "cannot sync %s", run->folder.path);
}

uint64_t shared_copies_growth(const struct shared_run *run, struct str records) {
    uint64_t growth = 0;
    for (size_t at = 0; at < records.len && backup_note_progress(run->request, NULL) == 0;
         at += BACKUP_RECORD_SIZE) {
        char live[FILE_PATH_SIZE];
        struct shared_copy copy;
        if (shared_copy_find(&run->folder, records.ptr + at, &copy)) continue;
        file_path(run->request->directory, &copy.record.id, live);
        if (file_length(live) >= copy.record.size) growth += copy.record.size + DISK_BLOCK;
    }
    return growth;
}

int shared_copies_save(struct shared_run *run, struct buf *records, struct err *err) {
    size_t kept = 0;
    if (records->len == 0) return 0;
    if (atomic_file_directory(run->folder.path, err) != 0) return -1;
    for (size_t at = 0; at < records->len; at += BACKUP_RECORD_SIZE) {
        struct backup_record record;
        (void)backup_record_decode(records->data + at, &record);
        int intact = check_live_file(run, &record, err);
        int saved = intact < 0 ? -1 : provide_copy(run, records->data + at, intact == 0, err);
        if (saved < 0) return -1;
        if (intact == 0 || (saved == 0 && !run->lacks_space)) (void)missing_files_report(&record.id);
        if (saved == 0) continue;
        memmove(records->data + kept, records->data + at, BACKUP_RECORD_SIZE);
        kept += BACKUP_RECORD_SIZE;
    }
    buf_truncate(records, kept);
    return sync_folder(run, err);
}

int shared_copies_maintain(struct shared_run *run, struct str records, struct err *err) {
    for (size_t at = 0; at < records.len; at += BACKUP_RECORD_SIZE)
        if (provide_copy(run, records.ptr + at, false, err) < 0) return -1;
    return records.len > 0 ? sync_folder(run, err) : 0;
}
