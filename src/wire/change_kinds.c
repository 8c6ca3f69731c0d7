// Reads the table of change kinds. See change_kinds.h.
#include "wire/change_kinds.h"

#include <assert.h>

enum { PLAIN = 0, DELETES = 1, VERSIONED = 2, INTERNAL = 4, BULKY = 8 };

struct kind_row {
    const char *name;
    enum change_family family;
    uint8_t level;
    enum change_queue queue;
    enum change_audience audience;
    unsigned traits;
};

static const struct kind_row rows[] = {
#define KIND_ROW(kind, byte, name, family, level, queue, audience, traits)                                   \
    [byte] = {(name), FAMILY_##family, (level), CHANGE_QUEUE_##queue, AUDIENCE_##audience, (traits)},
    CHANGE_KINDS(KIND_ROW)
#undef KIND_ROW
};

// A kind of the message queue cannot have an event, because its commit wakes only the readers of rooms.
#define KIND_CHECK(kind, byte, name, family, level, queue, audience, traits)                                 \
    static_assert((byte) > 0 && (byte) <= UINT8_MAX, #kind ": the byte must be between 1 and 255");          \
    static_assert((FAMILY_##family >= FAMILY_RESERVATION) == (AUDIENCE_##audience == AUDIENCE_NO_EVENT),     \
                  #kind                                                                                      \
                  ": its audience and its place in enum change_family disagree on whether it has an event"); \
    static_assert(CHANGE_QUEUE_##queue != CHANGE_QUEUE_MESSAGES || AUDIENCE_##audience == AUDIENCE_NO_EVENT, \
                  #kind ": a kind in the queue MESSAGES must have the audience NO_EVENT");
CHANGE_KINDS(KIND_CHECK)
#undef KIND_CHECK

static const struct kind_row *row_of(enum change_kind kind) {
    return &rows[(unsigned)kind < sizeof rows / sizeof *rows ? kind : 0];
}

const char *change_kind_name(enum change_kind kind) {
    return row_of(kind)->name;
}

enum change_family change_family(enum change_kind kind) {
    return row_of(kind)->family;
}

uint8_t change_level(enum change_kind kind) {
    return row_of(kind)->level;
}

enum change_queue change_queue(enum change_kind kind) {
    return row_of(kind)->queue;
}

enum change_audience change_audience(enum change_kind kind) {
    return row_of(kind)->audience;
}

bool change_is_of_messages(enum change_kind kind) {
    return row_of(kind)->queue == CHANGE_QUEUE_MESSAGES;
}

bool change_is_of_group(enum change_kind kind) {
    return change_family(kind) == FAMILY_GROUP || change_family(kind) == FAMILY_MEMBERSHIP;
}

bool change_is_of_user_room(enum change_kind kind) {
    return change_family(kind) == FAMILY_USER_ROOM || change_family(kind) == FAMILY_ROOM_MEMBER;
}

bool change_is_silent(enum change_kind kind) {
    return change_audience(kind) == AUDIENCE_NO_EVENT;
}

bool change_is_quiet(enum change_kind kind) {
    return change_audience(kind) == AUDIENCE_NOBODY;
}

bool change_deletes(enum change_kind kind) {
    return row_of(kind)->traits & DELETES;
}

bool change_is_versioned(enum change_kind kind) {
    return row_of(kind)->traits & VERSIONED;
}

bool change_is_internal(enum change_kind kind) {
    return row_of(kind)->traits & INTERNAL;
}

bool change_is_bulky(enum change_kind kind) {
    return row_of(kind)->traits & BULKY;
}
