// Reads the room messages of earlier releases. See rooms_file.h.
#include "stream/upgrade/rooms_file.h"

#include "stream/ring/reel_private.h"
#include "wire/activity.h"
#include "wire/message_change.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define SEGMENTS_MAX     65536u              // the limits of the options reel_segments
#define SEGMENT_SIZE_MAX (UINT64_C(1) << 30) // and reel_segment_size
#define TAG_MASK         ((UINT64_C(1) << 40) - 1)
#define ORIGIN_SUFFIX    ".rooms"
#define LINE_START       ACTIVITY_FRAME_PREFIX "\"activity\":"
#define LINE_END         "}\n"
#define FRAME_OVERHEAD   (sizeof(struct rooms_file_frame) + sizeof LINE_START - 1 + sizeof LINE_END - 1)

static_assert(sizeof(struct entry) == 40 && sizeof(struct rooms_file_header) == 208 &&
                  sizeof(struct rooms_file_origin) == 112 && sizeof(struct rooms_file_frame) == 32,
              "the layout must stay that of the released files");

struct rooms_file {
    int fd;
    struct rooms_file_header header;
    uint64_t entries;                         // index entries per segment
    uint64_t origins_at, index_at, frames_at; // offsets of the parts
    uint64_t *serials;                        // of the segments in use, ascending
    size_t serial_count;
    size_t segment; // the next record is at serials[segment], index entry `entry`
    uint64_t entry;
    struct rooms_file_skipped skipped;
    struct buf frame;
    char origin[ROOMS_FILE_ID_SIZE + sizeof ORIGIN_SUFFIX];
};

// Reads exactly `len` bytes. Bytes beyond the end of a truncated file read as zeros, like its holes.
static int read_at(const struct rooms_file *file, uint64_t offset, void *to, size_t len, struct err *err) {
    char *bytes = to;
    for (size_t done = 0; done < len;) {
        ssize_t got = pread(file->fd, bytes + done, len - done, (off_t)(offset + done));
        if (got < 0 && errno == EINTR) continue;
        if (got < 0) return err_system(err, errno, "cannot read the file");
        if (got == 0) memset(bytes + done, 0, len - done);
        done = got == 0 ? len : done + (size_t)got;
    }
    return 0;
}

// --- opening -----------------------------------------------------------------------------------------------

static uint64_t aligned(uint64_t size) {
    return (size + ROOMS_FILE_ALIGNMENT - 1) / ROOMS_FILE_ALIGNMENT * ROOMS_FILE_ALIGNMENT;
}

static int read_header(struct rooms_file *file, struct err *err) {
    const struct rooms_file_header *header = &file->header;
    if (read_at(file, 0, &file->header, sizeof file->header, err) != 0) return -1;
    if (memcmp(header->magic, ROOMS_FILE_MAGIC, sizeof ROOMS_FILE_MAGIC) != 0 || header->segments == 0 ||
        header->segments > SEGMENTS_MAX || header->segment_size < ROOMS_FILE_FRAME_MIN ||
        header->segment_size > SEGMENT_SIZE_MAX || !memchr(header->id, '\0', sizeof header->id))
        return err_set(err, ERR_INVALID,
                       "the file's header is damaged, or the disk was full when it was written");
    file->entries = header->segment_size / ROOMS_FILE_FRAME_MIN + 1;
    file->origins_at = aligned(sizeof *header + header->segments * sizeof(uint64_t));
    file->index_at = file->origins_at + aligned(ROOMS_FILE_ORIGINS * sizeof(struct rooms_file_origin));
    file->frames_at = file->index_at + aligned(header->segments * file->entries * sizeof(struct entry));
    return 0;
}

static int compare_serials(const void *one, const void *other) {
    uint64_t a = *(const uint64_t *)one, b = *(const uint64_t *)other;
    return (a > b) - (a < b);
}

static int read_serials(struct rooms_file *file, struct err *err) {
    size_t segments = (size_t)file->header.segments;
    file->serials = calloc(segments, sizeof *file->serials);
    if (!file->serials) return err_set(err, ERR_MEMORY, "out of memory");
    if (read_at(file, sizeof file->header, file->serials, segments * sizeof *file->serials, err) != 0)
        return -1;
    for (size_t slot = 0; slot < segments; slot++) {
        uint64_t serial = file->serials[slot];
        if (serial > 0 && serial < UINT32_MAX && (serial - 1) % segments == slot)
            file->serials[file->serial_count++] = serial;
    }
    qsort(file->serials, file->serial_count, sizeof *file->serials, compare_serials);
    return 0;
}

struct rooms_file *rooms_file_open(int fd, struct err *err) {
    struct rooms_file *file = calloc(1, sizeof *file);
    if (!file) {
        (void)err_set(err, ERR_MEMORY, "out of memory");
        return NULL;
    }
    file->fd = fd;
    if (read_header(file, err) == 0 && read_serials(file, err) == 0) return file;
    rooms_file_close(file);
    return NULL;
}

void rooms_file_close(struct rooms_file *file) {
    if (!file) return;
    buf_free(&file->frame);
    free(file->serials);
    free(file);
}

uint64_t rooms_file_generation(const struct rooms_file *file) {
    return file->header.generation & TAG_MASK;
}

void rooms_file_rewind(struct rooms_file *file) {
    file->segment = 0;
    file->entry = 0;
    file->skipped = (struct rooms_file_skipped){0};
}

