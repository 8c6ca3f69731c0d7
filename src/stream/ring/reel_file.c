// Loads the ring buffer from its file at startup. See reel_file.h for the format.
//
// If the file has the configured size and this server's id, its segments are read straight into the ring
// buffer. Otherwise they are read into a temporary ring buffer, and the messages are copied with their IDs.
#include "stream/ring/reel_file.h"

#include "base/log.h"
#include "tree/node.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define INDEX_CHUNK  1024u  // Index entries are read in chunks of this many.
#define SEGMENTS_MAX 65536u // A header that claims more segments is damaged.
static_assert(FILE_ID_SIZE > PEER_ID_MAX, "a server id must fit");

// --- checksums ---------------------------------------------------------------------------------------------

// Mixes four 64-bit words into the hash state. Each word affects all later values.
static void mix(uint64_t hash[4], const uint64_t words[4]) {
    for (unsigned i = 0; i < 4; i++) {
        hash[i] = (hash[i] ^ words[i]) * UINT64_C(0x9E3779B97F4A7C15);
        hash[i] ^= hash[i] >> 32;
    }
}

// A non-cryptographic hash that detects accidental damage to stored messages. An attacker who can write the
// file could forge any checksum. The hash must be fast, because every server computes it for every message.
uint64_t keep_hash(struct str bytes) {
    uint64_t hash[4] = {bytes.len, 1, 2, 3}, words[4];
    for (; bytes.len >= sizeof words; bytes.ptr += sizeof words, bytes.len -= sizeof words) {
        memcpy(words, bytes.ptr, sizeof words);
        mix(hash, words);
    }
    memset(words, 0, sizeof words);
    if (bytes.len > 0) memcpy(words, bytes.ptr, bytes.len);
    mix(hash, words);
    for (unsigned i = 0; i < 3; i++) mix(hash, (const uint64_t[]){hash[1], hash[2], hash[3], hash[0]});
    return hash[0];
}

uint32_t keep_checksum(const void *of, size_t size) {
    uint32_t hash = (uint32_t)keep_hash((struct str){of, size});
    return hash != 0 ? hash : 1;
}

uint32_t keep_sum(reel_pos pos, const struct entry *entry, uint64_t hash) {
    const uint64_t all[] = {pos, entry->sequence, entry->at_ms, entry->author, entry->origin, hash};
    return keep_checksum(all, sizeof all);
}

// --- layout ------------------------------------------------------------------------------------------------

off_t keep_serial_offset(size_t slot) {
    return (off_t)(sizeof(struct file_head) + slot * sizeof(uint64_t));
}

off_t keep_part_offset(const struct reel *reel, enum file_part part) {
    const size_t sizes[PART_END] = {
        [PART_HEAD] = (size_t)keep_serial_offset(reel->segment_count),
        [PART_NAMES] = NODE_ORIGINS_MAX * sizeof(struct file_name),
        [PART_INDEX] = reel->segment_count * reel->index_size * sizeof(struct entry),
        [PART_BYTES] = reel->segment_count * reel->segment_size,
    };
    size_t at = 0;
    for (unsigned i = 0; i < part; i++)
        at += (sizes[i] + FILE_ALIGNMENT - 1) / FILE_ALIGNMENT * FILE_ALIGNMENT;
    return (off_t)at;
}

off_t keep_index_offset(const struct reel *reel, reel_pos pos) {
    return keep_part_offset(reel, PART_INDEX) +
           (index_at(reel, pos) - reel->index) * (off_t)sizeof(struct entry);
}

off_t keep_bytes_offset(const struct reel *reel, reel_pos pos) {
    return keep_part_offset(reel, PART_BYTES) + (bytes_at(reel, pos) - reel->bytes);
}

// --- reading the file --------------------------------------------------------------------------------------

// The contents of a file.
struct loaded {
    int fd;
    off_t size;
    struct file_head head;
    struct file_name *names;
    uint32_t name_count;
    struct reel *reel;     // has the segment count and size of the file
    uint64_t lost;         // the number of messages that are damaged or follow a damaged message
    bool has_deleted_text; // Earlier versions left the text of a deleted message in the file.
};

