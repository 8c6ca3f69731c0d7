// Changes that are put in order, applied and made durable together; and who waits for them.
//
//   format | level | process | number | elapsed | durable | flags | length, change | length, change | ...
//
// Encoded only for a cluster: alone, the changes are applied as they lie in the proposals. Each change has the number of its
// own form (wire/change.h). Who meets a number that it does not know stops (order_replica.h): whatever bytes mean something
// else than before have another one, and tests/unit/cluster/batch.c holds them against what they were.
#pragma once

#include "base/buf.h"
#include "cluster/propose.h"

#include <stdbool.h>
#include <stdint.h>

#define BATCH_CHANGES 512            // at most, in one
#define BATCH_BYTES   (1024u * 1024) // the same; etcd takes half as much again
#define BATCH_LEVEL   5              // of what this member knows; a batch says what must be known to apply it
#define BATCH_PROCESS 16             // bytes; random for each start of a member

struct batch {
    struct proposal *first; // in the order of the changes; NULL: nobody waits (any more)
    struct buf bytes;       // empty: alone
    uint64_t since_ms;      // when it was taken
    bool unsure;            // the order's: it may have come there once
    bool greets;   // a member's first: all that was ordered before it came is here when it has its turn
    bool told;     // who waited was told that the outcome is not known
    unsigned slot; // the order's
    uint64_t version;
    uint32_t elapsed_ms;       // as in its header
    uint64_t revision;         // of its turn
    struct batch *prev, *next; // the replica's: those whose proposals wait
    struct batch *link;        // the order's: given, or missed
};

// A proposal without a change has only a place in the order: it is answered when everything before it is applied.
bool proposal_is_mark(const struct proposal *proposal);
// The most that it takes in a batch.
size_t batch_room(const struct proposal *proposal);
bool batch_asks(const struct proposal *first); // does one of them want copies?

// What a member must know to apply it. 1: what all have always known; 2: hashes made anew, names that are reserved, and
// accounts that have moved; 3: epochs that begin in the order of changes; 4: groups, sessions, and all else that
// change_is_later tells of; 5: changes with the `strict` flag.
#define BATCH_STRICT 5
uint8_t batch_level_of(enum change_kind kind); // the least for such a one
uint8_t batch_level_for(const struct change *change);
uint8_t batch_level(const struct proposal *first); // all of the list

struct batch_header {
    uint8_t level;
    uint8_t process[BATCH_PROCESS];
    uint64_t number;
    uint32_t elapsed_ms; // since whoever keeps the time last said so
    uint64_t durable;    // the revision up to which its member had everything on its disk
    bool asks;           // the others shall say when they have this one there
    bool compares;       // each digests the roll as it is behind this one (recover_compare.h)
};
// -1: memory is out.
int batch_encode(struct batch *batch, const struct batch_header *header);
// 0; 1: of a later form or level; -1: of another form than this Herald knows. `rest` is what follows the header.
int batch_open(struct str bytes, struct batch_header *header, struct str *rest);
// 1: the next change lies in `change`; 0: that was the last one; -1: of a known form, and nothing that may be so (`rest` is
// behind it): the same everywhere, so an outcome and no failure; -2: of another form than this Herald knows.
int batch_next(struct str *rest, struct change *change);
void batch_free(struct batch *batch); // wipes
