// Remembers the mount point of backup_dir. See backup_volume.h.
#include "store/backup/backup_volume.h"

#include "base/atomic_file.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

// Returns the start of a resolved path that is its mount point, which is empty for "/". Comparing devices ignores the
// bind mounts of a service's sandbox.
static struct str mount_point_of(const char *path, dev_t device) {
    char parent[PATH_MAX];
    struct str point = str_of(path);
    struct stat found;
    for (const char *slash; (slash = memrchr(path, '/', point.len)) != NULL;) {
        size_t len = (size_t)(slash - path);
        (void)str_copy((struct str){path, len + 1}, parent, sizeof parent);
        if (stat(parent, &found) != 0 || found.st_dev != device) break;
        point.len = len;
    }
    return point;
}

static bool is_within(const char *path, struct str directory) {
    return strlen(path) >= directory.len && memcmp(path, directory.ptr, directory.len) == 0 &&
           (path[directory.len] == '/' || path[directory.len] == '\0');
}

const char *backup_volume_check(const char *directory, const char *data, struct err *err) {
    char path[PATH_MAX], record[PATH_MAX];
    struct stat backups, database;
    struct buf recorded = {0};
    struct err why;
    const char *remedy = NULL;
    // The backup itself reports these errors.
    if (realpath(directory, path) == NULL || stat(path, &backups) != 0 || stat(data, &database) != 0)
        return NULL;
    struct str point = mount_point_of(path, backups.st_dev);
    (void)snprintf(record, sizeof record, "%s/" BACKUP_VOLUME_RECORD, data);
    if (atomic_file_read(record, false, &recorded, &why) != 0 && why.code != ERR_ABSENT) {
        *err = why;
        remedy = "check the file " BACKUP_VOLUME_RECORD " in the data directory, or delete it";
    } else if (recorded.len > point.len && is_within(path, buf_str(&recorded))) {
        (void)err_set(err, ERR_SYSTEM, "the disk of backup_dir is not mounted at %.*s", (int)recorded.len,
                      recorded.data);
        remedy = "mount the disk; if you have removed it on purpose, delete " BACKUP_VOLUME_RECORD
                 " in the data directory";
    } else if (point.len == 0 || backups.st_dev == database.st_dev) {
        if (recorded.len > 0) (void)unlink(record);
    } else if (!str_equal(point, buf_str(&recorded))) {
        (void)atomic_file_write(record, 0600, point, NULL); // A full data disk must not prevent the backup.
    }
    buf_free(&recorded);
    return remedy;
}
