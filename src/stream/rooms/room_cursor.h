// The part of a cursor that follows the dot (ring/cursor.h): a subscriber's position among the stored messages.
//
//   GENERATION-ID        It has received everything up to this ID. The numbers are hexadecimal.
//   GENERATION-ID-LAST   It still expects the latest LAST messages up to this ID.
//   GENERATION-ID-0-LAG  It still expects the update notices after ID minus LAG (update_throttle.h).
//   0                    It is anonymous, and has no position.
//   x                    It has yet to learn that its earlier cursor was invalid.
#pragma once

#include "base/text.h"

#include <stdint.h>

#define ROOM_CURSOR_SIZE 68 // four numbers, three dashes and a terminator
#define ROOM_CURSOR_NONE "0"

struct room_position {
    uint64_t generation; // generation.tag, or 0 for an invalid cursor
    uint64_t id, last, lag;
};

// Moves the position forward to `id`, and its position among the update notices to `updates_id`. Neither moves back.
void room_position_advance(struct room_position *position, uint64_t id, uint64_t updates_id);
// Moves each of the two back to `id` if it is beyond that.
void room_position_limit(struct room_position *position, uint64_t id);

// Returns false for any text but the first three forms, which includes the cursors of earlier releases.
bool room_cursor_parse(struct str text, struct room_position *cursor);
// Returns the text, which it writes to `text`.
struct str room_cursor_format(const struct room_position *cursor, char text[ROOM_CURSOR_SIZE]);
