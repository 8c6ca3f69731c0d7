// Produces the bytes of a backup. See backup_stream.h.
#include "store/backup/backup_stream.h"

#include "store/files/file_bytes.h"
#include "store/files/file_check.h"
#include "store/files/missing_files.h"
#include "store/internal.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

struct backup_stream {
    enum { PART_DATABASE, PART_LIST, PART_MARK, PART_RECORD, PART_CONTENTS, PART_SEAL, PART_END } part;
    struct backup_contents contents;
    char path[FILE_PATH_SIZE], directory[FILE_PATH_SIZE];
    struct store snapshot; // Only `db` and `directory` are in use.
    struct row files;      // the snapshot's files in the order of their IDs
    bool has_files;
    // The IDs of the files that were absent when the size was computed, and the offset of the next of them.
    struct buf absent;
    size_t absent_at;
    struct buf list; // the encoded list of a shared backup
    size_t list_at;
    // The database or the file that is being read. `fd` is -1 once a file has proved unreadable.
    struct backup_record record;
    int fd;
    uint64_t at;
    uint32_t crc;
    struct backup_seal seal;
};

static int next_record(struct backup_stream *stream, struct backup_record *record, struct err *err) {
    struct row *row = &stream->files;
    int found = row_next(row, err);
    if (found != 1) return found;
    *record = (struct backup_record){.size = row_natural(row, 1), .crc = (uint32_t)row_natural(row, 2)};
    return row_bytes(row, 0, record->id.bytes, sizeof record->id.bytes) ? 1 : row_damaged(row, err);
}

static void count_missing(struct backup_stream *stream, const struct uuid *id) {
    stream->contents.files.saved--;
    stream->contents.files.missing++;
    (void)missing_files_report(id);
}

// --- opening -------------------------------------------------------------------------------------------------

static int plan_file(struct backup_stream *stream, const struct backup_record *record, struct err *err) {
    char path[FILE_PATH_SIZE];
    file_path(stream->directory, &record->id, path);
    if (file_length(path) >= record->size) {
        stream->contents.size += BACKUP_RECORD_SIZE + record->size;
        return 0;
    }
    count_missing(stream, &record->id);
    if (buf_append(&stream->absent, &record->id, sizeof record->id) == 0) return 0;
    return err_set(err, ERR_MEMORY, "out of memory");
}

static int list_files(struct backup_stream *stream, struct err *err) {
    struct store *snapshot = &stream->snapshot;
    (void)sqlite3_finalize(stream->files.statement);
    stream->files = (struct row){.store = snapshot};
    int rc =
        sqlite3_prepare_v2(snapshot->db, "SELECT id, received, crc FROM files WHERE received > 0 ORDER BY id",
                           -1, &stream->files.statement, NULL);
    return rc == SQLITE_OK ? 0 : store_refused(snapshot, rc, err);
}

static int open_snapshot(struct backup_stream *stream, struct err *err) {
    struct store *snapshot = &stream->snapshot;
    int rc = sqlite3_open_v2(stream->path, &snapshot->db,
                             SQLITE_OPEN_READONLY | SQLITE_OPEN_NOMUTEX | SQLITE_OPEN_EXRESCODE, NULL);
    if (rc != SQLITE_OK) return store_refused(snapshot, rc, err);
    // In one transaction, SQLite does not look at the file's name or size again.
    return store_exec(snapshot, "PRAGMA cache_size = 16; BEGIN", err);
}

static int plan_files(struct backup_stream *stream, const atomic_bool *stop, struct err *err) {
    struct backup_record record;
    int64_t count;
    int rc;
    if (open_snapshot(stream, err) != 0 ||
        store_ask(&stream->snapshot, "SELECT count(*) FROM files", &count, err) != 0)
        return -1;
    if (count == 0) return 0;
    stream->has_files = true;
    stream->contents.files.saved = (uint64_t)count;
    stream->contents.size += BACKUP_MARK_SIZE + BACKUP_RECORD_SIZE;
    if (list_files(stream, err) != 0) return -1;
    while ((rc = next_record(stream, &record, err)) == 1) {
        if (stop != NULL && atomic_load(stop)) return err_set(err, ERR_BUSY, "the backup was cancelled");
        if (plan_file(stream, &record, err) != 0) return -1;
    }
    return rc == 0 ? list_files(stream, err) : -1;
}

struct backup_stream *backup_stream_open(const char *path, const char *directory, const atomic_bool *stop,
                                         struct err *err) {
    struct stat found;
    struct backup_stream *stream = calloc(1, sizeof *stream);
    if (stream == NULL) {
        (void)err_set(err, ERR_MEMORY, "out of memory");
        return NULL;
    }
    (void)str_copy(str_of(path), stream->path, sizeof stream->path);
    stream->snapshot = (struct store){.directory = stream->path, .lock = -1};
    stream->fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    if (stream->fd >= 0 && fstat(stream->fd, &found) == 0) {
        stream->record.size = stream->contents.database = (uint64_t)found.st_size;
        stream->contents.size = stream->contents.database + BACKUP_SEAL_SIZE;
        if (directory == NULL) return stream;
        (void)str_copy(str_of(directory), stream->directory, sizeof stream->directory);
        if (plan_files(stream, stop, err) == 0) return stream;
    } else {
        (void)err_system(err, errno, "cannot open %s", path);
    }
    backup_stream_close(stream);
    return NULL;
}

int backup_stream_records(struct backup_stream *stream, struct buf *records, struct err *err) {
    char encoded[BACKUP_RECORD_SIZE];
    struct backup_record record;
    int found;
    if (open_snapshot(stream, err) != 0 || list_files(stream, err) != 0) return -1;
    while ((found = next_record(stream, &record, err)) == 1) {
        backup_record_encode(&record, encoded);
        if (buf_append(records, encoded, sizeof encoded) != 0)
            return err_set(err, ERR_MEMORY, "out of memory");
    }
    return found;
}

