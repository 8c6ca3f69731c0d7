// Are the members' rolls the same? A batch names a moment, and each member digests its roll as it is behind that one, and
// reports what comes of it (member_roster.h). What to think of that is decided here, by the roster
// alone, so that all think the same.
//
//   the coordinator's batch ──► every replica keeps a view ──► a thread digests it ──► at/ID ──► rolls_judge
//
// Rules:
//  1. Only digests of one moment and one schema are compared.
//  2. A majority is one of all members, whoever of them is there.
//  3. Who has another digest than an equal majority is wrong, and so is who cannot read its roll.
//  4. Without an equal majority nobody can tell who is wrong; but before that is said, all who are there have answered.
//  5. A moment is named each COMPARE_MS, and soon when somebody has had none since its start, or since it took an image.
#pragma once

#include "cluster/member_roster.h"

#define COMPARE_MS         600000u
#define COMPARE_SOON_MS    5000u
#define ROLLS_UNREADABLE   "unreadable" // instead of a digest
#define ROLLS_DIGEST_BYTES ((ROSTER_DIGEST - 1) / 2)

enum rolls_stand {
    ROLLS_OPEN,  // nothing new is known
    ROLLS_SAME,  // as most others
    ROLLS_APART, // most others have the same, and this member another one
    ROLLS_SPLIT, // some differ, and there is no majority
};
// How that member stands. `there`: as roster->members.
enum rolls_stand rolls_judge(const struct roster *roster, const bool *there, size_t member);
// Another one that has another digest; roster->count: nobody.
size_t rolls_other(const struct roster *roster, size_t member);
// Is a moment to be named, so long after the last one?
bool rolls_due(const struct roster *roster, const bool *there, uint64_t since_ms);

// --- what a member does, so that its roll is compared ------------------------------------------------------

struct member;
struct proposer;
// A part of it, in each turn in which a majority answers.
void member_check_roll(struct member *member, struct proposer *proposer, uint64_t now_ms);
struct roster_roll member_roll(const struct member *member); // to be reported
// May the roll be taken from that one? *clock: the one that it must have at least; ours.
bool member_may_take_from(const struct member *member, struct proposer *proposer, const char *address,
                          uint64_t *clock);
void member_end_roll(struct member *member); // no answer comes any more
