// What a member remembers of itself from start to start, in DATA/cluster (0700):
//
//   member.json   who it is, and where the others were last        (0600)
//   secret        the cluster secret: whoever has it is a member   (0600)
//
// Both change as one: whatever is cut off, there is the old state or the new one.
#pragma once

#include "base/err.h"
#include "net/tls_authority.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define STATE_SECRET_SIZE  32
#define STATE_JOURNAL_SIZE 33  // 32 hex digits and the terminator
#define STATE_ADDRESS_SIZE 112 // HOST:PORT and the terminator
#define STATE_OTHERS       32
#define STATE_NAME_SIZE    64
#define STATE_ETCD_SIZE    8 // 3.5 and the terminator

struct state {
    char id[TLS_MEMBER_SIZE];   // empty: there is no member here
    char name[STATE_NAME_SIZE]; // what it is called, and its rank (member_roster.h); empty, 0: not noted yet
    uint64_t rank;
    char address[STATE_ADDRESS_SIZE];
    char journal[STATE_JOURNAL_SIZE]; // which one it follows
    uint64_t generation;              // of the founding
    uint64_t root;                    // of it (recover_decide.h)
    char etcd[STATE_ETCD_SIZE];       // the series that its etcds are of; empty: 3.5, not noted then
    uint64_t began;                   // the clock of the generation before, when this one was founded
    bool votes;                       // it has an etcd of its own that decides
    bool founding;                    // it has begun to found this generation, and has not done so yet
    struct {                          // the others, to be asked by who has none
        char address[STATE_ADDRESS_SIZE];
        bool votes;
    } others[STATE_OTHERS];
    size_t count;
    char lost[STATE_OTHERS]
             [STATE_ADDRESS_SIZE]; // where members of another generation may be, to which this one may return
    size_t lost_count;
    uint8_t secret[STATE_SECRET_SIZE];
};

// One may be there, unless it is us, or one of the others.
void state_lose(struct state *state, const char *address);
void state_find(struct state *state); // those that are among the others are not lost

struct parser; // wire/message.h

// `home`: DATA/cluster. 0 as well: state->id is empty, there is no member. -1: `err` says what to do: ERR_VERSION: a
// newer Herald wrote it; ERR_INVALID: it is damaged, or others may read it.
int state_read(const char *home, struct parser *parser, struct state *state, struct err *err);
// On the disk when it returns. -1: the state is the old one.
int state_write(const char *home, const struct state *state, struct err *err);
