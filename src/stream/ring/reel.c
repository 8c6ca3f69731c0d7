// The reel: every activity of this server passes here, once.
//
//   reel_append ──► bytes ─► index ─► counts ─► head     one thread at a time, under the lock
//                                                │
//   reel_enter ─► pin ─► spans between a cursor and the head ─► reel_leave     any number at once, no lock
//
// Why no reader ever sees a byte change:
//
// 1. Below the head. Bytes, index, counts and the seals of earlier segments are written before the head that
//    covers them is stored (release); who loads that head (acquire) sees them, and they stay as they are
//    until their segment is recycled.
// 2. Above the tail. Opening serial s+1 overwrites serial r = s+1-N. The tail was moved past r one segment
//    earlier, when s was opened. A pass stores its pin, then loads the tail; the appender stored the tail,
//    and now loads the pins. All four are seq_cst, so they have one order: either the appender finds the pin,
//    which is r or less, and says BUSY; or the pass finds a tail above r and never goes there.
// 3. After the pass. Leaving stores the pin with release and the appender loads it with acquire (seq_cst is
//    both), so whatever a pass read was read before it is overwritten. A pin of a later pass says the same of
//    all passes before it.
//
// The remaining accesses:
//
// - A search of the index may pass the head that its reader loaded. A segment's count (release, acquire)
//   publishes those entries and their bytes.
// - A pin comes from a relaxed load of the tail. A stale value is lower, so it only protects more.
// - The file writer takes its pin under the lock, and then only advances or clears it, as in 3.
// - ENTRY_GONE is relaxed because it publishes no data: a deleted message keeps its bytes in memory.
#include "stream/ring/reel_private.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

// --- opening ---------------------------------------------------------------------------------------------

static void *map(size_t size) {
    void *memory =
        mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    return memory == MAP_FAILED ? NULL : memory;
}

// Aligned and zeroed. Sizes are those of types that are themselves whole cache lines, or are rounded up here.
static void *lines(size_t size) {
    size = (size + CACHE_LINE - 1) / CACHE_LINE * CACHE_LINE;
    void *memory = aligned_alloc(CACHE_LINE, size);
    return memory != NULL ? memset(memory, 0, size) : NULL;
}

struct reel *reel_open(unsigned segments, size_t segment_size, unsigned participants, struct err *err) {
    size_t index_size = segment_size / REEL_MIN_FRAME + 1;
    if (segments < REEL_MIN_SEGMENTS || segments > UINT32_MAX / 2) {
        err_set(err, ERR_INVALID, "a ring buffer needs at least %d segments", REEL_MIN_SEGMENTS);
        return NULL;
    }
    if (segment_size < REEL_MIN_FRAME || segment_size >= UINT32_MAX ||
        segment_size > SIZE_MAX / sizeof(struct entry) / segments) {
        err_set(err, ERR_INVALID, "a ring buffer segment must hold between %d bytes and 4 GiB",
                REEL_MIN_FRAME);
        return NULL;
    }
    struct reel *reel = lines(sizeof *reel);
    if (reel == NULL) goto out_of_memory;
    pthread_mutex_init(&reel->lock, NULL); // without attributes it cannot fail
    reel->segment_count = segments;
    reel->segment_size = segment_size;
    reel->index_size = index_size;
    reel->participants = participants;
    reel->segments = calloc(segments, sizeof *reel->segments);
    reel->pins = lines((participants + (size_t)1) * sizeof *reel->pins);
    reel->bytes = map(segments * segment_size);
    reel->index = map(segments * index_size * sizeof *reel->index);
    if (reel->segments == NULL || reel->pins == NULL || reel->bytes == NULL || reel->index == NULL)
        goto out_of_memory;
    // Frames are rarely the shortest, so most of the index is never touched; huge pages would take it all the same.
    (void)madvise(reel->index, segments * index_size * sizeof *reel->index, MADV_NOHUGEPAGE);
    for (unsigned i = 0; i <= participants; i++) atomic_init(&reel->pins[i].tail, NO_PIN);
    atomic_init(&reel->saved, NOT_SAVING);
    reel->first = 1; // so that position 0 lies before every tail: a cursor nobody set is lapped
    atomic_init(&reel->tail, pos_of(reel->first));
    atomic_init(&reel->head, pos_of(reel->first));
    segment_at(reel, pos_of(reel->first))->before = UINT32_MAX; // no position ends there
    return reel;

out_of_memory:
    err_set(err, ERR_MEMORY, "out of memory for a ring buffer of %u segments of %zu bytes", segments,
            segment_size);
    reel_close(reel);
    return NULL;
}

