// The batch levels, which are the versions of the format of replicated changes, and the flags with which a change
// selects the rules of apply. Whatever writes to a database sets these flags before store_apply.
#pragma once

#include "wire/change.h"

// A node applies batches of every level up to its own, because the log of a stopped cluster can hold any of them.
// It writes none below the floor, and therefore writes nothing beside an older node (member_presence.h).
#define BATCH_FLOOR 35 // the level of the previous release
#define BATCH_LEVEL 35 // the level of this version

// From each of these levels on, a batch has effects besides those of its changes (ticks_apply_removal).
#define BATCH_REMOVALS      9  // Expired messages are hidden, and batches of their own remove rows.
#define BATCH_SIGNUP_AGEING 19 // Sign-up requests expire by elapsed time.
#define BATCH_ENDED_ACCESS  25 // Every end of access causes a logout.
#define BATCH_FOLLOWING     26 // The authors in existing threads follow them.
#define BATCH_KEEPS_HISTORY 31 // The history has no size limit unless an admin sets one.

// Sets the flags that select today's rules. A change from an old log lacks them, and keeps its earlier effect.
void batch_choose_rules(struct change *change, bool in_cluster);