struct slot {
    uint64_t serial;
    uint32_t indexed, intact; // numbers of messages
};

// Bytes that cannot be read keep their value, and then fail their checksum.
static bool read_at(int fd, void *into, size_t len, off_t at) {
    return pread(fd, into, len, at) == (ssize_t)len;
}

static void read_names(struct loaded *file) {
    off_t at = keep_part_offset(file->reel, PART_NAMES);
    for (struct file_name *name = file->names; file->name_count + 1 < NODE_ORIGINS_MAX; name++) {
        if (!read_at(file->fd, name, sizeof *name, at) ||
            name->id_sum != keep_checksum(name->id, sizeof name->id) || name->id[FILE_ID_SIZE - 1] != '\0')
            return;
        at += (off_t)sizeof *name;
        file->name_count++;
    }
}

// Reads the index of the segment at `start`, and returns the number of entries in use.
static uint32_t read_index(const struct loaded *file, reel_pos start) {
    const struct reel *reel = file->reel;
    struct entry *index = index_at(reel, start);
    for (uint32_t count = 0;; count++) {
        size_t left = reel->index_size - count;
        if (count % INDEX_CHUNK == 0)
            (void)read_at(file->fd, &index[count], (left < INDEX_CHUNK ? left : INDEX_CHUNK) * sizeof *index,
                          keep_index_offset(reel, start) + (off_t)(count * sizeof *index));
        if (left == 1 || index[count].sum == 0) return count;
    }
}

static bool is_blank(struct str bytes) {
    return bytes.ptr[0] == ' ' && memcmp(bytes.ptr, bytes.ptr + 1, bytes.len - 1) == 0;
}

// Verifies the message at `pos`, and restores the mark of a deleted message from its checksum.
static bool check_message(struct loaded *file, reel_pos pos, struct entry *entry) {
    if (entry->offset != offset_of(pos) || entry->origin > file->name_count ||
        entry[1].offset > file->reel->segment_size ||
        entry[1].offset < entry->offset + (uint64_t)REEL_MIN_FRAME)
        return false;
    struct str bytes = {bytes_at(file->reel, pos), entry[1].offset - entry->offset};
    bool deleted = entry->sum == keep_sum(pos, entry, KEEP_GONE);
    atomic_store(&entry->source, deleted ? ENTRY_GONE : REEL_LOCAL);
    if (deleted && !is_blank(bytes)) {
        file->has_deleted_text = true;
        memset(bytes_at(file->reel, pos), ' ', bytes.len);
    }
    return deleted || entry->sum == keep_sum(pos, entry, keep_hash(bytes));
}

// Reads the segment in a slot, up to its first damaged message.
static struct slot read_slot(struct loaded *file, size_t number) {
    const struct reel *reel = file->reel;
    struct slot slot = {0};
    if (!read_at(file->fd, &slot.serial, sizeof slot.serial, keep_serial_offset(number)) || slot.serial == 0)
        return (struct slot){0};
    // With a damaged serial, the messages are only counted.
    bool valid = slot.serial < UINT32_MAX - 1 && slot_at(reel, pos_of(slot.serial)) == number;
    reel_pos start = pos_of(valid ? slot.serial : number + 1), pos = start;
    struct entry *index = index_at(reel, start);
    slot.indexed = read_index(file, start);
    size_t used = index[slot.indexed].offset;
    (void)read_at(file->fd, bytes_at(reel, start),
                  used > 0 && used < reel->segment_size ? used : reel->segment_size,
                  keep_bytes_offset(reel, start));
    while (valid && slot.intact < slot.indexed && check_message(file, pos, &index[slot.intact]))
        pos = start | index[++slot.intact].offset;
    index[slot.intact].offset = offset_of(pos);
    return slot;
}

