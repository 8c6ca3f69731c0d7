// Recognizes a conversation of several users, which clients show by the names of its members.
//
// It is a private user room that still has the name that GET /v1/rooms?members= suggested, such as
// "@ann-bob-cy-402917". Nothing else marks it, so the rooms of earlier releases count too. Any user can choose such a
// name, which is harmless: the participants are always all of the current members, and a room of two never counts.
#pragma once

#include "store/messages/rooms.h"

#define PARTICIPANTS_MAX 20 // besides the reader; a larger room is shown by its name

struct participants {
    unsigned count;
    struct account accounts[PARTICIPANTS_MAX];
};

// Lists the members other than `reader`, whose view of the room this is, in the order in which they joined. The count is 0
// for any other kind of room. The caller checks that the reader may list members. Returns 0 or -1.
int store_participants(struct store *store, const struct uuid *reader, const struct room_view *view,
                       struct participants *others, struct err *err);
