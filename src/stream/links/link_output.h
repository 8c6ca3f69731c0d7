// A link's way through the reel: what goes out on it, in which order. Between Heralds that resume, a link begins where the
// other side's list says (tree/watermarks.h), leaves out what that has, and tells what is lost at its place:
//
//   reel:      [a1][b1]  ┊  [a4][b2] ...          ┊ a2 and a3 are lost
//   another:   [b1]  {"lost":[["a",3]]}  [a4][b2] ...        its list has a1
//
// No socket and no thread: trunk_flush.c sends, and the simulation plays it.
#pragma once

#include "stream/ring/reel.h"
#include "tree/node.h"

// --- what is lost ------------------------------------------------------------------------------------------

#define LOSSES_MAX 4096u // the latest; of an older one the next number of its run still tells

// The numbers of a run in (after, until] are lost: between the frames that end and begin at `at`.
struct loss {
    reel_pos at;
    uint32_t source, origin; // as frames have them
    uint64_t after, until;
    bool quietly;   // who listens here may have heard them without their names
    uint64_t clock; // of words for rooms: the highest of the roll that one of them had
};

struct losses {
    struct loss ring[LOSSES_MAX];
    uint64_t count; // ever noted
};

void losses_note(struct losses *losses, const struct loss *loss);
uint64_t losses_oldest(const struct losses *losses); // the first that is still there, by `count`
const struct loss *loss_at(const struct losses *losses, uint64_t number);
uint64_t losses_from(const struct losses *losses, reel_pos pos); // the first that was noted after `pos`

// --- after a start -------------------------------------------------------------------------------------------

// The node hears from the reel that was kept what was heard before it was there; what is missing between frames was lost. Before the
// first link. ended: the last number that we gave then; 0: nobody knows, or others tell. -1: memory is out.
int link_output_remember(struct reel *reel, struct losses *losses, struct node *node, uint64_t ended);
// The same into any list whose origins are those of the reel.
int link_output_recall(struct reel *reel, struct losses *losses, struct watermarks_list *list,
                       uint64_t ended);

// --- the way -----------------------------------------------------------------------------------------------

struct link_output {
    reel_pos cursor;
    uint64_t loss;                       // the next one to tell
    uint32_t link;                       // what came from it does not go back
    bool herald, resumes;                // with names; losses are told
    bool member;                         // of our cluster: it is told by which account something was said
    const struct watermarks_list *lists; // what the other side has; NULL: nothing that we have not sent
    uint32_t ahead;                      // watermarks_ahead
};

// Sets it as far back as something is lacking, but not below `tail`; what then is left of `lacks` is gone. Within a pass.
void link_output_back(struct link_output *way, const struct reel *reel, const struct losses *losses,
                      reel_pos head, reel_pos tail, struct lacks *lacks);
// The same on a link, for who has `theirs`. What it cannot have any more is told in `first`, which goes out before all else.
// -1: memory is out.
int link_output_begin(struct link_output *way, struct reel *reel, const struct losses *losses,
                      struct node *node, const struct watermarks_list *theirs, reel_pos tail,
                      struct buf *first);

#define BATCH_FRAMES 256
#define BATCH_BYTES  (256u * 1024)

// What goes out on a link next, and on every other that stands where it does.
struct link_batch {
    struct link_output from; // it was gathered for this one
    reel_pos head;           // and at most up to there
    reel_pos next;           // and this follows
    uint64_t next_loss;
    size_t count;    // frames, and losses
    size_t left_out; // more frames, which the other side has
    struct buf bytes;
    struct {
        reel_pos next;
        uint64_t next_loss;
        size_t end; // of its bytes
        uint32_t source;
    } frames[BATCH_FRAMES];
};

// How a frame is said, and a loss. 1: appended to `out`; 0: left out, the other side has it; -1: memory is out.
struct link_output_words {
    int (*frame)(void *context, struct buf *out, const struct link_output *way,
                 const struct reel_frame *frame);
    int (*loss)(void *context, struct buf *out, const struct link_output *way, const struct loss *loss);
    void *context;
};

// The other side has it: it came from there, or is in its list.
bool link_output_knows(const struct link_output *way, uint32_t source, uint32_t origin, uint64_t sequence);
void link_output_go(struct link_output *way, reel_pos cursor, uint64_t loss);
// All up to `head` is sent. The list is needed no more once we have all that is in it.
void link_output_settle(struct link_output *way, const struct watermarks_list *ours, reel_pos head);
bool link_output_more(const struct link_output *way, const struct losses *losses, reel_pos head);
// Whether what was gathered for another link is what this one needs.
bool batch_serves(const struct link_batch *batch, const struct link_output *way, reel_pos head);
int batch_fill(struct link_batch *batch, const struct link_output *way, const struct reel *reel,
               const struct losses *losses, const struct link_output_words *words,
               reel_pos head);                                            // -1: memory is out
struct link_output_words link_output_link_words(const struct node *node); // as links say it
// `sent` bytes of it went out: the way goes on behind the last frame that was begun, and what is missing of that is kept in
// `rest`. -1: memory is out.
int batch_sent(const struct link_batch *batch, struct link_output *way, size_t sent, struct buf *rest);
