// Restores a backup into a data directory. The work is done in a subdirectory. At the end its files are moved
// into place, the database last.
#include "store/backup/backup.h"

#include "base/atomic_file.h"
#include "store/backup/image.h"
#include "store/internal.h"
#include "store/journal.h"
#include "store/messages/messages.h"
#include "store/messages/webhooks_private.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#define HOME      "restoring"
#define PATH_MOST 4200
#define PIECE     (1u << 20)

struct restoring {
    const struct store_restore *how;
    struct store_restored *restored;
    int directory, lock;
    // When restoring a copy of state.db: `log` is its write-ahead log, and `quiet` is its lock file, held so
    // that no server writes to the copy.
    int log, quiet;
    bool sealed;                                // The file has a checksum trailer.
    char home[PATH_MOST], roll[PATH_MOST + 16]; // DIRECTORY/restoring, and the database in it
};

static bool go_on(const struct restoring *restoring, uint64_t copied, const char *doing, struct err *err) {
    const struct store_restore *how = restoring->how;
    if (!how->on || how->on(how->context, copied, doing)) return true;
    (void)err_set(err, ERR_BUSY, "the restore was cancelled");
    return false;
}

// --- the data directory ------------------------------------------------------------------------------------

// Fails if the directory has any database file. SQLite would apply a leftover write-ahead log to the restored
// database.
static int check_empty(const struct restoring *restoring, struct err *err) {
    static const char *const files[] = {STORE_FILE, STORE_FILE "-wal", STORE_FILE "-shm", "cluster"};
    const char *directory = restoring->how->directory;
    struct stat stat;
    for (size_t i = 0; i < sizeof files / sizeof *files; i++) {
        if (fstatat(restoring->directory, files[i], &stat, AT_SYMLINK_NOFOLLOW) != 0 && errno == ENOENT)
            continue;
        return err_set(err, ERR_EXISTS,
                       "%s already contains a database (%s): choose another directory, or move %s out of it",
                       directory, files[i], i < 3 ? STORE_FILE "*" : files[i]);
    }
    return 0;
}

// Removes the working subdirectory, including anything left by an earlier restore that was killed.
static void clear(const struct restoring *restoring) {
    static const char *const files[] = {STORE_FILE, STORE_FILE "-wal", STORE_FILE "-shm",
                                        STORE_FILE "-journal", "lock"};
    char path[64];
    for (size_t i = 0; i < sizeof files / sizeof *files; i++) {
        (void)snprintf(path, sizeof path, HOME "/%s", files[i]);
        (void)unlinkat(restoring->directory, path, 0);
    }
    for (size_t i = 0; i < STORE_PAPERS; i++) {
        (void)snprintf(path, sizeof path, HOME "/%s", store_papers[i]);
        (void)unlinkat(restoring->directory, path, 0);
    }
    (void)unlinkat(restoring->directory, HOME, AT_REMOVEDIR);
}

static int enter(struct restoring *restoring, struct err *err) {
    const char *directory = restoring->how->directory;
    int len = snprintf(restoring->home, sizeof restoring->home, "%s/" HOME, directory);
    if (len < 0 || (size_t)len >= sizeof restoring->home)
        return err_set(err, ERR_INVALID, "the path of the data directory is too long");
    (void)snprintf(restoring->roll, sizeof restoring->roll, "%s/" STORE_FILE, restoring->home);
    if (atomic_file_directory(directory, err) != 0) return -1;
    restoring->directory = store_enter(directory, &restoring->lock, err);
    if (restoring->directory < 0 || check_empty(restoring, err) != 0) return -1;
    clear(restoring);
    return atomic_file_directory(restoring->home, err);
}

// --- the source's write-ahead log --------------------------------------------------------------------------

