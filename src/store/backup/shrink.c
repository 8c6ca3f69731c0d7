// Shrinks a stopped server's database. See shrink.h.
#include "store/backup/shrink.h"

#include "base/size_text.h"
#include "store/backup/image.h"
#include "store/backup/reset.h"
#include "store/internal.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#define COPY_FILE "shrinking.db"

struct shrinking {
    // Only `db` and `directory` are in use, because opening a writer would migrate the schema.
    struct store store;
    const atomic_bool *stop;
    int directory, lock, copy;
    struct stat original;
    char path[PATH_MAX], copy_path[PATH_MAX];
};

void shrink_remove_copy(int directory) {
    (void)unlinkat(directory, COPY_FILE, 0);
    (void)unlinkat(directory, COPY_FILE "-journal", 0);
}

static int enter(struct shrinking *shrinking, struct err *err) {
    const char *directory = shrinking->store.directory;
    if (snprintf(shrinking->copy_path, PATH_MAX, "%s/" COPY_FILE, directory) >= PATH_MAX)
        return err_set(err, ERR_INVALID, "the path of the data directory is too long");
    (void)snprintf(shrinking->path, PATH_MAX, "%s/" STORE_FILE, directory);
    if (data_find_database(directory, &shrinking->original, err) != 0) return -1;
    if (!S_ISREG(shrinking->original.st_mode))
        return err_set(err, ERR_INVALID,
                       "%s is not a regular file: move the database into the data directory",
                       shrinking->path);
    shrinking->directory = store_enter(directory, &shrinking->lock, err);
    if (shrinking->directory < 0 && err->code == ERR_BUSY)
        return err_set(err, ERR_BUSY, "a server is using the data directory %s: stop the server first",
                       directory);
    if (shrinking->directory < 0 || data_lock_for_command(shrinking->directory, directory, err) != 0)
        return -1;
    shrink_remove_copy(shrinking->directory);
    return 0;
}

// The exclusive lock lasts until the connection is closed. It fails while any other program has the database open.
static int open_original(struct shrinking *shrinking, struct err *err) {
    struct store *store = &shrinking->store;
    int64_t version;
    int rc = sqlite3_open_v2(shrinking->path, &store->db,
                             SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX | SQLITE_OPEN_EXRESCODE, NULL);
    if (rc == SQLITE_OK) rc = sqlite3_db_config(store->db, SQLITE_DBCONFIG_TRUSTED_SCHEMA, 0, NULL);
    if (rc != SQLITE_OK) return store_refused(store, rc, err);
    if (store_exec(store, "PRAGMA locking_mode = EXCLUSIVE; PRAGMA secure_delete = ON", err) != 0 ||
        schema_check(store, &version, err) != 0)
        return -1;
    if (version == 0) return store_refused(store, SQLITE_NOTADB, err);
    return store_exec(store, "BEGIN EXCLUSIVE; COMMIT; PRAGMA wal_checkpoint(TRUNCATE)", err);
}

static int check_space(struct store *store, struct err *err) {
    struct image_space space;
    char needed[SIZE_TEXT_SIZE], available[SIZE_TEXT_SIZE];
    if (!store_image_space(store, &space) || space.free >= space.needed) return 0;
    return err_set(
        err, ERR_LIMIT,
        "shrinking needs %s of free disk space for a copy of the database, but %s has %s: free some space",
        size_text(space.needed, needed), store->directory, size_text(space.free, available));
}

static int is_stopped(void *context) {
    const struct shrinking *shrinking = context;
    return atomic_load(shrinking->stop);
}

static int write_copy(struct shrinking *shrinking, struct err *err) {
    const struct stat *original = &shrinking->original;
    struct store *store = &shrinking->store;
    shrinking->copy = openat(shrinking->directory, COPY_FILE, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (shrinking->copy < 0) return err_system(err, errno, "cannot create %s", shrinking->copy_path);
    if (fchown(shrinking->copy, original->st_uid, original->st_gid) != 0 ||
        fchmod(shrinking->copy, original->st_mode & 0777) != 0)
        return err_system(err, errno, "run this command with sudo: cannot keep the owner and mode of %s",
                          shrinking->path);
    char *sql = sqlite3_mprintf("VACUUM INTO %Q", shrinking->copy_path);
    sqlite3_progress_handler(store->db, 1000, is_stopped, shrinking);
    int rc = sql != NULL ? store_exec(store, sql, err) : store_refused(store, SQLITE_NOMEM, err);
    sqlite3_free(sql);
    return rc;
}

static int replace_original(struct shrinking *shrinking, struct err *err) {
    struct store_image image;
    if (fsync(shrinking->copy) != 0) return err_system(err, errno, "cannot write %s", shrinking->copy_path);
    if (store_image_check(shrinking->copy_path, &image, err) != 0 || is_stopped(shrinking)) return -1;
    (void)sqlite3_close(shrinking->store.db);
    shrinking->store.db = NULL;
    // Closing has deleted the write-ahead log. Not even a power failure may bring it back beside the new file.
    if (faccessat(shrinking->directory, STORE_FILE "-wal", F_OK, 0) == 0)
        return err_set(err, ERR_STORAGE, "cannot empty the write-ahead log %s-wal: check the disk",
                       shrinking->path);
    if (fsync(shrinking->directory) != 0 ||
        renameat(shrinking->directory, COPY_FILE, shrinking->directory, STORE_FILE) != 0 ||
        fsync(shrinking->directory) != 0)
        return err_system(err, errno, "cannot replace %s", shrinking->path);
    return 0;
}

static uint64_t size_on_disk(const struct store *store) {
    struct store_disk disk;
    store_disk(store, &disk);
    return disk.roll;
}

int store_shrink(const char *directory, const atomic_bool *stop, struct store_shrunk *shrunk,
                 struct err *err) {
    struct shrinking shrinking = {.store = {.directory = (char *)directory, .writer = true},
                                  .stop = stop,
                                  .directory = -1,
                                  .lock = -1,
                                  .copy = -1};
    struct store *store = &shrinking.store;
    int rc = enter(&shrinking, err);
    shrunk->before = size_on_disk(store);
    if (rc == 0) rc = open_original(&shrinking, err);
    if (rc == 0) rc = check_space(store, err);
    if (rc == 0) rc = store_check_pages(store, stop, err); // A copy of a damaged database could lack rows.
    if (rc == 0) rc = write_copy(&shrinking, err);
    if (rc == 0) rc = replace_original(&shrinking, err);
    if (rc != 0 && is_stopped(&shrinking))
        (void)err_set(err, ERR_BUSY, "shrinking was cancelled, and the database is unchanged");
    (void)sqlite3_close(store->db);
    shrunk->after = size_on_disk(store);
    if (shrinking.copy >= 0) close(shrinking.copy);
    if (shrinking.directory >= 0) {
        shrink_remove_copy(shrinking.directory);
        close(shrinking.directory);
        close(shrinking.lock);
    }
    return rc;
}
