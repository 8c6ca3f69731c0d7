// Lists and removes the files of an import. See imported_files.h.
#include "store/files/imported_files.h"

#include "base/atomic_file.h"
#include "base/log.h"
#include "store/files/file_volume.h"
#include "store/files/files_private.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

static void record_path(const struct store *store, char path[FILE_PATH_SIZE]) {
    (void)snprintf(path, FILE_PATH_SIZE, "%s/" IMPORTED_FILES_RECORD, store->directory);
}

// The call appends, because the list of an earlier import remains if its files could not be removed.
int imported_files_record(struct store *writer, struct str ids, struct err *err) {
    char path[FILE_PATH_SIZE];
    record_path(writer, path);
    int fd = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC | O_NOFOLLOW, 0600);
    bool is_written =
        fd >= 0 && atomic_file_write_all(fd, ids) == 0 && fsync(fd) == 0 && atomic_file_sync_name(path) == 0;
    int rc = is_written ? 0 : err_system(err, errno, "cannot write %s", path);
    if (fd >= 0) close(fd);
    return rc;
}

static int remove_listed(struct store *store, FILE *record, struct err *err) {
    char path[FILE_PATH_SIZE] = "";
    struct stored_file file;
    struct uuid id;
    // Without its volume, a file would seem to be gone already.
    const struct file_volume volume = store_file_volume(store);
    if (volume.space.is_down) {
        file_volume_describe(&volume, "the folder " FILES_FOLDER, err);
        return -1;
    }
    while (fread(&id, sizeof id, 1, record) == 1) {
        int known = store_file(store, &id, &file, err);
        if (known < 0) return -1;
        file_path(store->directory, &id, path);
        if (known == 0 && unlink(path) != 0 && errno != ENOENT)
            return err_system(err, errno, "cannot remove %s", path);
    }
    if (ferror(record)) return err_system(err, errno, "cannot read " IMPORTED_FILES_RECORD);
    if (path[0] == '\0' || atomic_file_sync_name(path) == 0 || errno == ENOENT) return 0;
    return err_system(err, errno, "cannot sync %s/" FILES_FOLDER, store->directory);
}

void imported_files_settle(struct store *writer) {
    char path[FILE_PATH_SIZE];
    struct err err;
    record_path(writer, path);
    if (access(path, F_OK) != 0) return;
    FILE *record = fopen(path, "rbe");
    int rc = record != NULL ? remove_listed(writer, record, &err)
                            : err_system(&err, errno, "cannot read %s", path);
    if (record != NULL) (void)fclose(record);
    if (rc == 0 && unlink(path) != 0) rc = err_system(&err, errno, "cannot remove %s", path);
    if (rc != 0)
        log_warn(L_MSG("cannot remove the files of an unfinished import yet"), L_STR("why", err.text));
}