// Opens the write-ahead log next to the source file, if there is one. Unless the server shut down cleanly,
// its latest changes are only in that log.
static int find_log(struct restoring *restoring, struct err *err) {
    // SQLite puts the write-ahead log next to the real file, so resolve symbolic links.
    char *path = restoring->how->path ? realpath(restoring->how->path, NULL) : NULL;
    char beside[PATH_MOST + 16];
    int len = path ? snprintf(beside, sizeof beside, "%s-wal", path) : 0;
    char *name = path ? strrchr(path, '/') : NULL;
    if (!name || len >= (int)sizeof beside || access(beside, F_OK) != 0) {
        free(path);
        return 0;
    }
    restoring->log = open(beside, O_RDONLY | O_CLOEXEC);
    int rc = restoring->log >= 0 ? 0 : err_system(err, errno, "cannot read the write-ahead log %s", beside);
    (void)snprintf(beside, sizeof beside, "%.*s/lock", (int)(name - path), path);
    restoring->quiet = open(beside, O_RDONLY | O_CLOEXEC);
    if (rc == 0 && restoring->quiet >= 0 && flock(restoring->quiet, LOCK_SH | LOCK_NB) != 0)
        rc = err_set(
            err, ERR_BUSY,
            "a running server is writing to %s: back it up with herald backup FILE, or stop the server",
            path);
    free(path);
    return rc;
}

// --- the backup file ---------------------------------------------------------------------------------------

static int write_all(int fd, const char *bytes, size_t len) {
    while (len > 0) {
        ssize_t put = write(fd, bytes, len);
        if (put < 0 && errno == EINTR) continue;
        if (put < 0) return -1;
        bytes += put;
        len -= (size_t)put;
    }
    return 0;
}

static int copy_pieces(const struct restoring *restoring, int from, int to, char *piece, struct err *err) {
    for (uint64_t copied = 0;;) {
        if (!go_on(restoring, copied, NULL, err)) return -1;
        ssize_t got = read(from, piece, PIECE);
        if (got < 0 && errno == EINTR) continue;
        if (got < 0) return err_system(err, errno, "the backup cannot be read");
        if (got == 0) return 0;
        if (write_all(to, piece, (size_t)got) != 0)
            return errno == ENOSPC || errno == EDQUOT
                       ? err_set(err, ERR_STORAGE, "the disk is full: free some space (%s)",
                                 restoring->how->directory)
                       : err_system(err, errno, "cannot write %s", restoring->roll);
        copied += (uint64_t)got;
    }
}

static int take_log(const struct restoring *restoring, char *piece, struct err *err) {
    char path[PATH_MOST + 32];
    (void)snprintf(path, sizeof path, "%s-wal", restoring->roll);
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0) return err_system(err, errno, "cannot write %s", path);
    int rc = copy_pieces(restoring, restoring->log, fd, piece, err);
    close(fd);
    return rc;
}

// Copies the backup and then verifies the copy, which no other process can change.
static int take_file(struct restoring *restoring, struct err *err) {
    uint64_t size;
    char *piece = malloc(PIECE);
    int fd = open(restoring->roll, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0600);
    int rc = !piece   ? err_set(err, ERR_MEMORY, "out of memory")
             : fd < 0 ? err_system(err, errno, "cannot write %s", restoring->roll)
                      : copy_pieces(restoring, restoring->how->from, fd, piece, err);
    if (rc == 0 && !go_on(restoring, 0, "checking the database's integrity", err)) rc = -1;
    int sealed = rc == 0 ? store_backup_check(fd, &size, err) : -1;
    if (sealed < 0) rc = -1;
    restoring->sealed = sealed == 1;
    if (rc == 0 && ftruncate(fd, (off_t)size) != 0)
        rc = err_system(err, errno, "cannot write %s", restoring->roll);
    if (sealed == 0 && rc == 0 && restoring->log >= 0) rc = take_log(restoring, piece, err);
    if (fd >= 0) close(fd);
    free(piece);
    return rc;
}

static int check_image(const struct restoring *restoring, struct err *err) {
    struct store_image image;
    struct err why = {0};
    if (store_image_check(restoring->roll, &image, &why) == 0) {
        restoring->restored->schema = image.schema;
        return 0;
    }
    if (why.code == ERR_VERSION)
        return err_set(err, ERR_VERSION,
                       "the backup was created by a newer Herald: restore it with that version");
    if (why.code == ERR_MEMORY) return err_set(err, ERR_MEMORY, "out of memory");
    return err_set(err, ERR_INVALID, "the file is damaged, truncated, or not a Herald backup");
}

// --- the TLS key and certificate ---------------------------------------------------------------------------

