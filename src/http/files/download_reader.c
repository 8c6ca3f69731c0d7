// Reads, verifies and sends the contents of a file. See download_reader.h.
#include "http/files/download_reader.h"

#include "base/clock.h"
#include "base/media_type.h"
#include "store/files/file_bytes.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

static uint64_t lesser(uint64_t a, uint64_t b) {
    return a < b ? a : b;
}

// --- files that were verified recently --------------------------------------------------------------------

static struct verified_file *slot_of(const struct file_reader *reader) {
    const uint8_t *random = reader->file.id.bytes;
    return &reader->verified->slots[(random[0] << 8 | random[1]) % VERIFIED_FILES_MAX];
}

static bool was_verified(const struct file_reader *reader) {
    pthread_mutex_lock(&reader->verified->lock);
    struct verified_file known = *slot_of(reader);
    pthread_mutex_unlock(&reader->verified->lock);
    return uuid_equal(&known.id, &reader->file.id) && file_stamp_equal(&known.stamp, &reader->stamp) &&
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

// Translates the result of file_read_at or file_crc_read.
static enum read_result result_of(struct file_reader *reader, int rc) {
    if (rc < 0) return fail(reader, errno);
    return rc == 0 ? READ_ABSENT : READ_OK;
}

static bool needs_verification(const struct file_reader *reader) {
    const struct byte_range *range = &reader->range;
    return range->end == reader->file.size && range->start <= VERIFIED_PREFIX_MAX;
}

static enum read_result begin(struct file_reader *reader, int fd) {
    uint64_t size = reader->file.size;
    char start[MEDIA_SIGNATURE_SIZE];
    size_t len = (size_t)lesser(sizeof start, size);
    if (!needs_verification(reader) || was_verified(reader)) reader->checked = size;
    enum read_result result = result_of(reader, file_read_at(fd, 0, start, len));
    if (result == READ_OK) reader->media_type = media_type_of((struct str){start, len});
    return result;
}

static enum read_result inspect(struct file_reader *reader, int fd) {
    struct stat found;
    if (fstat(fd, &found) != 0) return fail(reader, errno);
    struct file_stamp stamp = file_stamp_of(&found);
    if (stamp.size < reader->file.size) return READ_ABSENT;
    if (reader->has_begun) return file_stamp_equal(&stamp, &reader->stamp) ? READ_OK : READ_CHANGED;
    reader->has_begun = true;
    reader->stamp = stamp;
    return begin(reader, fd);
}

// Advances `checked` by up to one step, and to at most one step beyond the next byte to send.
static enum read_result verify(struct file_reader *reader, int fd) {
    uint64_t size = reader->file.size;
    uint64_t goal = lesser(lesser(reader->checked, reader->range.start) + DOWNLOAD_STEP, size);
    if (reader->checked == size) return READ_OK;
    if (reader->checked < goal) {
        int rc = file_crc_read(fd, reader->checked, goal - reader->checked, &reader->crc);
        if (rc != 1) return result_of(reader, rc);
        reader->checked = goal;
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
    int rc = file_read_at(fd, reader->range.start, reader->piece.data, len);
    if (rc != 1) return result_of(reader, rc);
    reader->piece.len = len;
    reader->range.start += len;
    return READ_OK;
}

// The error number of sendfile does not say whether the file or the socket has failed, so this reads the file again.
static enum read_result find_cause(struct file_reader *reader, int fd) {
    char byte;
    int rc = file_read_at(fd, reader->range.start, &byte, 1);
    return rc == 1 ? READ_SOCKET_LOST : result_of(reader, rc);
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
