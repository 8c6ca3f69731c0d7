// Deletes old copies of the database after 30 days. See old_copies.h.
#include "store/backup/old_copies.h"

#include "base/atomic_file.h"
#include "base/clock.h"
#include "base/log.h"
#include "store/backup/reset.h"
#include "store/backup/upgrade_copy.h"
#include "store/files/unnamed_files.h"

#include <dirent.h>
#include <errno.h>
#include <ftw.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define RECORD    "old_copies" // It has a line "TIME NAME VERSION" for each copy.
#define PATH_SIZE (BACKUP_PATH_SIZE + NAME_MAX + 1)

struct sweep {
    const struct backup_series *current;
    int64_t now_ms;
    bool owns_folder;         // No other server writes to the default folder.
    struct buf before, after; // the record
};

static void warn(const char *path, const char *why) {
    log_warn(L_MSG("cannot delete old copies of the database"), L_STR("file", path), L_STR("why", why),
             L_STR("cure", "check the disk and the permissions of the data directory"));
}

static int remove_entry(const char *path, const struct stat *found, int type, struct FTW *walk) {
    (void)found, (void)type, (void)walk;
    return remove(path);
}

// Returns true if the copy is gone. A folder of shared files stays while a renamed backup needs it.
static bool delete_copy(const char *path, const struct backup_series *shared) {
    struct err err;
    if (shared != NULL && backup_files_prune(shared, &err) != 0) warn(path, err.text);
    if (shared == NULL && nftw(path, remove_entry, 8, FTW_DEPTH | FTW_PHYS | FTW_MOUNT) != 0)
        warn(path, strerror(errno));
    if (access(path, F_OK) == 0) return false;
    log_info(L_MSG("deleted an old copy of the database after 30 days"), L_STR("file", path));
    return true;
}

// A new `version` under the same name begins a new wait. `shared` is the series of a folder of shared files, or NULL.
static void visit(struct sweep *sweep, const char *directory, const char *name, long long version,
                  const struct backup_series *shared) {
    const size_t time_len = CLOCK_RFC3339_SIZE - 1;
    char path[PATH_SIZE], rest[NAME_MAX + 32], time[CLOCK_RFC3339_SIZE];
    int64_t since_ms;
    (void)snprintf(path, sizeof path, "%s/%s", directory, name);
    const int len = snprintf(rest, sizeof rest, " %s %lld\n", name, version);
    const char *line = sweep->before.len > time_len ? memmem(sweep->before.data + time_len,
                                                             sweep->before.len - time_len, rest, (size_t)len)
                                                    : NULL;
    if (line == NULL || !clock_parse((struct str){line - time_len, time_len}, &since_ms) ||
        !unnamed_files_wait_is_valid(since_ms, sweep->now_ms)) {
        since_ms = sweep->now_ms;
        clock_rfc3339(since_ms + UNNAMED_FILES_MS, time);
        log_info(L_MSG("keeping an old copy of the database for 30 days"), L_STR("file", path),
                 L_STR("until", time));
    }
    if (sweep->now_ms - since_ms >= UNNAMED_FILES_MS && delete_copy(path, shared)) return;
    clock_rfc3339(since_ms, time);
    (void)buf_printf(&sweep->after, "%s%s", time, rest); // Without this line, the wait only begins again.
}

static void visit_data(struct sweep *sweep, const char *data, const char *name) {
    char path[PATH_SIZE];
    struct stat found;
    (void)snprintf(path, sizeof path, "%s/%s", data, name);
    if (data_is_earlier_folder(name))
        visit(sweep, data, name, 0, NULL);
    else if ((strcmp(name, UPGRADE_COPY) == 0 || strcmp(name, UPGRADE_COPY ".new") == 0) &&
             lstat(path, &found) == 0)
        visit(sweep, data, name, found.st_mtime, NULL);
}

static void visit_backup(struct sweep *sweep, const char *folder, const char *name) {
    struct backup_series series = {.directory = folder};
    const enum backup_entry entry = backup_files_identify(name, &series);
    if (entry == BACKUP_ENTRY_OTHER) return;
    struct backup_series current = sweep->current != NULL ? *sweep->current : (struct backup_series){0};
    if (!sweep->owns_folder && strcmp(current.node, series.node) != 0) return;
    if (current.node[0] == '\0') memcpy(current.node, series.node, sizeof current.node);
    if (sweep->current == NULL || !backup_series_equal(&current, &series))
        visit(sweep, folder, name, 0, entry == BACKUP_ENTRY_SHARED ? &series : NULL);
}

// The order is descending, so that backups go before their shared files.
static void visit_all(struct sweep *sweep, const char *directory,
                      void (*each)(struct sweep *sweep, const char *directory, const char *name)) {
    struct dirent **entries = NULL;
    const int count = scandir(directory, &entries, NULL, alphasort);
    if (count < 0 && errno != ENOENT && errno != ENOTDIR) warn(directory, strerror(errno));
    for (int i = count - 1; i >= 0; i--) {
        each(sweep, directory, entries[i]->d_name);
        free(entries[i]);
    }
    free((void *)entries);
}

void old_copies_sweep(const char *data, const struct backup_series *current, int64_t now_ms) {
    char record[BACKUP_PATH_SIZE], folder[BACKUP_PATH_SIZE];
    struct err err;
    struct sweep sweep = {
        .current = current, .now_ms = now_ms, .owns_folder = backup_files_default_folder(data, folder)};
    (void)snprintf(record, sizeof record, "%s/" RECORD, data);
    int rc = atomic_file_read(record, false, &sweep.before, &err) == 0 || err.code == ERR_ABSENT ? 0 : -1;
    if (rc == 0) {
        visit_all(&sweep, data, visit_data);
        visit_all(&sweep, folder, visit_backup);
    }
    if (rc == 0 && !str_equal(buf_str(&sweep.before), buf_str(&sweep.after))) {
        if (sweep.after.len == 0)
            (void)unlink(record);
        else
            rc = atomic_file_write(record, 0600, buf_str(&sweep.after), &err);
    }
    if (rc != 0) warn(record, err.text);
    buf_free(&sweep.before);
    buf_free(&sweep.after);
}
