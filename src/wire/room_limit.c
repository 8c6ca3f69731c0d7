// Set operations on an application's rooms. See room_limit.h.
#include "wire/room_limit.h"

bool room_limit_covers(const struct room_limit *limit, const struct uuid *room) {
    for (unsigned i = 0; i < limit->count; i++)
        if (uuid_equal(&limit->rooms[i], room)) return true;
    return !limit->applies;
}

bool room_limit_intersect(struct room_limit *limit, const struct room_limit *other) {
    if (!limit->applies) {
        *limit = *other;
        return other->applies;
    }
    unsigned before = limit->count;
    limit->count = 0;
    for (unsigned i = 0; i < before; i++)
        if (room_limit_covers(other, &limit->rooms[i])) limit->rooms[limit->count++] = limit->rooms[i];
    return limit->count != before;
}

// An XOR is enough, because the server draws the UUIDs of rooms at random.
struct uuid room_limit_fingerprint(const struct room_limit *limit) {
    struct uuid sum = {.bytes = {limit->applies}};
    for (unsigned i = 0; i < limit->count; i++)
        for (size_t at = 1; at < sizeof sum.bytes; at++) sum.bytes[at] ^= limit->rooms[i].bytes[at];
    return sum;
}
