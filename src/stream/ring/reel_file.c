// Persists the ring buffer across restarts by mapping it from a file. The file has four parts:
//
//   head    the format, the server's id, and the serial of the segment in each slot
//   names   the ids of the origin servers, in order, with their watermarks
//   index   ┐ as in reel.c. Each entry has a checksum over the frame, its ID, its time and its position,
//   bytes   ┘ so an incomplete frame, or one left from an earlier lap of the ring, is rejected.
//
// Writes to the mapping are in the kernel's page cache, so the process can be killed at any time without
// loss. A machine crash loses the pages that were not yet on disk.
//
// Writing to a page without allocated disk space would kill the process when the disk is full. Space is
// therefore allocated before the first write. If that fails, anonymous memory is used instead and nothing is
// persisted.
#include "stream/ring/reel_private.h"

#include "base/log.h"
#include "tree/node.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#define MAGIC     "herald reel 4\n"
#define STEP      ((size_t)64 * 1024) // disk space is allocated in multiples of this
#define PATH_MOST 4096
#define NOT_KEPT  "message history will not survive a restart"
#define BOOT_SIZE 40
#define ID_SIZE   72
static_assert(ID_SIZE > PEER_ID_MAX, "a server id must fit");

enum part { HEAD, NAMES, INDEX, BYTES, PARTS };

struct head {
    char magic[16];
    char id[ID_SIZE];     // the server that owns the file
    char boot[BOOT_SIZE]; // the kernel's boot id; if it is unchanged, no page was lost
    uint64_t segments, segment_size;
    uint64_t ready[PARTS]; // bytes of each part that have disk space allocated
    uint64_t notes[REEL_NOTES];
    uint64_t serials[]; // serial number of each ring segment; 0 if the segment is empty
};

struct name {
    char id[ID_SIZE];
    uint64_t last[WATERMARKS_RUNS]; // last sequence numbers received from server `id`
    uint32_t id_sum, last_sum;
};

struct keep {
    char path[PATH_MOST];
    int fd; // -1 after the disk was full and persistence stopped
    struct {
        char *memory;
        size_t at, size; // offset and size in the file
        size_t ready;    // bytes that have disk space allocated
    } parts[PARTS];
    uint32_t names;
    bool whole;
};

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

static uint32_t sum(const void *of, size_t size) {
    uint32_t hash = (uint32_t)keep_hash((struct str){of, size});
    return hash != 0 ? hash : 1;
}

uint32_t keep_sum(reel_pos pos, const struct entry *entry, uint64_t hash) {
    const uint64_t all[] = {pos, entry->sequence, entry->at_ms, entry->author, entry->origin, hash};
    return sum(all, sizeof all);
}

// --- allocating disk space ---------------------------------------------------------------------------------

static struct head *head_of(const struct keep *keep) {
    void *memory = keep->parts[HEAD].memory;
    return memory;
}

static struct name *name_at(const struct keep *keep, uint32_t origin) {
    void *memory = keep->parts[NAMES].memory;
    struct name *names = memory;
    return &names[origin - 1];
}

// Stops saving the ring buffer to its file, and maps anonymous memory over every range that has no disk space
// yet. No reader has accessed those ranges.
static void keep_end(struct keep *keep, int why) {
    log_warn(L_MSG(NOT_KEPT), L_STR("path", keep->path), L_STR("why", strerror(why)),
             L_STR("cure", "free some disk space and restart the server"));
    if (keep->parts[HEAD].ready > 0) head_of(keep)->magic[0] = '\0';
    for (int i = 0; i < PARTS; i++) {
        size_t ready = keep->parts[i].ready, size = keep->parts[i].size - ready;
        void *memory = size == 0 ? NULL
                                 : mmap(keep->parts[i].memory + ready, size, PROT_READ | PROT_WRITE,
                                        MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | MAP_FIXED, -1, 0);
        assert(memory != MAP_FAILED); // it replaces a mapping of the same size
        keep->parts[i].ready = keep->parts[i].size;
    }
    close(keep->fd);
    keep->fd = -1;
}

static void reserve(struct keep *keep, enum part part, size_t until) {
    size_t ready = keep->parts[part].ready, size = keep->parts[part].size;
    if (until <= ready) return;
    until = (until + until / 8 + STEP - 1) / STEP * STEP; // allocate ahead, so that this is rare
    if (until > size) until = size;
    int why = posix_fallocate(keep->fd, (off_t)(keep->parts[part].at + ready), (off_t)(until - ready));
    if (why == 0)
        head_of(keep)->ready[part] = keep->parts[part].ready = until;
    else
        keep_end(keep, why);
}