static int write_paper(const struct restoring *restoring, struct store *store, const char *name,
                       struct err *err) {
    struct row row = {.store = store};
    struct str bytes = {0};
    char path[PATH_MOST + 32];
    (void)snprintf(path, sizeof path, "%s/%s", restoring->home, name);
    int rc = sqlite3_prepare_v2(store->db, "SELECT bytes FROM backup_papers WHERE name = ?1", -1,
                                &row.statement, NULL);
    if (rc == SQLITE_OK) rc = sqlite3_bind_text(row.statement, 1, name, -1, SQLITE_STATIC);
    if (rc != SQLITE_OK)
        rc = store_refused(store, rc, err);
    else if (row_next(&row, err) != 1 || !row_str(&row, 0, &bytes))
        rc = err_set(err, ERR_INVALID, "the backup is damaged: %s is missing", name);
    else
        rc = atomic_file_write(path, 0600, bytes, err);
    (void)sqlite3_finalize(row.statement);
    return rc;
}

static int take_papers(const struct restoring *restoring, struct store *store, struct err *err) {
    int64_t found;
    if (store_ask(store, "SELECT count(*) FROM sqlite_schema WHERE name = 'backup_papers'", &found, err) != 0)
        return -1;
    restoring->restored->papers = found > 0;
    for (size_t i = 0; i < STORE_PAPERS && found > 0; i++)
        if (write_paper(restoring, store, store_papers[i], err) != 0) return -1;
    return found > 0 ? store_exec(store, "PRAGMA secure_delete = ON; DROP TABLE backup_papers", err) : 0;
}

// --- the database ------------------------------------------------------------------------------------------

// Dates the backup. A file without a trailer may be a backup that was copied into place and then used, so its
// table backup_made does not count.
static int take_time(const struct restoring *restoring, struct store *store, struct err *err) {
    int64_t found, *at_ms = &restoring->restored->at_ms;
    if (store_ask(store, "SELECT count(*) FROM sqlite_schema WHERE name = 'backup_made'", &found, err) != 0)
        return -1;
    if (found > 0 && restoring->sealed && store_ask(store, "SELECT at_ms FROM backup_made", at_ms, err) != 0)
        return -1;
    if (*at_ms == 0 &&
        store_ask(
            store,
            "SELECT max(at_ms, ifnull((SELECT at_ms FROM messages ORDER BY id DESC LIMIT 1), 0)) FROM meta",
            at_ms, err) != 0)
        return -1;
    return found > 0 ? store_exec(store, "DROP TABLE backup_made", err) : 0;
}

// Gives the restored database a new history number (epoch), even if the same backup was restored before. Also
// deletes all sessions, because the backup may contain sessions that were ended after it was taken. For the same
// reason it deletes the signing and encryption keys, which a plain copy of state.db contains. It pauses the
// outgoing webhooks, so that a trial restore does not call the receivers of the original server.
static int begin_anew(const struct restoring *restoring, struct store *store, struct err *err) {
    const struct store_journal none = {0};
    if (store_begin(store, err) != 0) return -1;
    store->meta.epoch = epoch_next(store->meta.epoch, restoring->how->now_ms);
    store->changed = true;
    restoring->restored->paused_webhooks = webhooks_pause_restored(store, err);
    if (restoring->restored->paused_webhooks >= 0 && sessions_forget(store, err) == 0 &&
        store_exec(store, "PRAGMA secure_delete = ON; DELETE FROM keys", err) == 0 &&
        store_journal_begin(store, &none, err) == 0 && store_commit(store, err) == 0)
        return 0;
    store_rollback(store);
    return -1;
}

static int tell(const struct restoring *restoring, struct store *store, struct err *err) {
    struct store_restored *restored = restoring->restored;
    struct store_meta meta;
    if (store_meta(store, &meta, err) != 0) return -1;
    restored->epoch = meta.epoch;
    restored->clock = meta.clock;
    restored->accounts = meta.accounts;
    restored->settings = meta.settings;
    restored->tokens = meta.tokens;
    _Static_assert(MESSAGE_POSTED == 1, "the query needs this value");
    if (store_ask(store,
                  "SELECT count(*) FROM messages m CROSS JOIN rooms r ON r.id = m.room "
                  "WHERE m.kind = 1 AND m.id > max(r.cleared, r.expired) AND NOT " MESSAGE_IS_PURGED,
                  &restored->messages, err) != 0)
        return -1;
    if (store_ask(store, "SELECT count(bot) FROM webhooks", &restored->incoming_webhooks, err) != 0)
        return -1;
    if (store_ask(store, "SELECT count(*) FROM apps", &restored->apps, err) != 0) return -1;
    return store_ask(store, "SELECT count(*) FROM credentials", &restored->credentials, err);
}

