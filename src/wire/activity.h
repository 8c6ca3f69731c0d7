// Encodes messages (activities) as the frames stored in the ring buffer, and the envelope that a server link
// adds.
#pragma once

#include "wire/message.h"

// Every frame in the ring buffer starts with this prefix. A server link inserts its envelope after it.
#define ACTIVITY_FRAME_PREFIX "{\"command\":\"ACTIVITY_BROADCAST\","
// The most bytes that stamping a message adds to its line (the escaped user name and the field names). Links
// accept max_message plus this slack. Otherwise a server with the same max_message would reject a stamped
// message of maximum size and close the link, so a single client could split the federation tree.
#define ACTIVITY_FRAME_SLACK 2048

// Appends a complete frame to `out`: ACTIVITY_FRAME_PREFIX "activity":{...}}\n. All values are preserved,
// including the spelling of numbers. Every top-level `authenticated_user` is removed, and `user` is added
// under that name as the last field. If another Herald server already encoded the message this way for the
// same `user`, it is copied from message->line, which must still be valid. The frame is at most
// ACTIVITY_FRAME_SLACK bytes longer than that line. Returns -1 if out of memory.
int activity_encode(struct parser *parser, const struct message *message, struct str user, struct buf *out);

struct str activity_of(struct str frame); // returns the activity object inside an encoded frame

// Returns the sender of an ACTIVITY_BROADCAST: the first top-level `authenticated_user` that is a string, or
// "anonymous" if there is none.
struct str activity_user(const struct message *message);

// Appends the envelope that a link between Herald servers sends instead of ACTIVITY_FRAME_PREFIX: the prefix
// followed by "origin", "sequence" and, unless at_ms is 0, "at".
int activity_envelope(struct buf *out, struct str origin, uint64_t sequence, uint64_t at_ms);

// Appends the part of a deletion frame that follows the prefix or envelope. The frame states that `user`
// deleted the message with the ID `name`. With `instead`, it is the placeholder that replaces the deleted
// message for clients that had not received it. Returns -1 if out of memory.
int activity_write_gone(struct buf *out, const struct message_run *name, struct str user, bool instead);
// Extracts the ID of the deleted message from a deletion frame. Any client can publish a look-alike, so only
// the ring buffer's REEL_DELETES flag proves that a frame is a real deletion.
bool activity_gone(struct str frame, struct message_run *name);
// Append optional fields after activity_envelope: the ID of the message that the frame deletes, and the
// frame's author (message.by).
int activity_envelope_gone(struct buf *out, const struct message_run *name);
int activity_envelope_by(struct buf *out, uint64_t author);
