// Rooms and their read and write permissions. A room belongs to a group, to a pair of accounts (a direct
// room), or to everybody but guests (General), or it is a user room (user_rooms.h). messages.h reads the messages.
//
// Lookups return 1 if found, 0 if not, and -1 on error. Lists work as in store.h. To get consistent results
// from several calls, make them between store_hold and store_release.
#pragma once

#include "base/translatable.h"
#include "store/store.h"

#define DIRECT_ROOMS_MAX 10000 // direct conversations that one account can start

// --- settings ------------------------------------------------------------------------------------------------

enum direct_policy { DIRECT_OFF, DIRECT_SHARED, DIRECT_ANYONE };

struct file_settings {
    uint64_t size;   // herald.files.size, in bytes; 0 turns uploads off
    uint64_t user;   // herald.files.user
    uint64_t max;    // herald.files.max
    uint64_t age_ms; // herald.files.age; 0 means no limit
    uint64_t rate;   // herald.files.rate, in bytes per second
};

#define HISTORY_UNLIMITED ((uint64_t)INT64_MAX)

// The replicated `herald.*` settings. A missing or invalid value means the default. In a database that was
// upgraded from a release without them, General, direct messages and uploads are off by default.
struct room_settings {
    uint64_t size;             // herald.history.size, in bytes, or HISTORY_UNLIMITED
    uint64_t age_ms;           // herald.history.age; 0 means no limit
    uint64_t rate;             // herald.history.rate, in bytes per second
    bool general;              // herald.general
    bool public_stream;        // herald.public_stream
    enum direct_policy direct; // herald.direct
    struct file_settings files;
};
int store_room_settings(struct store *store, struct room_settings *settings, struct err *err);
const char *direct_policy_name(enum direct_policy policy);

// --- one account's view of a room ------------------------------------------------------------------------------

struct room_view {
    struct room_ref ref;
    // The name of the group or the user room, GENERAL_ALIAS, or the other account's login. It is empty if that
    // account is deleted.
    char name[LOGIN_MAX_BYTES + 1];
    // The room's number in this database, as in stored_message.room. It is ROOM_UNUSED for a direct room that
    // has never had a message.
    int64_t number;
    struct room_options options; // Only the room of a group can lack `past_all`.
    struct uuid speakers;        // See struct group.
    uint64_t members;            // It includes disabled accounts. See store_count_members.
    bool muted, moderator;
    bool of_guest;                                   // The account is a guest (directory/guests.h).
    bool user_room, is_private, archived, temporary; // Only a user room can have the last three flags.
    enum room_kind kind;                             // of a user room
    // The account can read the messages with an ID above `floor` and a database revision of at least `since`.
    uint64_t floor, since;
    uint64_t lost; // A subscriber whose position is below this ID may have missed a message or a deletion.
};
#define ROOM_GENERAL 0
#define ROOM_UNUSED  INT64_MIN
// The answer.refusal of a change that is refused for this reason.
#define ROOM_IS_ARCHIVED                                                                                     \
    TRANSLATABLE("this room is archived and read-only; ask a moderator or an admin to unarchive it")

// Resolves the value of `to`: the UUID or name of a group or a user room, or General's UUID or alias. A group that
// got the alias as its name in an earlier release keeps it. This checks no permission, and finds General even if it is off.
// The chat shows @NAME as #NAME, so #NAME means the same unless a group has that name.
int store_room_named(struct store *store, struct str to, struct room_ref *room, struct err *err);
// Resolves the value of `with`: an account's login, or any UUID, because a conversation outlives an account.
int store_peer_named(struct store *store, struct str with, struct room_ref *room, struct err *err);

// Finds a room that `account` can read. That requires an enabled account, and membership of the group or
// the user room, or General being on for a full user, or a direct room that has been used or to which the account may write.
int store_room_view(struct store *store, const struct uuid *account, const struct room_ref *room,
                    struct room_view *view, struct err *err);

// Finds a room other than a direct one without checking any permission. The view allows all of its messages.
int store_whole_room(struct store *store, const struct uuid *uuid, struct room_view *view, struct err *err);

// Each scope includes the previous one, and lists its rooms in the order given here.
enum room_scope {
    ROOMS_GROUPS,     // the account's groups
    ROOMS_NOT_DIRECT, // General if it is on, the groups, and the account's open user rooms
    ROOMS_ALL, // General if it is on, the groups, all its user rooms, and the used direct rooms, newest first
};
// Returns the narrowest scope that includes the room. Credentials that do not cover direct messages must not reach a
// room for which this is ROOMS_ALL.
enum room_scope room_view_scope(const struct room_view *view);
// Lists the rooms that `account` can read. The callback may use the other functions of this file, and those
// of messages.h that take a struct room_view.
int store_room_views(struct store *store, const struct uuid *account, enum room_scope scope,
                     bool (*each)(const struct room_view *view, void *context), void *context,
                     struct err *err);

// Makes the permission checks of a MESSAGE change without storing anything, for live-only and oversized
// messages. Returns DONE, LIVE_ONLY, CREDENTIAL, FORBIDDEN, ABSENT, MUTED or FAILED, as described in
// wire/message_change.h. After DONE, LIVE_ONLY and MUTED, `view` describes the room.
enum outcome store_may_post(struct store *store, const struct change *change, struct room_view *view,
                            struct err *err);
// Returns 1 if `account` may post to a room that it can read, 0 if not, and -1 on error. `view` must come from
// the current snapshot.
int store_view_may_post(struct store *store, const struct uuid *account, const struct room_view *view,
                        struct err *err);

// --- read markers ----------------------------------------------------------------------------------------------

#define UNREAD_SCAN 2000 // Unread counts consider only this many of a room's newest rows.

struct room_unread {
    uint64_t read;   // The account's read marker, or 0.
    uint64_t last;   // The newest message that the account can read, or 0.
    unsigned unread; // The number of other users' messages after the marker.
};
// The messages from before the account joined count as read. If somebody else has added the account, the newest of them
// stays unread, so that the user notices the room.
// Returns 0 or -1. The time does not depend on the size of the history.
int store_unread(struct store *store, const struct uuid *account, const struct room_view *view,
                 struct room_unread *unread, struct err *err);
// The same, but `last` and `unread` leave out the replies without `in_room`.
int store_timeline_unread(struct store *store, const struct uuid *account, const struct room_view *view,
                          struct room_unread *unread, struct err *err);
// Reads only the stored marker, which ignores the time of joining and is 0 if there is none. Returns 0 or -1.
int store_read_marker(struct store *store, const struct uuid *account, const struct room_view *view,
                      uint64_t *id, struct err *err);

// Lists the markers that have advanced since history_state.markers was `after`, each with its new serial number.
int store_markers_after(struct store *store, uint64_t after, unsigned limit,
                        bool (*each)(const struct read_marker *marker, uint64_t serial, void *context),
                        void *context, struct err *err);
