// The ring buffer file of room messages that earlier releases wrote. The fuzzer builds a file with correct
// checksums, damages it, and checks that the reader returns only frames that were written, in their order.
//
// Input: a count of damaged bytes; for each of them the part of the file, an offset in it and a value; then
// frames, each as a byte of flags, a length and the text of an activity.
#include "stream/upgrade/rooms_file.h"
#include "stream/ring/reel_private.h"
#include "wire/activity.h"
#include "world.h"

#include <sys/mman.h>
#include <unistd.h>

#define SEGMENTS     4u
#define SEGMENT_SIZE 1024u
#define ENTRIES      (SEGMENT_SIZE / ROOMS_FILE_FRAME_MIN + 1)
#define FRAMES_MAX   (SEGMENTS * ENTRIES)
#define ORIGINS_AT   ((off_t)ROOMS_FILE_ALIGNMENT)
#define INDEX_AT     (ORIGINS_AT + (off_t)(ROOMS_FILE_ORIGINS * sizeof(struct rooms_file_origin)))
#define FRAMES_AT    (INDEX_AT + ROOMS_FILE_ALIGNMENT)

enum { RAW = 1, NOTICE = 2, DELETED = 4, FOREIGN = 8 };

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

struct writer {
    int fd;
    uint64_t serial, count;
    uint32_t offset, entry;
    struct str plain[FRAMES_MAX]; // by sequence number: the text of each frame without flags
    unsigned plain_count;
};

static void put(int fd, off_t offset, const void *bytes, size_t len) {
    check(pwrite(fd, bytes, len, offset) == (ssize_t)len);
}

static void write_header(int fd) {
    struct rooms_file_header header = {
        .magic = ROOMS_FILE_MAGIC, .id = "own", .segments = SEGMENTS, .segment_size = SEGMENT_SIZE};
    const uint64_t serials[SEGMENTS] = {1, 2, 3, 4};
    struct rooms_file_origin origin = {.id = "other"};
    origin.id_sum = (uint32_t)keep_hash((struct str){origin.id, sizeof origin.id});
    put(fd, 0, &header, sizeof header);
    put(fd, sizeof header, serials, sizeof serials);
    put(fd, ORIGINS_AT, &origin, sizeof origin);
}

static void build_frame(unsigned flags, struct str text, struct buf *frame) {
    const struct rooms_file_frame start = {.group = {{1}}, .clock = 7, .readers_clock = 7};
    check(buf_append(frame, &start, sizeof start) == 0 && buf_append_text(frame, ACTIVITY_FRAME_PREFIX) == 0);
    if (!(flags & RAW)) check(buf_append_text(frame, "\"activity\":{") == 0);
    check(buf_append_str(frame, text) == 0);
    if (!(flags & RAW)) check(buf_append_text(frame, "}}\n") == 0);
}

static void write_frame(struct writer *writer, unsigned flags, struct str text) {
    struct buf frame = {0};
    build_frame(flags, text, &frame);
    if (writer->offset + frame.len > SEGMENT_SIZE) {
        writer->serial++;
        writer->offset = writer->entry = 0;
    }
    if (writer->serial <= SEGMENTS) {
        struct entry pair[2] = {{.sequence = writer->count,
                                 .author = flags & NOTICE ? ROOMS_FILE_DELETES : 5,
                                 .offset = writer->offset,
                                 .origin = flags & FOREIGN ? 1 : 0},
                                {.offset = writer->offset + (uint32_t)frame.len}};
        uint64_t slot = writer->serial - 1, hash = flags & DELETED ? KEEP_GONE : keep_hash(buf_str(&frame));
        pair[0].sum = keep_sum(pos_of(writer->serial) | writer->offset, pair, hash);
        put(writer->fd, INDEX_AT + (off_t)((slot * ENTRIES + writer->entry++) * sizeof *pair), pair,
            sizeof pair);
        put(writer->fd, FRAMES_AT + (off_t)(slot * SEGMENT_SIZE + writer->offset), frame.data, frame.len);
        writer->offset = pair[1].offset;
        bool plain = !(flags & (RAW | NOTICE | DELETED));
        writer->plain[writer->count++] = plain ? text : (struct str){0};
        writer->plain_count += plain;
    }
    buf_free(&frame);
}

// Returns the number of frames without flags that the reader found.
static unsigned read_all(const struct writer *writer) {
    struct old_message message;
    struct err err = {0};
    unsigned found = 0;
    uint64_t next = 0;
    struct rooms_file *file = rooms_file_open(writer->fd, &err);
    check(file || err.code == ERR_INVALID);
    while (file && rooms_file_next(file, &message, &err) > 0) {
        check(message.deleted == (message.activity.len == 0));
        if (message.deleted) continue;
        check(message.number >= next && message.number < writer->count && message.clock == 7);
        next = message.number + 1;
        struct str text = writer->plain[message.number];
        if (!text.ptr) continue;
        check(str_equal((struct str){message.activity.ptr + 1, message.activity.len - 2}, text));
        found++;
    }
    rooms_file_close(file);
    return found;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    static const off_t parts[] = {0, ORIGINS_AT, INDEX_AT, FRAMES_AT};
    if (size == 0 || size < 1 + 4 * (size_t)data[0]) return 0;
    struct writer writer = {.fd = memfd_create("rooms", MFD_CLOEXEC), .serial = 1};
    check(writer.fd >= 0);
    write_header(writer.fd);
    for (size_t at = 1 + 4 * (size_t)data[0]; at + 2 <= size && data[at + 1] <= size - at - 2;
         at += 2u + data[at + 1])
        write_frame(&writer, data[at], (struct str){(const char *)data + at + 2, data[at + 1]});
    check(read_all(&writer) == writer.plain_count);
    for (const uint8_t *damage = data + 1; damage < data + 1 + 4 * (size_t)data[0]; damage += 4)
        put(writer.fd, parts[damage[0] % 4] + (damage[1] | (damage[2] % 16) << 8), &damage[3], 1);
    (void)read_all(&writer);
    close(writer.fd);
    return 0;
}
