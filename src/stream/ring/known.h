// Records which public messages this server has received from each origin server, and which were lost. Worker
// threads read this record to resume their clients from cursors. The main thread writes under the lock, and its
// links read without the lock.
//
// The list equals that of node.h at the head of the ring buffer, because known_publish advances both in one
// step. The ring buffer itself counts the messages of this server's own clients (reel_here).
#pragma once

#include "stream/links/link_output.h"
#include "stream/ring/reel.h"
#include "tree/watermarks.h"

#include <pthread.h>
#include <stdatomic.h>

struct known {
    pthread_mutex_t lock; // Held for one append or one copy, and never during I/O.
    struct watermarks_list heard;
    struct losses losses;
    atomic_uint_fast64_t lost; // losses.count
    // The server ID of each origin; NODE_OURS is this server. The array never moves and an entry never changes,
    // so a thread that has found an origin in the ring buffer reads its ID without the lock.
    _Atomic(const char *) *names;
    // A sequence number from an earlier run of this server whose last number is unknown, or 0.
    uint64_t unsure;
};

// `id` is this server's ID, and must outlive `known`. Returns -1 if out of memory.
int known_open(struct known *known, const char *id);
void known_close(struct known *known); // Also accepts a zeroed struct.
// Copies the watermarks that link_output_remember has restored at startup. Returns -1 if out of memory.
int known_remember(struct known *known, const struct node *node);

// Appends a message that arrived over a link, like reel_append. Runs on the main thread. `name` is the ID of
// its origin, and must outlive `known`. Returns -1 and changes nothing if out of memory.
int known_publish(struct known *known, struct reel *reel, const struct reel_frame *frame, const char *name,
                  enum reel_result *result);
// Records lost messages, which are reported at the position loss->at. If memory runs out, the loss is still
// listed, but the origin's watermark does not advance.
void known_lose(struct known *known, const struct loss *loss, const char *name);

// Lost messages may have included deletions, so the messages before such a gap are no longer replayed. Both functions run on the
// main thread, before the gap is recorded. `member` is true if the news comes from a node of this cluster.
// Call this one when messages of `origin` are lost.
void known_gap(const struct known *known, struct reel *reel, uint32_t origin, bool member);
// Call this one with a peer's watermarks. They name only an origin's latest runs, so the end of an earlier run can be lost unreported.
void known_compare(const struct known *known, struct reel *reel, const struct watermarks_list *theirs,
                   bool member);

// Any thread may call the remaining functions.

// Finds the message with the ID `name`, searching back to `tail`. Call it within a pass over the ring buffer.
// Returns false if the message is not there or was deleted.
bool known_find(struct known *known, const struct reel *reel, reel_pos tail, const struct message_run *name,
                struct reel_frame *frame);
// Returns the server ID of an origin that was found in the ring buffer or in a copy from known_here.
struct str known_name(const struct known *known, uint32_t origin);
// Takes a consistent snapshot: the head of the ring buffer, the messages received and published up to it, and
// the losses. `heard` and `losses` must be empty or hold an earlier snapshot. Returns -1 if out of memory.
int known_here(struct known *known, struct reel *reel, struct watermarks_list *heard, struct losses *losses,
               reel_pos *head);
// Updates only the losses of a snapshot.
void known_losses(struct known *known, struct losses *losses);
