// The routes for stored room messages (history.c) and read markers (read_markers.c).
#pragma once

#include "http/api_section.h"
#include "http/steps.h"

extern const struct api_section history_api;
extern const struct api_section read_markers_api;
extern const struct api_section preferences_api;
extern const struct step preference_write_steps[]; // for an idempotent write that responds with 204

// Reads the parameter `thread`, and sets *id to 0 without it. Returns false after it has sent an error response.
bool history_read_thread(struct call *call, uint64_t *id);
#define HISTORY_THREAD_NEEDS_ROOM "threads belong to a room; add to=ROOM or with=USER"
