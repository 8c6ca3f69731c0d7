// Copies the database before a migration. See upgrade_copy.h.
#include "store/backup/upgrade_copy.h"

#include "base/atomic_file.h"
#include "base/log.h"
#include "base/size_text.h"
#include "base/startup_step.h"
#include "store/backup/image.h"
#include "store/files/file_bytes.h"
#include "store/files/file_check.h"
#include "store/internal.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

// These belong to SQLite's file header.
#define HEADER_MARK     "SQLite format 3"
#define HEADER_SIZE     100
#define JOURNAL_MODE_AT 18
#define USER_VERSION_AT 60

struct upgrade {
    // Only `db` and `directory` are in use, because opening a writer would migrate the schema.
    struct store store;
    char database[FILE_PATH_SIZE], log[FILE_PATH_SIZE], copy[FILE_PATH_SIZE], unfinished[FILE_PATH_SIZE];
    int64_t version;
    uint64_t bytes; // 0 if there is no database, or if opening the writer will refuse the file
};

static void locate(struct upgrade *upgrade, const char *directory) {
    *upgrade = (struct upgrade){.store = {.directory = (char *)directory, .lock = -1}};
    (void)snprintf(upgrade->database, FILE_PATH_SIZE, "%s/" STORE_FILE, directory);
    (void)snprintf(upgrade->log, FILE_PATH_SIZE, "%s/" STORE_FILE "-wal", directory);
    (void)snprintf(upgrade->copy, FILE_PATH_SIZE, "%s/" UPGRADE_COPY, directory);
    (void)snprintf(upgrade->unfinished, FILE_PATH_SIZE, "%s/" UPGRADE_COPY ".new", directory);
}

static int open_database(struct upgrade *upgrade, struct err *err) {
    struct store *store = &upgrade->store;
    int rc = sqlite3_open_v2(upgrade->database, &store->db,
                             SQLITE_OPEN_READONLY | SQLITE_OPEN_NOMUTEX | SQLITE_OPEN_EXRESCODE, NULL);
    if (rc == SQLITE_OK) rc = sqlite3_busy_timeout(store->db, WRITER_PATIENCE_MS);
    return rc == SQLITE_OK ? 0 : store_refused(store, rc, err);
}

// The header can be older than the write-ahead log.
static int read_header(struct upgrade *upgrade, struct err *err) {
    unsigned char header[HEADER_SIZE];
    struct stat found;
    int fd = open(upgrade->database, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0 && (errno == ENOENT || errno == ENOTDIR)) return 0;
    if (fd < 0) return err_system(err, errno, "cannot open %s", upgrade->database);
    const bool is_database = fstat(fd, &found) == 0 &&
                             file_read_at(fd, 0, (char *)header, sizeof header) == 1 &&
                             memcmp(header, HEADER_MARK, sizeof HEADER_MARK) == 0;
    close(fd);
    if (!is_database) return 0;
    for (int i = 0; i < 4; i++) upgrade->version = upgrade->version << 8 | header[USER_VERSION_AT + i];
    upgrade->bytes = (uint64_t)found.st_size;
    return 0;
}

static int query_database(struct upgrade *upgrade, struct err *err) {
    int64_t pages, page_size;
    if (open_database(upgrade, err) != 0 ||
        store_ask(&upgrade->store, "PRAGMA user_version", &upgrade->version, err) != 0 ||
        store_ask(&upgrade->store, "PRAGMA page_count", &pages, err) != 0 ||
        store_ask(&upgrade->store, "PRAGMA page_size", &page_size, err) != 0)
        return -1;
    upgrade->bytes = (uint64_t)(pages * page_size);
    return 0;
}

static bool may_need_migration(const struct upgrade *upgrade) {
    return upgrade->bytes > 0 && upgrade->version < STORE_SCHEMA_VERSION;
}

static bool needs_migration(const struct upgrade *upgrade) {
    return upgrade->version > 0 && upgrade->version < STORE_SCHEMA_VERSION;
}

// Beside the copy, the disk needs space for the migration's write-ahead log, and afterwards for a snapshot. Otherwise the
// upgraded server would refuse messages (store_image_fits).
static int check_space(const struct upgrade *upgrade, struct err *err) {
    struct store_room room;
    char needed_text[SIZE_TEXT_SIZE], free_text[SIZE_TEXT_SIZE];
    if (!store_room(upgrade->store.directory, &room)) return 0;
    // The copy of an earlier upgrade stays until the new copy is complete, so its space serves only the migration.
    const uint64_t needed = 2 * upgrade->bytes + STORE_IMAGE_LEAVES, earlier = file_length(upgrade->copy);
    const uint64_t available =
        room.free + file_length(upgrade->unfinished) + (earlier < upgrade->bytes ? earlier : upgrade->bytes);
    if (available >= needed) return 0;
    return err_set(err, ERR_LIMIT,
                   "the upgrade needs %s of disk space to copy and migrate the database, but has %s: free "
                   "some space on the disk of %s; the database is unchanged",
                   size_text(needed, needed_text), size_text(available, free_text), upgrade->store.directory);
}

