// Encodes published messages (activities) as JSON lines, called frames, for storage in the ring buffer. Also
// encodes the envelope: the fields, such as the message ID, that are added when a message is sent to another
// server.
#pragma once

#include "wire/message.h"

// Every stored message (frame) in the ring buffer starts with this prefix. A link to another server inserts
// its own fields, such as the message ID, after it.
#define ACTIVITY_FRAME_PREFIX "{\"command\":\"ACTIVITY_BROADCAST\","
// The most bytes that the server adds to a message when it records the sender (the escaped user name and the
// field names). Links between servers accept max_message plus this slack. Otherwise a server with the same
// max_message would reject a forwarded message of maximum size and close the link, so a single client could
// split the federation tree.
#define ACTIVITY_FRAME_SLACK 2048

// Parses a JSON object into message->activity, with the depth limit that it has inside a protocol message.
int activity_parse(struct parser *parser, struct str text, struct message *message, struct err *err);

// Appends a message to `out` in its stored form (a frame): ACTIVITY_FRAME_PREFIX "activity":{...}}
// . All values are preserved, including the spelling of numbers. Every top-level `authenticated_user` is
// removed, and `user` is added under that name as the last field. If another Herald server already encoded
// the message this way for the same `user`, it is copied from message->line, which must still be valid. The
// frame is at most ACTIVITY_FRAME_SLACK bytes longer than that line. Returns -1 if out of memory.
int activity_encode(struct parser *parser, const struct message *message, struct str user, struct buf *out);

// Returns the JSON object in the "activity" field of a stored message.
struct str activity_of(struct str frame);

// Returns the sender of an ACTIVITY_BROADCAST: the first top-level `authenticated_user` that is a string, or
// "anonymous" if there is none.
struct str activity_user(const struct message *message);

// Appends the start of a message for another Herald server (the envelope): ACTIVITY_FRAME_PREFIX, then the
// message ID as "origin" and "sequence" and, unless at_ms is 0, the timestamp "at".
int activity_envelope(struct buf *out, struct str origin, uint64_t sequence, uint64_t at_ms);

// Appends the body of a deletion notice, which follows ACTIVITY_FRAME_PREFIX or the output of
// activity_envelope. The notice states that `user` deleted the message with the ID `name`. With `instead`, it
// is the placeholder that replaces the deleted message for clients that had not received it. Returns -1 if
// out of memory.
int activity_write_gone(struct buf *out, const struct message_run *name, struct str user, bool instead);
// Extracts the ID of the deleted message from a stored deletion notice. Any client can publish a look-alike,
// so only the ring buffer's REEL_DELETES flag proves that the notice is real.
bool activity_gone(struct str frame, struct message_run *name);
// These two functions append optional fields after activity_envelope: the ID of the message that this message
// deletes, and the account that published this message (message.by).
int activity_envelope_gone(struct buf *out, const struct message_run *name);
int activity_envelope_by(struct buf *out, uint64_t author);
