// A cursor is a token that records which public messages a client has received. It does not depend on the
// client or on the server that issued it, so it is valid on every server and after every restart.
//
//   AQjTq1lYEhgv…    In base64url: the byte 1; for each run of a server (tree/watermarks.h), a tag of 5 bytes
//                    and the last position as a varint; and a checksum of 2 bytes.
//   AQjTq1lYEhgv….x  The text after a dot is the position in rooms (rooms/room_cursor.h). A client that has not
//                    subscribed to rooms gets that text back unchanged.
//
// Only a server's latest four runs are tracked, and older runs count as received. A tag reveals neither the
// server nor the age of a run. A cursor with four runs of one server therefore also has their floor: an entry
// with the tag of run CURSOR_FLOOR, and the oldest of the four runs in place of a position. Without the floor,
// a server that has not seen the latest run would replay its own oldest run to the client.
//
// A forged cursor can only select a wrong position.
#pragma once

#include "base/buf.h"
#include "tree/watermarks.h"

#include <stdbool.h>
#include <stdint.h>

#define CURSOR_MAX   4096u      // The maximum length in characters.
#define CURSOR_FLOOR UINT64_MAX // No real run has this number.

// Returns the tag of a server's run. Clients store tags, so this hash must never change.
uint64_t cursor_tag(struct str id, uint64_t run);

struct cursor_run {
    uint64_t tag;
    uint32_t place; // The position of the last received message in the run.
};
struct cursor {
    struct cursor_run *runs; // Sorted by tag.
    size_t count;
    struct str behind; // The text after the dot. It points into the parsed text.
};
// Returns -1 if the text is not a valid cursor or memory runs out. There is then nothing to free.
int cursor_read(struct str text, struct cursor *cursor);
void cursor_free(struct cursor *cursor);
// Returns NULL if the cursor has no entry with this tag.
const struct cursor_run *cursor_find(const struct cursor *cursor, uint64_t tag);
// Removes an entry that cursor_find has returned.
void cursor_drop(struct cursor *cursor, const struct cursor_run *run);

// Returns the oldest of the four tracked runs, or 0 if there are fewer.
uint32_t cursor_floor(const struct watermarks *heard);
// Marks the runs of `ours` that are older than the floor with this tag as received in `theirs`. Removes the
// floor from the cursor once `ours` has three runs at or above it. The fourth may be this server's current run,
// which is an origin of its own. Returns 1 if there were older runs, 0 if not, and -1 if out of memory.
int cursor_take_floor(struct cursor *cursor, uint64_t tag, const struct watermarks *ours,
                      struct watermarks_list *theirs, uint32_t origin);

// To write a cursor, call cursor_begin, cursor_add for each run, and cursor_end, which appends it to `text`.
// Runs that exceed CURSOR_MAX are left out, and so count as never received. The last two functions return -1
// if out of memory.
void cursor_begin(struct buf *raw);
int cursor_add(struct buf *raw, uint64_t tag, uint32_t place);
int cursor_end(struct buf *raw, struct str behind, struct buf *text);