// These two functions return how many bytes of the file's message area and of its index must be allocated to
// store a message. The index also needs the entry after the message's own.
static size_t bytes_until(const struct reel *reel, reel_pos pos, size_t len) {
    return slot_at(reel, pos) * reel->segment_size + offset_of(pos) + len;
}

static size_t index_until(const struct reel *reel, reel_pos pos, uint32_t place) {
    return (slot_at(reel, pos) * reel->index_size + place + 2) * sizeof(struct entry);
}

void keep_room(struct reel *reel, reel_pos pos, uint32_t place, size_t len) {
    reserve(reel->keep, BYTES, bytes_until(reel, pos, len));
    reserve(reel->keep, INDEX, index_until(reel, pos, place));
    if (place > 0) return;
    index_at(reel, pos)->offset = index_at(reel, pos)->sum = 0;
    head_of(reel->keep)->serials[slot_at(reel, pos)] = serial_of(pos);
}

void reel_note(struct reel *reel, unsigned which, uint64_t number) {
    if (reel->keep != NULL) head_of(reel->keep)->notes[which] = number;
}

uint64_t reel_noted(const struct reel *reel, unsigned which) {
    return reel->keep != NULL ? head_of(reel->keep)->notes[which] : 0;
}

// --- ids of origin servers ---------------------------------------------------------------------------------

void reel_name_next(struct reel *reel, struct str id) {
    struct keep *keep = reel->keep;
    if (keep == NULL) return;
    pthread_mutex_lock(&reel->lock); // an appending thread may find the disk full and end persistence
    reserve(keep, NAMES, (keep->names + (size_t)1) * sizeof(struct name));
    struct name *name = name_at(keep, ++keep->names);
    *name = (struct name){0};
    str_copy(id, name->id, sizeof name->id);
    name->id_sum = sum(name->id, sizeof name->id);
    pthread_mutex_unlock(&reel->lock);
}

void reel_note_heard(struct reel *reel, const struct watermarks_list *heard) {
    if (reel->keep == NULL) return;
    for (uint32_t origin = 1; origin <= reel->keep->names && origin < heard->count; origin++) {
        struct name *name = name_at(reel->keep, origin);
        if (memcmp(name->last, heard->of[origin].last, sizeof name->last) == 0) continue;
        memcpy(name->last, heard->of[origin].last, sizeof name->last);
        name->last_sum = sum(name->last, sizeof name->last);
    }
}

bool reel_was_heard(const struct reel *reel, uint32_t origin, struct str *id, struct watermarks *last) {
    *last = (struct watermarks){0};
    if (reel->keep == NULL || origin > reel->keep->names) return false;
    const struct name *name = name_at(reel->keep, origin);
    *id = str_of(name->id);
    if (name->last_sum == sum(name->last, sizeof name->last))
        memcpy(last->last, name->last, sizeof last->last);
    return true;
}

static void take_names(struct keep *keep) {
    while ((keep->names + (size_t)1) * sizeof(struct name) <= keep->parts[NAMES].ready) {
        const struct name *name = name_at(keep, keep->names + 1);
        if (name->id_sum != sum(name->id, sizeof name->id)) return;
        keep->names++;
    }
}

// --- recovering the file's contents ------------------------------------------------------------------------

static bool is_whole(struct reel *reel, reel_pos pos, uint32_t place) {
    struct entry *entry = index_at(reel, pos) + place;
    if (index_until(reel, pos, place) > reel->keep->parts[INDEX].ready) return false;
    if (place + 1 >= reel->index_size || entry->sum == 0 || entry->offset != offset_of(pos) ||
        entry->origin > reel->keep->names || entry[1].offset > reel->segment_size ||
        entry[1].offset < entry->offset + (uint64_t)REEL_MIN_FRAME)
        return false;
    struct str bytes = {bytes_at(reel, pos), entry[1].offset - entry->offset};
    if (bytes_until(reel, pos, bytes.len) > reel->keep->parts[BYTES].ready) return false;
    bool gone = entry->sum == keep_sum(pos, entry, KEEP_GONE);
    if (gone != ((atomic_load(&entry->source) & ENTRY_GONE) != 0))
        atomic_store(&entry->source, gone ? ENTRY_GONE : REEL_LOCAL);
    if (gone) memset(bytes_at(reel, pos), ' ', bytes.len); // erase the deleted message; it has no readers now
    return gone || entry->sum == keep_sum(pos, entry, keep_hash(bytes));
}

