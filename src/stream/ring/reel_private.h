// Shared by reel.c, reel_file.c and reel_save.c.
#pragma once

#include "stream/ring/reel.h"

#include <pthread.h>
#include <stdalign.h>
#include <stdatomic.h>

#define CACHE_LINE 64

// The index entry of one stored message (a "frame"). An extra entry after the last message holds only the
// offset where that message ends.
struct entry {
    uint64_t sequence, at_ms, author;
    uint32_t offset, origin;
    _Atomic uint32_t source; // ENTRY_GONE is added when the message is deleted
    uint32_t sum;            // if persisted: checksum of the message and its ID; 0 if unused
};

#define ENTRY_GONE (1u << 31)

struct segment {
    uint64_t first;         // number of messages appended before this segment
    uint32_t used;          // size in bytes; valid only once writing has moved to a later segment
    uint32_t before;        // `used` of the previous segment, which may have been overwritten
    _Atomic uint32_t count; // number of messages; stored with release order after their entries
};

#define NO_PIN     UINT64_MAX
#define NOT_SAVING UINT64_MAX

struct pin {
    alignas(CACHE_LINE) _Atomic reel_pos tail; // oldest position this thread may read; NO_PIN when idle
};

struct reel { // NOLINT(clang-analyzer-optin.performance.Padding): writers get separate cache lines
    alignas(CACHE_LINE) _Atomic reel_pos head;
    _Atomic uint64_t frames; // total number of messages ever appended
    alignas(CACHE_LINE) _Atomic reel_pos tail;
    _Atomic reel_pos saved;        // The file has the messages before this position; or NOT_SAVING.
    _Atomic reel_pos replay_floor; // See reel_forbid_replay.

    alignas(CACHE_LINE) unsigned segment_count; // the fields from here to `lock` are constant
    unsigned participants;
    size_t segment_size, index_size; // bytes and index entries per segment
    struct segment *segments;
    struct pin *pins; // one for each participant, and one for writing the file
    char *bytes;
    struct entry *index;
    uint64_t first;    // serial number of the first segment
    reel_pos begun;    // messages before this position predate this server start
    struct keep *keep; // the backing file; NULL if the buffer is only in memory

    alignas(CACHE_LINE) pthread_mutex_t lock; // held while one message is copied in and indexed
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

// Returns the serial number of the oldest ring buffer segment that readers may access while segment `serial`
// is being written. One unused segment separates it from the next segment to be overwritten. The result never
// exceeds `serial`, because `spare` is at most half the ring.
static inline uint64_t least_serial(const struct reel *reel, uint64_t serial, unsigned spare) {
    uint64_t beyond = serial + 2 + spare;
    return beyond > reel->segment_count + reel->first ? beyond - reel->segment_count : reel->first;
}

// --- reel_file.c and reel_save.c ---------------------------------------------------------------------------

uint64_t keep_hash(struct str bytes);
// Returns the checksum for the index entry of the message at `pos`. `hash` is keep_hash of the message's
// bytes.
uint32_t keep_sum(reel_pos pos, const struct entry *entry, uint64_t hash);
#define KEEP_GONE 0u // replaces the hash of a deleted message, whose bytes are erased in the file
// These two write to the file, so the caller must not hold the ring buffer's mutex.
void keep_save(struct keep *keep);                                   // Writes all pending changes.
void keep_delete(struct keep *keep, const struct reel_frame *frame); // Deletes in memory and in the file.
void keep_close(struct reel *reel);
