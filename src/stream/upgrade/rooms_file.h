// Reads the ring buffer file in which earlier releases kept room messages. It never writes to the file. The
// geometry comes from the file's header, and the IDs of the server and the kernel boot are not compared, so a
// copied file or a change of options loses nothing.
//
//   header │ names of origin servers │ index: one run of entries per segment │ frames: one run per segment
//
// A frame is the room's UUID and two database revisions, followed by an ACTIVITY_BROADCAST line. Its index entry
// has a checksum over the frame and its position, which rejects torn writes and earlier laps of the ring.
#pragma once

#include "base/err.h"
#include "base/text.h"
#include "base/uuid.h"

#include <stdbool.h>
#include <stdint.h>

struct rooms_file;

// Opens the file behind `fd`, which stays the caller's and must stay open. Returns NULL with ERR_INVALID if
// the header is not that of a ring buffer file.
struct rooms_file *rooms_file_open(int fd, struct err *err);
void rooms_file_close(struct rooms_file *file); // accepts NULL
// Returns the tag of the database generation to which the messages belong (stream/rooms/generation.h).
uint64_t rooms_file_generation(const struct rooms_file *file);

// A message or a deletion. The strings are valid until the next call.
struct old_message {
    struct str origin; // with `number`, the name under which clients know the message
    uint64_t number;
    uint64_t at_ms;
    bool deleted; // the named message was deleted; the remaining fields are zero
    struct uuid group;
    uint64_t clock;  // members who joined after this database revision cannot read the message
    uint64_t author; // the XOR of the two halves of the account's UUID
    struct str activity;
};

// Reads the next record, oldest first. Returns 1 on success, 0 at the end, and -1 if reading fails. It skips
// damaged and oversized frames, and those that an earlier generation left behind.
int rooms_file_next(struct rooms_file *file, struct old_message *message, struct err *err);
void rooms_file_rewind(struct rooms_file *file);

struct rooms_file_skipped { // frames skipped since the last rewind
    uint64_t damaged;
    uint64_t oversized; // larger than STORED_MESSAGE_MAX
};
struct rooms_file_skipped rooms_file_skipped(const struct rooms_file *file);

// --- the layout, which the tests also need. Numbers are in the machine's byte order. ------------------------

#define ROOMS_FILE_MAGIC     "herald reel 4\n"
#define ROOMS_FILE_ALIGNMENT 65536u // each of the four parts starts at a multiple of this
#define ROOMS_FILE_ORIGINS   65536u // capacity of the list of names
#define ROOMS_FILE_ID_SIZE   72
#define ROOMS_FILE_FRAME_MIN 64u
#define ROOMS_FILE_DELETES   UINT64_MAX // the author of a frame that announces a deletion

struct rooms_file_header { // followed by the serial number of each segment, or 0 if it is unused
    char magic[16];
    char id[ROOMS_FILE_ID_SIZE]; // the server that wrote the file
    char boot[40];
    uint64_t segments, segment_size;
    uint64_t allocated[4];
    uint64_t generation; // the low 40 bits are the tag
    uint64_t highest_clock;
    uint64_t floor; // frames before this position (serial << 32 | offset) are of an earlier generation
    uint64_t end;
};

struct rooms_file_origin {
    char id[ROOMS_FILE_ID_SIZE];
    uint64_t received[4];
    uint32_t id_sum, received_sum;
};

struct rooms_file_frame { // followed by the line
    struct uuid group;    // nil in the placeholder for a message that was deleted before it reached this node
    uint64_t clock, readers_clock;
};