void reel_close(struct reel *reel) {
    if (reel == NULL) return;
    if (reel->keep != NULL) keep_close(reel);
    if (reel->bytes != NULL) munmap(reel->bytes, reel->segment_count * reel->segment_size);
    if (reel->index != NULL)
        munmap(reel->index, reel->segment_count * reel->index_size * sizeof *reel->index);
    pthread_mutex_destroy(&reel->lock);
    free(reel->pins);
    free(reel->segments);
    free(reel);
}

void reel_go_on(struct reel *reel, uint64_t sequence) {
    reel->local_sequence = sequence - 1;
}

// --- appending -------------------------------------------------------------------------------------------

// Seals the segment that ends at *head and opens the next one there. False, and nothing has changed: a pass
// may still be sending from what would be overwritten.
static bool open_next(struct reel *reel, reel_pos *head) {
    uint64_t serial = serial_of(*head) + 1;
    assert(serial < UINT32_MAX); // 4 PiB with the default segments
    for (unsigned i = 0; i <= reel->participants; i++) {
        if (serial_of(atomic_load(&reel->pins[i].tail)) + reel->segment_count <= serial) return false;
    }
    reel_pos next = pos_of(serial);
    struct segment *segment = segment_at(reel, next);
    segment_at(reel, *head)->used = offset_of(*head);
    segment->before = offset_of(*head);
    segment->first = atomic_load_explicit(&reel->frames, memory_order_relaxed);
    atomic_store_explicit(&segment->count, 0, memory_order_relaxed);
    atomic_store(&reel->tail, pos_of(least_serial(reel, serial, 0)));
    *head = next;
    return true;
}

// A run that is full goes on at place 1 of the next one.
static uint64_t next_local(struct reel *reel) {
    reel->local_sequence += (uint32_t)reel->local_sequence == UINT32_MAX ? 2 : 1;
    return reel->local_sequence;
}

enum reel_result reel_append(struct reel *reel, const struct reel_frame *frame) {
    return reel_append_numbered(reel, frame, NULL);
}

enum reel_result reel_append_numbered(struct reel *reel, const struct reel_frame *frame, uint64_t *sequence) {
    enum reel_result result = REEL_BUSY;
    struct str bytes = frame->bytes;
    assert(bytes.len >= REEL_MIN_FRAME && bytes.len <= reel->segment_size);
    uint64_t hash = reel->keep != NULL && !frame->gone ? keep_hash(bytes) : KEEP_GONE;
    pthread_mutex_lock(&reel->lock);
    reel_pos head = atomic_load_explicit(&reel->head, memory_order_relaxed);
    bool full = bytes.len > reel->segment_size - offset_of(head);
    if (full && !open_next(reel, &head)) goto out;

    struct segment *segment = segment_at(reel, head);
    uint32_t count = atomic_load_explicit(&segment->count, memory_order_relaxed);
    struct entry *entry = index_at(reel, head) + count; // its offset is there already
    entry[1].offset = offset_of(head) + (uint32_t)bytes.len;
    memcpy(bytes_at(reel, head), bytes.ptr, bytes.len);
    atomic_store_explicit(&entry->source, frame->source | (frame->gone ? ENTRY_GONE : 0),
                          memory_order_relaxed);
    entry->origin = frame->origin;
    entry->sequence = frame->origin == REEL_LOCAL ? next_local(reel) : frame->sequence;
    if (sequence != NULL) *sequence = entry->sequence;
    entry->at_ms = frame->at_ms;
    entry->author = frame->author;
    if (reel->keep != NULL) entry->sum = keep_sum(head, entry, hash);
    head += bytes.len;
    atomic_store_explicit(&segment->count, count + 1, memory_order_release);
    atomic_store_explicit(&reel->frames, segment->first + count + 1, memory_order_relaxed);
    atomic_store_explicit(&reel->head, head, memory_order_release);
    result = REEL_OK;
out:
    pthread_mutex_unlock(&reel->lock);
    if (full && reel->keep != NULL) keep_save(reel->keep); // Unsaved segments cannot be recycled.
    return result;
}