struct rooms_file_skipped rooms_file_skipped(const struct rooms_file *file) {
    return file->skipped;
}

// --- reading -----------------------------------------------------------------------------------------------

enum reading { READ_FAILED = -1, READ_RECORD, READ_DAMAGED, READ_OVERSIZED };

// Sets the message's name and time. Origin 0 is the server that wrote the file; the others count from 1.
static enum reading read_name(struct rooms_file *file, const struct entry *entry, struct old_message *message,
                              struct err *err) {
    struct rooms_file_origin origin;
    const char *id = file->header.id;
    if (entry->origin > ROOMS_FILE_ORIGINS) return READ_DAMAGED;
    if (entry->origin > 0) {
        if (read_at(file, file->origins_at + (entry->origin - 1) * sizeof origin, &origin, sizeof origin,
                    err) != 0)
            return READ_FAILED;
        uint32_t sum = (uint32_t)keep_hash((struct str){origin.id, sizeof origin.id});
        if (origin.id_sum != (sum != 0 ? sum : 1) || !memchr(origin.id, '\0', sizeof origin.id))
            return READ_DAMAGED;
        id = origin.id;
    }
    (void)snprintf(file->origin, sizeof file->origin, "%s" ORIGIN_SUFFIX, id);
    message->origin = str_of(file->origin);
    message->number = entry->sequence;
    message->at_ms = entry->at_ms;
    return READ_RECORD;
}

static bool is_broadcast_line(struct str line) {
    const struct str start = STR(LINE_START "{"), end = STR("}" LINE_END);
    return line.len >= start.len + end.len && str_equal((struct str){line.ptr, start.len}, start) &&
           str_equal((struct str){line.ptr + line.len - end.len, end.len}, end);
}

// Interprets file->frame, whose checksum is correct.
static enum reading parse_frame(const struct rooms_file *file, const struct entry *entry,
                                struct old_message *message) {
    struct rooms_file_frame start;
    struct message_run target;
    memcpy(&start, file->frame.data, sizeof start);
    struct str line = {file->frame.data + sizeof start, file->frame.len - sizeof start};
    if (!is_broadcast_line(line)) return READ_DAMAGED;
    message->deleted = entry->author == ROOMS_FILE_DELETES || uuid_is_nil(&start.group);
    if (entry->author == ROOMS_FILE_DELETES) {
        if (!activity_gone(line, &target)) return READ_DAMAGED;
        message->origin = target.id;
        message->number = target.last;
    } else if (!message->deleted) {
        message->group = start.group;
        message->clock = start.readers_clock;
        message->author = entry->author;
        message->activity = activity_of(line);
    }
    return READ_RECORD;
}

// Reads the frame of `entry`, which ends at offset `end` of the segment `serial`.
static enum reading read_frame(struct rooms_file *file, uint64_t serial, const struct entry *entry,
                               uint32_t end, struct old_message *message, struct err *err) {
    const struct rooms_file_header *header = &file->header;
    reel_pos position = pos_of(serial) | entry->offset;
    *message = (struct old_message){0};
    enum reading named = read_name(file, entry, message, err);
    if (named != READ_RECORD) return named;
    // Deleting a message replaced its checksum, and the next start wiped its frame.
    message->deleted = entry->sum == keep_sum(position, entry, KEEP_GONE);
    if (message->deleted) return READ_RECORD;
    if (end > header->segment_size || end < (uint64_t)entry->offset + ROOMS_FILE_FRAME_MIN)
        return READ_DAMAGED;
    size_t len = end - entry->offset;
    if (len > STORED_MESSAGE_MAX + FRAME_OVERHEAD) return READ_OVERSIZED;
    buf_truncate(&file->frame, 0);
    if (buf_reserve(&file->frame, len) != 0) {
        (void)err_set(err, ERR_MEMORY, "out of memory");
        return READ_FAILED;
    }
    uint64_t offset =
        file->frames_at + (serial - 1) % header->segments * header->segment_size + entry->offset;
    if (read_at(file, offset, file->frame.data, len, err) != 0) return READ_FAILED;
    file->frame.len = len;
    if (entry->sum != keep_sum(position, entry, keep_hash(buf_str(&file->frame)))) return READ_DAMAGED;
    return parse_frame(file, entry, message);
}

int rooms_file_next(struct rooms_file *file, struct old_message *message, struct err *err) {
    while (file->segment < file->serial_count) {
        struct entry pair[2]; // The following entry has the offset at which this frame ends.
        uint64_t serial = file->serials[file->segment];
        uint64_t index = (serial - 1) % file->header.segments * file->entries + file->entry++;
        if (read_at(file, file->index_at + index * sizeof *pair, pair, sizeof pair, err) != 0) return -1;
        if (file->entry == file->entries || pair[0].sum == 0) {
            file->segment++;
            file->entry = 0;
            continue;
        }
        if ((pos_of(serial) | pair[0].offset) < file->header.floor) continue;
        switch (read_frame(file, serial, &pair[0], pair[1].offset, message, err)) {
        case READ_FAILED: return -1;
        case READ_RECORD: return 1;
        case READ_DAMAGED: file->skipped.damaged++; break;
        case READ_OVERSIZED: file->skipped.oversized++; break;
        }
    }
    return 0;
}
