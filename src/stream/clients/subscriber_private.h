// Shared by subscriber.c and subscriber_start.c.
#pragma once

#include "stream/clients/subscriber.h"
#include "stream/ring/cursor.h"

#define KNOWN_MS 2000u // so long a server may take to hear of what its neighbours know
#define AHEAD_MS                                                                                             \
    (UINT64_C(60) * 60 * 1000) // what is not here by then will not come: its server has died with it
#define MADE 4u // batches: for those who are together, with rooms and without, and for who has been away

struct subscriber {
    struct listeners *listeners;
    struct subscriber_ask ask;
    struct link_output way;        // lists: `theirs`, or NULL when it has heard what this server has
    struct watermarks_list theirs; // what it has heard, where that was more
    struct cursor strange;         // likewise of runs that are not known here
    char *behind;                  // the dot of its cursor
    uint64_t since_ms;
    bool unknown;    // of its cursor nothing is known here yet: it waits
    struct buf rest; // of what was cut; words for rooms
    bool failed;
    // Of another protocol
    bool begun;
    char *since;
    reel_pos cursor;
    struct subscriber *prev, *next;
};

// Of an origin, what stands for its latest runs in cursors.
struct tags {
    uint64_t run[WATERMARKS_RUNS]; // and 1; 0: none yet
    uint64_t tag[WATERMARKS_RUNS];
    uint64_t floor; // 0: none yet
};

struct subscriber_shared {
    struct watermarks_list heard; // up to here:
    uint32_t origins;             // the first so many of it may have something
    reel_pos at;                  // 0: anew
    uint64_t loss;
    struct tags *tags; // by origin
    uint32_t tag_count;
    struct losses losses; // a copy
    struct made {
        struct link_batch batch;
        subscriber_write *write;
        struct buf half; // of its cursors
    } made[MADE];
    unsigned oldest;
    struct made *last;
    struct subscriber *whose; // the batch is made for it
    struct buf raw, cursor;
    struct buf spares; // struct buf: the `rest` of those who hear rooms, between their turns
    size_t spare_bytes;
};

// Of a listener's worker. The list becomes that of this place; or of now, with all that is lost up to now. -1: memory is out.
int subscriber_list_go(struct listeners *listeners, reel_pos pos, uint64_t loss);
int subscriber_list_renew(struct listeners *listeners);
int subscriber_half(struct subscriber *listen,
                    struct str *half); // what stands behind the dot of its cursors now
uint64_t subscriber_tag(struct listeners *listeners, uint32_t origin, uint64_t run); // cursor_tag
int subscriber_take_floor(struct subscriber *listen, struct cursor *cursor,
                          uint32_t origin); // cursor_take_floor, into `theirs`
// Appends it with the cursor of who stands where the list is. 1, or -1: memory is out.
int subscriber_say(struct subscriber *listen, struct buf *out, struct subscriber_thing *thing);
// It is alike to the others again if it has nothing that they have not, up to `head`.
void subscriber_settle(struct subscriber *listen, reel_pos head);

void subscriber_make_room(struct subscriber *listen); // for words in its `rest`, if there is some to spare

int subscriber_start(struct subscriber *listen, struct buf *first); // to where it begins. -1: memory is out
int subscriber_find_out(struct subscriber *listen);                 // listen->unknown