reel_pos reel_head(const struct reel *reel) {
    reel_pos head = atomic_load_explicit(&reel->head, memory_order_acquire);
    if (head > atomic_load_explicit(&reel->saved, memory_order_acquire)) keep_save(reel->keep);
    return head;
}

reel_pos reel_replay_tail(const struct reel *reel, reel_pos tail) {
    reel_pos floor = atomic_load(&reel->replay_floor);
    return floor > tail ? floor : tail;
}

bool reel_has_dropped(const struct reel *reel, reel_pos tail) {
    return reel_replay_tail(reel, tail) > pos_of(1);
}

bool reel_is_empty(const struct reel *reel) {
    return atomic_load(&reel->head) <= reel_replay_tail(reel, atomic_load(&reel->tail));
}

uint64_t reel_count(const struct reel *reel) {
    return atomic_load_explicit(&reel->frames, memory_order_relaxed);
}

reel_pos reel_here(struct reel *reel, uint64_t *count, uint64_t *sequence) {
    pthread_mutex_lock(&reel->lock);
    reel_pos head = atomic_load_explicit(&reel->head, memory_order_relaxed);
    *count = reel_count(reel);
    *sequence = reel->local_sequence;
    pthread_mutex_unlock(&reel->lock);
    (void)reel_head(reel); // Saves the messages up to there.
    return head;
}

size_t reel_lag_limit(const struct reel *reel) {
    return (reel->segment_count - 2) * reel->segment_size;
}

size_t reel_lag(const struct reel *reel, reel_pos pos) {
    reel_pos head = reel_head(reel);
    if (head <= pos) return 0;
    return (serial_of(head) - serial_of(pos)) * reel->segment_size + offset_of(head) - offset_of(pos);
}

// --- passes ----------------------------------------------------------------------------------------------

reel_pos reel_enter(struct reel *reel, unsigned participant, unsigned spare) {
    assert(participant < reel->participants && spare <= reel->segment_count / 2);
    _Atomic reel_pos *pin = &reel->pins[participant].tail;
    assert(atomic_load_explicit(pin, memory_order_relaxed) == NO_PIN); // passes do not nest
    atomic_store(pin, atomic_load_explicit(&reel->tail, memory_order_relaxed));
    reel_pos tail = atomic_load(&reel->tail); // it may have moved before the pin was seen
    reel_pos strict = pos_of(least_serial(reel, serial_of(reel_head(reel)), spare));
    return strict > tail ? strict : tail;
}

void reel_leave(struct reel *reel, unsigned participant) {
    assert(participant < reel->participants);
    atomic_store_explicit(&reel->pins[participant].tail, NO_PIN, memory_order_release);
}

bool reel_lapped(const struct reel *reel, reel_pos *pos, reel_pos tail) {
    if (*pos >= tail) return false;
    if (serial_of(*pos) + 1 != serial_of(tail) || offset_of(*pos) != segment_at(reel, tail)->before)
        return true;
    *pos = tail;
    return false;
}

// Into the next segment, when `pos` stands at the end of a sealed one. `end` is beyond it.
static reel_pos step(const struct reel *reel, reel_pos pos, reel_pos end) {
    if (serial_of(pos) == serial_of(end)) return pos;
    uint32_t used = segment_at(reel, pos)->used;
    assert(offset_of(pos) <= used);
    return offset_of(pos) == used ? pos_of(serial_of(pos) + 1) : pos;
}

struct str reel_span(const struct reel *reel, reel_pos *pos, reel_pos end) {
    if (*pos >= end) return (struct str){0};
    *pos = step(reel, *pos, end);
    uint32_t until = serial_of(*pos) == serial_of(end) ? offset_of(end) : segment_at(reel, *pos)->used;
    return (struct str){.ptr = bytes_at(reel, *pos), .len = until - offset_of(*pos)};
}

// How many frames of its segment end at `pos` or before it; of a frame that begins there, its place in the
// index. Most who ask stand a few frames before the end, so the search starts there, in longer and longer
// strides. For them that is as fast as remembering the answer, and the shards need not share a memory of it.
static uint32_t frames_until(const struct reel *reel, reel_pos pos) {
    const struct entry *index = index_at(reel, pos);
    uint32_t offset = offset_of(pos), least = 0;
    uint32_t most = atomic_load_explicit(&segment_at(reel, pos)->count, memory_order_acquire);
    if (index[most].offset == offset) return most; // the head, or the end of a sealed segment
    for (uint32_t stride = 1; stride <= most; stride *= 2) {
        if (index[most - stride + 1].offset <= offset) {
            least = most - stride + 1;
            break;
        }
        most -= stride;
    }
    while (least < most) { // at least `least` and at most `most` of them end at or before `pos`
        uint32_t middle = least + (most - least) / 2;
        if (index[middle + 1].offset <= offset)
            least = middle + 1;
        else
            most = middle;
    }
    return least;
}

