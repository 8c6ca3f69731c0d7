// Produces the bytes of a backup (backup_format.h) piece by piece, from a snapshot of the database and from the uploaded
// files where they lie. One thread at a time may use a stream.
#pragma once

#include "base/buf.h"
#include "store/backup/backup_format.h"

#include <stdatomic.h>

struct backup_stream;

// Opens the snapshot at `path`, which may be unlinked afterwards. If `directory` is not NULL, the stream includes the
// files of that data directory, and the call looks up their sizes. The caller must hold back unlinking from before the
// snapshot until it closes the stream. Returns NULL on failure, with ERR_BUSY if *stop became true. `stop` may be NULL.
struct backup_stream *backup_stream_open(const char *path, const char *directory, const atomic_bool *stop,
                                         struct err *err);
void backup_stream_close(struct backup_stream *stream); // accepts NULL

// These two turn an unread stream that was opened without a directory into a shared backup. Both return 0 or -1.
// The first appends the encoded record of each file that has any bytes, in byte order.
int backup_stream_records(struct backup_stream *stream, struct buf *records, struct err *err);
int backup_stream_set_list(struct backup_stream *stream, const struct backup_list *list, struct err *err);

struct backup_contents {
    uint64_t size, database; // bytes of the whole backup, and of the database at its start
    // `files.missing` grows while the stream is read, because damage shows only then. Each missing file is also
    // reported for repair.
    struct backup_summary files;
};
const struct backup_contents *backup_stream_contents(const struct backup_stream *stream);

// Appends the next bytes, at most BACKUP_BLOCK, and no piece goes past the end of the database. Returns 1, or 0 if the
// stream had ended, or -1.
int backup_stream_read(struct backup_stream *stream, struct buf *out, struct err *err);
