// Tells the members of a room that a user is typing. The event is never stored. It travels through the live ring buffer
// (live_ring.h), and so reaches all workers and the other nodes of a cluster.
#pragma once

#include "base/secret.h"
#include "wire/message_change.h"

#include <stdatomic.h>

#define TYPING_INTERVAL_MS 3000u // A user's typing in one room is forwarded at most this often.
#define TYPING_SLOTS       8192u

// Remembers when each user last typed in each room. Any thread may use it. Pairs of a user and a room share the slots
// by a keyed hash. A pair that loses its slot is forwarded early, which is harmless.
struct typing_throttle {
    struct secret_table_key key;
    _Atomic uint64_t slots[TYPING_SLOTS]; // 32 bits of the hash, and 32 bits of the time
};

void typing_throttle_init(struct typing_throttle *throttle);
// Returns true, and starts a new interval, unless the pair's last interval is still running. `now_ms` is monotonic.
bool typing_throttle_admit(struct typing_throttle *throttle, const struct uuid *user, const struct uuid *room,
                           uint64_t now_ms);

struct stream;

// Announces that `user` is typing in `room`, unless that was announced within the interval or the ring buffer is busy.
// The caller has checked the permission, and runs on the thread of `worker`.
// Returns -1 if the database fails or memory runs out.
int stream_announce_typing(struct stream *stream, unsigned worker, const struct uuid *user,
                           const struct room_ref *room);
