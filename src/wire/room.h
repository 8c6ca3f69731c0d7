// Encoders for the protocol messages of rooms (docs/client-protocol.md, "Rooms"). Each appends one line with
// its newline. If out of memory, it returns -1 and leaves `out` unchanged.
#pragma once

#include "base/uuid.h"
#include "wire/message.h"

// Room messages are numbered separately from public messages. In the message IDs that clients see, this
// suffix follows the ID of the origin server.
#define ROOM_ORIGIN ".rooms"

// The audience of a room message.
struct room_word {
    // The room's group; nil for the placeholder of a deleted message, which nobody receives.
    struct uuid group;
    // The database revision at the origin server. A node delivers the message only after reaching this
    // revision.
    uint64_t clock;
    // Only users who had joined by this revision receive the message. It equals `clock`, or for a deletion,
    // the revision of the deleted message.
    uint64_t of;
};

// --- between nodes -----------------------------------------------------------------------------------------

struct room_envelope {
    struct room_word word;
    struct message_run name, gone; // this message's ID; the ID of the message it deletes, if any
    uint64_t at_ms, by;            // timestamp and author; `by` is omitted if 0
};
int room_write_word(struct buf *out, const struct room_envelope *envelope, struct str activity);
// Like message_write_runs, but for room messages in the given generation of the account database. `clock` is
// the highest database revision among the lost messages.
int room_write_runs(struct buf *out, struct str generation, bool heard, uint64_t clock,
                    const struct message_run *runs, size_t count, size_t *taken);

// --- to clients --------------------------------------------------------------------------------------------

int room_write_heard(struct buf *out, struct str to, struct str cursor, uint64_t at_ms,
                     const struct message_run *name, struct str activity);
int room_write_missed(struct buf *out, struct str cursor);
// Reports a rejected message. `number` is its position among the messages sent on this connection, from 1.
int room_write_refused(struct buf *out, const char *why, const char *code, uint64_t number);
