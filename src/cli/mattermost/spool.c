// Keeps converted messages on disk until they are sorted. See spool.h.
#include "cli/mattermost/spool.h"

#include "base/atomic_file.h"
#include "store/files/file_bytes.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define WRITE_BYTES ((size_t)256 * 1024)
#define GUESS_BYTES 1024 // One read of this size gets most messages.

struct slot {
    int64_t at_ms;
    uint64_t offset;
};

int spool_open(struct spool *spool, const char *directory, struct err *err) {
    char path[FILE_PATH_SIZE];
    // Not every file system has O_TMPFILE. The lock on the directory makes a fixed name safe.
    (void)snprintf(path, sizeof path, "%s/importing", directory);
    (void)unlink(path);
    *spool = (struct spool){.fd = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600)};
    return spool->fd >= 0 && unlink(path) == 0 ? 0 : err_system(err, errno, "cannot create %s", path);
}

void spool_close(struct spool *spool) {
    if (spool->fd >= 0) close(spool->fd);
    buf_free(&spool->order);
    buf_free(&spool->pending);
    buf_free(&spool->current);
    spool->fd = -1;
}

static int flush(struct spool *spool, struct err *err) {
    if (atomic_file_write_all(spool->fd, buf_str(&spool->pending)) != 0)
        return err_system(err, errno, "cannot write a temporary file in the data directory");
    buf_truncate(&spool->pending, 0);
    return 0;
}

int spool_add(struct spool *spool, const struct post *post, struct err *err) {
    const struct slot slot = {post->at_ms, spool->size};
    if (buf_append(&spool->order, &slot, sizeof slot) || buf_append(&spool->pending, post, post_size(post)))
        return err_set(err, ERR_MEMORY, "out of memory");
    spool->size += post_size(post);
    return spool->pending.len >= WRITE_BYTES ? flush(spool, err) : 0;
}

size_t spool_count(const struct spool *spool) {
    return spool->order.len / sizeof(struct slot);
}

static int compare_slots(const void *left, const void *right) {
    const struct slot *a = left, *b = right;
    if (a->at_ms != b->at_ms) return a->at_ms < b->at_ms ? -1 : 1;
    return (a->offset > b->offset) - (a->offset < b->offset);
}

int spool_sort(struct spool *spool, struct err *err) {
    if (spool->order.len > 0)
        qsort(spool->order.data, spool_count(spool), sizeof(struct slot), compare_slots);
    return flush(spool, err);
}

// Extends spool->current to the first `len` bytes from this offset.
static int read_until(struct spool *spool, uint64_t offset, size_t len, struct err *err) {
    struct buf *current = &spool->current;
    if (len <= current->len) return 0;
    if (buf_reserve(current, len - current->len) != 0) return err_set(err, ERR_MEMORY, "out of memory");
    int rc = file_read_at(spool->fd, offset + current->len, current->data + current->len, len - current->len);
    current->len = len;
    return rc == 1
               ? 0
               : err_system(err, rc < 0 ? errno : EIO, "cannot read a temporary file in the data directory");
}

const struct post *spool_read(struct spool *spool, size_t position, struct err *err) {
    const struct slot *slots = (const void *)spool->order.data;
    uint64_t offset = slots[position].offset, rest = spool->size - offset;
    buf_truncate(&spool->current, 0);
    if (read_until(spool, offset, rest < GUESS_BYTES ? (size_t)rest : GUESS_BYTES, err) != 0 ||
        read_until(spool, offset, post_size((const void *)spool->current.data), err) != 0)
        return NULL;
    return (const void *)spool->current.data;
}
