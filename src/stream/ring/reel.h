// The reel: one append-only sequence of encoded frames that every reader of this server shares. Every activity
// goes to every client; a queue for each client would copy it as often, and grow with the slowest of them. Here
// a reader is a cursor, and what it has not had yet goes out in one send(), straight from the reel's memory.
//
//            tail                                                   head
//             ▼                                                      ▼
//   ┌───────┬───────┬───────┬── … ──┬───────┬───────┬───────┐
//   │retired│   k   │  k+1  │       │  h-1  │   h ▓▓│       │   a ring of N segments; serials count on
//   └───────┴───────┴───────┴── … ──┴───────┴───────┴───────┘
//      ▲ recycled only when no participant's pass may still be sending from it
//
// A position is serial << 32 | offset, so positions compare as numbers. Frames never cross segments: what
// lies between a cursor and the head within one segment is one contiguous run of bytes. Beside the bytes
// each segment has an index of its frames: offset, source, origin, sequence, time.
//
// Threads: any may append (one short lock). Readers take no lock: a participant (one per event loop) wraps
// its flush pass in reel_enter / reel_leave, and between them may touch everything from the tail it was
// given to the head. Appending never waits for a pass, for two loops that waited for each other would never
// end: if the segment to be recycled may still be read, it says BUSY and the caller tries again in a later turn.
//
// What follows from it:
//  - Nothing may need the reel's memory when its pass is over: no write that the kernel or libuv finishes later.
//  - A reader that falls behind the tail is closed (CLOSE_LAPPED). Clients get an eighth of the ring less than
//    links do (`spare`), so that a slow link loses nothing to a slow client.
//  - A segment holds the longest frame: max_message and ACTIVITY_FRAME_SLACK, which is checked at the start.
#pragma once

#include "base/err.h"
#include "base/text.h"
#include "tree/watermarks.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define REEL_MIN_FRAME    64 // bytes; the shortest frame of wire/activity.c is longer
#define REEL_MIN_SEGMENTS 4  // one is being written, one is retired
#define REEL_LOCAL        0u // source and origin of what this server's own clients publish
#define REEL_OURSELVES    1u // origin of what our clients published before that

// In place of an author.
#define REEL_DELETES UINT64_MAX // a server says that another one was taken back
#define REEL_ANYBODY 1u         // who had no account said it here, or at a member of our cluster

typedef uint64_t reel_pos;

struct reel;

// participants: how many event loops will call reel_enter. Memory is taken as it is first used.
struct reel *reel_open(unsigned segments, size_t segment_size, unsigned participants, struct err *err);
void reel_close(struct reel *reel); // NULL is fine

// Loads the messages in DIRECTORY/FILE, up to the first damaged one, and saves all later changes there. Call it before any append.
// Messages keep their IDs if the file has another size or was written by a server other than `id`. The log reports every loss.
#define REEL_FILE "reel"
void reel_keep(struct reel *reel, const char *directory, const char *file, const char *id);
bool reel_is_whole(const struct reel *reel); // nothing that was appended in the last run is missing
// If this server has a new id and the file lacked the newest messages of the previous id, returns the origin of that id. Otherwise 0.
uint32_t reel_damaged_origin(const struct reel *reel);
// Some numbers of its owner's are kept with it; 0 at first, and where it is not kept.
#define REEL_NOTES 4u
void reel_note(struct reel *reel, unsigned which, uint64_t number);
// The names of origins are kept with it, in their order from 1 on: REEL_OURSELVES is the first. Each before the first frame of
// that origin. On one thread.
void reel_name_next(struct reel *reel, struct str id);
// And what was heard of each, for when its frames have left the reel. Once a segment, at least.
void reel_note_heard(struct reel *reel, const struct watermarks_list *heard);
// As they lie there at the start. False: there is no such origin. *last is empty when it is damaged.
bool reel_was_heard(const struct reel *reel, uint32_t origin, struct str *id, struct watermarks *last);

void reel_go_on(struct reel *reel,
                uint64_t sequence); // before any append: that of the first local frame, else 1

enum reel_result { REEL_OK, REEL_BUSY };

