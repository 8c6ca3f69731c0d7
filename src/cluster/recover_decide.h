// What a member does by what the others say of themselves: a pure core.
//
// Without a majority:
//  1. One has a majority of this generation, and this member is not among its members: it was taken out, and goes.
//  2. One has a majority of another generation whose root is no earlier one, and this member has been without a majority for
//     STANDING_PATIENCE_MS: it joins that generation. Until then the others of its own may yet come.
//  3. Otherwise it stays. A person may have the next generation founded here, unless one has a majority, or more changes of
//     this generation.
//  4. Who shall survive founds it by itself, when it has been without a majority for so long and a person might: of several
//     that are as far, the one with the lowest address.
// With a majority, in a generation that was founded by rule 4:
//  5. It gives way to one that has a majority of a generation that goes before its own: that with the later root; else the
//     earlier one; else that whose journal has the lower name. So what a person has decided, and a majority that others had
//     only been cut off from, is never left for what went on by itself.
//
// The root of a generation is the last one before it that did not begin by rule 4.
#pragma once

#include "cluster/member_roster.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define STANDING_PATIENCE_MS 10000u

struct standing {
    const char *address;
    uint64_t generation, root, clock;
    uint64_t synced; // so far the roll of this one was on the disk, as it knows
    bool reached;    // it has a majority
    bool member;     // this one is among its members
    bool survives;   // it would found the next generation by itself
    bool there;      // this one reports to it
    bool twin;       // it is this one itself, in another process
    bool anew;       // no member, and silent on how it stands: our roll was made the first of another cluster
    char journal[STORE_JOURNAL_ID_SIZE];
    // What it knows of this one, which may run elsewhere, too (recover_rejoin.c); empty: nothing.
    char name[ROSTER_NAME], place[ROSTER_ADDRESS];
};

enum move { MOVE_STAY, MOVE_GO, MOVE_JOIN, MOVE_FOUND };
struct outlook {
    enum move move;
    const struct standing *other;  // whom to join
    const struct standing *better; // MOVE_STAY: where the cluster is, or should go on; NULL: here
};
// `alone_ms`: for so long this one has reached no majority. `survive_ms`: rule 4; 0: a person decides.
struct outlook standing_judge(const struct standing *own, const struct standing *others, size_t count,
                              uint64_t alone_ms, uint64_t survive_ms);
bool standing_yields(const struct standing *own, const struct standing *other); // rule 5
