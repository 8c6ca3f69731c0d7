// Announces that a user is typing. See typing.h.
#include "stream/rooms/typing.h"

#include "base/clock.h"
#include "stream/clients/shard.h"
#include "stream/stream_private.h"
#include "wire/activity.h"

void typing_throttle_init(struct typing_throttle *throttle) {
    secret_random(&throttle->key, sizeof throttle->key);
    for (unsigned i = 0; i < TYPING_SLOTS; i++) atomic_init(&throttle->slots[i], 0);
}

bool typing_throttle_admit(struct typing_throttle *throttle, const struct uuid *user, const struct uuid *room,
                           uint64_t now_ms) {
    const struct uuid pair[2] = {*user, *room};
    uint64_t hash = secret_table_hash(&throttle->key, (struct str){(const char *)pair, sizeof pair});
    _Atomic uint64_t *slot = &throttle->slots[hash % TYPING_SLOTS];
    uint64_t last = atomic_load(slot), tag = hash >> 32;
    if (last >> 32 == tag && (uint32_t)(now_ms - last) < TYPING_INTERVAL_MS) return false;
    return atomic_compare_exchange_strong(slot, &last, tag << 32 | (uint32_t)now_ms);
}

int stream_announce_typing(struct stream *stream, unsigned worker, const struct uuid *user,
                           const struct room_ref *room) {
    struct shard *shard = &stream->shards[worker];
    struct live_ring *live = &shard->hub->live;
    struct seats *seats = &shard->rooms.seats;
    if (shard->watch == NULL) return 0; // The server has stopped.
    if (!typing_throttle_admit(&live->typing, user, &room->uuid, clock_monotonic_ms())) return 0;
    if (seats_look(seats) != 0) return -1;
    const struct live_header header = {.room = room->uuid,
                                       .direct = room->direct,
                                       .typing = true,
                                       .author = *user,
                                       .generation = seats->generation,
                                       .clock = seats->clock,
                                       .run = live->run};
    buf_truncate(&shard->frame, 0);
    if (buf_append(&shard->frame, &header, sizeof header) != 0 ||
        buf_append_text(&shard->frame, ACTIVITY_FRAME_PREFIX "\"activity\":{}}\n") != 0)
        return -1;
    struct reel_frame frame = {.bytes = buf_str(&shard->frame), .at_ms = (uint64_t)clock_wall_ms()};
    if (reel_append(live->reel, &frame) != REEL_BUSY) shard->appended = true;
    return 0;
}