static int make_roll(const struct restoring *restoring, struct err *err) {
    struct stat log;
    char path[PATH_MOST + 32];
    struct store *store = store_open_writer(restoring->home, err); // migrates an older schema
    if (!store) return -1;
    int rc = store_prepare_all(store, err) == 0 && take_papers(restoring, store, err) == 0 &&
                     take_time(restoring, store, err) == 0 && begin_anew(restoring, store, err) == 0
                 ? tell(restoring, store, err)
                 : -1;
    store_close(store);
    (void)snprintf(path, sizeof path, "%s-wal", restoring->roll);
    // No other process has the database open, so closing it removes the write-ahead log unless the disk
    // failed.
    if (rc == 0 && stat(path, &log) == 0)
        rc = err_set(err, ERR_STORAGE, "cannot write to the disk (%s)", path);
    return rc;
}

// --- moving the files into place ---------------------------------------------------------------------------

// When running as root, gives a restored file to the owner of the data directory.
static int give(const struct restoring *restoring, const char *name, struct err *err) {
    struct stat stat;
    if (geteuid() != 0) return 0;
    if (fstat(restoring->directory, &stat) == 0 &&
        fchownat(restoring->directory, name, stat.st_uid, stat.st_gid, AT_SYMLINK_NOFOLLOW) == 0)
        return 0;
    return err_system(err, errno, "cannot change the owner of %s/%s to the directory's owner",
                      restoring->how->directory, name);
}

static int move(const struct restoring *restoring, const char *name, struct err *err) {
    char from[64];
    (void)snprintf(from, sizeof from, HOME "/%s", name);
    if (give(restoring, from, err) != 0) return -1;
    if (renameat(restoring->directory, from, restoring->directory, name) == 0) return 0;
    return err_system(err, errno, "cannot write %s/%s", restoring->how->directory, name);
}

static int settle(const struct restoring *restoring, struct err *err) {
    struct store_restored *restored = restoring->restored;
    for (size_t i = 0; i < STORE_PAPERS; i++)
        if (restored->papers &&
            faccessat(restoring->directory, store_papers[i], F_OK, AT_SYMLINK_NOFOLLOW) == 0)
            restored->stay = true;
    for (size_t i = 0; i < STORE_PAPERS && restored->papers && !restored->stay; i++)
        if (move(restoring, store_papers[i], err) != 0) return -1;
    if (give(restoring, "lock", err) != 0 || move(restoring, STORE_FILE, err) != 0) return -1;
    if (fsync(restoring->directory) == 0) return 0;
    return err_system(err, errno, "cannot sync the data directory %s", restoring->how->directory);
}

int store_restore(const struct store_restore *how, struct store_restored *restored, struct err *err) {
    struct restoring restoring = {
        .how = how, .restored = restored, .directory = -1, .lock = -1, .log = -1, .quiet = -1};
    *restored = (struct store_restored){0};
    int rc = enter(&restoring, err);
    bool entered = rc == 0;
    if (rc == 0) rc = find_log(&restoring, err);
    if (rc == 0) rc = take_file(&restoring, err);
    if (rc == 0) rc = check_image(&restoring, err);
    if (rc == 0 && !go_on(&restoring, 0, "starting a new epoch", err)) rc = -1;
    if (rc == 0) rc = make_roll(&restoring, err);
    if (rc == 0) rc = settle(&restoring, err);
    if (entered) clear(&restoring);
    if (restoring.directory >= 0) close(restoring.directory);
    if (restoring.lock >= 0) close(restoring.lock);
    if (restoring.log >= 0) close(restoring.log);
    if (restoring.quiet >= 0) close(restoring.quiet);
    return rc;
}
