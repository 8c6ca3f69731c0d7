// Creates backups. See backup.h.
#include "store/backup/backup.h"

#include "base/atomic_file.h"
#include "base/clock.h"
#include "store/backup/image.h"
#include "store/backup/shared_copies.h"
#include "store/damage.h"
#include "store/files/file_check.h"
#include "store/files/file_unlink.h"
#include "store/internal.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define SPACE_CHECK_BYTES (1u << 20) // The free space is checked after each such part of a backup.

const char *const store_papers[STORE_PAPERS] = {"tls_key.pem", "tls_certificate.pem"};

// --- creating a backup -------------------------------------------------------------------------------------

static int add_paper(struct store *image, const char *name, struct str bytes, struct err *err) {
    struct row row = {.store = image};
    row.rc =
        sqlite3_prepare_v2(image->db, "INSERT INTO backup_papers VALUES (?1, ?2)", -1, &row.statement, NULL);
    ROW_BIND(&row, AS_TEXT(name), bytes.ptr != NULL ? AS_BYTES(bytes.ptr, bytes.len) : AS_NULL);
    int rc = row_run(&row, err);
    (void)sqlite3_finalize(row.statement);
    return rc;
}

static int add_papers(struct store *image, const char *directory, struct err *err) {
    int rc = store_exec(
        image, "CREATE TABLE backup_papers (name TEXT PRIMARY KEY, bytes BLOB NOT NULL) STRICT", err);
    for (size_t i = 0; i < STORE_PAPERS && rc == 0; i++) {
        struct buf path = {0}, bytes = {0};
        if (buf_printf(&path, "%s/%s%c", directory, store_papers[i], 0) != 0)
            rc = err_set(err, ERR_MEMORY, "out of memory");
        if (rc == 0) rc = atomic_file_read(path.data, i == 0, &bytes, err);
        if (rc != 0 && err && err->code == ERR_ABSENT)
            (void)err_set(err, ERR_ABSENT, "this server has no self-generated TLS key");
        if (rc == 0) rc = add_paper(image, store_papers[i], buf_str(&bytes), err);
        buf_free(&path);
        buf_wipe(&bytes);
    }
    return rc;
}

// The table already exists if a backup was copied into place by hand.
static int add_time(struct store *image, int64_t at_ms, struct err *err) {
    char sql[160];
    (void)snprintf(sql, sizeof sql,
                   "DROP TABLE IF EXISTS backup_made;"
                   "CREATE TABLE backup_made AS SELECT %" PRId64 " AS at_ms",
                   at_ms);
    return store_exec(image, sql, err);
}

// Adds the time, and the TLS key and certificate if requested, to the database snapshot, and reads its revision.
// It first drops any old table backup_papers, which exists if a backup was copied into place by hand.
static int finish(const struct backup_request *request, int64_t at_ms, struct store_backup *made,
                  struct err *err) {
    const char *path = request->path;
    struct store image = {.directory = (char *)path, .lock = -1};
    int64_t epoch = 0, clock = 0, files = 0;
    int rc = sqlite3_open_v2(path, &image.db,
                             SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX | SQLITE_OPEN_EXRESCODE, NULL);
    if (rc != SQLITE_OK) rc = store_refused(&image, rc, err);
    // The file is not a valid backup until its checksum is appended, so these writes need not survive a
    // crash.
    if (rc == 0)
        rc = store_exec(&image,
                        "PRAGMA journal_mode = MEMORY; PRAGMA synchronous = OFF; PRAGMA secure_delete = ON;"
                        "DROP TABLE IF EXISTS backup_papers",
                        err);
    if (rc == 0)
        rc = store_exec(&image, "DELETE FROM keys", err); // A backup must not be able to issue tokens.
    if (rc == 0 && request->papers) rc = add_papers(&image, request->directory, err);
    if (rc == 0) rc = add_time(&image, at_ms, err);
    if (rc == 0) rc = store_ask(&image, "SELECT epoch FROM meta", &epoch, err);
    if (rc == 0) rc = store_ask(&image, "SELECT clock FROM meta", &clock, err);
    if (rc == 0) rc = store_ask(&image, "SELECT files FROM history", &files, err);
    *made =
        (struct store_backup){.epoch = (uint64_t)epoch, .clock = (uint64_t)clock, .omits_files = files > 0};
    (void)sqlite3_close(image.db);
    return rc;
}