// Makes the loaded messages readable. They count as published before this start.
static void begin_after_loaded(struct reel *reel, reel_pos head, uint64_t count) {
    for (unsigned slot = 0; slot < reel->segment_count; slot++) reel->segments[slot].first -= count;
    reel->begun = head;
    atomic_store(&reel->frames, 0);
    atomic_store(&reel->head, head);
    atomic_store(&reel->tail, pos_of(least_serial(reel, serial_of(head), 0)));
}

// Joins the consecutive segments that end with `newest`, up to the first damaged message. Returns the number
// of messages.
static uint64_t join_segments(struct reel *reel, const struct slot *slots, uint64_t newest) {
    uint64_t serial = newest, count = 0;
    uint32_t before = UINT32_MAX; // an offset at which no segment ends
    while (serial > least_serial(reel, newest, 0) &&
           slots[slot_at(reel, pos_of(serial - 1))].serial == serial - 1)
        serial--;
    reel->first = serial;
    for (;; serial++) {
        const struct slot *slot = &slots[slot_at(reel, pos_of(serial))];
        struct segment *segment = segment_at(reel, pos_of(serial));
        segment->first = count;
        segment->before = before;
        segment->used = before = index_at(reel, pos_of(serial))[slot->intact].offset;
        atomic_store(&segment->count, slot->intact);
        count += slot->intact;
        if (serial == newest || slot->intact < slot->indexed || slot->intact == 0) break;
    }
    begin_after_loaded(reel, pos_of(serial) | before, count);
    return count;
}

static int read_messages(struct loaded *file) {
    struct reel *reel = file->reel;
    struct slot *slots = calloc(reel->segment_count, sizeof *slots);
    uint64_t newest = 0;
    if (slots == NULL) return -1;
    for (unsigned i = 0; i < reel->segment_count; i++) {
        slots[i] = read_slot(file, i);
        if (slots[i].intact > 0 && slots[i].serial > newest) newest = slots[i].serial;
    }
    // The segment that is next to be overwritten has already left the ring buffer.
    for (unsigned i = 0; i < reel->segment_count; i++)
        if (slots[i].serial != newest + 1 - reel->segment_count) file->lost += slots[i].indexed;
    if (newest > 0) file->lost -= join_segments(reel, slots, newest);
    free(slots);
    return 0;
}

// --- copying to another size or server id ------------------------------------------------------------------

static bool is_owner(const struct keep *keep, const struct loaded *file) {
    return memcmp(file->head.id, keep->head.id, sizeof keep->head.id) == 0;
}

// Returns the number that an origin of the file has in the ring buffer, and adds the origin if it is new.
// `numbers` caches the results. Returns 0 if there are too many origins.
static uint32_t copy_origin(struct keep *keep, const struct loaded *file, uint32_t *numbers,
                            uint32_t origin) {
    const struct file_name *name = &file->names[origin - 1];
    bool ours = strcmp(name->id, keep->head.id) == 0;
    if (numbers[origin] == 0 && (ours || keep->name_count + 1 < NODE_ORIGINS_MAX)) {
        numbers[origin] = ours ? REEL_OURSELVES : ++keep->name_count;
        keep->names[numbers[origin] - 1] = *name;
    }
    return numbers[origin];
}

