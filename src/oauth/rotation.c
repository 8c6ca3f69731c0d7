// The timing of key rotation. See rotation.h.
#include "oauth/rotation.h"

// An immediate withdrawal is dated back by this much, so that it also applies on a node whose clock is late.
#define BACKDATED_MS (3600 * INT64_C(1000))

struct oauth_key_times oauth_rotation_plan(int64_t now_ms, bool immediate) {
    if (immediate) return (struct oauth_key_times){now_ms, now_ms - BACKDATED_MS};
    int64_t signs_from_ms = now_ms + OAUTH_KEY_ANNOUNCED_MS;
    return (struct oauth_key_times){signs_from_ms, signs_from_ms + OAUTH_KEY_RETIRED_MS};
}

size_t oauth_rotation_current(const struct oauth_key_times *keys, size_t count, int64_t now_ms) {
    size_t current = count;
    for (size_t i = 0; i < count; i++) {
        // If no key is due yet, for example because this node's clock is late, the oldest key is used.
        if (now_ms < keys[i].withdrawn_ms && (current == count || keys[i].signs_from_ms <= now_ms))
            current = i;
    }
    return current;
}
