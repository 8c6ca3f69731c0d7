// User rooms: the rooms that users create, join and leave themselves. wire/user_room_change.h describes the changes
// that write them. For messages and permissions they are rooms like any other (rooms.h).
//
// A user room is not a group, because groups grant access to applications. It has its own tables, so that a query for
// groups cannot return it by mistake. Its name starts with "@", and no group has the same name.
//
// These functions check no permissions. Lookups return 1 if found, 0 if not, and -1 on error. Lists work as in store.h.
#pragma once

#include "store/directory/directory.h"

#define USER_ROOMS_MAX        100000 // in one database
#define CREATED_ROOMS_MAX     100    // existing rooms that one account has created
#define JOINED_ROOMS_MAX      1000   // rooms of which one account is a member
#define ROOM_MEMBERS_MAX      100000
#define FORMER_ROOM_NAMES_MAX 20 // reserved names that the renaming of one room has left behind

struct user_room {
    struct uuid uuid;
    char name[LOGIN_MAX_BYTES + 1]; // It starts with "@".
    uint64_t created, version; // The revisions of its creation, and of the last change of its name or flags.
    uint64_t private_since;    // The revision at which the room became private, or 0 if it is open.
    bool archived;
    bool temporary; // Its moderators can delete it. This never changes, so members know it before they write.
    enum room_kind kind;
    uint64_t members;
    unsigned locks; // LOCK_ARCHIVED, LOCK_RENAMED and LOCK_MODERATED
};

// An account's relation to a user room. It is all zero for an account that has nothing to do with the room.
struct room_member {
    uint64_t joined; // The revision at which the account joined, or 0 if it is not a member.
    bool muted;      // This flag outlasts the membership.
    bool moderator;
    bool removed;   // The account was removed, and only a moderator or an admin can add it again.
    unsigned locks; // The LOCK_... bits of what an admin has decided about the account.
    bool stays_out; // The other fields are zero, but no group may add the account again (group_rooms.h).
};

// Returns true if the account has a row in the database.
static inline bool room_member_is_known(const struct room_member *member) {
    return member->joined != 0 || member->muted || member->removed || member->locks != 0 || member->stays_out;
}

int store_user_room(struct store *store, const struct uuid *uuid, struct user_room *room, struct err *err);
// `fold` is the case-folded name, with its "@".
int store_user_room_named(struct store *store, const char *fold, struct user_room *room, struct err *err);
// Finds no creator if that account is deleted, or an admin token has created the room.
int store_room_creator(struct store *store, const struct user_room *room, struct uuid *creator,
                       struct err *err);
// Returns 1 if an admin has created the room, and no moderator has chosen its current name.
int store_room_is_named_by_admin(struct store *store, const struct user_room *room, struct err *err);
// Returns 0 or -1.
int store_room_member(struct store *store, const struct uuid *room, const struct uuid *account,
                      struct room_member *member, struct err *err);

struct user_room_query {
    struct uuid account; // The callback gets this account's relation to each room. It may be nil.
    bool own_private;    // The list has the account's private rooms besides the open rooms.
    bool all;            // The list has every room.
    const char *part;    // The case-folded name must contain this text, which may be empty.
    uint64_t after;      // The `created` of the previous page's last room, or 0.
    unsigned limit;
    bool omits_temporary, only_temporary;
};
typedef bool user_room_callback(const struct user_room *room, const struct room_member *member,
                                void *context);
// Lists rooms in the order of their creation.
int store_user_rooms(struct store *store, const struct user_room_query *query, user_room_callback *each,
                     void *context, struct err *err);
// Lists the rooms of which the account is a member.
int store_user_rooms_of(struct store *store, const struct uuid *account, user_room_callback *each,
                        void *context, struct err *err);

struct row;
// For the store: runs and ends a query for USER_ROOM_COLUMNS and ROOM_MEMBER_COLUMNS.
int give_user_rooms(struct row *row, user_room_callback *each, void *context, struct err *err);

// These two work like store_members and store_flagged_members.
int store_room_members(struct store *store, const struct uuid *room, uint64_t after, unsigned limit,
                       member_callback *each, void *context, struct err *err);
int store_flagged_room_members(struct store *store, const struct uuid *room, uint64_t after, unsigned limit,
                               member_callback *each, void *context, struct err *err);

// Lists the reserved names of renamed and deleted rooms, each with its "@" and with the revision that freed it.
int store_reserved_room_names(struct store *store, uint64_t after, unsigned limit,
                              bool (*each)(const char *name, uint64_t freed, void *context), void *context,
                              struct err *err);
// Finds the `created` of the room that has this case-folded name, or for which the name is reserved.
int store_room_name_owner(struct store *store, const char *fold, uint64_t *room, struct err *err);

// Returns 1 if herald.rooms lets every user create rooms, 0 if only admins can, and -1 on error. Without a valid value,
// users can create rooms if herald.direct is `anyone` and the database is not older than user rooms.
int store_anyone_creates_rooms(struct store *store, struct err *err);
