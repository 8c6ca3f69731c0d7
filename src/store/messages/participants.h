// Lists the participants of a conversation of several users, which clients show by the names of its members.
//
// A conversation is a private user room that was created under a name that GET /v1/rooms?members= suggested, or by an
// import, and has not been renamed. The room stores that as its kind (enum room_kind).
//
// A room of unknown kind is judged by its name and members at each call. A migration cannot store that judgement,
// because the nodes of a cluster migrate at different revisions.
#pragma once

#include "store/messages/rooms.h"

#define PARTICIPANTS_MAX 20 // besides the reader; a larger room is shown by its name

struct participants {
    bool is_conversation; // It is also true while the room has too few or too many members to list them.
    unsigned count;
    struct account accounts[PARTICIPANTS_MAX];
};

// Lists the members other than `reader`, whose view of the room this is, in the order in which they joined. The count is 0
// for any other kind of room. The caller checks that the reader may list members. Returns 0 or -1.
int store_participants(struct store *store, const struct uuid *reader, const struct room_view *view,
                       struct participants *others, struct err *err);
