// When keys start and stop being used.
//
//   rotation ──2 days──► the new key signs ──30 days──► the old key is withdrawn
//
// The new key is published at once, so that applications that cache keys learn it before they need it. The
// old key outlives every refresh token that it encrypted, because an unused grant expires after 30 days.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define OAUTH_KEY_ANNOUNCED_MS (2 * 24 * 3600 * INT64_C(1000))
#define OAUTH_KEY_RETIRED_MS   (30 * 24 * 3600 * INT64_C(1000))

struct oauth_key_times { // Unix times in milliseconds
    int64_t signs_from_ms, withdrawn_ms;
};

// Returns when the new key of a rotation signs, and when the older keys are withdrawn. `immediate` is for a
// key that has leaked.
struct oauth_key_times oauth_rotation_plan(int64_t now_ms, bool immediate);
// Returns the index of the key to use for new tokens, or `count` if all keys are withdrawn. The keys are
// ordered from oldest to newest.
size_t oauth_rotation_current(const struct oauth_key_times *keys, size_t count, int64_t now_ms);
