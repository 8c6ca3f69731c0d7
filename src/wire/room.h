// Encodes what clients and nodes exchange about rooms (docs/reference/client-protocol.md, "Rooms"). Every encoder appends
// to `out`, and returns -1 if out of memory.
#pragma once

#include "base/uuid.h"
#include "wire/message.h"

// The name of every room message, whether stored, imported or live-only, has an origin with this suffix.
#define ROOM_ORIGIN ".rooms"

// The start of the refusal while herald.public_stream is off. It shares its error code with other refusals,
// so `herald` recognizes it by these words.
#define ROOM_STREAM_OFF "the public stream is turned off"

// --- to clients --------------------------------------------------------------------------------------------

enum room_event_kind {
    ROOM_EVENT_MESSAGE,
    ROOM_EVENT_EDITED,
    ROOM_EVENT_DELETED,
    ROOM_EVENT_READ,      // The user's read marker moved to `id`.
    ROOM_EVENT_STORED,    // The message with `key` was accepted.
    ROOM_EVENT_MISSED,    // Some room messages will not be delivered.
    ROOM_EVENT_CHANGED,   // The user's memberships changed.
    ROOM_EVENT_HEARTBEAT, // The event carries only a cursor.
    ROOM_EVENT_PRESENCE, // The user in `author` came online in the room, or went offline if `state` is false.
    ROOM_EVENT_MEMBERS,  // The user in `author` joined the room, or left it if `state` is false.
    ROOM_EVENT_UPDATED,  // The reactions or the pin of the message with `id` changed.
    ROOM_EVENT_TYPING,   // The user in `author` is typing in the room.
    ROOM_EVENT_DETAILS,  // Its JSON fields are in `annotations`. A nil room is omitted.
    ROOM_EVENT_THREAD, // The user's state in `thread` changed. `id` is the marker, and `state` means following.
    ROOM_EVENT_HABIT, // The user's mark, saved message or status changed. It has the form of ROOM_EVENT_DETAILS.
};

struct room_event {
    enum room_event_kind kind;
    bool state;
    bool direct;          // The next two fields describe the other user of a direct conversation.
    struct uuid room;     // the group
    struct str room_name; // the group's name
    uint64_t id;          // the message's ID, or 0 if the message is not stored
    uint64_t thread;      // the ID of a reply's root, or 0
    bool in_room;         // The reply also belongs to the room's timeline.
    unsigned unread;      // the number of unread replies in `thread`
    struct message_run name;
    struct uuid author;
    uint64_t at_ms;
    struct str activity;    // a JSON object
    struct str annotations; // The JSON fields `files`, `reactions` and `pinned` without braces, or empty.
    struct str key;
    struct str groups; // See group_mentions.h. delivery_create adds them to `annotations`.
};

// Appends the event as a line for TCP and WebSocket clients.
int room_write_line(struct buf *out, const struct room_event *event, struct str cursor);
// Appends the `event` and `data` fields of a Server-Sent Event, and the blank line that ends it.
int room_format_sse(struct buf *out, const struct room_event *event);

struct room_refusal {
    const char *reason, *code;
    // The message's position among those sent on its connection, from 1. Other requests have 0.
    uint64_t number;
    struct str key;          // omitted if empty
    struct message_run name; // the message that could not be edited; omitted if its ID is empty
};
int room_write_refused(struct buf *out, const struct room_refusal *refusal);

// --- between nodes -----------------------------------------------------------------------------------------

// Describes a message that is delivered live and never stored.
struct live_header {
    struct uuid room; // the group, or the recipient if `direct` is set
    struct uuid author;
    // The database in which the author was allowed to publish, and its revision at that moment.
    uint64_t generation, clock;
    uint64_t run; // a random number that identifies the publishing server process
    bool direct;
    bool typing; // The author is typing in the room, and the activity means nothing.
};

int room_write_live(struct buf *out, const struct live_header *header, uint64_t sequence, uint64_t at_ms,
                    struct str activity);
// Returns false if the ROOM_BROADCAST was not written by room_write_live.
bool room_read_live(const struct message *message, struct live_header *header);
