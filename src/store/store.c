// Opening and closing, transactions, and the small helpers over SQLite that the folder shares.
//
//   DIRECTORY (0700)
//     lock           flock held by the one writer
//     state.db       what checkpoints have brought home
//     state.db-wal   what was committed since; synced at every commit
//     state.db-shm   where in it everything is; rebuilt when lost
//     unnamed_files  since when files/ has files that the database does not name (files/unnamed_files.h)
//     imported_files the files of an import that has not finished (files/imported_files.h)
//     damaged        exists if state.db was found corrupted (damage.h)
//     damaged_files  the files to verify after a restart (files/damaged_files.h)
//     files_volume   exists if files/ is a volume that must be mounted (files/file_volume.h)
//     files/         the contents of uploaded files (files/file_bytes.h)
#include "store/directory/account_history.h"
#include "store/files/files_private.h"
#include "store/files/imported_files.h"
#include "store/messages/message_index_private.h"
#include "store/signin/ended_sessions.h"
#include "store/signin/logouts.h"
#include "store/signin/signups_private.h"

#include "base/atomic_file.h"
#include "base/clock.h"
#include "store/backup/shrink.h"
#include "store/wal_buffer.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#define LOCK_FILE "lock"
// Cache in KiB. The two indexes of a million accounts take 50 MB; twice this cache was measured to be no
// quicker.
// secure_delete overwrites deleted messages, and journal_size_limit shrinks the write-ahead log after a peak.
#define WRITER_PRAGMAS                                                                                       \
    "PRAGMA synchronous = FULL; PRAGMA cell_size_check = ON; PRAGMA cache_size = -32768; "                   \
    "PRAGMA secure_delete = ON; PRAGMA journal_size_limit = 134217728"
#define READER_PRAGMAS     "PRAGMA query_only = ON; PRAGMA cell_size_check = ON"
#define READER_PATIENCE_MS 250
#define ROOM_LEAST         (1u << 20) // bytes that are free on a disk that is not full
#define ABORT_CHECK_MS     1000       // limits the cost of store_trouble on hot paths

// --- the directory ----------------------------------------------------------------------------------------

static int lock_directory(const char *directory, int fd, int *lock, struct err *err) {
    struct stat stat;
    if (fstat(fd, &stat) != 0)
        return err_system(err, errno, "cannot access the data directory %s", directory);
    if ((stat.st_mode & 022) != 0) // who may only enter finds nothing that he can read: each file is 0600
        return err_set(
            err, ERR_INVALID,
            "the data directory holds password hashes and is writable by other users: chmod 700 %s",
            directory);
    *lock = openat(fd, LOCK_FILE, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (*lock < 0) return err_system(err, errno, "cannot open %s/%s", directory, LOCK_FILE);
    if (flock(*lock, LOCK_EX | LOCK_NB) == 0) return 0;
    if (errno == EWOULDBLOCK)
        return err_set(err, ERR_BUSY,
                       "another heraldd is using the data directory %s: stop it, or choose another directory",
                       directory);
    return err_system(err, errno, "cannot lock %s/%s", directory, LOCK_FILE);
}

int store_enter(const char *directory, int *lock, struct err *err) {
    *lock = -1;
    int fd = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0) return err_system(err, errno, "cannot open the data directory %s", directory);
    if (lock_directory(directory, fd, lock, err) == 0) return fd;
    if (*lock >= 0) close(*lock);
    *lock = -1;
    close(fd);
    return -1;
}

// What an earlier writer has left there.
static void measure_log(struct store *store, int directory) {
    struct stat stat;
    if (fstatat(directory, STORE_FILE "-wal", &stat, 0) == 0) store->wal_bytes = (uint64_t)stat.st_size;
}

