// Builds the changes of user rooms for tests. Accounts and rooms are numbers, as in scratch.h, and the actor 0 is an
// admin. The value of a change stays valid until the next change is built.
#pragma once

#include "signin_changes.h"
#include "store/messages/group_rooms.h"
#include "wire/user_room_change.h"

#include <assert.h>

static inline struct change changing_room(enum change_kind kind, unsigned actor, unsigned room,
                                          unsigned member, struct user_room_change fields) {
    static struct buf value;
    struct change change = change_of(kind, room);
    if (actor != 0) fields.actor = id_of(actor);
    if (member != 0) change.member = id_of(member);
    change.machine = actor == 0;
    buf_truncate(&value, 0);
    int rc = user_room_change_encode(&fields, &value);
    assert(rc == 0);
    change.value = buf_str(&value);
    return change;
}

static inline struct user_room_change named(const char *name) {
    struct user_room_change fields = {.sets = USER_ROOM_SETS_NAME};
    bool valid = user_room_name_parse(str_of(name), &fields.name);
    assert(valid);
    return fields;
}

static inline struct change creating_room(unsigned actor, unsigned room, const char *name, bool is_private) {
    struct user_room_change fields = named(name);
    fields.sets |= USER_ROOM_JOINS | USER_ROOM_SETS_MODERATOR;
    fields.moderator = true;
    fields.is_private = is_private;
    return changing_room(CHANGE_USER_ROOM_ADD, actor, room, actor, fields);
}

static inline struct change creating_temporary_room(unsigned actor, unsigned room, const char *name) {
    struct user_room_change fields = named(name);
    fields.sets |= USER_ROOM_JOINS | USER_ROOM_SETS_MODERATOR;
    fields.moderator = fields.temporary = true;
    return changing_room(CHANGE_USER_ROOM_ADD, actor, room, actor, fields);
}

static inline struct change renaming_room(unsigned room, const char *name) {
    return changing_room(CHANGE_USER_ROOM_MODIFY, 0, room, 0, named(name));
}

static inline struct change with_kind(struct change change, enum room_kind kind) {
    change.extension.room_kind = kind;
    change.extension.sets_room_kind = true;
    return change;
}

// Sets each of the flags USER_ROOM_SETS_PRIVATE and USER_ROOM_SETS_ARCHIVED that `sets` has.
static inline struct change flagging_room(unsigned room, unsigned sets) {
    return changing_room(CHANGE_USER_ROOM_MODIFY, 0, room, 0,
                         (struct user_room_change){.sets = sets, .is_private = true, .archived = true});
}

// `kind` is of the family ROOM_MEMBER, or USER_ROOM_DELETE with the member 0.
static inline struct change about_member(enum change_kind kind, unsigned actor, unsigned room,
                                         unsigned member) {
    return changing_room(
        kind, actor, room, member,
        (struct user_room_change){.sets = kind == CHANGE_ROOM_MEMBER_SET ? USER_ROOM_JOINS : 0});
}

static inline struct change joining_room(unsigned room, unsigned member) {
    return about_member(CHANGE_ROOM_MEMBER_SET, member, room, member);
}

// `flag` is USER_ROOM_SETS_MUTED or USER_ROOM_SETS_MODERATOR.
static inline struct change flagging_member(unsigned room, unsigned member, unsigned flag, bool value) {
    return changing_room(CHANGE_ROOM_MEMBER_SET, 0, room, member,
                         (struct user_room_change){.sets = flag, .muted = value, .moderator = value});
}

// NAMING_ROOMS(group, rooms...) gives a group these user rooms. The room 0 ends the list.
#define NAMING_ROOMS(group, ...) naming_rooms(group, (const unsigned[]){__VA_ARGS__, 0})
static inline struct change naming_rooms(unsigned group, const unsigned *rooms) {
    static struct group_rooms list;
    struct change change = change_of(CHANGE_GROUP_MODIFY, group);
    for (list.count = 0; rooms[list.count] != 0; list.count++)
        list.uuids[list.count] = id_of(rooms[list.count]);
    change.extension = (struct change_extension){.sets_rooms = true, .rooms = group_rooms_bytes(&list)};
    return change;
}
