// Shared by reel.c and reel_file.c.
#pragma once

#include "stream/ring/reel.h"

#include <pthread.h>
#include <stdalign.h>
#include <stdatomic.h>

#define CACHE_LINE 64

// The index entry of one frame. An extra entry after the last frame holds only the offset where that frame
// ends.
struct entry {
    uint64_t sequence, at_ms, author;
    uint32_t offset, origin;
    _Atomic uint32_t source; // ENTRY_GONE is added when the message is deleted
    uint32_t sum;            // if persisted: checksum of the frame and its ID; 0 for no frame
};

#define ENTRY_GONE (1u << 31)

struct segment {
    uint64_t first;         // number of frames appended before this segment
    uint32_t used;          // size in bytes; valid only once the head is in a later segment
    uint32_t before;        // `used` of the previous segment, which may have been overwritten
    _Atomic uint32_t count; // number of frames; stored with release order after their entries
};

struct pin {
    alignas(CACHE_LINE) _Atomic reel_pos tail; // the tail when its read pass began; NO_PIN between passes
};

struct reel { // NOLINT(clang-analyzer-optin.performance.Padding): writers get separate cache lines
    alignas(CACHE_LINE) _Atomic reel_pos head;
    _Atomic uint64_t frames; // total number of frames ever appended
    alignas(CACHE_LINE) _Atomic reel_pos tail;

    alignas(CACHE_LINE) unsigned segment_count; // the fields from here to `lock` are constant
    unsigned participants;
    size_t segment_size, index_size; // bytes and index entries per segment
    struct segment *segments;
    struct pin *pins;
    char *bytes;
    struct entry *index;
    uint64_t first;    // serial number of the first segment
    reel_pos begun;    // frames before this position are from earlier runs
    struct keep *keep; // the backing file; NULL if the buffer is only in memory

    alignas(CACHE_LINE) pthread_mutex_t lock; // held for copying one frame and its bookkeeping
    uint64_t local_sequence;                  // the last sequence number assigned to a local message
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

// Returns the lowest segment serial that readers may access while segment `serial` is being written. One
// retired segment separates it from the next segment to be overwritten. The result never exceeds `serial`,
// because `spare` is at most half the ring.
static inline uint64_t least_serial(const struct reel *reel, uint64_t serial, unsigned spare) {
    uint64_t beyond = serial + 2 + spare;
    return beyond > reel->segment_count + reel->first ? beyond - reel->segment_count : reel->first;
}

// --- reel_file.c -------------------------------------------------------------------------------------------

uint64_t keep_hash(struct str bytes);
// Returns the checksum for the index entry of the frame at `pos`. `hash` is keep_hash of the frame's bytes.
uint32_t keep_sum(reel_pos pos, const struct entry *entry, uint64_t hash);
#define KEEP_GONE 0u // replaces the hash of a deleted frame, whose bytes are wiped at the next start
// Allocates disk space for the frame that is about to be written at `pos`, as entry `place` of its segment.
// The caller holds the lock.
void keep_room(struct reel *reel, reel_pos pos, uint32_t place, size_t len);
void keep_close(struct reel *reel);