// Makes the database file so that it is private from its first moment. Its name is on disk before anything in it is
// acknowledged.
static int enter_directory(struct store *store, struct err *err) {
    struct stat stat;
    int rc = -1;
    const char *directory = store->directory;
    int fd = store_enter(directory, &store->lock, err);
    if (fd < 0) return -1;
    int file = openat(fd, STORE_FILE, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (file < 0 || fstat(file, &stat) != 0) {
        (void)err_system(err, errno, "cannot open %s/%s", directory, STORE_FILE);
        goto out;
    }
    // A copy has the modes of who copied it; there may be no log.
    if (((stat.st_mode & 077) != 0 && fchmod(file, 0600) != 0) ||
        (fchmodat(fd, STORE_FILE "-wal", 0600, 0) != 0 && errno != ENOENT)) {
        (void)err_system(err, errno, "other users can read the password hashes: chmod 600 %s/%s", directory,
                         STORE_FILE);
        goto out;
    }
    measure_log(store, fd);
    shrink_remove_copy(fd);
    rc = fsync(fd);
    if (rc != 0) (void)err_system(err, errno, "cannot sync the data directory %s", directory);
out:
    if (file >= 0) close(file);
    close(fd);
    return rc;
}

// --- opening and closing ----------------------------------------------------------------------------------

static int open_database(struct store *store, struct err *err) {
    char *path = sqlite3_mprintf("%s/%s", store->directory, STORE_FILE);
    if (!path) return store_refused(store, SQLITE_NOMEM, err);
    int flags = SQLITE_OPEN_NOMUTEX | SQLITE_OPEN_EXRESCODE |
                (store->writer ? SQLITE_OPEN_READWRITE : SQLITE_OPEN_READONLY);
    int rc = sqlite3_open_v2(path, &store->db, flags, NULL);
    sqlite3_free(path);
    if (rc == SQLITE_OK)
        rc = sqlite3_busy_timeout(store->db, store->writer ? WRITER_PATIENCE_MS : READER_PATIENCE_MS);
    if (rc == SQLITE_OK) rc = sqlite3_db_config(store->db, SQLITE_DBCONFIG_TRUSTED_SCHEMA, 0, NULL);
    if (rc == SQLITE_OK) rc = sqlite3_db_config(store->db, SQLITE_DBCONFIG_DEFENSIVE, 1, NULL);
    if (rc == SQLITE_OK) rc = sqlite3_db_config(store->db, SQLITE_DBCONFIG_ENABLE_FKEY, 1, NULL);
    // Otherwise a statement is compiled for each run if the value of a parameter could select a partial index.
    if (rc == SQLITE_OK) rc = sqlite3_db_config(store->db, SQLITE_DBCONFIG_ENABLE_QPSG, 1, NULL);
    return rc == SQLITE_OK ? 0 : store_refused(store, rc, err);
}

static int use_wal(struct store *store, struct err *err) {
    sqlite3_stmt *statement;
    int rc = sqlite3_prepare_v2(store->db, "PRAGMA journal_mode = WAL", -1, &statement, NULL);
    if (rc != SQLITE_OK) return store_refused(store, rc, err);
    rc = sqlite3_step(statement);
    bool wal =
        rc == SQLITE_ROW && str_equal_text(str_of((const char *)sqlite3_column_text(statement, 0)), "wal");
    (void)sqlite3_finalize(statement);
    if (rc != SQLITE_ROW) return store_refused(store, rc, err);
    if (!wal)
        return err_set(err, ERR_STORAGE,
                       "the database cannot use a write-ahead log here: put it on a local disk (%s/%s)",
                       store->directory, STORE_FILE);
    checkpoint_init(store);
    return 0;
}

// Herald does not use SQLite's memory statistics, which make every allocation of every thread take one mutex.
static void configure_sqlite(void) {
    (void)sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0); // It fails harmlessly if SQLite is already in use.
}

static struct store *store_new(const char *directory, bool writer, struct err *err) {
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, configure_sqlite);
    if (sqlite3_libversion_number() < 3043000) { // meson.build demands the same version.
        (void)err_set(err, ERR_STORAGE,
                      "this machine has SQLite %s, but Herald needs at least SQLite 3.43: "
                      "upgrade the library, or use Herald's tarball",
                      sqlite3_libversion());
        return NULL;
    }
    size_t size = strlen(directory) + 1;
    struct store *store = calloc(1, sizeof *store);
    char *copy = malloc(size);
    if (!store || !copy) {
        free(store);
        free(copy);
        (void)err_set(err, ERR_MEMORY, "out of memory");
        return NULL;
    }
    memcpy(copy, directory, size);
    store->directory = copy;
    store->writer = writer;
    store->lock = -1;
    store->changes_kept = STORE_CHANGES_KEPT;
    store->requests_kept = STORE_REQUESTS_KEPT;
    return store;
}

// Prepared in advance, so that a lack of memory cannot keep a transaction from ending.
static int prepare_endings(struct store *store, struct err *err) {
    int rc = statement_prepare(store, STATEMENT_COMMIT);
    if (rc == SQLITE_OK) rc = statement_prepare(store, STATEMENT_ROLLBACK);
    return rc == SQLITE_OK ? 0 : store_refused(store, rc, err);
}

struct store *store_open_writer(const char *directory, struct err *err) {
    int64_t version;
    assert(sqlite3_threadsafe() != 0); // each connection is one thread's, but there are several
    struct store *store = store_new(directory, true, err);
    if (!store) return NULL;
    damage_track(store);
    if (atomic_file_directory(directory, err) != 0 || enter_directory(store, err) != 0 ||
        open_database(store, err) != 0 || schema_check(store, &version, err) != 0 ||
        use_wal(store, err) != 0 || store_exec(store, WRITER_PRAGMAS, err) != 0 ||
        schema_migrate(store, version, err) != 0 || prepare_endings(store, err) != 0 ||
        message_index_open(store, err) != 0) {
        store_close(store);
        return NULL;
    }
    disk_note_files(store);
    imported_files_settle(store);
    return store;
}

