// Encoders for the protocol messages of rooms (docs/client-protocol.md, "Rooms"). Each appends one line with
// its newline. If out of memory, it returns -1 and leaves `out` unchanged.
#pragma once

#include "base/uuid.h"
#include "wire/message.h"

// Chat room messages are numbered separately from public messages. In the message IDs that clients see, this
// suffix follows the ID of the server where the message was published.
#define ROOM_ORIGIN ".rooms"

// Determines which users receive a chat room message.
struct room_word {
    // The user group that forms the chat room. It is nil for the placeholder of a deleted message, which
    // nobody receives.
    struct uuid group;
    // The revision of the account database on the server where the message was published. A node delivers the
    // message only after its own database has reached this revision.
    uint64_t clock;
    // Only users who had joined the chat room by this database revision receive the message. It equals
    // `clock`, or for a deletion notice, the revision of the deleted message.
    uint64_t of;
};

// --- between nodes -----------------------------------------------------------------------------------------

struct room_envelope {
    struct room_word word;
    struct message_run name, gone; // this message's ID; the ID of the message it deletes, if any
    uint64_t at_ms, by;            // timestamp and author; `by` is omitted if 0
};
int room_write_word(struct buf *out, const struct room_envelope *envelope, struct str activity);
// Encodes a list of message ID ranges like message_write_runs, but for chat room messages. `generation`
// identifies the account database as it exists between two recoveries. `clock` is the highest database
// revision among the lost messages.
int room_write_runs(struct buf *out, struct str generation, bool heard, uint64_t clock,
                    const struct message_run *runs, size_t count, size_t *taken);

// --- to clients --------------------------------------------------------------------------------------------

int room_write_heard(struct buf *out, struct str to, struct str cursor, uint64_t at_ms,
                     const struct message_run *name, struct str activity);
int room_write_missed(struct buf *out, struct str cursor);
// Tells a client that its chat room message was rejected. `number` is the message's position among those sent
// on this connection, from 1.
int room_write_refused(struct buf *out, const char *why, const char *code, uint64_t number);
