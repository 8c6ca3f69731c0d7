// Reads, verifies and sends the contents of a file. See download_reader.h.
#include "http/files/download_reader.h"

#include "base/clock.h"
#include "base/image_type.h"
#include "store/files/file_bytes.h"
#include "store/files/file_check.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

#define VERIFY_BUFFER ((size_t)256 * 1024)

static uint64_t lesser(uint64_t a, uint64_t b) {
    return a < b ? a : b;
}

// --- files that were verified recently --------------------------------------------------------------------

static bool stamp_equal(const struct file_stamp *a, const struct file_stamp *b) {
    return a->inode == b->inode && a->size == b->size && a->changed_ns == b->changed_ns;
}

static struct verified_file *slot_of(const struct file_reader *reader) {
    const uint8_t *random = reader->file.id.bytes;
    return &reader->verified->slots[(random[0] << 8 | random[1]) % VERIFIED_FILES_MAX];
}

static bool was_verified(const struct file_reader *reader) {
    pthread_mutex_lock(&reader->verified->lock);
    struct verified_file known = *slot_of(reader);
    pthread_mutex_unlock(&reader->verified->lock);
    return uuid_equal(&known.id, &reader->file.id) && stamp_equal(&known.stamp, &reader->stamp) &&
           clock_monotonic_ms() < known.until_ms;
}

static void remember_verified(const struct file_reader *reader) {
    struct verified_file known = {reader->file.id, reader->stamp, clock_monotonic_ms() + VERIFIED_MS};
    pthread_mutex_lock(&reader->verified->lock);
    *slot_of(reader) = known;
    pthread_mutex_unlock(&reader->verified->lock);
}

// --- reading ----------------------------------------------------------------------------------------------

static enum read_result fail(struct file_reader *reader, int errnum) {
    reader->errnum = errnum;
    if (file_error_is_transient(errnum)) return READ_FAILED;
    return errnum == ENOENT ? READ_ABSENT : READ_DAMAGED;
}

static enum read_result read_exactly(struct file_reader *reader, int fd, char *bytes, size_t len,
                                     uint64_t offset) {
    for (size_t at = 0; at < len;) {
        ssize_t got = pread(fd, bytes + at, len - at, (off_t)(offset + at));
        if (got < 0) return fail(reader, errno);
        if (got == 0) return READ_ABSENT;
        at += (size_t)got;
    }
    return READ_OK;
}

static bool needs_verification(const struct file_reader *reader) {
    const struct byte_range *range = &reader->range;
    return range->end == reader->file.size && range->start <= VERIFIED_PREFIX_MAX;
}

static enum read_result begin(struct file_reader *reader, int fd) {
    uint64_t size = reader->file.size;
    char start[IMAGE_SIGNATURE_SIZE];
    size_t len = (size_t)lesser(sizeof start, size);
    if (!needs_verification(reader) || was_verified(reader)) reader->checked = size;
    enum read_result result = read_exactly(reader, fd, start, len, 0);
    if (result == READ_OK) reader->image_type = image_type_of((struct str){start, len});
    return result;
}

static enum read_result inspect(struct file_reader *reader, int fd) {
    struct stat found;
    if (fstat(fd, &found) != 0) return fail(reader, errno);
    struct file_stamp stamp = {.inode = found.st_ino,
                               .size = (uint64_t)found.st_size,
                               .changed_ns =
                                   found.st_ctim.tv_sec * INT64_C(1000000000) + found.st_ctim.tv_nsec};
    if (stamp.size < reader->file.size) return READ_ABSENT;
    if (reader->has_begun) return stamp_equal(&stamp, &reader->stamp) ? READ_OK : READ_CHANGED;
    reader->has_begun = true;
    reader->stamp = stamp;
    return begin(reader, fd);
}

// Advances `checked` by up to one step, and to at most one step beyond the next byte to send.
static enum read_result verify(struct file_reader *reader, int fd) {
    char bytes[VERIFY_BUFFER];
    uint64_t size = reader->file.size;
    uint64_t goal = lesser(lesser(reader->checked, reader->range.start) + DOWNLOAD_STEP, size);
    if (reader->checked == size) return READ_OK;
    while (reader->checked < goal) {
        size_t len = (size_t)lesser(sizeof bytes, goal - reader->checked);
        enum read_result result = read_exactly(reader, fd, bytes, len, reader->checked);
        if (result != READ_OK) return result;
        reader->crc = file_crc_add(reader->crc, (struct str){bytes, len});
        reader->checked += len;
    }
    if (reader->checked < size) return READ_OK;
    if (reader->crc != reader->file.crc) return READ_DAMAGED;
    remember_verified(reader);
    return READ_OK;
}

// --- delivering -------------------------------------------------------------------------------------------

static size_t deliverable(const struct file_reader *reader, uint64_t max) {
    uint64_t end = lesser(reader->range.end, reader->checked);
    return end > reader->range.start ? (size_t)lesser(end - reader->range.start, max) : 0;
}

static enum read_result fill_piece(struct file_reader *reader, int fd) {
    size_t len = deliverable(reader, DOWNLOAD_PIECE);
    buf_truncate(&reader->piece, 0);
    if (len == 0) return READ_OK;
    if (buf_reserve(&reader->piece, len) != 0) return fail(reader, ENOMEM);
    enum read_result result = read_exactly(reader, fd, reader->piece.data, len, reader->range.start);
    if (result != READ_OK) return result;
    reader->piece.len = len;
    reader->range.start += len;
    return READ_OK;
}

// The error number of sendfile does not say whether the file or the socket has failed, so this reads the file again.
static enum read_result find_cause(struct file_reader *reader, int fd) {
    char byte;
    enum read_result result = read_exactly(reader, fd, &byte, 1, reader->range.start);
    return result == READ_OK ? READ_SOCKET_LOST : result;
}

static enum read_result write_to_socket(struct file_reader *reader, int fd) {
    size_t len = deliverable(reader, DOWNLOAD_STEP);
    off_t offset = (off_t)reader->range.start;
    if (len == 0) return READ_OK;
    ssize_t sent = sendfile(reader->socket, fd, &offset, len);
    if (sent < 0) return errno == EAGAIN ? READ_SOCKET_FULL : find_cause(reader, fd);
    if (sent == 0) return READ_ABSENT;
    reader->range.start += (uint64_t)sent;
    return (size_t)sent < len ? READ_SOCKET_FULL : READ_OK;
}

bool file_reader_needs_one_step(const struct file_reader *reader) {
    return reader->range.end - reader->range.start <= DOWNLOAD_PIECE &&
           (reader->file.size <= DOWNLOAD_STEP || !needs_verification(reader));
}

enum read_result file_reader_step(struct file_reader *reader) {
    char path[FILE_PATH_SIZE];
    file_path(reader->directory, &reader->file.id, path);
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    if (fd < 0) return fail(reader, errno);
    enum read_result result = inspect(reader, fd);
    if (result == READ_OK) result = verify(reader, fd);
    if (result == READ_OK && reader->task == READ_INTO_PIECE) result = fill_piece(reader, fd);
    if (result == READ_OK && reader->task == READ_TO_SOCKET) result = write_to_socket(reader, fd);
    close(fd);
    return result;
}
