// Watermarks record which messages have been received from each origin server. A run is the time from one
// start of a server to its end. Every server receives and forwards a run's messages in order, so the last
// sequence number of each run describes everything received. A sequence number is run * 2^32 + position, with
// positions from 1 (server-protocol.md, "Origin and sequence").
//
// A list has one entry per origin, indexed as the node numbers origins. NODE_OURS is this server.
#pragma once

#include <stdbool.h>
#include <stdint.h>

#define WATERMARKS_RUNS 4u // latest process lifetimes tracked per server; older ones count as received

struct watermarks {                 // the messages received from one publishing server
    uint64_t last[WATERMARKS_RUNS]; // last sequence number per process lifetime, newest first; 0 if unused
    // The server is reached through a link that strips message IDs, so its messages may have arrived without
    // being counted here.
    bool vague;
};

struct watermarks_list {
    struct watermarks *of;
    uint32_t count;
};

// Returns the last sequence number received from the same run (lifetime of a server process) as `number`.
uint64_t watermarks_until(const struct watermarks *heard, uint64_t number);
// Marks the messages of one server process as received up to sequence number `number`. Has no effect if they
// already are.
void watermarks_raise(struct watermarks *heard, uint64_t number);
// Marks the messages that the same server process published after sequence number `number` as not received.
// If that run is too old to be tracked, it takes the place of the newest run, which must have been rewound.
void watermarks_lower(struct watermarks *heard, uint64_t number);
// Returns true if `number` belongs to a run that is too old for `heard` to track. The number 0 stands for the
// time before the first run.
bool watermarks_predates(uint64_t number, const struct watermarks *heard);

// Returns the record of messages received from server `origin`, growing the list if needed. Returns NULL if
// out of memory.
struct watermarks *watermarks_at(struct watermarks_list *list, uint32_t origin);
// Returns -1 if out of memory.
int watermarks_copy(const struct watermarks_list *from, struct watermarks_list *to);
bool watermarks_has(const struct watermarks_list *list, uint32_t origin, uint64_t number);
void watermarks_fini(struct watermarks_list *list);

// Returns true if `theirs` includes a message that `ours` lacks. *from is the index of the server at which
// the search continues, initially 0. Servers for which `ours` has caught up are not checked again.
bool watermarks_ahead(const struct watermarks_list *theirs, const struct watermarks_list *ours,
                      uint32_t *from);

// Counts the messages that `ours` includes and `theirs` lacks. The counts go down as a backward scan of the
// ring buffer finds the messages.
struct lacks {
    const struct watermarks_list *ours, *theirs;
    uint64_t (*count)[WATERMARKS_RUNS]; // indexed by publishing server, then by process lifetime
    uint64_t all;
};

// Returns -1 if out of memory.
int lacks_begin(struct lacks *lacks, const struct watermarks_list *ours,
                const struct watermarks_list *theirs);
// Subtracts from `lacks` server `origin`'s messages with sequence numbers in (after, until], because the scan
// of the ring buffer has found them.
void lacks_found(struct lacks *lacks, uint32_t origin, uint64_t after, uint64_t until);
// Iterates over the missing messages that were not found in the ring buffer, one run (lifetime of a server
// process) at a time. They are the run's oldest missing messages, up to sequence number *until. *at is the
// iterator, initially 0. Returns false when no run is left.
bool lacks_gone(const struct lacks *lacks, uint32_t *at, uint32_t *origin, uint64_t *until);
// Returns true if `theirs` may lack messages of runs that are too old for `ours` to track. They are not counted.
bool lacks_untracked_runs(const struct lacks *lacks, uint32_t origin);
// Returns true if this message is one of those.
bool lacks_untracked(const struct lacks *lacks, uint32_t origin, uint64_t number);
void lacks_end(struct lacks *lacks);