struct backup_stream *store_backup_open(const struct backup_request *request, struct store_backup *made,
                                        struct err *err) {
    struct backup_stream *stream = NULL;
    int64_t at_ms = clock_wall_ms();
    if (store_image_make(request->directory, request->path, request->stop, err) != 0) return NULL;
    if (finish(request, at_ms, made, err) == 0)
        stream =
            backup_stream_open(request->path, request->files ? request->directory : NULL, request->stop, err);
    if (stream != NULL) made->bytes = backup_stream_contents(stream)->size;
    (void)unlink(request->path);
    return stream;
}

// --- creating a verified backup ----------------------------------------------------------------------------

void backup_watch_release(struct backup_watch *watch) {
    if (atomic_exchange(&watch->holds_files, false)) file_unlink_release();
}

int backup_note_progress(const struct backup_request *request, struct err *err) {
    atomic_fetch_add(&request->watch->progress, 1);
    if (request->stop == NULL || !atomic_load(request->stop)) return 0;
    return err_set(err, ERR_BUSY, "the backup was cancelled");
}

static int report_no_space(struct err *err) {
    return err_set(err, ERR_LIMIT, "disk space ran short while the backup was being written");
}

// SQLite copies indexes without comparing them with their tables, so a snapshot can inherit damage.
static int check_integrity(const char *path, const atomic_bool *stop, struct err *err) {
    struct store image = {.directory = (char *)path, .lock = -1};
    int rc = sqlite3_open_v2(path, &image.db,
                             SQLITE_OPEN_READONLY | SQLITE_OPEN_NOMUTEX | SQLITE_OPEN_EXRESCODE, NULL);
    rc = rc == SQLITE_OK ? store_check_integrity(&image, stop, err) : store_refused(&image, rc, err);
    if (rc != 0 && store_reports_damage(err))
        (void)err_set(err, ERR_INVALID,
                      "the new backup fails SQLite's integrity check, so the database is probably damaged");
    (void)sqlite3_close(image.db);
    return rc;
}

static bool fits(const struct backup_request *request, uint64_t growth) {
    return store_image_spare(request->directory, request->path) >= (int64_t)growth;
}

// Asks the caller for space if `growth` bytes of files would fill the disk. A damaged database must cost no old backup.
static int request_space(const struct backup_request *request, uint64_t database, uint64_t growth,
                         struct err *err) {
    const int64_t spare = store_image_spare(request->directory, request->path);
    // Deleting shared backups frees so little that a margin for uploads could cost all of them.
    const uint64_t margin = database + database / 4 + (request->shared ? 0 : growth / 4);
    const int64_t needed = (int64_t)growth, wanted = (int64_t)(growth + margin);
    if (growth == 0 || spare >= wanted || request->free_space == NULL) return 0;
    if (check_integrity(request->path, request->stop, err) != 0) return -1;
    request->free_space(request, spare < needed ? (uint64_t)(needed - spare) : 0, (uint64_t)(wanted - spare));
    return 0;
}

// Writes the part of the stream that follows the database to `fd`, which is the snapshot itself.
static int append_stream(const struct backup_request *request, struct backup_stream *stream, int fd,
                         struct err *err) {
    const struct backup_contents *contents = backup_stream_contents(stream);
    struct buf piece = {0};
    uint64_t at = 0, check_at = contents->files.saved > 0 ? 0 : UINT64_MAX;
    int rc = 0;
    for (; rc == 0 && at < contents->size; at += piece.len) {
        buf_truncate(&piece, 0);
        if (backup_note_progress(request, err) != 0 || backup_stream_read(stream, &piece, err) != 1) rc = -1;
        if (rc != 0 || at < contents->database) continue;
        if (at >= check_at) {
            check_at = at + SPACE_CHECK_BYTES;
            if (!fits(request, contents->size - at)) rc = report_no_space(err);
        }
        if (rc == 0 && atomic_file_write_all(fd, buf_str(&piece)) != 0)
            rc = file_error_is_full(errno) ? report_no_space(err)
                                           : err_system(err, errno, "cannot write %s", request->path);
    }
    buf_free(&piece);
    return rc;
}

// Turns the snapshot into a backup. After ERR_LIMIT, the file is the snapshot again.
static int complete(const struct backup_request *request, bool with_files, int fd, struct store_backup *made,
                    struct err *err) {
    struct backup_stream *stream =
        backup_stream_open(request->path, with_files ? request->directory : NULL, request->stop, err);
    if (stream == NULL) return -1;
    const struct backup_contents *contents = backup_stream_contents(stream);
    const uint64_t growth = contents->size - contents->database - BACKUP_SEAL_SIZE;
    int rc = request_space(request, contents->database, growth, err);
    if (rc == 0) rc = append_stream(request, stream, fd, err);
    if (rc != 0 && err->code == ERR_LIMIT && ftruncate(fd, (off_t)contents->database) != 0)
        (void)err_system(err, errno, "cannot write %s", request->path);
    made->bytes = contents->size;
    made->files = contents->files;
    if (rc == 0 && with_files) made->omits_files = false;
    backup_stream_close(stream);
    return rc;
}