// Recovers the messages of one ring buffer segment up to the first invalid one. Returns false if it stopped
// at a damaged message.
static bool take_segment(struct reel *reel, uint64_t serial) {
    reel_pos pos = pos_of(serial);
    const struct entry *index = index_at(reel, pos);
    uint32_t count = 0;
    for (; is_whole(reel, pos, count); count++) pos = pos_of(serial) | index[count + 1].offset;
    struct segment *segment = segment_at(reel, pos);
    segment->used = offset_of(pos);
    atomic_store(&segment->count, count);
    return count + 1 >= reel->index_size || index[count].sum == 0;
}

static uint64_t find_newest(struct reel *reel) {
    uint64_t newest = 0;
    for (unsigned slot = 0; slot < reel->segment_count; slot++) {
        uint64_t serial = head_of(reel->keep)->serials[slot];
        if (serial > newest && serial < UINT32_MAX && slot_at(reel, pos_of(serial)) == slot &&
            is_whole(reel, pos_of(serial), 0))
            newest = serial;
    }
    // Look for a later ring buffer segment whose first message is damaged.
    for (unsigned slot = 0; slot < reel->segment_count; slot++) {
        reel_pos pos = pos_of(head_of(reel->keep)->serials[slot]);
        if (serial_of(pos) > newest && index_until(reel, pos, 0) <= reel->keep->parts[INDEX].ready &&
            index_at(reel, pos)->sum != 0)
            reel->keep->whole = false;
    }
    return newest;
}

// Recovers the ring buffer from its file up to the first damaged message, and discards everything after it.
static void take_frames(struct reel *reel) {
    struct keep *keep = reel->keep;
    uint64_t *serials = head_of(keep)->serials, newest = find_newest(reel), serial = newest, count = 0;
    uint32_t before = UINT32_MAX; // an offset at which no segment ends
    if (newest == 0) return;
    while (serial > 1 && serials[slot_at(reel, pos_of(serial - 1))] == serial - 1) serial--;
    reel->first = serial;
    for (;; serial++) {
        struct segment *segment = segment_at(reel, pos_of(serial));
        segment->first = count;
        segment->before = before;
        keep->whole &= take_segment(reel, serial);
        count += atomic_load(&segment->count);
        before = segment->used;
        if (serial == newest || !keep->whole) break;
    }
    for (unsigned slot = 0; slot < reel->segment_count; slot++) {
        reel->segments[slot].first -= count; // message counts are relative to this server start
        if (serials[slot] < reel->first || serials[slot] > serial) serials[slot] = 0;
    }
    reel->begun = pos_of(serial) | before;
    atomic_store(&reel->head, reel->begun);
    atomic_store(&reel->tail, pos_of(least_serial(reel, serial, 0)));
}

// --- opening -----------------------------------------------------------------------------------------------

static void read_boot(char boot[BOOT_SIZE]) {
    int fd = open("/proc/sys/kernel/random/boot_id", O_RDONLY | O_CLOEXEC);
    memset(boot, 0, BOOT_SIZE);
    if (fd < 0) return;
    if (read(fd, boot, BOOT_SIZE - 1) < 0) boot[0] = '\0';
    close(fd);
}

static void lay_out(const struct reel *reel, struct keep *keep) {
    const size_t sizes[PARTS] = {
        [HEAD] = sizeof(struct head) + reel->segment_count * sizeof(uint64_t),
        [NAMES] = NODE_ORIGINS_MAX * sizeof(struct name),
        [INDEX] = reel->segment_count * reel->index_size * sizeof(struct entry),
        [BYTES] = reel->segment_count * reel->segment_size,
    };
    size_t at = 0;
    // Each part of the file starts on a page boundary, also on systems with large pages.
    for (int i = 0; i < PARTS; i++) {
        keep->parts[i].at = at;
        keep->parts[i].size = (sizes[i] + STEP - 1) / STEP * STEP;
        at += keep->parts[i].size;
    }
}

static size_t file_size(const struct keep *keep) {
    return keep->parts[BYTES].at + keep->parts[BYTES].size;
}

