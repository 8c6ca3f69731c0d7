// What is wrong in a cluster, each time in one sentence with its cure. All members tell the same: each reports its own
// troubles (member_roster.h), and who reaches no majority says what that means. People read it in `herald cluster status`,
// programs in `GET /v1/cluster`, /health/ready and the metrics; the log has it from whoever finds it.
#pragma once

#include <stdbool.h>

struct member;
struct member_view;

// With one member, what weighs most first.
enum member_trouble {
    TROUBLE_LOST,    // etcd does not know changes that are in the roll
    TROUBLE_ETCD,    // its own does not run
    TROUBLE_DIFFERS, // the etcds of those that decide: told by the coordinator
    TROUBLE_ROLL,    // it is another one than the others'
    TROUBLE_TWIN,    // a copy of its data is started elsewhere
    TROUBLE_ANEW,    // the cluster goes on elsewhere, too: told by the coordinator
    TROUBLE_LINKS,   // it has no link for messages to some of the nodes that are online
    TROUBLE_COUNT
};

// This is wrong with this member, or (empty) no longer. True: that is new, and may be logged. The member's thread.
bool member_trouble(struct member *member, enum member_trouble which, const char *text);
void member_own_trouble(const struct member *member,
                        char text[]); // all that is, of ROSTER_TROUBLE bytes; empty: nothing

// Updates TROUBLE_LINKS from the latest member_note_unlinked. Call it on the member's thread.
void member_check_links(struct member *member);

// Fills view->trouble: there is no majority, and these answer.
void member_tell_lost(struct member_view *view);
