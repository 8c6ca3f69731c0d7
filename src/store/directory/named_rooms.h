// Finds the room names that contain a user's login. An erasure leaves them, because the rooms belong to other users too.
//
// The search ignores case, and covers the earlier logins that the change log still has. After an erasure, no login is known.
#pragma once

#include "store/store.h"

#define NAMED_ROOMS_MAX 100 // A login such as "team" can occur in thousands of names.

enum room_name_kind { ROOM_NAME_OF_GROUP, ROOM_NAME_OF_USER_ROOM, ROOM_NAME_RESERVED };

struct named_rooms {
    struct named_room {
        enum room_name_kind kind;
        char name[LOGIN_MAX_BYTES + 1]; // without the "@" of a user room
        struct uuid uuid;               // nil for a reserved name
    } rooms[NAMED_ROOMS_MAX];
    unsigned count;
    unsigned omitted; // the number of further matches
};

// Returns 0 or -1. The call scans the change log and all names, so it can take long.
int store_rooms_named_after(struct store *store, const struct uuid *user, struct named_rooms *found,
                            struct err *err);
