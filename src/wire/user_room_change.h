// The replicated changes behind user rooms (store/messages/user_rooms.h). They advance the
// database revision, so that subscribers learn of them, but the change feed omits them.
//
// `uuid` is the room, `member` is the affected account, and `value` is an encoded struct user_room_change, whose fields
// start with a dot below. An admin (`admin`, `person` or `machine`) may do everything. Any other .actor gets:
//
//   CREDENTIAL  The actor is disabled or deleted, or .credential is outdated.
//   ABSENT      The room does not exist, or it is private and the actor cannot read it. With answer.refusal, the
//               outcome is about `member` instead.
//   FORBIDDEN   The actor lacks the right. A muted moderator has only the rights of a member.
//
// answer.account has the room's UUID and name, and the member's login.
//
//   USER_ROOM_ADD       .name, .topic and the flags that .sets names. `member` is the creator or nil, and becomes a
//                       member with USER_ROOM_JOINS. TAKEN: the name is in use or reserved. FULL.
//   USER_ROOM_MODIFY    Sets .name, .is_private or .archived, for a moderator. The former name stays reserved. TAKEN,
//                       FULL. VERSION: the change clears .is_private, but the room is private.
//   USER_ROOM_DELETE    Deletes the room and its messages, for an admin. Its name stays reserved. A moderator can delete
//                       a temporary room without LOCK_MODERATED. A temporary room leaves no reserved names.
//   ROOM_NAME_RELEASE   Ends the reservation of .name, for an admin. ABSENT: the name is not reserved.
//   ROOM_MEMBER_SET     Sets .muted and .moderator, for a moderator. With USER_ROOM_JOINS, the account also becomes a
//                       member. MUTED: the account has blocked the actor. FULL.
//   ROOM_MEMBER_LEAVE   Ends the actor's own membership.
//   ROOM_MEMBER_REMOVE  Ends a membership, for a moderator, and keeps the account out until a moderator readmits it.
//
// The last two kinds can also set .muted, which a merge uses. moderation_change.h has further rules.
#pragma once

#include "base/buf.h"
#include "base/translatable.h"
#include "base/uuid.h"
#include "wire/preference_change.h"

enum {
    USER_ROOM_SETS_NAME = 1,
    USER_ROOM_SETS_PRIVATE = 2,
    USER_ROOM_SETS_ARCHIVED = 4,
    USER_ROOM_SETS_MUTED = 8,
    USER_ROOM_SETS_MODERATOR = 16,
    USER_ROOM_JOINS = 32,
    USER_ROOM_SETS_ALL = 63,
};

struct user_room_change {
    unsigned sets;
    struct login name; // Only with USER_ROOM_SETS_NAME. It starts with "@".
    char topic[TOPIC_MAX + 1];
    bool is_private, archived, muted, moderator;
    bool temporary; // Only USER_ROOM_ADD reads this flag.

    struct uuid actor; // It is nil for an admin token and for a merge.
    uint64_t credential;
    bool open_only; // The actor's credentials do not cover private rooms.
    // The actor may not look up users, and can therefore add only the other users of existing conversations.
    bool contacts_only;
};

// Parses the name of a room, with or without its "@", into the form with "@". The rules are those of a group's name.
// Returns false if the name is invalid.
bool user_room_name_parse(struct str raw, struct login *name);
#define USER_ROOM_NAME_RULE                                                                                  \
    TRANSLATABLE(                                                                                            \
        "a room's name must have 1 to 63 visible characters after its @, with single spaces between words")

// Appends the encoding. Returns -1 if out of memory.
int user_room_change_encode(const struct user_room_change *fields, struct buf *out);
// Returns -1 for anything that user_room_change_encode would not have written.
int user_room_change_decode(struct str bytes, struct user_room_change *fields);

struct change;
struct coder;
// For change.c: encodes or decodes the fields of the seven kinds.
void user_room_change_code(struct coder *coder, struct change *change);
