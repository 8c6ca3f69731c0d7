// Encodes the changes of user rooms. See user_room_change.h.
#include "wire/user_room_change.h"

#include "wire/change.h"
#include "wire/coder.h"

#include <string.h>

// No encoding is longer than the struct, plus the lengths of its three texts.
#define ENCODED_MAX (sizeof(struct user_room_change) + 6)

bool user_room_name_parse(struct str raw, struct login *name) {
    char text[LOGIN_MAX_BYTES * 4 + 1] = "@"; // Normalization can shorten a name.
    if (raw.len > 0 && raw.ptr[0] == '@') raw = (struct str){raw.ptr + 1, raw.len - 1};
    if (raw.len == 0 || raw.len >= sizeof text - 1 || raw.ptr[0] == '@' || raw.ptr[0] == ' ') return false;
    memcpy(text + 1, raw.ptr, raw.len);
    return group_name_parse((struct str){text, raw.len + 1}, name, NULL) == 0;
}

static void code_flags(struct coder *coder, struct user_room_change *fields) {
    bool *const flags[] = {&fields->is_private, &fields->archived,      &fields->muted,    &fields->moderator,
                           &fields->open_only,  &fields->contacts_only, &fields->temporary};
    const unsigned count = sizeof flags / sizeof *flags;
    uint64_t bits = 0;
    for (unsigned i = 0; i < count; i++) bits |= (uint64_t)*flags[i] << i;
    bits = code_natural(coder, bits, 1);
    coder_require(coder, bits >> count == 0);
    for (unsigned i = 0; i < count; i++) *flags[i] = (bits >> i & 1) != 0;
}

static void code_fields(struct coder *coder, struct user_room_change *fields) {
    fields->sets = (unsigned)code_natural(coder, fields->sets, 1);
    coder_require(coder, fields->sets <= USER_ROOM_SETS_ALL);
    code_flags(coder, fields);
    code_uuid(coder, &fields->actor);
    fields->credential = code_natural(coder, fields->credential, 8);
    if (fields->sets & USER_ROOM_SETS_NAME) {
        CODE_TEXT(coder, fields->name.name, 2);
        CODE_TEXT(coder, fields->name.fold, 2);
        coder_require(coder,
                      coder->status != 0 || (fields->name.name[0] == '@' && fields->name.fold[0] == '@'));
    }
    CODE_TEXT(coder, fields->topic, 0);
    coder_require(coder, coder->status != 0 || topic_is_valid(str_of(fields->topic)));
}

int user_room_change_encode(const struct user_room_change *fields, struct buf *out) {
    struct coder coder = {.out = out};
    struct user_room_change copy = *fields;
    code_fields(&coder, &copy);
    return coder.status;
}

int user_room_change_decode(struct str bytes, struct user_room_change *fields) {
    struct coder coder = {.left = bytes};
    memset(fields, 0, sizeof *fields);
    code_fields(&coder, fields);
    return coder.status != 0 || coder.left.len > 0 ? -1 : 0;
}

void user_room_change_code(struct coder *coder, struct change *change) {
    struct user_room_change fields;
    bool needs_name = change->kind == CHANGE_USER_ROOM_ADD || change->kind == CHANGE_ROOM_NAME_RELEASE;
    code_uuid(coder, &change->uuid);
    code_uuid(coder, &change->member);
    code_value(coder, &change->value, ENCODED_MAX);
    coder_require(coder, coder->status != 0 || (user_room_change_decode(change->value, &fields) == 0 &&
                                                (!needs_name || fields.sets & USER_ROOM_SETS_NAME)));
}
