// Activities as a client sees them: text of a program's on the way out, text for a program on the way in.
#pragma once

#include "base/buf.h"
#include "base/err.h"
#include "base/text.h"
#include "wire/message.h"

// Appends one ACTIVITY_MESSAGE line around `activity`, which is read strictly and must be a JSON object; its
// white space between values goes, and so does authenticated_user, which the server writes; everything else
// stays as it is, the text of numbers included. `secret` with ptr NULL is left out. -1: `out` is as before;
// ERR_INVALID (the text says why, for a person) or ERR_MEMORY.
int activity_message(struct parser *parser, struct str username, struct str secret, struct str activity,
                     struct buf *out, struct err *err);

// A group, or with `direct` the other user of a direct conversation.
struct room_address {
    struct str name;
    bool direct;
};

// Likewise a ROOM_MESSAGE. A `key` whose ptr is NULL is left out.
int room_message(struct parser *parser, struct str username, struct str secret, struct room_address room,
                 struct str key, struct str activity, struct buf *out, struct err *err);
// Likewise an ACTIVITY_EDIT.
int edit_message(struct parser *parser, const struct message_run *name, struct str activity, struct buf *out,
                 struct err *err);
int read_marker_message(struct room_address room, uint64_t id,
                        struct buf *out); // Returns -1 if out of memory.
// Appends a LOGIN that subscribes to one room or, if the room has no name, to all rooms. An empty `since` is left
// out. Returns -1 if out of memory.
int room_login_message(struct str username, struct str secret, struct str since, struct room_address room,
                       struct buf *out);

// Appends the activity of an ACTIVITY_BROADCAST or a ROOM_BROADCAST as text: one line without its newline, the values as they
// came. -1: memory is out, `out` is as before.
int activity_text(struct parser *parser, const struct message *message, struct buf *out);

int logout_message(struct buf *out); // appends the LOGOUT line; -1: memory is out
