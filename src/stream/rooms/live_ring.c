// The ring buffer for room messages that are not stored. See live_ring.h.
#include "stream/rooms/live_ring.h"

#include "base/clock.h"
#include "base/secret.h"
#include "wire/activity.h"

#include <string.h>

#define RUN_BITS     48u // A run fits into a JSON number without loss.
#define OTHER_ORIGIN 1u  // Any origin but REEL_LOCAL makes the ring buffer keep the sender's sequence number.

int live_ring_open(struct live_ring *ring, unsigned segments, size_t segment_size, unsigned participants,
                   struct err *err) {
    *ring = (struct live_ring){.frame_max = segment_size + sizeof(struct live_header),
                               .run = secret_random_u64() >> (64 - RUN_BITS)};
    typing_throttle_init(&ring->typing);
    ring->reel = reel_open(segments, ring->frame_max, participants, err);
    return ring->reel != NULL ? 0 : -1;
}

void live_ring_close(struct live_ring *ring) {
    reel_close(ring->reel);
    ring->reel = NULL;
}

int live_frame_write(struct buf *frame, const struct live_header *header, struct parser *parser,
                     const struct message *message, struct str user) {
    buf_truncate(frame, 0);
    return buf_append(frame, header, sizeof *header) == 0 ? activity_encode(parser, message, user, frame)
                                                          : -1;
}

struct str live_frame_read(const struct reel_frame *frame, struct live_header *header) {
    memcpy(header, frame->bytes.ptr, sizeof *header);
    return activity_of((struct str){frame->bytes.ptr + sizeof *header, frame->bytes.len - sizeof *header});
}

// Returns where the run's latest sequence number is kept. An unknown run replaces the oldest one.
static uint64_t *latest_sequence(struct live_ring *ring, uint64_t run) {
    for (unsigned i = 0; i < LIVE_RUNS_MAX; i++)
        if (ring->received[i].run == run) return &ring->received[i].sequence;
    unsigned slot = ring->next_received++ % LIVE_RUNS_MAX;
    ring->received[slot].run = run;
    ring->received[slot].sequence = 0;
    return &ring->received[slot].sequence;
}

enum live_result live_ring_receive(struct live_ring *ring, uint32_t link, struct parser *parser,
                                   const struct message *message, struct buf *scratch) {
    struct live_header header;
    if (!room_read_live(message, &header) || header.run == ring->run) return LIVE_DROPPED;
    uint64_t *latest = latest_sequence(ring, header.run);
    if (message->sequence <= *latest) return LIVE_DROPPED;
    if (live_frame_write(scratch, &header, parser, message, activity_user(message)) != 0)
        return LIVE_NO_MEMORY;
    if (scratch->len > ring->frame_max) return LIVE_DROPPED; // The sender's node has a larger max_message.
    struct reel_frame frame = {.bytes = buf_str(scratch),
                               .source = link,
                               .origin = OTHER_ORIGIN,
                               .sequence = message->sequence,
                               .at_ms = message->at_ms};
    // The user's next request may reach this node, and falls into the same interval.
    if (header.typing)
        (void)typing_throttle_admit(&ring->typing, &header.author, &header.room, clock_monotonic_ms());
    if (reel_append(ring->reel, &frame) == REEL_BUSY) return LIVE_BUSY;
    *latest = message->sequence;
    return LIVE_APPENDED;
}

int live_frame_forward(void *context, struct buf *out, const struct link_output *way,
                       const struct reel_frame *frame) {
    struct live_header header;
    (void)context;
    if (frame->source == way->link) return 0;
    struct str activity = live_frame_read(frame, &header);
    return room_write_live(out, &header, frame->sequence, frame->at_ms, activity) == 0 ? 1 : -1;
}
