// A way through the reel of rooms, as far as the roll has come. A word of a later clock waits, and others pass it (rule 4): clocks rise
// along each sender and each answer, so what was given is still told by one number for each run.
//
//   reel:   [a1 7][b1 9][a2 7][b2 9] ┊ [a3 8]          the roll is at 8; ┊ a loss, which nothing passes
//                 ▲ at               ▲ scan            heard: a2
//
// One walks for all who are in step on a shard; who is not has one of its own. What it has heard is the rooms' half of a cursor:
//
//   LIST.NAME-CLOCK       a cursor (cursor.h); behind its dot the name of the generation and the roll's clock, in hex
#pragma once

#include "stream/ring/cursor.h"
#include "stream/rooms/rooms.h"

struct walk { // zeroed: it has heard nothing, of no generation
    struct watermarks_list heard;
    struct cursor strange; // runs that it has heard of, and this server has not
    uint64_t name;         // of the generation
    uint64_t
        clock; // it has seen the roll so far elsewhere, and hears nothing where that is not as far (rule 5)
    reel_pos at,
        scan;        // of the first word that waits, and of the first that was not looked at; 0: to be sought
    uint64_t loss;   // the next one
    uint64_t as_far; // the clock that they wait at
    struct buf half; // as text; empty: to be written anew
    uint64_t half_clock;
};
void walk_fini(struct walk *walk);

// What a walk sees, within a pass.
struct walk_view {
    struct rooms *rooms;
    const struct rooms_now *now;
    reel_pos tail;
    uint64_t as_far; // the clock of the roll
};

// All that can fail return -1 when memory is out.
int walk_from_now(struct walk *walk, const struct rooms_now *now);
int walk_copy(struct walk *walk, const struct walk *from);
// From a cursor's half. False: it is none, and nothing has changed.
bool walk_read(struct walk *walk, const struct walk_view *view, struct str half);
// It lacks nothing that is here now, and keeps what it has heard beyond that. It is of no generation: that is told first.
int walk_anew(struct walk *walk, const struct rooms_now *now);
// A walk from now goes back to the earliest word that `wanted`, which is asked from the latest on, says 1 of; -1: no further.
void walk_back(struct walk *walk, const struct walk_view *view,
               int (*wanted)(void *context, const struct reel_frame *frame), void *context);
// With the roll at `clock`; as long as nothing else is done with the walk.
int walk_half(struct walk *walk, const struct known *known, uint64_t clock, struct str *half);
bool walk_is_ahead(const struct walk *walk, const struct watermarks_list *of);

#define WALK_EVERYBODY UINT64_MAX                            // as the clock of a loss: also who is in no room
struct walk_step {                                           // zeroed at the beginning of a pass
    enum { WALK_END, WALK_WORD, WALK_LOSS, WALK_GONE } kind; // GONE: a loss that is no longer in the reel
    struct reel_frame frame;
    struct room_word word; // of a loss `of` alone: who was in any room by then is told
    bool begun;
};
// What comes next; then that it is done with. A copy that is made between the two finds the same.
int walk_peek(struct walk *walk, const struct walk_view *view, struct walk_step *step);
int walk_pass(struct walk *walk, const struct walk_view *view, const struct walk_step *step);
