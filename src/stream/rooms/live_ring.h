// The in-memory ring buffer for room messages that are not stored: those of live-only rooms, and oversized ones.
// It also carries the event `typing`.
// Every worker reads it for its subscribers, and the main thread copies it to the links between cluster nodes.
// Nothing is replayed, so a message arrives at most once.
//
// A frame is a struct live_header, followed by the message in the form that activity_encode writes.
#pragma once

#include "stream/links/link_output.h"
#include "stream/rooms/typing.h"
#include "wire/room.h"

#define LIVE_RUNS_MAX 64u // other server processes whose latest sequence number is remembered

struct live_ring {
    struct reel *reel;
    size_t frame_max; // bytes
    uint64_t run;     // identifies this process in struct live_header
    struct typing_throttle typing;
    // Only the main thread uses the remaining fields, to drop duplicates while links are being rearranged.
    struct {
        uint64_t run, sequence;
    } received[LIVE_RUNS_MAX];
    unsigned next_received;
};

// The arguments are those of reel_open. Returns -1 if out of memory.
int live_ring_open(struct live_ring *ring, unsigned segments, size_t segment_size, unsigned participants,
                   struct err *err);
void live_ring_close(struct live_ring *ring); // Accepts a zeroed ring.

// Replaces the contents of `frame` with the header and the activity of `message`, sent by `user`. Returns -1 if
// out of memory.
int live_frame_write(struct buf *frame, const struct live_header *header, struct parser *parser,
                     const struct message *message, struct str user);
// Fills `header` and returns the frame's activity.
struct str live_frame_read(const struct reel_frame *frame, struct live_header *header);

enum live_result {
    LIVE_APPENDED,
    LIVE_DROPPED, // The message is a duplicate, too long or incomplete.
    LIVE_BUSY,    // Nothing happened; pass the same message again later.
    LIVE_NO_MEMORY,
};
// Appends a ROOM_BROADCAST that arrived on a link to another node. Main thread only.
enum live_result live_ring_receive(struct live_ring *ring, uint32_t link, struct parser *parser,
                                   const struct message *message, struct buf *scratch);
// Encodes a frame for a link, as struct link_output_words describes. The context is unused.
int live_frame_forward(void *context, struct buf *out, const struct link_output *way,
                       const struct reel_frame *frame);
