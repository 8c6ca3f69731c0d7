// Combines the writes of one commit to the write-ahead log. See wal_buffer.h.
#include "store/wal_buffer.h"

#include "base/uninitialized.h"

#include <stdbool.h>
#include <string.h>

// The file format: https://sqlite.org/fileformat2.html#walformat
#define FRAME_HEADER_SIZE 24
#define COMMIT_FIELD      4 // The 4 bytes at this offset of a header are zero, except in a commit frame.

#define BUFFER_SIZE (64 * 1024)

struct wal_buffer {
    sqlite3_io_methods methods; // It must be the first field, because buffer_of finds the buffer through it.
    const sqlite3_io_methods *original;
    sqlite3_file *file;
    sqlite3_int64 offset; // the position of bytes[0] in the file
    int len;
    bool expects_page; // The last write was the header of a frame other than the commit frame.
    char *bytes;
};

static struct wal_buffer *buffer_of(const sqlite3_file *file) {
    return (struct wal_buffer *)file->pMethods;
}

static int flush(struct wal_buffer *buffer) {
    int len = buffer->len;
    buffer->len = 0;
    return len == 0 ? SQLITE_OK : buffer->original->xWrite(buffer->file, buffer->bytes, len, buffer->offset);
}

static int write_buffered(sqlite3_file *file, const void *bytes, int len, sqlite3_int64 offset) {
    struct wal_buffer *buffer = buffer_of(file);
    bool follows = offset == buffer->offset + buffer->len;
    if (!follows || len > BUFFER_SIZE - buffer->len) {
        int rc = flush(buffer);
        if (rc != SQLITE_OK) return rc;
    }
    bool is_header = len == FRAME_HEADER_SIZE;
    bool is_page = !is_header && follows && buffer->expects_page;
    buffer->expects_page = is_header && memcmp((const char *)bytes + COMMIT_FIELD, "\0\0\0\0", 4) == 0;
    if (len > BUFFER_SIZE) return buffer->original->xWrite(file, bytes, len, offset);

    if (buffer->len == 0) buffer->offset = offset;
    memcpy(buffer->bytes + buffer->len, bytes, (size_t)len);
    buffer->len += len;
    return is_page || buffer->expects_page ? SQLITE_OK : flush(buffer);
}

// A transaction that has outgrown the page cache reads its own frames.
static int read_flushed(sqlite3_file *file, void *bytes, int len, sqlite3_int64 offset) {
    struct wal_buffer *buffer = buffer_of(file);
    int rc = flush(buffer);
    return rc == SQLITE_OK ? buffer->original->xRead(file, bytes, len, offset) : rc;
}

int wal_buffer_commit(sqlite3_stmt *commit) {
    sqlite3_file *file = NULL;
    (void)sqlite3_file_control(sqlite3_db_handle(commit), NULL, SQLITE_FCNTL_JOURNAL_POINTER, (void *)&file);
    if (file == NULL || file->pMethods == NULL) return sqlite3_step(commit);

    UNINITIALIZED char bytes[BUFFER_SIZE];
    struct wal_buffer buffer = {
        .methods = *file->pMethods, .original = file->pMethods, .file = file, .bytes = bytes};
    buffer.methods.xWrite = write_buffered;
    buffer.methods.xRead = read_flushed;
    file->pMethods = &buffer.methods;
    int rc = sqlite3_step(commit);
    // Only a failed commit leaves frames in the buffer, and those are not needed.
    file->pMethods = buffer.original;
    return rc;
}
