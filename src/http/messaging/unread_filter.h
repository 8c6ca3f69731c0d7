// Selects the messages of other users that come after the reader's markers, for GET /v1/messages?unread=. Each room starts
// at its own marker, so a room that has been unread for a year does not make the others expensive.
#pragma once

#include "http/messaging/room_name.h"

enum unread_place {
    UNREAD_OFF,
    UNREAD_ROOMS,   // the timelines of the rooms
    UNREAD_THREADS, // the FOLLOWS_SCAN most recently active threads that the reader follows
};

struct unread_filter { // zero-initialised
    struct uuid reader;
    struct buf rooms, threads;
};

// Raises the floor of each struct room_view in `views` to the first message that can be unread, and removes the rooms
// without any. Returns 0 or -1. Call unread_filter_fini in either case.
int unread_filter_init(struct unread_filter *filter, struct store *store, const struct room_name *name,
                       enum unread_place place, struct buf *views, struct err *err);
// These two take a message that the remaining views allow. For UNREAD_ROOMS, it must be in the timeline.
bool unread_filter_matches(const struct unread_filter *filter, const struct stored_message *message);
// Counts a message for its room, and returns whether the room has reached UNREAD_MAX.
bool unread_filter_count(struct unread_filter *filter, const struct stored_message *message);
void unread_filter_fini(struct unread_filter *filter);
