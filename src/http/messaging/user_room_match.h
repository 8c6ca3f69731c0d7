// GET /v1/rooms?members=, which finds the private rooms of a set of users and suggests a name for a new room.
#pragma once

#include "http/call.h"
#include "store/messages/user_rooms.h"

#define MATCHED_USERS_MAX 100u

struct room_match {
    struct uuid users[MATCHED_USERS_MAX + 1]; // The client's own account comes first. No user occurs twice.
    unsigned count;                           // It is 0 if the request lacks the parameter.
};

// Reads the parameter `members`. Returns false after it has sent an error response.
bool room_match_read(struct call *call, struct room_match *match);
// Lists the private rooms that are not archived and have exactly these members. It works like store_user_rooms, but
// ignores `part` and `all`.
int room_match_list(struct store *store, const struct room_match *match, const struct user_room_query *query,
                    user_room_callback *each, void *context, struct err *err);
// Builds a name such as "@ann-bob-cy-402917". Any user can test whether a name is taken, so without the random number
// the name would reveal who talks to whom. Returns 1, 0 if the name is invalid, or -1.
// The name is "@room-402917" unless the login of the requesting `user` and a second login fit into it.
int room_match_free_name(struct store *store, const struct room_match *match, const struct account *user,
                         struct login *name, struct err *err);
// Returns 1 if room_match_free_name could have suggested the name to `user`, 0 if not, or -1. NULL stands for any user.
int room_match_is_suggestion(struct store *store, const struct account *user, const struct login *name,
                             struct err *err);