struct reel_frame {
    struct str bytes;
    uint32_t source; // the link it came from, REEL_LOCAL: a client
    uint32_t origin; // with `sequence` its name between Herald servers
    uint64_t sequence;
    uint64_t at_ms;  // since 1970, when its first server took it
    uint64_t author; // of the account of our roll by which it was said; 0: it was said elsewhere
    reel_pos next;   // the position after it
    uint32_t place;  // in its segment
    bool gone;       // it was taken back: who did not hear it is spared it
};

// Appends what is above `next` (REEL_MIN_FRAME <= bytes.len <= segment_size). With origin REEL_LOCAL the sequence is given
// here, without gaps. BUSY: nothing has changed.
enum reel_result reel_append(struct reel *reel, const struct reel_frame *frame);
// Like reel_append, and on success sets *sequence to the message's sequence number, unless it is NULL.
enum reel_result reel_append_numbered(struct reel *reel, const struct reel_frame *frame, uint64_t *sequence);

// Returns where the next frame will begin. It first writes the new messages to the file, so call it before acknowledging a message.
reel_pos reel_head(const struct reel *reel);
uint64_t reel_count(const struct reel *reel); // frames appended since the start
// As of one moment: the head, with the count, and the number of the last local frame before it. Takes the lock.
reel_pos reel_here(struct reel *reel, uint64_t *count, uint64_t *sequence);
size_t reel_lag_limit(const struct reel *reel); // bytes a reader may be behind before it is lapped, about
size_t reel_lag(const struct reel *reel, reel_pos pos); // bytes that have come since `pos`, about

// Excludes all present messages from replay to clients, also after a restart. Call it on the main thread when deletions may have been missed.
void reel_forbid_replay(struct reel *reel);
// These two take the result of reel_enter. They return the oldest position that may be replayed, and whether older messages existed.
reel_pos reel_replay_tail(const struct reel *reel, reel_pos tail);
bool reel_has_dropped(const struct reel *reel, reel_pos tail);
bool reel_is_empty(const struct reel *reel); // Nothing may be replayed. Deleted messages still count.

#define REEL_CORE 0u // the core thread among the participants; shards have 1 and up

// Begins a pass and returns the tail: positions below it are gone. `spare` segments (at most half the ring)
// are kept out of reach, so that readers given a stricter limit are lapped earlier than links are.
reel_pos reel_enter(struct reel *reel, unsigned participant, unsigned spare);
void reel_leave(struct reel *reel, unsigned participant);

// --- within a pass ---------------------------------------------------------------------------------------

// Whether what comes next at *pos is gone. Who stands at the end of the last segment that is gone has missed
// nothing: *pos is then moved to the tail, where the next one begins. To be asked before anything else is.
bool reel_lapped(const struct reel *reel, reel_pos *pos, reel_pos tail);

// The contiguous bytes from *pos up to `end` (a position not beyond the head seen in this pass), empty when
// there is none. Steps *pos into the next segment when it stands at the end of a sealed one.
struct str reel_span(const struct reel *reel, reel_pos *pos, reel_pos end);

// The frame at *pos (which must be a frame's beginning or the end of a segment). False when there is none before `end`.
bool reel_frame(const struct reel *reel, reel_pos pos, reel_pos end, struct reel_frame *frame);
// *frame becomes the one after it, as reel_frame finds it at its `next`, without a search.
bool reel_frame_next(const struct reel *reel, reel_pos end, struct reel_frame *frame);

// The way back. From a position that is a frame's end or beginning, each call gives the frame before, down to `tail`.
struct reel_back {
    reel_pos pos;   // where the last one given begins
    uint32_t place; // frames before it in its segment
};
struct reel_back reel_back_from(const struct reel *reel, reel_pos pos);
bool reel_frame_before(const struct reel *reel, reel_pos tail, struct reel_back *back,
                       struct reel_frame *frame);

// The frame of that name, down to `tail`. False: it is not there, or was taken back.
bool reel_find(const struct reel *reel, reel_pos tail, uint32_t origin, uint64_t sequence,
               struct reel_frame *frame);
void reel_take_back(struct reel *reel, const struct reel_frame *frame);

// How many frames end in (from, to]: for counting deliveries by a search in the index, not by messages.
uint64_t reel_frames_between(const struct reel *reel, reel_pos from, reel_pos to);
