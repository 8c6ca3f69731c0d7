// Shared by subscriber.c and subscriber_start.c.
#pragma once

#include "stream/clients/subscriber.h"
#include "stream/ring/cursor.h"

#define KNOWN_MS 2000u // time allowed for this server to catch up with its neighbours
// After this long, a missing message is assumed lost with its server.
#define AHEAD_MS (UINT64_C(60) * 60 * 1000)
// Cached batches: for subscribers that are up to date, with and without rooms, and for those that are
// catching up.
#define MADE 4u

struct subscriber {
    struct listeners *listeners;
    struct subscriber_ask ask;
    // The read position. way.lists is &theirs, or NULL once the client has received nothing that this server
    // lacks.
    struct link_output way;
    struct watermarks_list theirs; // what the client has received, where it is ahead of this server
    struct cursor strange;         // the part of its cursor that names runs unknown to this server
    char *behind;                  // the part of its cursor after the dot
    uint64_t since_ms;
    bool unknown;    // no run in its cursor is known here yet, so it waits
    struct buf rest; // the unsent rest of an event, and pending room messages
    bool failed;
    // Only for protocols other than TCP:
    bool begun;
    char *since;
    reel_pos cursor;
    struct subscriber *prev, *next;
};

// The cached cursor tags (cursor_tag) of one origin server's latest runs.
struct tags {
    uint64_t run[WATERMARKS_RUNS]; // the run number plus 1; 0 if not cached yet
    uint64_t tag[WATERMARKS_RUNS];
    uint64_t floor; // 0 if not cached yet
};

struct subscriber_shared {
    struct watermarks_list heard; // the last message of each origin up to position `at`
    uint32_t origins;             // only this many entries of `heard` can be in use
    reel_pos at;                  // 0 means that `heard` must be rebuilt
    uint64_t loss;
    struct tags *tags; // indexed by origin
    uint32_t tag_count;
    struct losses losses; // this worker's copy
    struct made {
        struct link_batch batch;
        subscriber_write *write;
        struct buf half; // the room part of the cursors in this batch
    } made[MADE];
    unsigned oldest;
    struct made *last;
    struct subscriber *whose; // the subscriber for which a batch is being encoded
    struct buf raw, cursor;
    struct buf spares; // an array of struct buf: reusable `rest` buffers for room subscribers
    size_t spare_bytes;
};

// subscriber_list_go moves the worker's shared watermarks (`heard`) to the given position.
// subscriber_list_renew moves them to the newest message and loss. Both return -1 if out of memory.
int subscriber_list_go(struct listeners *listeners, reel_pos pos, uint64_t loss);
int subscriber_list_renew(struct listeners *listeners);
// Sets *half to the current room part of the subscriber's cursor, which follows the dot.
int subscriber_half(struct subscriber *listen, struct str *half);
// Returns cursor_tag for this run, from a cache.
uint64_t subscriber_tag(struct listeners *listeners, uint32_t origin, uint64_t run);
// Applies cursor_take_floor to the subscriber's `theirs`.
int subscriber_take_floor(struct subscriber *listen, struct cursor *cursor, uint32_t origin);
// Appends an event, with a cursor for the position of the shared watermarks. Returns 1, or -1 if out of
// memory.
int subscriber_say(struct subscriber *listen, struct buf *out, struct subscriber_thing *thing);
// Once the subscriber has reached `head` and is no longer ahead of this server, drops its private watermarks
// so that it can share batches again.
void subscriber_settle(struct subscriber *listen, reel_pos head);

// Gives the subscriber a spare `rest` buffer for room messages, if one is available.
void subscriber_make_room(struct subscriber *listen);

// Moves a new subscriber to its starting position. Returns -1 if out of memory.
int subscriber_start(struct subscriber *listen, struct buf *first);
// Checks the cursor again for a subscriber that is waiting (listen->unknown).
int subscriber_find_out(struct subscriber *listen);
