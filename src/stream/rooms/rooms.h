// What is said in rooms: one more reel, for all of them together, with numbers and lists of its own. Who has not asked for rooms never
// reads it, so nothing of them shows in the common stream. The rules are numbered in client-protocol.md, "Rooms".
//
//   a client ──► rooms_say ───┐                   ┌──► rooms_listen.h ──► who is in the group (rooms_seats.h), on each shard
//                             ├──► [word][word] ──┤
//   a member ──► rooms_hear ──┘                   └──► rooms_link.h ──► the other members
//
// A frame is a struct room_word, and behind it what the common reel would have. All of it belongs to one generation of the roll: in
// another one the same group has other members. So the reel is emptied then: what lies below its floor counts as gone.
//
// The core thread opens, follows the roll, and hears links; any thread says, and looks.
#pragma once

#include "store/journal.h"
#include "stream/ring/known.h"
#include "wire/room.h"

#define ROOMS_FILE        "rooms"
#define ROOMS_ORIGINS_MAX 4096u // members that a cluster has ever had; what further ones say is not heard

// Which history a roll has. An epoch alone does not tell: two halves that go on by themselves may begin the same one.
struct generation {
    char text[STORE_JOURNAL_ID_SIZE + 21]; // JOURNAL.EPOCH; a server by itself has no journal
    uint64_t tag;                          // stands for the text
    uint64_t clock;                        // how far the roll was when it was asked
};
int generation_of(struct store *store, struct generation *generation, struct err *err);
uint64_t generation_tag(struct str text);

struct rooms {
    struct reel *reel;
    struct known known;
    unsigned segments;
    uint64_t first;               // of our numbers since the start
    uint32_t origins;             // the core thread's: they are counted apart from those of the node,
    uint64_t segment;             // and what was heard of them was kept with the reel in this one
    atomic_uint_fast64_t belongs; // generation.tag
    atomic_uint emptied;          // times since the start

    pthread_mutex_t lock; // held for one append, or one copy, before that of `known`
    struct generation generation;
    uint64_t
        name; // of that in cursors: the same at all members; for a server by itself a new one whenever it is emptied
    reel_pos floor;
    uint64_t said;    // the clock of our last word
    uint64_t highest; // of all clocks
    uint64_t *before; // by segment: `highest` when it was begun
};

struct rooms_start {
    unsigned segments, participants; // of reel_open
    size_t segment_size;
    const char *directory; // NULL: it ends with the process
    const char *id;        // ours; outlives it
    uint64_t first;
    bool crashed;    // the common reel may have lost its end (rule 10)
    uint64_t random; // for a name
};
// With what was kept, if that is of this generation. On -1 it is still to be closed.
int rooms_open(struct rooms *rooms, const struct rooms_start *start, const struct generation *generation,
               struct err *err);
void rooms_close(struct rooms *rooms); // zeroed is fine; nobody appends any more

// --- the core thread ---------------------------------------------------------------------------------------

// The roll is of this generation. True: it is another one, and the reel was emptied. Outside of a pass.
bool rooms_follow(struct rooms *rooms, const struct generation *generation, uint64_t random);
void rooms_turn(struct rooms *rooms);
// The origin of that number of that server; a new one when it is not known yet. -1: there is no room.
int rooms_origin(struct rooms *rooms, struct str id, uint64_t number, uint32_t *origin);
// What has come by a link; and what has not, with the highest clock of it. -1: memory is out.
int rooms_hear(struct rooms *rooms, const struct reel_frame *frame, enum reel_result *result);
void rooms_lose(struct rooms *rooms, const struct loss *loss);

// --- any thread --------------------------------------------------------------------------------------------

// Appends `frame`, which begins with room for a struct room_word, as ours. word->clock: that of the roll, of that generation, by which
// it was allowed; it becomes no lower than the one before. word->of 0: as that. BUSY: also while the reel is of another generation.
enum reel_result rooms_say(struct rooms *rooms, uint64_t generation, struct room_word word, struct buf *frame,
                           uint64_t author, uint64_t at_ms);
// Of a frame that was not taken back: for whom it is, and the frame as the common reel would have it.
struct str rooms_word(const struct reel_frame *frame, struct room_word *word);
// Within a pass: the word that clients know by that name. False: it is not there, or was taken back.
bool rooms_find(struct rooms *rooms, reel_pos tail, const struct message_run *name, struct reel_frame *frame);
// No clock of what lies below `tail` is higher.
uint64_t rooms_gone_clock(struct rooms *rooms, reel_pos tail);

// As of one moment. Zeroed at first.
struct rooms_now {
    reel_pos head, floor;
    uint64_t generation, name, highest;
    unsigned emptied;
    struct watermarks_list heard; // up to the head
    struct losses losses;
};
// 1: it has become that of now; 0: it was; -1: memory is out.
int rooms_look(struct rooms *rooms, struct rooms_now *now);
