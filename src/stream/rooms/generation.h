// A generation is one unbroken history of the database. A restore, a recovery or continuing without quorum
// starts a new generation, in which a message ID or a database revision can mean something else.
#pragma once

#include "store/journal.h"

// The epoch alone does not identify a generation, because both sides of a partition may start the same epoch.
struct generation {
    char text[STORE_JOURNAL_ID_SIZE + 21]; // JOURNAL.EPOCH, where JOURNAL is empty on a single server
    uint64_t tag;                          // a 40-bit hash of `text`
    uint64_t clock;                        // the database revision
};

// Reads the current generation. Returns -1 if the database fails.
int generation_of(struct store *store, struct generation *generation, struct err *err);
uint64_t generation_tag(struct str text);