// Turns the snapshot into a shared backup. Unless all new files fit, it lists only the existing copies, because a disk
// that is full of copies would have no space for later snapshots.
static int complete_shared(const struct backup_request *request, int fd, struct store_backup *made,
                           struct err *err) {
    struct shared_run run = {.request = request};
    struct buf records = {0};
    struct backup_stream *stream = backup_stream_open(request->path, NULL, request->stop, err);
    if (stream == NULL) return -1;
    const struct backup_contents *contents = backup_stream_contents(stream);
    shared_folder_locate(&run.folder, request->backup_dir, request->node, made->epoch);
    int rc = backup_stream_records(stream, &records, err);
    const uint64_t count = records.len / BACKUP_RECORD_SIZE,
                   growth = shared_copies_growth(&run, buf_str(&records));
    if (rc == 0) rc = request_space(request, contents->database, growth, err);
    run.lacks_space = growth > 0 && !fits(request, growth);
    if (rc == 0) rc = shared_copies_save(&run, &records, err);
    if (rc == 0 && records.len > 0)
        rc = backup_stream_set_list(stream, &(struct backup_list){run.folder.name, buf_str(&records)}, err);
    if (rc == 0) rc = append_stream(request, stream, fd, err);
    made->bytes = contents->size;
    made->files.saved = records.len / BACKUP_RECORD_SIZE;
    made->files.missing = count - made->files.saved;
    made->omits_files = false;
    made->lacks_space = run.lacks_space;
    buf_free(&records);
    backup_stream_close(stream);
    return rc;
}

static int add_files(const struct backup_request *request, int fd, struct store_backup *made,
                     struct err *err) {
    if (request->files && request->shared) return complete_shared(request, fd, made, err);
    int rc = complete(request, request->files, fd, made, err);
    made->lacks_space = rc != 0 && request->files && err->code == ERR_LIMIT;
    return made->lacks_space ? complete(request, false, fd, made, err) : rc;
}

static int read_back(const struct backup_request *request, int fd, struct err *err) {
    struct backup_summary summary;
    (void)posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED); // Read from the disk instead of the page cache.
    struct {
        struct backup_check check;
        char block[BACKUP_BLOCK];
    } *reading = calloc(1, sizeof *reading);
    if (reading == NULL) return err_set(err, ERR_MEMORY, "out of memory");
    int rc;
    while ((rc = backup_note_progress(request, err)) == 0) {
        ssize_t got = pread(fd, reading->block, BACKUP_BLOCK, (off_t)reading->check.size);
        if (got < 0 && errno == EINTR) continue;
        if (got < 0) rc = err_system(err, errno, "the backup cannot be read");
        if (got <= 0) break;
        backup_check_add(&reading->check, (struct str){reading->block, (size_t)got});
    }
    if (rc == 0 && backup_check_end(&reading->check, &summary, err) != 1)
        rc = err_set(err, ERR_INVALID, "the new backup has a wrong checksum when it is read back");
    free(reading);
    return rc;
}

bool store_backup_is_intact(const struct backup_request *request, const char *path) {
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    if (fd < 0) return false;
    int rc = read_back(request, fd, NULL);
    close(fd);
    return rc == 0;
}

static int write_rest(const struct backup_request *request, struct store_backup *made, struct err *err) {
    int fd = open(request->path, O_RDWR | O_APPEND | O_CLOEXEC | O_NOFOLLOW);
    if (fd < 0) return err_system(err, errno, "cannot open %s", request->path);
    int rc = add_files(request, fd, made, err);
    backup_watch_release(request->watch);
    if (rc == 0 && fsync(fd) != 0) rc = err_system(err, errno, "cannot sync %s", request->path);
    if (rc == 0) rc = read_back(request, fd, err);
    close(fd);
    return rc;
}

int store_backup_verified(const struct backup_request *request, struct store_backup *made, struct err *err) {
    int64_t at_ms = clock_wall_ms();
    if (request->files) {
        file_unlink_hold();
        atomic_store(&request->watch->holds_files, true);
    }
    int rc = store_image_make_lasting(request->directory, request->path, request->stop,
                                      &request->watch->progress, err);
    if (rc == 0 && (finish(request, at_ms, made, err) != 0 || write_rest(request, made, err) != 0 ||
                    check_integrity(request->path, request->stop, err) != 0)) {
        (void)unlink(request->path);
        rc = -1;
    }
    backup_watch_release(request->watch);
    return rc;
}
