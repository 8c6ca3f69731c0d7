// Shared by reel.c and reel_file.c.
#pragma once

#include "stream/ring/reel.h"

#include <pthread.h>
#include <stdalign.h>
#include <stdatomic.h>

#define CACHE_LINE 64

// Of the index: one frame. Behind the last one stands one with only its offset, where that frame ends.
struct entry {
    uint64_t sequence, at_ms, author;
    uint32_t offset, origin;
    _Atomic uint32_t source; // ENTRY_GONE is added when the frame is taken back
    uint32_t sum;            // where the reel is kept: of the frame and its name; 0: there is none
};

#define ENTRY_GONE (1u << 31)

struct segment {
    uint64_t first;         // frames appended before its first one
    uint32_t used;          // bytes, once sealed: read only when the head is in a later segment
    uint32_t before;        // `used` of the segment before it, which may be gone
    _Atomic uint32_t count; // frames; release, after their entries
};

struct pin {
    alignas(CACHE_LINE) _Atomic reel_pos tail; // the tail when its pass began, NO_PIN between passes
};

struct reel { // NOLINT(clang-analyzer-optin.performance.Padding): who writes has a cache line apart
    alignas(CACHE_LINE) _Atomic reel_pos head;
    _Atomic uint64_t frames; // ever appended
    alignas(CACHE_LINE) _Atomic reel_pos tail;

    alignas(CACHE_LINE) unsigned segment_count; // from here on nothing changes, up to the lock
    unsigned participants;
    size_t segment_size, index_size; // per segment: bytes, entries
    struct segment *segments;
    struct pin *pins;
    char *bytes;
    struct entry *index;
    uint64_t first;    // serial: nothing lies before it
    reel_pos begun;    // frames before it are of earlier runs
    struct keep *keep; // NULL: it ends with the process

    alignas(CACHE_LINE) pthread_mutex_t lock; // held for copying one frame and its bookkeeping
    uint64_t local_sequence;                  // the last one given
};

static inline reel_pos pos_of(uint64_t serial) {
    return serial << 32;
}

static inline uint64_t serial_of(reel_pos pos) {
    return pos >> 32;
}

static inline uint32_t offset_of(reel_pos pos) {
    return (uint32_t)pos;
}

static inline size_t slot_at(const struct reel *reel, reel_pos pos) {
    return (serial_of(pos) - 1) % reel->segment_count; // the first serial is 1
}

static inline struct segment *segment_at(const struct reel *reel, reel_pos pos) {
    return &reel->segments[slot_at(reel, pos)];
}

static inline struct entry *index_at(const struct reel *reel, reel_pos pos) {
    return &reel->index[slot_at(reel, pos) * reel->index_size];
}

static inline char *bytes_at(const struct reel *reel, reel_pos pos) {
    return &reel->bytes[slot_at(reel, pos) * reel->segment_size + offset_of(pos)];
}

// The least serial that readers may reach while `serial` is being written; one retired segment lies between
// it and the next one to be overwritten. Never above `serial`, as `spare` is at most half the ring.
static inline uint64_t least_serial(const struct reel *reel, uint64_t serial, unsigned spare) {
    uint64_t beyond = serial + 2 + spare;
    return beyond > reel->segment_count + reel->first ? beyond - reel->segment_count : reel->first;
}

// --- reel_file.c -------------------------------------------------------------------------------------------

uint64_t keep_hash(struct str bytes);
// Of a frame's entry at `pos`, whose bytes have that hash.
uint32_t keep_sum(reel_pos pos, const struct entry *entry, uint64_t hash);
#define KEEP_GONE                                                                                            \
    0u // in place of the hash, when the frame is taken back: its bytes are wiped at the next start
// With the lock: the frame at `pos`, the `place`-th of its segment, is about to be written.
void keep_room(struct reel *reel, reel_pos pos, uint32_t place, size_t len);
void keep_close(struct reel *reel);