// Returns false if the file belongs to another server or to a ring buffer of another size, and so cannot be
// reused.
static bool is_ours(const struct keep *keep, const struct head *ours) {
    struct head head;
    return pread(keep->fd, &head, sizeof head, 0) == (ssize_t)sizeof head &&
           memcmp(head.magic, ours->magic, sizeof head.magic) == 0 &&
           memcmp(head.id, ours->id, sizeof head.id) == 0 && head.segments == ours->segments &&
           head.segment_size == ours->segment_size;
}

static int begin_anew(struct keep *keep) {
    int flags = 0;
    if (ftruncate(keep->fd, 0) != 0) return -1;
    // On a copy-on-write file system, overwriting needs new disk space and could fail. Turn copy-on-write
    // off; other file systems do not support this flag.
    if (ioctl(keep->fd, FS_IOC_GETFLAGS, &flags) == 0) {
        flags |= FS_NOCOW_FL;
        (void)ioctl(keep->fd, FS_IOC_SETFLAGS, &flags);
    }
    return 0;
}

static int keep_map(struct keep *keep, const struct head *ours, bool *anew) {
    keep->fd = open(keep->path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (keep->fd < 0 || fchmod(keep->fd, 0600) != 0) return -1;
    *anew = !is_ours(keep, ours);
    if (*anew && begin_anew(keep) != 0) return -1;
    if (ftruncate(keep->fd, (off_t)file_size(keep)) != 0) return -1;
    char *memory = mmap(NULL, file_size(keep), PROT_READ | PROT_WRITE, MAP_SHARED, keep->fd, 0);
    if (memory == MAP_FAILED) return -1;
    for (int i = 0; i < PARTS; i++) keep->parts[i].memory = memory + keep->parts[i].at;
    return 0;
}

// Replaces the ring buffer's anonymous memory with the file's mappings.
static void keep_take_over(struct reel *reel, struct keep *keep) {
    munmap(reel->bytes, reel->segment_count * reel->segment_size);
    munmap(reel->index, reel->segment_count * reel->index_size * sizeof *reel->index);
    reel->bytes = keep->parts[BYTES].memory;
    void *index = keep->parts[INDEX].memory;
    reel->index = index;
    reel->keep = keep;
}

static void keep_begin(struct reel *reel, const struct head *ours, bool anew) {
    struct keep *keep = reel->keep;
    struct head *head = head_of(keep);
    reserve(keep, HEAD, keep->parts[HEAD].size);
    keep->whole = !anew && ours->boot[0] != '\0' && memcmp(head->boot, ours->boot, sizeof head->boot) == 0;
    for (int i = NAMES; i < PARTS; i++) // the file may have been truncated
        reserve(keep, (enum part)i,
                head->ready[i] < keep->parts[i].size ? head->ready[i] : keep->parts[i].size);
    take_names(keep);
    take_frames(reel);
    if (keep->names == 0) reel_name_next(reel, str_of(ours->id));
    // Allocate disk space for the next message's index entry. The previous message, if any, has already
    // written its offset there.
    reel_pos head_pos = atomic_load(&reel->head);
    uint32_t count = atomic_load(&segment_at(reel, head_pos)->count);
    reserve(keep, INDEX, index_until(reel, head_pos, count));
    index_at(reel, head_pos)[count].offset = offset_of(head_pos);
    if (keep->fd >= 0) memcpy(head, ours, offsetof(struct head, ready));
}

void reel_keep(struct reel *reel, const char *directory, const char *file, const char *id) {
    struct head ours = {.magic = MAGIC, .segments = reel->segment_count, .segment_size = reel->segment_size};
    struct keep *keep = calloc(1, sizeof *keep);
    bool anew;
    if (keep == NULL) return;
    str_copy(str_of(id), ours.id, sizeof ours.id);
    read_boot(ours.boot);
    lay_out(reel, keep);
    snprintf(keep->path, sizeof keep->path, "%s/%s", directory, file);
    if (keep_map(keep, &ours, &anew) != 0) {
        log_warn(L_MSG(NOT_KEPT), L_STR("path", keep->path), L_STR("why", strerror(errno)));
        if (keep->fd >= 0) close(keep->fd);
        free(keep);
        return;
    }
    keep_take_over(reel, keep);
    keep_begin(reel, &ours, anew);
}

bool reel_is_whole(const struct reel *reel) {
    return reel->keep != NULL && reel->keep->whole;
}

void keep_close(struct reel *reel) {
    struct keep *keep = reel->keep;
    munmap(keep->parts[HEAD].memory, file_size(keep));
    if (keep->fd >= 0) close(keep->fd);
    free(keep);
}