struct store *store_open_reader(const char *directory, struct err *err) {
    int64_t version;
    struct store *store = store_new(directory, false, err);
    if (!store) return NULL;
    if (open_database(store, err) != 0 || store_exec(store, READER_PRAGMAS, err) != 0 ||
        schema_check(store, &version, err) != 0 || prepare_endings(store, err) != 0) {
        store_close(store);
        return NULL;
    }
    disk_note_files(store);
    return store;
}

int store_prepare_all(struct store *writer, struct err *err) {
    for (int i = 0; i < STATEMENT_END; i++)
        if (statement_check(writer, (enum statement)i, err) != 0) return -1;
    return 0;
}

void store_use(struct store *store, struct cache *cache) {
    store->cache = cache;
}

// Inside a transaction, the writer answers queries about these rows from memory.
static int read_totals(struct store *writer, struct err *err) {
    return meta_read(writer, &writer->meta, err) == 0 ? history_begin(writer, err) : -1;
}

int store_hold(struct store *store, uint64_t as_of, struct err *err) {
    if (STORE_RUN(store, STATEMENT_SNAPSHOT, err) != 0) return -1;
    store->as_of = as_of;
    if (!store->writer || read_totals(store, err) == 0) return 0;
    store_release(store);
    return -1;
}

void store_release(struct store *store) {
    struct err err;
    (void)STORE_RUN(store, STATEMENT_COMMIT, &err); // of what only looked: there is nothing to lose
}

void store_close(struct store *store) {
    if (!store) return;
    if (store->writer) damage_untrack(store);
    if (store->writer && store->db && store->statements[STATEMENT_ROLLBACK]) {
        store_rollback(store);
        // SQLite empties the log too, but only for the last connection. A reader that just reads, such as a
        // backup, is not waited for: then the next start finds a log.
        (void)store_truncate_wal(store);
    }
    for (int i = 0; i < STATEMENT_END; i++) (void)sqlite3_finalize(store->statements[i]);
    int rc = sqlite3_close(store->db);
    assert(rc == SQLITE_OK);                  // refused only while statements are open
    if (store->lock >= 0) close(store->lock); // last: the next writer finds everything at rest
    message_index_close(store);
    free(store->directory);
    free(store);
}

// --- transactions -----------------------------------------------------------------------------------------

// On a small disk the write-ahead log must not take the space that its own checkpoint needs.
static void make_room(struct store *store) {
    struct store_room room;
    if (store->wal_bytes > 0 && store_room(store->directory, &room) && store->wal_bytes > room.free / 2)
        (void)store_truncate_wal(store);
}

int store_begin(struct store *store, struct err *err) {
    store->failed_cleanup = CLEANUP_NONE;
    // SQLite would keep writing to the open files, and the next start would not find these changes.
    if (disk_lost_files(store)) return err_set(err, ERR_STORAGE, DISK_LOST_FILES " (%s)", store->directory);
    make_room(store);
    if (STORE_RUN(store, STATEMENT_BEGIN, err) != 0) return -1;
    store->changed = false;
    store->former_logins = FORMER_LOGINS_UNKNOWN;
    if (read_totals(store, err) == 0) return 0;
    store_rollback(store);
    return -1;
}

static int keep_meta(struct store *store, struct err *err) {
    const struct store_meta *meta = &store->meta;
    return STORE_RUN(store, STATEMENT_META_KEEP, err, AS_NATURAL(meta->epoch), AS_NATURAL(meta->clock),
                     AS_NUMBER(meta->at_ms), AS_NATURAL(meta->accounts), AS_NATURAL(meta->settings),
                     AS_NATURAL(meta->tokens), AS_NATURAL(meta->changes_after), AS_NATURAL(meta->requests),
                     AS_NUMBER(meta->elapsed_ms), AS_NATURAL(meta->reserved), AS_NATURAL(meta->groups),
                     AS_NATURAL(meta->sessions));
}