// Copies the messages that may be replayed. Returns the number of messages that did not fit, or -1 if out of
// memory.
static int64_t copy_messages(struct keep *keep, const struct loaded *file) {
    struct reel *reel = keep->reel;
    struct reel_frame frame;
    reel_pos tail = atomic_load(&file->reel->tail), head = atomic_load(&file->reel->head);
    reel_pos floor = file->head.notes[NOTE_REPLAY];
    uint64_t count = 0;
    uint32_t *numbers = calloc(file->name_count + (size_t)1, sizeof *numbers);
    if (numbers == NULL) return -1;
    // After a change of id, other origins are kept only for their messages. Otherwise a server that gets a
    // new id at every start would collect origins forever.
    for (uint32_t origin = 1; origin <= (is_owner(keep, file) ? file->name_count : 1); origin++)
        (void)copy_origin(keep, file, numbers, origin);
    if (tail > pos_of(1) || floor > pos_of(1)) { // A first serial above 1 shows that older messages existed.
        reel->first = 2;
        segment_at(reel, pos_of(reel->first))->before = UINT32_MAX;
        begin_after_loaded(reel, pos_of(reel->first), 0);
    }
    for (bool more = reel_frame(file->reel, tail, head, &frame); more;
         more = reel_frame_next(file->reel, head, &frame)) {
        if (frame.next <= floor) continue;
        count++;
        struct reel_frame copy = frame;
        copy.origin = copy_origin(keep, file, numbers, frame.origin);
        if (copy.origin != 0 && copy.bytes.len <= reel->segment_size) (void)reel_append(reel, &copy);
    }
    free(numbers);
    begin_after_loaded(reel, reel_head(reel), reel_count(reel));
    return (int64_t)(count - reel_frames_between(reel, atomic_load(&reel->tail), reel_head(reel)));
}

// --- opening -----------------------------------------------------------------------------------------------

#define LOSS "recent public messages were lost"

// The file's size is fixed, so it says nothing about the amount.
static void report_unknown_loss(const struct keep *keep, const char *why) {
    log_warn(L_MSG(LOSS), L_STR("path", keep->path), L_STR("why", why));
}

static void report_loss(const struct keep *keep, const char *why, struct log_field amount) {
    log_warn(L_MSG(LOSS), L_STR("path", keep->path), L_STR("why", why), amount);
}

// Logs what is missing from the file. Returns true if nothing is.
static bool report_damage(const struct keep *keep, const struct loaded *file) {
    off_t size = keep_part_offset(file->reel, PART_END);
    if (file->size < size) report_unknown_loss(keep, "the file was truncated");
    if (file->lost > 0) report_loss(keep, "the file is damaged", L_UINT("messages", file->lost));
    if (file->size > size)
        log_warn(L_MSG("the newest public messages may be missing"), L_STR("path", keep->path),
                 L_STR("why", "the file could not be written when the server last ran"));
    return file->size == size && file->lost == 0;
}

// Moves the contents of `file` into the ring buffer. Returns -1 if out of memory.
static int take_over(struct keep *keep, struct loaded *file) {
    struct reel *reel = keep->reel;
    read_names(file);
    if (file->name_count == 0) { // Every message needs a name for its origin.
        report_unknown_loss(keep, "the file is damaged");
        return 0;
    }
    if (read_messages(file) != 0) return -1;
    bool intact = report_damage(keep, file);
    keep->whole = intact && keep->head.boot[0] != '\0' &&
                  memcmp(file->head.boot, keep->head.boot, sizeof keep->head.boot) == 0;
    if (file->reel != reel) {
        int64_t dropped = copy_messages(keep, file);
        if (dropped > 0)
            report_loss(keep, "they do not fit into reel_segments and reel_segment_size",
                        L_INT("messages", dropped));
        if (!intact && !is_owner(keep, file) && keep->name_count > 1) keep->damaged_origin = 2;
        return dropped < 0 ? -1 : 0;
    }
    memcpy(keep->names, file->names, file->name_count * sizeof *file->names);
    keep->name_count = file->name_count;
    memcpy(keep->head.notes, file->head.notes, sizeof keep->head.notes);
    reel_pos floor = keep->head.notes[NOTE_REPLAY], head = reel_head(reel);
    atomic_store(&reel->replay_floor, floor < head ? floor : head);
    keep->outdated =
        file->size < keep_part_offset(reel, PART_END) || file->lost > 0 || file->has_deleted_text;
    return 0;
}

