// The replicated changes behind stored room messages. change.h includes this file. All are silent: they do not advance
// the database revision, appear in the change feed or use change.request. moderation_change.h has further rules.
//
// Each kind lists the fields of struct change that it reads, and its outcomes other than DONE. Fields that
// start with a dot are in `change.message`. `credential` is the credential version that authenticated .author,
// or 0 to skip that check. CREDENTIAL means that this version is outdated, that the account is disabled or
// deleted, or that the admin or token is no longer valid.
//
//   MESSAGE  .room, .author, credential, value (the activity as JSON, with `authenticated_user`), optionally
//            .key, and .files with .restricted. answer.message is the new ID. The checks run in this order:
//              REPEATED    The author used the key for this content before. answer.message is the first ID.
//              KEY_REUSED  The author used the key for other content or another room.
//              CREDENTIAL
//              ABSENT      The room does not exist, the author is not a member, General is off, or the author
//                          may not write to the other account.
//              MUTED       The author is muted or not a speaker, the room is archived (with answer.refusal), or the
//                          other account has blocked the author (answer.whose is that account).
//              LIVE_ONLY
//              ABSENT      With answer.refusal: extension.thread is not a message that the author can read in the room.
//              TAKEN       One of the files is not a complete, unattached file of the author. See answer.refusal.
//                          With .restricted, a confidential file (store/files/files.h) is refused too.
//              FULL        The author has started DIRECT_ROOMS_MAX conversations.
//            With `admin`, that token publishes on behalf of .author, who need not be a member. FORBIDDEN: the
//            token may not act for the author, or the room is direct. A private user room is ABSENT.
//   EDIT     .id or .origin, .author, credential, value (the new activity). ABSENT: the message does not
//            exist, is deleted or has another author, or the author has left the room. MUTED.
//   ERASE    With .scope ERASE_ONE: .id or .origin, value (the login to show as the deleter), and either an
//            admin (`admin`, `person` or `machine`) or .author with credential. That account must be the
//            message's author or a moderator of its room. Otherwise the outcome is ABSENT, as for a message
//            that does not exist or is already deleted. answer.whose is the message's author.
//            The other scopes delete all messages of .room, of .author, or of .author in .room, up to .id (0
//            means all). FORBIDDEN without an admin. ABSENT: there is no such room. Direct rooms cannot be named.
//            After EDIT and ERASE_ONE, answer.message is the ID of the affected message.
//   READ     value (markers from read_marker_append). It is always DONE, and skips markers for rooms that the
//            account cannot read.
//   IMPORT   .room, .author (nil if unknown), .origin and .id (the original name), .sent_us, .clock, .edited_ms,
//            optionally .key and .files, and value. An empty value imports the deletion of that name, and the other fields
//            may then be zero. The author's account need not exist. answer.message is the row's ID. REPEATED:
//            the message is known or was deleted. ABSENT: the group does not exist.
//            Files that cannot be attached are left out. extension.thread is stored without a check.
//   REACT, UNREACT, PIN, UNPIN
//            .id or .origin, .author (the account that asks), credential, .restricted. REACT and UNREACT also read
//            value (an emoji from emoji_parse). A change that would alter nothing is DONE.
//              CREDENTIAL
//              ABSENT      The message does not exist, or the account cannot read it.
//              MUTED       The room is archived, or the account is muted (REACT) or may not post (PIN, UNPIN).
//              FORBIDDEN   The other account of a direct room has blocked the account. UNREACT is exempt.
//              FULL        A limit of store/messages/annotations.h is reached. answer.refusal names it.
//   EMOJI_CLEAR
//            Like UNREACT, but removes the reactions of all users. MUTED: the account is neither an admin nor a moderator.
#pragma once

#include "base/buf.h"
#include "base/translatable.h"
#include "base/uuid.h"

#include <stdbool.h>
#include <stdint.h>

#define STORED_MESSAGE_MAX ((size_t)1024 * 1024) // bytes of a stored activity
#define MESSAGE_KEY_MAX    255                   // bytes of an idempotency key
#define MESSAGE_ORIGIN_MAX 70                    // bytes of a server ID followed by ".rooms"
#define MESSAGE_ID_MAX     (UINT64_C(1) << 53) // IDs stay below this, so JavaScript represents them exactly.
#define READ_MARKERS_MAX   1024                // markers in one READ change
#define UNREAD_MAX         100                 // Unread counts stop here.
#define MESSAGE_FILES_MAX  20

// A wrong wall clock cannot push IDs beyond the first limit. A slow clock, which needs the flag `revised` above that
// limit, and an import cannot push them beyond the second. Both leave room for the IDs that follow.
#define MESSAGE_TIME_MAX_US (MESSAGE_ID_MAX / 2)
#define MESSAGE_JUMP_MAX    (MESSAGE_ID_MAX / 4 * 3)

// A stored message has the name [MESSAGE_ORIGIN, ID], unless it was imported under an older name.
#define MESSAGE_ORIGIN "log.rooms"

// --- rooms ---------------------------------------------------------------------------------------------------

