// Watermarks record which messages have been received from each origin server. A run is the time from one
// start of a server to its end. Every server receives and forwards a run's messages in order, so the last
// sequence number of each run describes everything received. A sequence number is run * 2^32 + position, with
// positions from 1 (server-protocol.md, "Origin and sequence").
//
// A list has one entry per origin, indexed as the node numbers origins. NODE_OURS is this server.
#pragma once

#include <stdbool.h>
#include <stdint.h>

#define WATERMARKS_RUNS 4u // latest runs tracked per server; older runs count as fully received

struct watermarks {                 // for one origin server
    uint64_t last[WATERMARKS_RUNS]; // last number received of each run, newest first; 0 if unused
    // The server is reached through a link that strips message IDs, so its messages may have arrived without
    // being counted here.
    bool vague;
};

struct watermarks_list {
    struct watermarks *of;
    uint32_t count;
};

// Returns the last number received in the run that `number` belongs to.
uint64_t watermarks_until(const struct watermarks *heard, uint64_t number);
// Marks the run as received up to `number`. Has no effect if it already is.
void watermarks_raise(struct watermarks *heard, uint64_t number);
// Marks the run's messages after `number` as not received.
void watermarks_lower(struct watermarks *heard, uint64_t number);

// Returns the entry for `origin`, growing the list if needed. Returns NULL if out of memory.
struct watermarks *watermarks_at(struct watermarks_list *list, uint32_t origin);
// Returns -1 if out of memory.
int watermarks_copy(const struct watermarks_list *from, struct watermarks_list *to);
bool watermarks_has(const struct watermarks_list *list, uint32_t origin, uint64_t number);
void watermarks_fini(struct watermarks_list *list);

// Returns true if `theirs` includes a message that `ours` lacks. *from is the origin at which the search
// continues, initially 0. Origins for which `ours` has caught up are not checked again.
bool watermarks_ahead(const struct watermarks_list *theirs, const struct watermarks_list *ours,
                      uint32_t *from);

// Counts the messages that `ours` includes and `theirs` lacks. The counts go down as a backward scan of the
// ring buffer finds the messages.
struct lacks {
    const struct watermarks_list *ours, *theirs;
    uint64_t (*count)[WATERMARKS_RUNS]; // indexed by origin, then by run
    uint64_t all;
};

// Returns -1 if out of memory.
int lacks_begin(struct lacks *lacks, const struct watermarks_list *ours,
                const struct watermarks_list *theirs);
// Counts the messages with numbers in (after, until] as found.
void lacks_found(struct lacks *lacks, uint32_t origin, uint64_t after, uint64_t until);
// Iterates over the runs with messages that were not found. These are the oldest missing messages of the run,
// up to *until. *at is the iterator, initially 0. Returns false when no run is left.
bool lacks_gone(const struct lacks *lacks, uint32_t *at, uint32_t *origin, uint64_t *until);
void lacks_end(struct lacks *lacks);