int store_tick(struct store *store, uint32_t ms, struct err *err) {
    const struct store_meta *meta = &store->meta;
    if (ms == 0) return 0;
    int signups = signup_requests_age(store, meta->elapsed_ms + ms, err);
    int events = signups < 0 ? -1 : account_history_age(store, meta->elapsed_ms + ms, err);
    int logouts = events < 0 ? -1 : logouts_age(store, meta->elapsed_ms + ms, err);
    int ended = logouts < 0 ? -1 : ended_sessions_age(store, meta->elapsed_ms + ms, err);
    if (ended < 0) return -1;
    if (signups == 0 && events == 0 && logouts == 0 && ended == 0 && meta->requests == 0 &&
        meta->reserved == 0 && meta->sessions == 0 && store->history.last_id == 0 &&
        store->history.files == 0)
        return 0; // nothing could age
    store->meta.elapsed_ms += ms;
    store->changed = true;
    if (retention_tick(store, ms, err) != 0 || files_tick(store, ms, err) != 0) return -1;
    if (meta->reserved > 0 && reserved_age(store, err) != 0) return -1;
    return meta->sessions > 0 ? sessions_age(store, err) : 0;
}

static int forget_old_rows(struct store *store, struct err *err) {
    if (!cleanup_is_suspended(store, CLEANUP_CHANGES) &&
        cleanup_result(store, CLEANUP_CHANGES, changes_forget(store, err)) != 0)
        return -1;
    if (cleanup_is_suspended(store, CLEANUP_REQUESTS)) return 0;
    return cleanup_result(store, CLEANUP_REQUESTS, requests_forget(store, err));
}

// What is forgotten depends on the state alone, so it does not matter where batches end.
int store_commit(struct store *store, struct err *err) {
    if (store->changed && (forget_old_rows(store, err) != 0 || keep_meta(store, err) != 0)) goto fail;
    if (history_commit(store, err) != 0 || message_index_flush(store, err) != 0 ||
        search_flush(store, err) != 0)
        goto fail;
    if (file_writer_sync(&store->file_writer, store->directory, err) != 0) goto fail;
    struct row row = ROW_BEGIN(store, STATEMENT_COMMIT);
    row.rc = wal_buffer_commit(row.statement);
    if (row_run(&row, err) == 0) {
        store->unsettled = false;
        return 0;
    }
    // What was written and not synced may be found by the next start, or not.
    store->unsettled |= row.rc == SQLITE_IOERR_FSYNC || row.rc == SQLITE_IOERR_DIR_FSYNC;
fail:
    store_rollback(store);
    return -1;
}

bool store_unsettled(const struct store *store) {
    return store->unsettled;
}

int store_settle(struct store *store, struct err *err) {
    if (store_begin(store, err) != 0) return -1;
    // SQLite leaves a page alone whose bytes stay the same.
    if (store_exec(store, "UPDATE meta SET elapsed_ms = elapsed_ms + 1", err) != 0) {
        store_rollback(store);
        return -1;
    }
    store->changed = true; // the row of `meta` is written as it was, over the first of what was written then
    return store_commit(store, err);
}

void store_rollback(struct store *store) {
    store->outdated.len = 0;
    message_index_discard(store);
    file_writer_discard(&store->file_writer);
    // After some failures SQLite has rolled back by itself. A rollback of its own cannot fail for good: what
    // it would have to undo was never in the log.
    if (!sqlite3_get_autocommit(store->db)) (void)STORE_RUN(store, STATEMENT_ROLLBACK, NULL);
}

bool store_room(const char *path, struct store_room *room) {
    struct statvfs disk;
    if (statvfs(path, &disk) != 0 || disk.f_blocks == 0) return false;
    // Like df, this leaves out the reserved blocks. Even root may be unable to use them.
    *room = (struct store_room){.all = disk.f_blocks * disk.f_frsize,
                                .free = disk.f_bavail * disk.f_frsize,
                                .read_only = (disk.f_flag & ST_RDONLY) != 0};
    return true;
}

// On recent kernels, an ext4 that has turned read-only after an error still reports that it is mounted writable, but
// refuses to open a file for writing. Opening changes nothing on the disk. Closing one of the database's files would
// release SQLite's locks, so this uses the lock file, whose flock belongs to the writer's own descriptor.
static bool has_aborted(struct store *store) {
    char path[PATH_MAX];
    uint64_t now_ms = clock_monotonic_ms();
    if (now_ms < atomic_load(&store->abort_check_ms)) return atomic_load(&store->aborted);
    (void)snprintf(path, sizeof path, "%s/" LOCK_FILE, store->directory);
    int fd = open(path, O_WRONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    bool aborted = fd < 0 && errno == EROFS;
    if (fd >= 0) close(fd);
    atomic_store(&store->aborted, aborted);
    atomic_store(&store->abort_check_ms, now_ms + ABORT_CHECK_MS);
    return aborted;
}

const char *store_trouble(struct store *store) {
    struct store_room room;
    if (disk_lost_files(store)) return DISK_LOST_FILES;
    if (!store_room(store->directory, &room)) return NULL;
    if (room.read_only || has_aborted(store)) return "the disk is read-only";
    return room.free < ROOM_LEAST ? "the disk is full" : NULL;
}
