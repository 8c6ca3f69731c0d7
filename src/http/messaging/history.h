// The routes for stored room messages (history.c), read markers (read_markers.c) and threads (thread_routes.c).
#pragma once

#include "http/api_section.h"
#include "http/steps.h"

struct value;

extern const struct api_section history_api;
extern const struct api_section read_markers_api;
extern const struct api_section threads_api;
extern const struct api_section preferences_api;
extern const struct api_section group_names_api;
extern const struct step preference_write_steps[]; // for an idempotent write that responds with 204
extern const struct step read_marker_steps[];      // for PUT /v1/read and PUT /v1/threads

// The following functions return false after they have sent an error response.

// Makes the call's edit the READ or MARK change that a request's body asks for. `thread` is 0 for the room's timeline.
bool read_marker_prepare(struct call *call, const struct room_ref *room, uint64_t thread,
                         const struct value *body);
// Reads a parameter that is a message ID, and leaves *id unchanged without it.
bool history_read_id(struct call *call, const char *parameter, bool *found, uint64_t *id);
// Sets *timeline to whether the request has `replies=false`.
bool history_read_timeline(struct call *call, bool *timeline);
// Reads the parameters `thread` and `in_room` of a new message.
bool history_read_reply(struct call *call, uint64_t *thread, bool *in_room);
// Reads the parameter `thread`, and sets *id to 0 without it.
bool history_read_thread(struct call *call, uint64_t *id);
#define HISTORY_THREAD_NEEDS_ROOM "threads belong to a room; add to=ROOM or with=USER"
#define HISTORY_NO_SUCH_THREAD    TRANSLATABLE("you cannot read this thread; it may have been deleted")
#define UNREAD_PROPERTY                                                                                      \
    "        unread:", "          type: [integer, 'null']", "          format: int64",                       \
        "          minimum: 1",                                                                              \
        ("          description: Marks the conversation as unread from this message on. Only null clears "   \
         "the mark.")