// Unlike a snapshot, a copy of the pages also succeeds for a damaged database, which a cluster node can still replace.
static int copy_pages(struct upgrade *upgrade, struct err *err) {
    struct store copy = {.directory = upgrade->unfinished, .lock = -1};
    int rc = sqlite3_open_v2(upgrade->unfinished, &copy.db,
                             SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX | SQLITE_OPEN_EXRESCODE, NULL);
    if (rc == SQLITE_OK)
        rc = sqlite3_exec(copy.db, "PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF", NULL, NULL, NULL);
    if (rc == SQLITE_OK) {
        sqlite3_backup *backup = sqlite3_backup_init(copy.db, "main", upgrade->store.db, "main");
        rc = backup != NULL ? sqlite3_backup_step(backup, -1) : sqlite3_errcode(copy.db);
        const int end = sqlite3_backup_finish(backup);
        if (rc == SQLITE_DONE) rc = end;
    }
    if (rc != SQLITE_OK)
        (void)err_set(err, (rc & 0xff) == SQLITE_FULL ? ERR_LIMIT : ERR_STORAGE,
                      "cannot copy the database before its migration: %s; check the disk of %s and its free "
                      "space; the database is unchanged",
                      sqlite3_errstr(rc), upgrade->store.directory);
    (void)sqlite3_close(copy.db);
    return rc == SQLITE_OK ? 0 : -1;
}

static int write_copy(struct upgrade *upgrade, struct err *err) {
    struct atomic_file file;
    struct stat owner;
    startup_step_set("copying the database before its migration");
    if (atomic_file_begin(&file, upgrade->copy, upgrade->unfinished, err) != 0) return -1;
    int rc = copy_pages(upgrade, err);
    // The copy leaves WAL mode, so that reading it creates no files beside it. Root may be running an import.
    if (rc == 0 && (file_write_at(file.fd, JOURNAL_MODE_AT, STR("\1\1")) != 0 ||
                    (geteuid() == 0 && (stat(upgrade->database, &owner) != 0 ||
                                        fchown(file.fd, owner.st_uid, owner.st_gid) != 0))))
        rc = err_system(err, errno, "cannot write %s", upgrade->unfinished);
    if (rc == 0) return atomic_file_commit(&file, err);
    atomic_file_drop(&file);
    return -1;
}

int upgrade_copy_make(const char *directory, struct err *err) {
    struct upgrade upgrade;
    int lock = -1, fd = -1;
    locate(&upgrade, directory);
    int rc = read_header(&upgrade, err);
    if (rc != 0 || !may_need_migration(&upgrade)) goto out;
    fd = store_enter(directory, &lock, err); // The earlier release may still be running.
    rc = fd >= 0 ? query_database(&upgrade, err) : -1;
    if (rc != 0 || !needs_migration(&upgrade)) goto out;
    rc = check_space(&upgrade, err);
    if (rc == 0) rc = write_copy(&upgrade, err);
    if (rc == 0) log_info(L_MSG("copied the database before its migration"), L_STR("file", upgrade.copy));
out:
    (void)sqlite3_close(upgrade.store.db);
    if (fd >= 0) close(fd);
    if (lock >= 0) close(lock);
    return rc;
}

int upgrade_copy_check(const char *directory, struct err *err) {
    struct upgrade upgrade;
    locate(&upgrade, directory);
    int rc = read_header(&upgrade, err);
    // SQLite would create a write-ahead log if there were none.
    if (rc == 0 && may_need_migration(&upgrade) && file_length(upgrade.log) > 0)
        rc = query_database(&upgrade, err);
    (void)sqlite3_close(upgrade.store.db);
    if (rc == 0 && upgrade.version > STORE_SCHEMA_VERSION)
        return err_set(err, ERR_VERSION,
                       "%s was written by a newer Herald: run that version, or restore " UPGRADE_COPY
                       " or a backup",
                       upgrade.database);
    return rc == 0 && needs_migration(&upgrade) ? check_space(&upgrade, err) : rc;
}
