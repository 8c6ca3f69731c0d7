// Who hears the stream with a cursor: one piece for every protocol that clients speak. A client is a server at the edge that has no
// news: its cursor is the list of what it has heard, and what it lacks is said again, in the order of the reel.
//
//   begin ──► PLACE                    where it begins, at once: its own cursor, if it came with one that can be read
//         ──► MISSED                   what it lacks and is gone, if there is any
//         ──► ACTIVITY, MISSED, ...    what it lacks, then what comes; each with the cursor from which on it would go on
//
// What is promised: each activity once, in each sender's order, and after what it answers; or MISSED says how many are lost, and whose.
// An empty MISSED: nobody knows how many, or whose. That is the answer to cursors that nobody can read, too, which then begin now.
//
// All of it happens on the thread of one worker. Those that stand at the same place share the work of making lines.
#pragma once

#include "base/uuid.h"
#include "stream/links/link_output.h"
#include "stream/ring/known.h"

// --- what is said ------------------------------------------------------------------------------------------

enum subscriber_kind { SUBSCRIBER_PLACE, SUBSCRIBER_ACTIVITY, SUBSCRIBER_MISSED, SUBSCRIBER_GONE };

struct subscriber_thing {
    enum subscriber_kind kind;
    struct str cursor;                // letters, digits, "-", "_" and "." only
    struct str activity;              // the object, in one line
    uint64_t at_ms;                   // when its first server took it; 0: that is not known
    struct str origin;                // with `number` the name of the activity in the whole tree
    uint64_t number;                  // of a GONE: that of the one that was taken back
    const struct message_run *missed; // `last`: how many
    size_t missed_count;
    bool rooms;               // a PLACE: it has asked for them; an ACTIVITY, a MISSED: it is of one
    struct str to;            // the name of the group of such an ACTIVITY,
    const struct uuid *group; // and which it is
    void *context;            // of a PLACE: the listener's own. All others are for everybody who stands there
};

// Appends it as a protocol spells it. -1: memory is out.
typedef int subscriber_write(struct buf *out, const struct subscriber_thing *thing);

// What stands behind the dot of its cursors, and what it hears besides: of who has asked for rooms (rooms_listen.h). -1: memory is out.
struct subscriber;
struct subscriber_rooms {
    int (*half)(struct subscriber_rooms *rooms, struct str *half);
    int (*more)(struct subscriber_rooms *rooms,
                struct subscriber *listen); // it has been sent what is public, as far as was asked
    void (*end)(struct subscriber_rooms *rooms);
};

struct subscriber_ask {
    struct str since; // a cursor, or how long ago: "5m"; empty: from now on
    uint64_t last;    // without a cursor: so many of what was said last come first
    subscriber_write *write;
    // In the worker's turns, when there may be more: may call subscriber_more, and subscriber_end for this one. Clients of a shard are
    // called for rooms alone.
    void (*more)(void *context);
    void *context;
    struct subscriber_rooms *rooms; // NULL: what stands behind the dot is given back as it came
};

// --- for other protocols than the stream's own (stream_listen in say.h begins) ------------------------------

enum subscriber_result {
    SUBSCRIBER_DONE, // there is no more just now: ask->more tells when there is
    SUBSCRIBER_ROOM, // `out` is full: again when that is sent
    SUBSCRIBER_LAPPED, // it took too long: what comes next is gone. To be closed; with its cursor it is told what it missed
    SUBSCRIBER_MEMORY, // memory is out: to be closed
};
// Appends what comes next, until `out` has `most` bytes, and to the end of the thing that this is in; with 0 it only tells whether what
// comes next is gone.
enum subscriber_result subscriber_more(struct subscriber *listen, struct buf *out, size_t most);
void subscriber_end(struct subscriber *listen); // NULL is fine

// --- for shards --------------------------------------------------------------------------------------------

// The listeners of one worker, and what they share. Without any it costs nothing.
struct listeners {
    struct reel *reel;
    struct known *known;
    unsigned participant, spare;               // of reel_enter
    const atomic_bool *open;                   // others wait for it
    atomic_uint *count;                        // of all who listen on this worker
    atomic_uint_fast64_t *deliveries, *lapped; // to others, and of them
    uint64_t now_ms, due_ms;                   // when somebody's wait ends; 0: nobody waits
    bool overdue;                              // one has ended
    unsigned passes;                           // within each other
    reel_pos tail;                             // of the pass
    struct subscriber *others;
    reel_pos told;      // where the reel ended when others were told of it last
    uint64_t told_lost; // likewise
    struct subscriber_shared *shared;
};

void listeners_close(struct listeners *listeners);
// A pass over the reel; one within another is the same. Returns its tail.
reel_pos listeners_enter(struct listeners *listeners);
void listeners_leave(struct listeners *listeners);
void listeners_tell(struct listeners *listeners); // others, in a turn, outside of a pass
// Something else than a frame is there for those who listen.
bool listeners_news(const struct listeners *listeners);

// Of another protocol (stream_listen). NULL: memory is out.
struct subscriber *subscriber_other(struct listeners *listeners, const struct subscriber_ask *ask);
// On a client's socket, where `cursor` is its place in the reel. `first` gets what goes out before all else. NULL: memory is out.
struct subscriber *subscriber_begin(struct listeners *listeners, const struct subscriber_ask *ask,
                                    reel_pos *cursor, struct buf *first);
// Within a pass: the bytes that come next, up to `head`, as long as no other listener is asked. Then how many of them are sent.
struct str subscriber_next(struct subscriber *listen, reel_pos *cursor, reel_pos head);
void subscriber_sent(struct subscriber *listen, reel_pos *cursor, size_t len);
bool subscriber_is_cut(const struct subscriber *listen); // what was sent last ends in the middle of a thing
bool subscriber_has_failed(const struct subscriber *listen); // memory is out: to be closed
// It has heard something elsewhere that has not come here yet: what it says now may be an answer to it, and waits, if not for ever.
bool subscriber_is_ahead(const struct subscriber *listen);
