// Writes a backup to a file, as a download does.
#pragma once

#include "base/atomic_file.h"
#include "store/backup/restore.h"

#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <unistd.h>

#include <cmocka.h>

// Writes the rest of a stream to `path`, and closes the stream. Returns its numbers of files.
static inline struct backup_summary save_stream(struct backup_stream *stream, const char *path) {
    struct buf piece = {0};
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600), more;
    while ((more = backup_stream_read(stream, &piece, NULL)) == 1) {
        assert_int_equal(atomic_file_write_all(fd, buf_str(&piece)), 0);
        buf_truncate(&piece, 0);
    }
    const struct backup_contents contents = *backup_stream_contents(stream);
    assert_int_equal(more, 0);
    assert_int_equal(lseek(fd, 0, SEEK_CUR), contents.size);
    backup_stream_close(stream);
    buf_free(&piece);
    close(fd);
    return contents.files;
}

static inline int save_backup(const char *directory, const char *path, bool papers, const atomic_bool *stop,
                              uint64_t *clock, struct err *err) {
    const struct backup_request request = {
        .directory = directory, .path = path, .files = true, .papers = papers, .stop = stop};
    struct store_backup made;
    struct backup_stream *stream = store_backup_open(&request, &made, err);
    if (stream == NULL) return -1;
    (void)save_stream(stream, path);
    *clock = made.clock;
    return 0;
}
