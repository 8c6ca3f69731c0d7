// --to: what of a session concerns that room, and what is to be said when it cannot be spoken in.
#pragma once

#include "base/uuid.h"
#include "cli/args.h"
#include "herald.h"

#include <stdbool.h>

#define ROOM_MISSED "some messages of this room may have been missed"

// The stream tells nobody which rooms they are in, and a word has its group's name of the moment. So the roll is asked, where it is known
// how: at the first login, and when a name comes that may be a new one of this room. Where it cannot tell, the user is told of that name.
struct room_watch {            // zeroed, but for:
    struct args *args;         // its `to` follows the group's name
    struct login name;         // since it was renamed
    char uuid[UUID_TEXT_SIZE]; // of the group; empty: the roll has not told it
    bool absent;               // the roll says that the user is not in it
    struct buf others,
        told; // names, each terminated: of other groups, as the roll says; those that the user was told of
    uint64_t stale_ms; // from when on the roll is asked again; 0: it was never asked
    char news[1024];   // for the user; who has shown it empties it
};
void room_watch_fini(struct room_watch *room);

// The library tells of all the user's rooms, and of what is public. What is not of this one becomes HERALD_PLACE, for its cursor counts.
// It may wait for the roll: for seconds, or as --timeout says.
void room_sift(struct room_watch *room, struct herald_event *event);

// What can be done about a HERALD_LEFT_OUT; NULL: nothing comes to mind.
const char *room_cure(const struct herald_event *left_out);