int backup_stream_set_list(struct backup_stream *stream, const struct backup_list *list, struct err *err) {
    if (backup_list_encode(list, &stream->list) != 0) return err_set(err, ERR_MEMORY, "out of memory");
    if (stream->list.len > BACKUP_LIST_MAX)
        return err_set(err, ERR_SYSTEM, "the server has too many files for backup_files = shared");
    stream->contents.size += stream->list.len;
    return 0;
}

static void close_source(struct backup_stream *stream) {
    if (stream->fd >= 0) close(stream->fd);
    stream->fd = -1;
}

void backup_stream_close(struct backup_stream *stream) {
    if (stream == NULL) return;
    close_source(stream);
    (void)sqlite3_finalize(stream->files.statement);
    (void)sqlite3_close(stream->snapshot.db);
    buf_free(&stream->absent);
    buf_free(&stream->list);
    free(stream);
}

const struct backup_contents *backup_stream_contents(const struct backup_stream *stream) {
    return &stream->contents;
}

// --- reading -------------------------------------------------------------------------------------------------

// The functions below write one piece to `bytes`, and return its length or -1.

static size_t next_length(const struct backup_stream *stream) {
    uint64_t left = stream->record.size - stream->at;
    return left < BACKUP_BLOCK ? (size_t)left : BACKUP_BLOCK;
}

static ssize_t read_source(const struct backup_stream *stream, char *bytes) {
    ssize_t got;
    do got = pread(stream->fd, bytes, next_length(stream), (off_t)stream->at);
    while (got < 0 && errno == EINTR);
    return got;
}

static ssize_t read_database(struct backup_stream *stream, char *bytes, struct err *err) {
    ssize_t got = read_source(stream, bytes);
    if (got <= 0) return err_system(err, got == 0 ? EIO : errno, "cannot read %s", stream->path);
    stream->at += (uint64_t)got;
    if (stream->at == stream->record.size) {
        close_source(stream);
        stream->part = stream->has_files ? PART_MARK : stream->list.len > 0 ? PART_LIST : PART_SEAL;
    }
    return got;
}

static ssize_t read_list(struct backup_stream *stream, char *bytes) {
    size_t left = stream->list.len - stream->list_at, len = left < BACKUP_BLOCK ? left : BACKUP_BLOCK;
    memcpy(bytes, stream->list.data + stream->list_at, len);
    stream->list_at += len;
    if (len == left) stream->part = PART_SEAL;
    return (ssize_t)len;
}

static bool pass_absent(struct backup_stream *stream, const struct uuid *id) {
    if (stream->absent_at == stream->absent.len ||
        memcmp(stream->absent.data + stream->absent_at, id, sizeof *id) != 0)
        return false;
    stream->absent_at += sizeof *id;
    return true;
}

static ssize_t read_record(struct backup_stream *stream, char *bytes, struct err *err) {
    char path[FILE_PATH_SIZE];
    int found;
    do found = next_record(stream, &stream->record, err);
    while (found == 1 && pass_absent(stream, &stream->record.id));
    if (found < 0) return -1;
    if (found == 0) {
        backup_summary_encode(&stream->contents.files, bytes);
        stream->part = PART_SEAL;
        return BACKUP_RECORD_SIZE;
    }
    file_path(stream->directory, &stream->record.id, path);
    stream->fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    if (stream->fd < 0 && file_error_is_transient(errno))
        return err_system(err, errno, "cannot open %s", path);
    stream->at = stream->crc = 0;
    stream->part = PART_CONTENTS;
    backup_record_encode(&stream->record, bytes);
    return BACKUP_RECORD_SIZE;
}

// Zeros replace the bytes that cannot be read, so that the backup keeps its announced size.
static ssize_t read_contents(struct backup_stream *stream, char *bytes) {
    ssize_t got = stream->fd >= 0 ? read_source(stream, bytes) : -1;
    if (got <= 0) {
        close_source(stream);
        got = (ssize_t)next_length(stream);
        memset(bytes, 0, (size_t)got);
    }
    stream->crc = file_crc_add(stream->crc, (struct str){bytes, (size_t)got});
    stream->at += (uint64_t)got;
    if (stream->at == stream->record.size) {
        if (stream->crc != stream->record.crc) count_missing(stream, &stream->record.id);
        close_source(stream);
        stream->part = PART_RECORD;
    }
    return got;
}

static ssize_t read_piece(struct backup_stream *stream, char *bytes, struct err *err) {
    const struct str mark = STR(BACKUP_FILES_MARK);
    switch (stream->part) {
    case PART_DATABASE: return read_database(stream, bytes, err);
    case PART_LIST: return read_list(stream, bytes);
    case PART_MARK:
        memcpy(bytes, mark.ptr, mark.len);
        stream->part = PART_RECORD;
        return BACKUP_MARK_SIZE;
    case PART_RECORD: return read_record(stream, bytes, err);
    case PART_CONTENTS: return read_contents(stream, bytes);
    case PART_SEAL:
        backup_seal_end(&stream->seal, bytes);
        stream->part = PART_END;
        return BACKUP_SEAL_SIZE;
    case PART_END: break;
    }
    return 0;
}

int backup_stream_read(struct backup_stream *stream, struct buf *out, struct err *err) {
    if (buf_reserve(out, BACKUP_BLOCK) != 0) return err_set(err, ERR_MEMORY, "out of memory");
    ssize_t len = read_piece(stream, out->data + out->len, err);
    if (len <= 0) return (int)len;
    backup_seal_add(&stream->seal, (struct str){out->data + out->len, (size_t)len});
    out->len += (size_t)len;
    return 1;
}
