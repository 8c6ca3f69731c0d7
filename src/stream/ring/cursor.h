// A cursor: all that a client has heard, as text that it keeps. It says nothing of a server or of the client, so it holds at every
// server, and after every restart.
//
//   AQjTq1lYEhgv…    base64url of   1, then for each run of a server (tree/watermarks.h) 5 bytes that stand for it and its last place
//                                   as a varint, then 2 bytes that show whether it was damaged
//   AQjTq1lYEhgv….x  what stands behind a dot is of rooms (rooms/room_cursor.h); to who has not asked for them it is given back as it came
//
// Of a server's runs before the latest four all counts as heard. Tags tell neither whose a run is nor how old, so a cursor that has
// four of one server also has their floor: the tag of run CURSOR_FLOOR, with the oldest of the four where a place would be. Without
// it a server that has not heard of the latest run would take its own oldest one for new to the client.
//
// A forged one can only name a wrong place.
#pragma once

#include "base/buf.h"
#include "tree/watermarks.h"

#include <stdbool.h>
#include <stdint.h>

#define CURSOR_MAX   4096u      // characters
#define CURSOR_FLOOR UINT64_MAX // no run has this number

// What stands for a run. Others keep it: the way it is made never changes.
uint64_t cursor_tag(struct str id, uint64_t run);

struct cursor_run {
    uint64_t tag;
    uint32_t place;
};
struct cursor {
    struct cursor_run *runs; // by tag
    size_t count;
    struct str behind; // the dot; of the text that was read
};
// -1: it is none, or memory is out; there is nothing to free then.
int cursor_read(struct str text, struct cursor *cursor);
void cursor_free(struct cursor *cursor);
const struct cursor_run *cursor_find(const struct cursor *cursor, uint64_t tag); // NULL: it is not in it
void cursor_drop(struct cursor *cursor, const struct cursor_run *run);           // one of its own

uint32_t cursor_floor(const struct watermarks *heard); // 0: it has none
// Those runs of `ours` that lie below the floor of this tag become heard in `theirs`. The floor leaves the cursor once `ours` has three
// runs from there on: the fourth may be this server's present one, which is an origin of its own.
// 1: there were such runs; 0; -1: memory is out.
int cursor_take_floor(struct cursor *cursor, uint64_t tag, const struct watermarks *ours,
                      struct watermarks_list *theirs, uint32_t origin);

// Writing one: begun, then each run, then ended, which appends it to `text`. -1: memory is out. What there is no room for is left
// out: it counts as never heard.
void cursor_begin(struct buf *raw);
int cursor_add(struct buf *raw, uint64_t tag, uint32_t place);
int cursor_end(struct buf *raw, struct str behind, struct buf *text);
