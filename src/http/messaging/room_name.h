// How the routes for history and read markers name a room: by `to` or `with` in a request. room_write_fields
// names it in a response.
#pragma once

#include "http/call.h"
#include "store/messages/message_json.h"

// The authenticated user, and the room that the request names. Any thread may use a copy.
struct room_name {
    struct uuid reader;
    enum room_scope scope; // the rooms that the reader's credentials cover
    bool sees_directory;   // See call_sees_directory.
    bool guest;
    bool sees_saved; // See room_name_sees_saved.
    bool given;      // The request has `to` or `with`.
    bool direct;
    char text[LOGIN_MAX_BYTES * 4 + 1]; // It is empty if the value was too long to name anything.
};

// Returns whether the credentials cover the user's saved messages. Those that others hold for the user do not.
bool room_name_sees_saved(const struct call *call);
// Returns false after it has responded with 403 to other credentials.
bool room_name_permit_saved(struct call *call);
// Reads `to` or `with`. Returns false after it has sent an error response.
bool room_name_read(struct call *call, struct room_name *name);
// Finds the named room. Returns 1 if the reader can read it, 0 if not, and -1 on error.
int room_name_find(const struct room_name *name, struct store *store, struct room_view *view,
                   struct err *err);
// Writes the field `saved` if the reader has saved this message and may know it. Returns 0 or -1.
int room_name_write_saved(const struct room_name *name, struct store *store, uint64_t message,
                          struct json_writer *json, struct err *err);
// Reads the name, which is required, and finds the room on the worker's thread. With `as_admin`, the reader need not be
// a member, and only view->ref is set. Returns false after it has sent an error response.
bool room_name_resolve(struct call *call, bool as_admin, struct room_view *view);
// Responds with 403 to credentials that do not cover direct messages.
void room_name_refuse_credentials(struct call *call);
// Responds with 404. The response does not reveal whether the group or user exists.
void room_name_refuse(struct call *call, bool direct);
