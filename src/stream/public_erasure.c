// Finds the public messages of one account in the ring buffer. See public_erasure.h.
#include "stream/public_erasure.h"

#include "stream/publish_private.h"
#include "stream/stream_private.h"
#include "wire/value.h"

#include <string.h>

#define SLICE_FRAMES  20000
#define DELETION_COST 200 // A deletion writes to the ring buffer's file, and counts as this many frames.

static bool ends_with(struct str text, struct str end) {
    return text.len >= end.len && memcmp(text.ptr + text.len - end.len, end.ptr, end.len) == 0;
}

// `signature` is how activity_encode ends a frame of the login.
static int examine(struct shard *shard, struct public_erasure *erasure, struct str signature) {
    struct hub *hub = shard->hub;
    const struct sender deleter = {.user = str_of(erasure->deleter ? erasure->deleter : ""),
                                   .paid_us = &(uint64_t){0}};
    uint64_t author = publish_author_of(&erasure->account);
    // The short form of an imported UUID can equal one of the values that stand for no account.
    bool is_distinct = author > REEL_ANYBODY && author != REEL_DELETES;
    reel_pos head = reel_head(hub->reel);
    struct reel_frame frame;
    bool more = reel_frame(hub->reel, erasure->position, head, &frame);
    for (int cost = 0; more && cost < SLICE_FRAMES; cost++, more = reel_frame_next(hub->reel, head, &frame)) {
        bool is_message = !frame.gone && frame.author != REEL_DELETES;
        bool is_own = is_message && is_distinct && frame.author == author;
        if (is_own && erasure->deleter != NULL) {
            const struct message_run name = {known_name(&hub->known, frame.origin), frame.sequence};
            int deleted = publish_deletion(shard, &deleter, &name, &frame);
            if (deleted != 1) return deleted < 0 ? -1 : 1;
            cost += DELETION_COST;
        }
        erasure->own += is_own;
        erasure->namesakes += is_message && !is_own && ends_with(frame.bytes, signature);
        erasure->position = frame.next;
    }
    return more;
}

int public_erasure_step(struct stream *stream, unsigned worker, struct public_erasure *erasure) {
    struct shard *shard = &stream->shards[worker];
    struct reel *reel = shard->hub->reel;
    struct buf signature = {0};
    int more = -1;
    if (buf_append_text(&signature, "\"authenticated_user\":") == 0 &&
        value_write_text(&signature, str_of(erasure->login)) == 0 &&
        buf_append_text(&signature, "}}\n") == 0) {
        // The pass includes the oldest segments, which only links to other servers still read.
        reel_pos tail = reel_enter(reel, shard->listeners.participant, 0);
        if (erasure->position < tail) erasure->position = tail;
        more = examine(shard, erasure, buf_str(&signature));
        reel_leave(reel, shard->listeners.participant);
    }
    buf_free(&signature);
    return more;
}
