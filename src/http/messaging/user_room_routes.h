// The routes for user rooms (store/messages/user_rooms.h). user_room_routes.c describes them, user_room_reads.c
// responds to reads, and user_room_writes.c prepares the changes and reports their outcomes.
#pragma once

#include "http/api_section.h"
#include "http/call.h"

extern const struct api_section user_rooms_api;

// --- user_room_reads.c ---------------------------------------------------------------------------------------

void user_rooms_list(struct call *call);
void user_rooms_get(struct call *call);
void user_rooms_members(struct call *call);
void user_rooms_joins(struct call *call);
void user_rooms_reserved_names(struct call *call);

// Responds with the current state of a room after a write, or with 404 if the client cannot see the room.
void user_room_respond(struct call *call, const struct answer *answer);
// Responds with 404. The response is the same for a private room and for a room that does not exist.
void user_room_refuse(struct call *call);
// Returns 1 if the client may create rooms, 0 if not, and -1 on error.
int user_rooms_may_create(struct call *call, struct err *err);

// --- user_room_writes.c --------------------------------------------------------------------------------------

extern const struct step user_room_write_steps[];
bool user_rooms_create(struct call *call);
bool user_rooms_modify(struct call *call);
bool user_rooms_delete(struct call *call);
bool user_rooms_put_member(struct call *call);
bool user_rooms_drop_member(struct call *call);
bool user_rooms_release_name(struct call *call);
// Returns whether a word of the name could imitate another name. Each word may have its own script.
bool user_room_name_deceives(const struct login *name);
