// What this server has heard of each other, and what it has lost, for those who ask on other threads than the core: the shards,
// whose clients go on by cursors. The core thread writes, with the lock; its own links read without.
//
// The list is that of node.h, as of the reel's head: known_publish moves both in one step. What is ours the reel counts
// (reel_here).
#pragma once

#include "stream/links/link_output.h"
#include "stream/ring/reel.h"
#include "tree/watermarks.h"

#include <pthread.h>
#include <stdatomic.h>

struct known {
    pthread_mutex_t lock; // held for one append, or one copy; never in I/O
    struct watermarks_list heard;
    struct losses losses;
    atomic_uint_fast64_t lost; // losses.count
    // By origin, and NODE_OURS is ourselves. It only grows and never moves: whoever has found an origin in the reel reads its name
    // without the lock. Names live as long as this does.
    _Atomic(const char *) *names;
    uint64_t unsure; // a number of an earlier run of ours of which nobody knows how far it went; 0: none
};

int known_open(struct known *known, const char *id); // ours; -1: memory is out
void known_close(struct known *known);               // zeroed is fine
// At the start: what the node remembers (link_output_remember). -1: memory is out.
int known_remember(struct known *known, const struct node *node);

// On the core thread. reel_append, for what has come by a link. name: of the origin, which lives as long as `known`. -1: memory is
// out, and nothing has happened.
int known_publish(struct known *known, struct reel *reel, const struct reel_frame *frame, const char *name,
                  enum reel_result *result);
// What is lost, told at loss->at. Without memory it is told to links, not to clients.
void known_lose(struct known *known, const struct loss *loss, const char *name);

// Lost messages may have included deletions, so the messages before such a gap are no longer replayed. Both functions run on the
// core thread, before the gap is recorded. `member` is true if the news comes from a node of this cluster.
// Call this one when messages of `origin` are lost.
void known_gap(const struct known *known, struct reel *reel, uint32_t origin, bool member);
// Call this one with a peer's watermarks. They name only an origin's latest runs, so the end of an earlier run can be lost unreported.
void known_compare(const struct known *known, struct reel *reel, const struct watermarks_list *theirs,
                   bool member);

// Any thread.
// Within a pass: the frame of that name, down to `tail`. False: it is not there, or was taken back.
bool known_find(struct known *known, const struct reel *reel, reel_pos tail, const struct message_run *name,
                struct reel_frame *frame);
struct str known_name(const struct known *known,
                      uint32_t origin); // of one that was found in the reel, or in a copy
// As of one moment: the head, which is returned, with what was heard and said up to there, and the losses. What `heard` and `losses`
// had before must be an earlier copy, or nothing. -1: memory is out.
int known_here(struct known *known, struct reel *reel, struct watermarks_list *heard, struct losses *losses,
               reel_pos *head);
void known_losses(struct known *known, struct losses *losses); // the latest losses alone
