// Builds the changes that the tests of room messages apply.
#pragma once

#include "place.h"

enum { ANN = 1, BOB, CEM, DAN, CLASS = 20, CHOIR }; // ANN and BOB are members of CLASS.

#define NOW_US INT64_C(1796000000000000)

static inline struct uuid uuid_of(unsigned number) {
    return change_of(CHANGE_DELETE, number).uuid;
}

static inline struct room_ref group_room(unsigned group) {
    return (struct room_ref){.uuid = uuid_of(group)};
}

static inline struct room_ref direct_room(unsigned peer) {
    return (struct room_ref){.uuid = uuid_of(peer), .direct = true};
}

static inline struct room_ref general_room(void) {
    return (struct room_ref){.uuid = room_general};
}

static inline struct change joining(struct room_ref room, unsigned account) {
    return (struct change){
        .kind = CHANGE_MEMBER_ADD, .uuid = room.uuid, .member = uuid_of(account), .machine = true};
}

static inline struct change promoting(struct room_ref room, unsigned account) {
    struct change change = joining(room, account);
    change.room = (struct room_change){.sets = ROOM_SETS_MODERATOR, .moderator = true};
    return change;
}

static inline struct change muting(struct room_ref room, unsigned account) {
    struct change change = joining(room, account);
    change.muted = true;
    return change;
}

static inline struct change disabling(unsigned account, bool disabled) {
    struct change change = change_of(CHANGE_MODIFY, account);
    change.sets = CHANGE_SETS_DISABLED;
    change.disabled = disabled;
    change.machine = true;
    return change;
}

static inline struct change posting(unsigned author, struct room_ref room, const char *body,
                                    const char *key) {
    struct change change;
    message_change_init(&change, CHANGE_MESSAGE, NOW_US);
    change.message.author = uuid_of(author);
    change.message.room = room;
    change.value = str_of(body);
    message_change_set_key(&change, str_of(key));
    return change;
}

static inline struct change editing(unsigned author, uint64_t id, const char *body) {
    struct change change = posting(author, (struct room_ref){0}, body, "");
    change.kind = CHANGE_EDIT;
    change.message.id = id;
    return change;
}

static inline struct change erasing(unsigned actor, uint64_t id) {
    struct change change = editing(actor, id, "deleter");
    change.kind = CHANGE_ERASE;
    return change;
}

static inline struct change erasing_all(enum erase_scope scope, unsigned author, struct room_ref room) {
    struct change change = posting(author, room, "", "");
    change.kind = CHANGE_ERASE;
    change.message.scope = scope;
    change.machine = true;
    return change;
}