// General is the room of all enabled accounts. Clients address it by its UUID or its alias. The API refuses
// the alias as the name of a group.
#define GENERAL_ALIAS         "@general"
#define GENERAL_NAME          "General"
#define ROOM_CREATORS_SETTING "herald.rooms" // It decides who may create user rooms.
extern const struct uuid room_general;       // ffffffff-ffff-ffff-ffff-ffffffffffff
bool room_is_general(const struct uuid *uuid);

// Names a room from the point of view of one account.
struct room_ref {
    struct uuid uuid; // A group, a user room, room_general, or the other account of a direct room.
    bool direct;
};

// The options of a group's room. Zero is the default for each.
struct room_options {
    bool live_only;      // Messages are delivered but not stored. The API shows `history: false`.
    bool past_all;       // Members can also read the messages from before they joined.
    uint64_t max_age_ms; // Older messages are deleted. 0 means the setting herald.history.age.
};
#define ROOM_AGE_MAX_MS (UINT64_C(36500) * 86400000)

enum {
    ROOM_SETS_HISTORY = 1, // GROUP_ADD and GROUP_MODIFY can set these three options.
    ROOM_SETS_PAST = 2,
    ROOM_SETS_MAX_AGE = 4,
    ROOM_SETS_OPTIONS = 7,
    ROOM_SETS_MODERATOR = 8, // MEMBER_ADD sets `moderator`. Otherwise a member keeps the flag.
    // A moderator, and not an admin, asks for this MEMBER_ADD, which can only mute or unmute. FORBIDDEN:
    // `actor` is not a moderator, or the member is one. ABSENT: the account is not a member.
    ROOM_BY_MODERATOR = 16,
};

// The fields that group and membership changes gain at batch level 6. A change without `sets` keeps its
// earlier encoding. A GROUP_MODIFY may leave change.sets empty if it sets one of these.
//
// MEMBER_ADD and MEMBER_REMOVE also accept room_general as the group. They then set and clear the account's
// flags there.
struct room_change {
    unsigned sets;
    struct room_options options;
    bool moderator;
    struct uuid actor; // For ROOM_BY_MODERATOR, with change.credential.
};

// --- messages ------------------------------------------------------------------------------------------------

// The stored form of an idempotency key. All zero means that the message has no key.
struct message_key {
    uint8_t digest[16];   // It covers the author and the client's key.
    uint64_t fingerprint; // It covers the room, the content, the files and the thread as the client named it.
};

// The files of a new message (file_change.h).
struct attachments {
    uint8_t count;
    struct uuid ids[MESSAGE_FILES_MAX];
};

#define THREAD_IS_ABSENT                                                                                     \
    TRANSLATABLE("the message that you reply to was deleted or is not in this room; reply to another "       \
                 "message")

enum erase_scope { ERASE_ONE, ERASE_ROOM, ERASE_AUTHOR, ERASE_AUTHOR_IN_ROOM };

struct message_change {
    uint64_t now_us; // The time from which new IDs are derived (cluster/log/propose_ids.h).
    struct room_ref room;
    struct uuid author;
    struct message_key key;
    struct attachments files;
    // The name of an existing message. An empty origin stands for MESSAGE_ORIGIN, and `id` is then the ID.
    char origin[MESSAGE_ORIGIN_MAX + 1];
    uint64_t id;
    enum erase_scope scope;
    bool restricted;   // The credentials cover neither direct rooms nor private user rooms.
    uint64_t sent_us;  // IMPORT: The time at which the message was first accepted.
    uint64_t clock;    // IMPORT: The database revision that decides which members can read the message.
    int64_t edited_ms; // IMPORT: The time of the last edit, or 0.
};

struct read_marker {
    struct uuid account;
    struct room_ref room;
    uint64_t id; // The account has read the room up to this message.
};

struct change;
struct coder;

// Zeroes the change, and sets its kind (an enum change_kind) and its time. Pass clock_wall_us().
void message_change_init(struct change *change, int kind, int64_t now_us);
// Makes a new message a reply in the thread of the message `id`. 0 means no thread.
void message_change_set_thread(struct change *change, uint64_t id);
// Sets the idempotency key of a MESSAGE whose room, author, value, files and thread are set. An empty key means none.
void message_change_set_key(struct change *change, struct str key);
// Sets the name of the message to edit, erase or import. Returns false if no stored message can have it.
bool message_change_set_name(struct change *change, struct str origin, uint64_t number);
// Copies the value and the mentioned groups into an empty buffer, which the change then borrows. Returns -1 if out of memory.
int message_change_keep(struct change *change, struct buf *storage);
bool message_key_is_set(const struct message_key *key);

// Appends a marker to the value of a READ change. Returns -1 if out of memory.
int read_marker_append(struct buf *value, const struct read_marker *marker);
// Takes the next marker off the value of a READ change. Returns false at its end.
bool read_marker_next(struct str *value, struct read_marker *marker);

// Returns whether a group or membership change has the fields of rooms in its encoding.
bool change_has_room_fields(const struct change *change);

// For change.c: these encode or decode the fields of the first five kinds, the other five, and change.room.
void message_change_code(struct coder *coder, struct change *change);
void annotation_change_code(struct coder *coder, struct change *change);
void room_change_code(struct coder *coder, struct change *change);
