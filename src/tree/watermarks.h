// What was heard of each server. Every server hears each run of another in order, and passes on in order, so one number for
// each run tells it all: the last one. Numbers are run * 2^32 + place, places from 1 (server-protocol.md, "Origin and sequence").
//
// Lists have a place for each origin, as the node counts them; NODE_OURS is ourselves.
#pragma once

#include <stdbool.h>
#include <stdint.h>

#define WATERMARKS_RUNS 4u // of each server, the latest; of those before them everything counts as heard

struct watermarks {                 // of one server
    uint64_t last[WATERMARKS_RUNS]; // a number of each run, the latest first; 0: none
    bool vague; // it is announced by a way on which names are lost: what it said may have been heard without
};

struct watermarks_list {
    struct watermarks *of;
    uint32_t count;
};

uint64_t watermarks_until(const struct watermarks *heard, uint64_t number); // the last one of the same run
void watermarks_raise(struct watermarks *heard, uint64_t number); // no effect when it is heard already
void watermarks_lower(struct watermarks *heard, uint64_t number); // nothing of that run behind it

struct watermarks *watermarks_at(struct watermarks_list *list,
                                 uint32_t origin); // makes room; NULL: memory is out
int watermarks_copy(const struct watermarks_list *from, struct watermarks_list *to); // -1: memory is out
bool watermarks_has(const struct watermarks_list *list, uint32_t origin, uint64_t number);
void watermarks_fini(struct watermarks_list *list);

// Whether `theirs` has anything beyond `ours`. *from is where to look on, at first 0; what was behind once remains so.
bool watermarks_ahead(const struct watermarks_list *theirs, const struct watermarks_list *ours,
                      uint32_t *from);

// What `theirs` lacks of `ours`, counted down while it is found on a walk back.
struct lacks {
    const struct watermarks_list *ours, *theirs;
    uint64_t (*count)[WATERMARKS_RUNS]; // by origin
    uint64_t all;
};

int lacks_begin(struct lacks *lacks, const struct watermarks_list *ours,
                const struct watermarks_list *theirs); // -1: memory is out
void lacks_found(struct lacks *lacks, uint32_t origin, uint64_t after,
                 uint64_t until); // the numbers in (after, until]
// What was not found, the first ones of a run up to *until. *at: where to look on, at first 0. False: nothing more.
bool lacks_gone(const struct lacks *lacks, uint32_t *at, uint32_t *origin, uint64_t *until);
void lacks_end(struct lacks *lacks);
