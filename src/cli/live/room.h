// Implements --to: filters a session's events to one room, and suggests remedies when posting is refused.
#pragma once

#include "base/uuid.h"
#include "cli/connect/api.h"
#include "herald.h"

#include <stdbool.h>

#define ROOM_MISSED "some messages of this room may have been missed"

// The messaging protocol does not report room membership, and a message names its room by the current name of
// the room's group. So the user's groups are looked up over HTTP, if possible: at the first login, and when
// an unknown room name arrives that may be this room's new name. If the lookup cannot decide, the user is
// notified of that name.
struct room_watch {              // initialize to zero, except for the first three fields
    struct args *args;           // args->to is updated when the group is renamed
    const struct api *signed_in; // for room_api_for
    bool all_rooms;              // The session has all rooms, because "@NAME" can be a user room.
    struct login name;           // the new name after a rename
    char uuid[UUID_TEXT_SIZE];   // the group's UUID; empty until it is looked up
    bool absent;                 // the lookup found that the user is not a member
    struct buf others,
        told;          // NUL-separated names: the user's other groups; names already reported
    uint64_t stale_ms; // when the lookup expires; 0 before the first lookup
    char news[1024];   // a notice for the user; the caller clears it after showing it
};
void room_watch_fini(struct room_watch *room);

// Filters an event. The library delivers public messages and those of all the user's rooms; events outside
// this room become HERALD_PLACE (a position update without a message), so that the resume position is still
// saved. May block on an HTTP lookup for several seconds, or up to --timeout.
void room_sift(struct room_watch *room, struct herald_event *event);

const char *room_absence(const struct room_watch *room); // Returns the words for room->absent.

bool room_is_origin(const char *origin); // Returns true if the origin in a message's ID is that of rooms.

// The HTTP API, for the requests that a session does not cover. Requests block the command.
struct room_api {
    struct api api;
    struct args args;
    bool is_shared; // The credentials belong to an HTTP session.
};
// Opens the API with the credentials of `signed_in`, or with the user's password if that is NULL.
// `limit_ms` is the time limit of a request unless --timeout is given. Returns NULL if the API's address is unknown
// or unsafe for the password, or if the API cannot be opened.
struct room_api *room_api_for(const struct args *args, const struct api *signed_in, unsigned limit_ms);
// Opens an API with the credentials of `signed_in`, without a prompt or a request. If they are a session cookie,
// clear `has_session` before closing all but the last API. Prints the cause and returns false on failure.
bool room_api_share(struct api *api, struct args *args, const struct api *signed_in);
void room_api_close(struct room_api *http); // accepts NULL
// Sends a request that api_fill has prepared, without retries, and frees it. The result lives until the next
// request. It is NULL on failure, and ask->status then tells whether a server has responded.
const struct value *room_api_fetch(struct api *api, struct ask *ask);

// Returns advice for the user whose message the server rejected (HERALD_LEFT_OUT), or NULL if there is none.
const char *room_cure(const struct herald_event *left_out);
