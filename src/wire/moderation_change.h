// The rules by which admins prevail over moderators. They apply to a change with moderation.enforced, which only
// changes in old logs lack. The flag `revised` cannot select them, because those logs have it on messages.
// change.h includes this file.
//
//  1. A moderator cannot mute, demote or remove an admin, or delete an admin's message.
//  2. Only an admin can undo an admin's decision (the LOCK_... bits), or remove an admin's pin.
//  3. In a room that an admin has archived, other users can only join, read and leave.
//  4. A muted moderator has only the rights of a member.
//  5. Only moderators, admins and the user who pinned it can unpin a moderator's message.
//  6. A moderator who undoes a removal, but may not add that user, only lifts the ban (answer.ban_lifted).
//  7. Users cannot react to the messages of a user who has blocked them, or in a conversation in which they cannot write.
//  8. The bulk deletion of a user's messages also removes the user's reactions.
//  9. A user room records who has added whom, and a private room also who has joined (store/messages/room_joins.h).
// 10. A GROUP_MODIFY can set the speakers of General.
//
// The outcome of a change that breaks one of the first five rules is FORBIDDEN, or MUTED for a reaction or a pin.
// answer.refusal explains it.
#pragma once

#include "base/uuid.h"

// The decisions that an admin has made. The database stores these bits.
enum {
    LOCK_MUTED = 1, // This is the only lock in groups and General.
    LOCK_REMOVED = 2,
    LOCK_DEMOTED = 4,
    LOCK_PROMOTED = 8, // Other moderators cannot mute, demote or remove this moderator, who can still resign.
    LOCKS_AGAINST_MEMBER = LOCK_MUTED | LOCK_REMOVED | LOCK_DEMOTED,
    LOCK_ARCHIVED = 16, // The last three bits belong to a user room.
    LOCK_RENAMED = 32,
    LOCK_MODERATED = 64, // An admin has moderated in this temporary room. The lock never ends.
    LOCKS_ALL = 127,
};

// The database stores these numbers.
enum join_kind { JOIN_NONE, JOIN_SELF, JOIN_BY_MEMBER, JOIN_BY_ADMIN };

struct moderation_fields {
    bool enforced;
    // A merge (`machine`) also repeats what moderators did, so it states what the other side has recorded.
    unsigned locks;
    enum join_kind join;
    struct uuid added_by;
};

struct change;
struct coder;
// Returns whether one of the rules can alter the effect of this change.
bool change_has_moderation_rules(const struct change *change);
// For change.c: encodes or decodes change.moderation.
void moderation_change_code(struct coder *coder, struct change *change);
