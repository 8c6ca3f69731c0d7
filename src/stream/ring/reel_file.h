// The file in which the ring buffer outlives its process. Shared by reel_file.c, which loads it, and
// reel_save.c, which writes it. The file is sparse and has four parts:
//
//   head    the format, the server's id, and the serial of the segment in each slot
//   names   the ids of the origin servers, in order, with their watermarks
//   index   ┐ as in reel.c. Each entry has a checksum over the frame, its ID, its time and its position,
//   bytes   ┘ so an incomplete frame, or one left from an earlier lap of the ring, is rejected.
//
// A file that is one byte too long lacks the newest messages, because a write failed. Growing a sparse file
// needs no data block, so this mark can be set on a disk that refuses every write.
#pragma once

#include "stream/ring/reel_private.h"

#include <limits.h>
#include <sys/types.h>

#define FILE_MAGIC     "herald reel 4\n"
#define FILE_ALIGNMENT ((size_t)64 * 1024) // Each part starts at a multiple of this.
#define FILE_BOOT_SIZE 40
#define FILE_ID_SIZE   72
#define NOTE_REPLAY    (REEL_NOTES - 1) // This note holds the position before which nothing is replayed.

enum file_part { PART_HEAD, PART_NAMES, PART_INDEX, PART_BYTES, PART_END };

// The serial of each slot follows as a uint64_t, which is 0 for an empty slot.
struct file_head {
    char magic[16];
    char id[FILE_ID_SIZE];     // the server that owns the file
    char boot[FILE_BOOT_SIZE]; // the kernel's boot id; if it is unchanged, no page was lost
    uint64_t segments, segment_size;
    uint64_t sizes[PART_END]; // the size of each part
    uint64_t notes[REEL_NOTES];
};

struct file_name {
    char id[FILE_ID_SIZE];
    uint64_t last[WATERMARKS_RUNS]; // last sequence numbers received from server `id`
    uint32_t id_sum, last_sum;
};

struct keep {
    struct reel *reel;
    char path[PATH_MAX];
    bool whole;              // See reel_is_whole.
    uint32_t damaged_origin; // See reel_damaged_origin.

    // The ring buffer's mutex guards these fields.
    struct file_head head;
    struct file_name *names; // Origin 1 has index 0.
    uint32_t name_count;
    bool head_changed;     // `head` or `names` differs from the file.
    bool unsaved_deletion; // The file holds a message that was deleted while writing was suspended.
    bool closing;
    pthread_cond_t retry; // Wakes the retry thread.

    // This mutex is held while the file is written, and guards the remaining fields. It is taken before the
    // ring buffer's mutex.
    pthread_mutex_t lock;
    int fd;
    bool outdated;          // The file must be replaced as a whole.
    reel_pos written;       // The file has the messages before this position.
    uint64_t written_count; // reel_count at that position
    uint64_t checked_ms;    // when the file's size was last checked
    bool has_thread;
    pthread_t thread;
};

// --- reel_file.c -------------------------------------------------------------------------------------------

uint32_t keep_checksum(const void *of, size_t size); // Never returns 0.
// Returns where a part of the file begins. PART_END gives the file's size.
off_t keep_part_offset(const struct reel *reel, enum file_part part);
// These three return the file offset of a slot's serial, of its index, and of the message at `pos`.
off_t keep_serial_offset(size_t slot);
off_t keep_index_offset(const struct reel *reel, reel_pos pos);
off_t keep_bytes_offset(const struct reel *reel, reel_pos pos);

// --- reel_save.c -------------------------------------------------------------------------------------------

// Brings the file up to date with the loaded ring buffer, and from then on saves every change.
void keep_start(struct keep *keep);
// Saves what is pending, and logs the number of messages that could not be saved.
void keep_stop(struct keep *keep);
