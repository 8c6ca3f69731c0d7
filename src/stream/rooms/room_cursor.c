// Moves, parses and formats a position among the stored room messages. See room_cursor.h.
#include "stream/rooms/room_cursor.h"

#include <inttypes.h>
#include <stdio.h>

#define DIGITS_MAX 14u // IDs, generation tags and counts are all below 2^56.

static void set_ids(struct room_position *position, uint64_t id, uint64_t updates_id) {
    position->id = id;
    position->lag = updates_id < id ? id - updates_id : 0;
}

void room_position_advance(struct room_position *position, uint64_t id, uint64_t updates_id) {
    uint64_t before = position->id - position->lag;
    set_ids(position, id > position->id ? id : position->id, updates_id > before ? updates_id : before);
}

void room_position_limit(struct room_position *position, uint64_t id) {
    if (id < position->id) set_ids(position, id, position->id - position->lag);
}

// Takes a hexadecimal number off the front of `text`.
static bool take_number(struct str *text, uint64_t *number) {
    size_t len = 0;
    for (*number = 0; len < text->len && text->ptr[len] != '-'; len++) {
        char digit = text->ptr[len];
        bool decimal = digit >= '0' && digit <= '9';
        if (len == DIGITS_MAX || (!decimal && (digit < 'a' || digit > 'f'))) return false;
        *number = *number << 4 | (uint64_t)(decimal ? digit - '0' : digit - 'a' + 10);
    }
    if (len > 0) *text = (struct str){text->ptr + len, text->len - len};
    return len > 0;
}

static bool take_next_number(struct str *text, uint64_t *number) {
    if (text->len == 0) return false;
    *text = (struct str){text->ptr + 1, text->len - 1}; // take_number has stopped at a dash.
    return take_number(text, number);
}

bool room_cursor_parse(struct str text, struct room_position *cursor) {
    *cursor = (struct room_position){0};
    if (!take_number(&text, &cursor->generation) || !take_next_number(&text, &cursor->id)) return false;
    if (text.len > 0 && !take_next_number(&text, &cursor->last)) return false;
    if (text.len > 0 && (cursor->last != 0 || !take_next_number(&text, &cursor->lag))) return false;
    return text.len == 0 && cursor->lag <= cursor->id && cursor->generation != 0;
}

struct str room_cursor_format(const struct room_position *cursor, char text[ROOM_CURSOR_SIZE]) {
    if (cursor->generation == 0) return STR("x");
    int len = snprintf(text, ROOM_CURSOR_SIZE, "%" PRIx64 "-%" PRIx64, cursor->generation, cursor->id);
    if (cursor->last != 0)
        (void)snprintf(text + len, ROOM_CURSOR_SIZE - (size_t)len, "-%" PRIx64, cursor->last);
    else if (cursor->lag != 0)
        (void)snprintf(text + len, ROOM_CURSOR_SIZE - (size_t)len, "-0-%" PRIx64, cursor->lag);
    return str_of(text);
}