// Returns -1 if out of memory.
static int load(struct keep *keep, off_t size) {
    struct reel *reel = keep->reel;
    struct loaded file = {.fd = keep->fd, .size = size};
    struct err err = {0};
    if (read_at(file.fd, &file.head, sizeof file.head, 0) &&
        memcmp(file.head.magic, keep->head.magic, sizeof file.head.magic) == 0 &&
        file.head.segments <= SEGMENTS_MAX) {
        bool same = is_owner(keep, &file) && file.head.segments == reel->segment_count &&
                    file.head.segment_size == reel->segment_size;
        file.reel = same ? reel : reel_open((unsigned)file.head.segments, file.head.segment_size, 0, &err);
    }
    if (file.reel == NULL) {
        report_unknown_loss(keep, err.code == ERR_MEMORY ? err.text : "the file has no valid header");
        return 0;
    }
    file.names = calloc(NODE_ORIGINS_MAX, sizeof *file.names);
    int rc = file.names != NULL ? take_over(keep, &file) : -1;
    free(file.names);
    if (file.reel != reel) reel_close(file.reel);
    return rc;
}

static void read_boot(char boot[FILE_BOOT_SIZE]) {
    int fd = open("/proc/sys/kernel/random/boot_id", O_RDONLY | O_CLOEXEC);
    memset(boot, 0, FILE_BOOT_SIZE);
    if (fd < 0) return;
    if (read(fd, boot, FILE_BOOT_SIZE - 1) < 0) boot[0] = '\0';
    close(fd);
}

static struct keep *keep_new(struct reel *reel, const char *id) {
    struct keep *keep = malloc(sizeof *keep);
    struct file_name *names = calloc(NODE_ORIGINS_MAX, sizeof *names);
    if (keep == NULL || names == NULL) {
        free(keep);
        free(names);
        return NULL;
    }
    *keep = (struct keep){
        .reel = reel,
        .names = names,
        .fd = -1,
        .outdated = true,
        .head = {.magic = FILE_MAGIC, .segments = reel->segment_count, .segment_size = reel->segment_size}};
    for (unsigned part = 0; part < PART_END; part++)
        keep->head.sizes[part] = (uint64_t)(keep_part_offset(reel, (enum file_part)(part + 1)) -
                                            keep_part_offset(reel, (enum file_part)part));
    str_copy(str_of(id), keep->head.id, sizeof keep->head.id);
    read_boot(keep->head.boot);
    pthread_mutex_init(&keep->lock, NULL);
    pthread_cond_init(&keep->retry, NULL);
    return keep;
}

static void keep_free(struct keep *keep) {
    if (keep == NULL) return;
    keep->reel->keep = NULL;
    if (keep->fd >= 0) close(keep->fd);
    pthread_cond_destroy(&keep->retry);
    pthread_mutex_destroy(&keep->lock);
    free(keep->names);
    free(keep);
}

// Opens and loads the file. On error, returns -1 and sets errno.
static int keep_open(struct keep *keep, const char *path) {
    struct stat status;
    keep->fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    // The file may be a symbolic link to another disk, where its replacement must be created too.
    if (keep->fd < 0 || fchmod(keep->fd, 0600) != 0 || fstat(keep->fd, &status) != 0 ||
        realpath(path, keep->path) == NULL)
        return -1;
    reel_name_next(keep->reel, str_of(keep->head.id));
    return status.st_size > 0 ? load(keep, status.st_size) : 0;
}

void reel_keep(struct reel *reel, const char *directory, const char *file, const char *id) {
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/%s", directory, file);
    reel->keep = keep_new(reel, id);
    if (reel->keep != NULL && keep_open(reel->keep, path) == 0) {
        keep_start(reel->keep);
        return;
    }
    log_warn(L_MSG("message history will not survive a restart"), L_STR("path", path),
             L_STR("why", strerror(errno)));
    keep_free(reel->keep);
}

bool reel_is_whole(const struct reel *reel) {
    return reel->keep != NULL && reel->keep->whole;
}

uint32_t reel_damaged_origin(const struct reel *reel) {
    return reel->keep != NULL ? reel->keep->damaged_origin : 0;
}

void keep_close(struct reel *reel) {
    keep_stop(reel->keep);
    keep_free(reel->keep);
}
