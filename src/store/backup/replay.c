// Finds and opens the earlier databases of a data directory. See replay.h.
#include "store/backup/replay_private.h"

#include "base/atomic_file.h"
#include "store/backup/image.h"
#include "store/backup/reset.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

void replay_report_fini(struct replay_report *report) {
    buf_free(&report->ended);
    buf_free(&report->unreadable);
}

// A reader cannot open an older schema, and an earlier release may still need the database for a rollback.
static struct store *open_migrated_copy(const char *folder, const char *scratch, struct err *err) {
    char path[PATH_MAX];
    (void)snprintf(path, sizeof path, "%s/" STORE_FILE, scratch);
    if (atomic_file_directory(scratch, err) != 0 || store_image_make(folder, path, NULL, err) != 0)
        return NULL;
    return store_open_writer(scratch, err);
}

// Root may run this in a directory that the server's user controls, so it follows no link.
static int replay_folder(struct replay *replay, const char *folder, const char *scratch) {
    struct stat found;
    if (data_find_database(folder, &found, replay->err) != 0) return replay->err->code == ERR_ABSENT ? 0 : -1;
    if (!S_ISREG(found.st_mode)) return err_set(replay->err, ERR_INVALID, "it is not a regular file");
    replay->earlier = store_open_reader(folder, replay->err);
    if (replay->earlier == NULL && replay->err->code == ERR_VERSION)
        replay->earlier = open_migrated_copy(folder, scratch, replay->err);
    int rc = replay->earlier != NULL ? replay_database(replay) : -1;
    store_close(replay->earlier);
    data_remove_scratch(AT_FDCWD, scratch);
    return rc;
}

// Returns -1 only if the restore must fail.
static int replay_or_report(struct replay *replay, const char *folder, const char *scratch) {
    struct buf *unreadable = &replay->report->unreadable;
    if (replay_folder(replay, folder, scratch) == 0) return 0;
    if (replay->is_broken) return -1;
    // The database's own messages end with a remedy for a server, and with the path.
    struct str cause = str_of(replay->err->text);
    cause.len = strcspn(cause.ptr, ":");
    if (buf_printf(unreadable, "%s/" STORE_FILE ": %.*s", folder, (int)cause.len, cause.ptr) != 0 ||
        buf_append(unreadable, "", 1) != 0)
        return replay_out_of_memory(replay);
    return 0;
}

static int is_earlier_folder(const struct dirent *entry) {
    return entry->d_type != DT_LNK && data_is_earlier_folder(entry->d_name);
}

static int newest_first(const struct dirent **one, const struct dirent **other) {
    return strcmp(strchr((*other)->d_name, '-'), strchr((*one)->d_name, '-'));
}

static int replay_all(struct replay *replay, const struct replay_request *request) {
    struct dirent **folders;
    char path[PATH_MAX];
    int count = scandir(request->directory, &folders, is_earlier_folder, newest_first);
    if (count < 0) return err_system(replay->err, errno, "cannot list %s", request->directory);
    replay->outlived_epoch = true;
    int rc = replay_or_report(replay, request->directory, request->scratch);
    for (int i = 0; i < count; i++) {
        (void)snprintf(path, sizeof path, "%s/%s", request->directory, folders[i]->d_name);
        replay->outlived_epoch = data_folder_is_later(folders[i]->d_name, (int64_t)replay->backup.epoch);
        if (rc == 0) rc = replay_or_report(replay, path, request->scratch);
        free(folders[i]);
    }
    free((void *)folders);
    return rc;
}

int replay_ended_access(struct store *restored, const struct replay_request *request,
                        struct replay_report *report, struct err *err) {
    struct err cause = {0}; // The replay reads it, and `err` may be NULL.
    struct replay replay = {
        .restored = restored, .backup_ms = request->backup_ms, .report = report, .err = &cause};
    if (store_begin(restored, err) != 0) return -1;
    replay.backup = restored->meta;
    restored->needs_no_admin = true;
    int rc = replay_all(&replay, request);
    restored->needs_no_admin = false;
    if (rc == 0) rc = replay_finish_report(&replay);
    if (rc != 0) (void)err_set(err, cause.code, "%s", cause.text);
    if (rc == 0 && !request->only_lists)
        rc = store_commit(restored, err);
    else
        store_rollback(restored);
    replay_forget_seen(&replay);
    buf_free(&replay.starts);
    return rc;
}