// Of the frame at `pos`, the `place`-th of its segment.
static bool frame_at(const struct reel *reel, reel_pos pos, uint32_t place, reel_pos end,
                     struct reel_frame *frame) {
    const struct entry *entry = index_at(reel, pos) + place;
    assert(entry->offset == offset_of(pos)); // a frame's beginning
    bool earlier = pos < reel->begun;
    uint32_t source = atomic_load_explicit(&entry->source, memory_order_relaxed);
    *frame = (struct reel_frame){
        .bytes = {.ptr = bytes_at(reel, pos), .len = entry[1].offset - entry->offset},
        .source = earlier ? REEL_LOCAL : source & ~ENTRY_GONE,
        .origin = earlier && entry->origin == REEL_LOCAL ? REEL_OURSELVES : entry->origin,
        .sequence = entry->sequence,
        .at_ms = entry->at_ms,
        .author = entry->author,
        .gone = (source & ENTRY_GONE) != 0,
        .next = pos_of(serial_of(pos)) | entry[1].offset,
        .place = place,
    };
    return frame->next <= end;
}

bool reel_frame(const struct reel *reel, reel_pos pos, reel_pos end, struct reel_frame *frame) {
    if (pos >= end) return false;
    pos = step(reel, pos, end);
    return pos < end && frame_at(reel, pos, frames_until(reel, pos), end, frame);
}

bool reel_frame_next(const struct reel *reel, reel_pos end, struct reel_frame *frame) {
    if (frame->next >= end) return false;
    reel_pos pos = step(reel, frame->next, end);
    return pos < end && frame_at(reel, pos, pos == frame->next ? frame->place + 1 : 0, end, frame);
}

struct reel_back reel_back_from(const struct reel *reel, reel_pos pos) {
    return (struct reel_back){.pos = pos, .place = frames_until(reel, pos)};
}

bool reel_frame_before(const struct reel *reel, reel_pos tail, struct reel_back *back,
                       struct reel_frame *frame) {
    if (back->pos <= tail) return false;
    if (back->place == 0) {
        reel_pos before = pos_of(serial_of(back->pos) - 1);
        if (serial_of(before) < serial_of(tail) || (before | segment_at(reel, before)->used) <= tail)
            return false;
        back->pos = before | segment_at(reel, before)->used;
        back->place = atomic_load_explicit(&segment_at(reel, before)->count, memory_order_acquire);
    }
    const struct entry *entry = index_at(reel, back->pos) + --back->place;
    back->pos = pos_of(serial_of(back->pos)) | entry->offset;
    return frame_at(reel, back->pos, back->place, UINT64_MAX, frame);
}

bool reel_find(const struct reel *reel, reel_pos tail, uint32_t origin, uint64_t sequence,
               struct reel_frame *frame) {
    for (reel_pos at = pos_of(serial_of(reel_head(reel))); at >= tail; at -= pos_of(1)) {
        const struct entry *index = index_at(reel, at);
        for (uint32_t i = atomic_load_explicit(&segment_at(reel, at)->count, memory_order_acquire);
             i-- > 0;) {
            if (index[i].sequence != sequence) continue; // as are almost all: who asks often holds up nobody
            (void)frame_at(reel, at | index[i].offset, i, UINT64_MAX, frame);
            if (frame->origin == origin) return !frame->gone;
        }
    }
    return false;
}

void reel_take_back(struct reel *reel, const struct reel_frame *frame) {
    if (reel->keep != NULL)
        keep_delete(reel->keep, frame);
    else
        atomic_fetch_or_explicit(&index_at(reel, frame->next)[frame->place].source, ENTRY_GONE,
                                 memory_order_relaxed);
}

uint64_t reel_frames_between(const struct reel *reel, reel_pos from, reel_pos to) {
    assert(from <= to);
    if (from == to) return 0;
    return segment_at(reel, to)->first + frames_until(reel, to) - segment_at(reel, from)->first -
           frames_until(reel, from);
}
