// Finds the shared copies that backups need, and deletes the others. See shared_copies.h.
#include "store/backup/shared_copies.h"

#include "store/files/file_check.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

void shared_folder_locate(struct shared_folder *folder, const char *backup_dir, const char *node,
                          uint64_t epoch) {
    char name[BACKUP_FOLDER_SIZE] = "";
    (void)snprintf(name, sizeof name, BACKUP_FOLDER_PREFIX "%s-%" PRIu64, node, epoch);
    (void)snprintf(folder->path, sizeof folder->path, "%s/%s", backup_dir, name);
    memcpy(folder->name, name, sizeof name);
}

bool shared_copy_find(const struct shared_folder *folder, const char *encoded, struct shared_copy *copy) {
    char name[BACKUP_RECORD_NAME_SIZE];
    (void)backup_record_decode(encoded, &copy->record);
    backup_record_name(&copy->record, name);
    (void)snprintf(copy->path, sizeof copy->path, "%s/%s", folder->path, name);
    return file_length(copy->path) == copy->record.size;
}

// --- sets of records -----------------------------------------------------------------------------------------

static int compare_records(const void *a, const void *b) {
    return memcmp(a, b, BACKUP_RECORD_SIZE);
}

static bool contains(struct str records, const char *record) {
    return records.len > 0 && bsearch(record, records.ptr, records.len / BACKUP_RECORD_SIZE,
                                      BACKUP_RECORD_SIZE, compare_records) != NULL;
}

static int unite(struct buf *records, struct str others) {
    const size_t sorted = records->len;
    for (size_t at = 0; at < others.len; at += BACKUP_RECORD_SIZE)
        if (!contains((struct str){records->data, sorted}, others.ptr + at) &&
            buf_append(records, others.ptr + at, BACKUP_RECORD_SIZE) != 0)
            return -1;
    if (records->len > sorted)
        qsort(records->data, records->len / BACKUP_RECORD_SIZE, BACKUP_RECORD_SIZE, compare_records);
    return 0;
}

void shared_lists_subtract(struct buf *records, struct str others) {
    size_t kept = 0;
    for (size_t at = 0; at < records->len; at += BACKUP_RECORD_SIZE) {
        if (contains(others, records->data + at)) continue;
        memmove(records->data + kept, records->data + at, BACKUP_RECORD_SIZE);
        kept += BACKUP_RECORD_SIZE;
    }
    buf_truncate(records, kept);
}

// --- reading a backup's list ---------------------------------------------------------------------------------

// Returns 1, or 0 if the backup is unreadable, or -1 if out of memory.
static int read_list(const struct shared_folder *folder, int fd, struct buf *records) {
    char head[BACKUP_HEAD_SIZE], mark[BACKUP_MARK_SIZE];
    const struct str kind = {mark, sizeof mark};
    struct stat found;
    struct backup_list list;
    if (fstat(fd, &found) != 0 || file_read_at(fd, 0, head, sizeof head) != 1 ||
        file_read_at(fd, backup_database_size(head), mark, sizeof mark) != 1)
        return 0;
    if (!str_equal_text(kind, BACKUP_LIST_MARK))
        return str_equal_text(kind, BACKUP_FILES_MARK) || str_equal_text(kind, BACKUP_SEAL_MARK);
    const uint64_t start = backup_database_size(head) + sizeof mark;
    if ((uint64_t)found.st_size <= start + BACKUP_SEAL_SIZE) return 0;
    const uint64_t len = (uint64_t)found.st_size - start - BACKUP_SEAL_SIZE;
    if (len > BACKUP_LIST_MAX) return 0;
    char *bytes = malloc((size_t)len);
    if (bytes == NULL) return -1;
    int rc = file_read_at(fd, start, bytes, (size_t)len) == 1 &&
             backup_list_decode((struct str){bytes, (size_t)len}, &list);
    if (rc == 1 && strcmp(list.folder, folder->name) == 0 && unite(records, list.records) != 0) rc = -1;
    free(bytes);
    return rc;
}

int shared_lists_read(const struct shared_folder *folder, const char *path, struct buf *records,
                      struct err *err) {
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0) return file_error_is_transient(errno) ? err_system(err, errno, "cannot open %s", path) : 0;
    int rc = read_list(folder, fd, records);
    close(fd);
    return rc < 0 ? err_set(err, ERR_MEMORY, "out of memory") : rc;
}

// --- comparing the lists with the folder ---------------------------------------------------------------------

uint64_t shared_lists_count_lost(const struct shared_folder *folder, struct str records) {
    struct shared_copy copy;
    uint64_t lost = 0;
    for (size_t at = 0; at < records.len; at += BACKUP_RECORD_SIZE)
        lost += !shared_copy_find(folder, records.ptr + at, &copy);
    return lost;
}

static bool is_unused(const char *name, struct str records) {
    char encoded[BACKUP_RECORD_SIZE];
    struct backup_record record;
    const size_t len = strcspn(name, ".");
    if (strcmp(name, SHARED_UNFINISHED) == 0) return true;
    if ((name[len] != '\0' && strcmp(name + len, SHARED_DAMAGED) != 0) ||
        !backup_record_parse_name((struct str){name, len}, &record))
        return false;
    backup_record_encode(&record, encoded);
    return !contains(records, encoded);
}

int shared_lists_prune(const struct shared_folder *folder, struct str records, struct err *err) {
    int rc = 0;
    DIR *listing = opendir(folder->path);
    if (listing == NULL) return err_system(err, errno, "cannot read %s", folder->path);
    int fd = dirfd(listing);
    for (const struct dirent *entry; fd >= 0 && (entry = readdir(listing)) != NULL;)
        if (is_unused(entry->d_name, records) && unlinkat(fd, entry->d_name, 0) != 0 && errno != ENOENT)
            rc = err_system(err, errno, "cannot delete a file in %s", folder->path);
    closedir(listing);
    if (records.len == 0) (void)rmdir(folder->path);
    return rc;
}
