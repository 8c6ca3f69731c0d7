// The rules of eviction that retention.c applies and retention_count.c predicts.
#pragma once

#include <stdint.h>

#define CHUNK_ROWS     64 // rows that are selected at a time, and evicted from one author
#define EVICTION_SLACK (UINT64_C(64) << 10)

// Eviction frees a little more than necessary, so that it need not run for every message.
static inline uint64_t retention_goal(uint64_t limit) {
    return limit - (limit / 64 < EVICTION_SLACK ? limit / 64 : EVICTION_SLACK);
}
