// The replicated changes behind topics, notification levels and blocked users. They are
// quiet: they advance the database revision, so that subscribers receive `changed`, but the change feed omits them.
//
// `member` is the acting account, and `credential` is its credential version or 0. Each kind has the outcome
// CREDENTIAL if that account is disabled, deleted or has another version, and REPEATED if nothing would change.
//
//   TOPIC_PUT     uuid (a room that is not direct), value (the topic; empty removes it). An admin needs no `member`.
//                 ABSENT: the room does not exist, or the member cannot read it. FORBIDDEN: the member is not a
//                 moderator, or the room is archived.
//   NOTIFY_PUT    uuid (a room, or the other account of a direct room), value (see notify_choice_encode).
//                 ABSENT: the member cannot read the room. FULL: NOTIFY_LEVELS_MAX.
//   NOTIFY_DELETE  Like NOTIFY_PUT with the level NOTIFY_DEFAULT. The room's default then applies again.
//   ROOM_NOTIFY_PUT  Sets a room's default level. It has the value of NOTIFY_PUT, and the rooms, permissions and
//                 outcomes of TOPIC_PUT.
//   BLOCK_ADD     uuid (the account to block). ABSENT: it does not exist. FULL: BLOCKS_MAX.
//   BLOCK_REMOVE  uuid
#pragma once

#include "base/text.h"
#include "base/translatable.h"

#define TOPIC_MAX          255 // bytes
#define NOTIFY_CHOICE_SIZE 2   // bytes

#define TOPIC_RULE TRANSLATABLE("a topic must be one line of at most 255 bytes, without control characters")

// Returns whether the text is UTF-8 of at most TOPIC_MAX bytes without control characters.
bool topic_is_valid(struct str topic);

// The database stores these numbers.
enum notify_level {
    NOTIFY_DEFAULT, // No level has been chosen.
    NOTIFY_ALL,
    NOTIFY_MENTIONS,
    NOTIFY_NONE,
};
const char *notify_level_name(enum notify_level level); // not for NOTIFY_DEFAULT
enum notify_level notify_level_named(struct str name);  // Returns NOTIFY_DEFAULT for an unknown name.

struct notify_choice {
    enum notify_level level;
    bool direct; // change.uuid is the other account of a direct room.
};
// Returns the value of a NOTIFY_PUT, which points into `bytes`.
struct str notify_choice_encode(const struct notify_choice *choice, char bytes[NOTIFY_CHOICE_SIZE]);
// Returns false for anything that notify_choice_encode would not have written.
bool notify_choice_decode(struct str value, struct notify_choice *choice);

struct change;
struct coder;
// For change.c: encodes or decodes the fields of these kinds.
void preference_change_code(struct coder *coder, struct change *change);
