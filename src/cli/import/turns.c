// The command has many records in progress, but the result must be that of importing them one by one. The first line
// with an address gets it verified, and the first line with a group decides its spelling. A record therefore waits for its
// turn if it could overtake a record that it depends on.
#include "cli/import/work.h"

#include "wire/change.h"

#include <string.h>

static bool wait_for_turn(struct import *import, struct slot *slot) {
    slot->turn.waits = true;
    work_rest(import, slot);
    return true;
}

// Returns 0 if the text is not an address.
static uint64_t hash_address(const struct import *import, struct str text) {
    struct email email;
    if (text.len == 0 || !memchr(text.ptr, '@', text.len) || email_parse(text, &email, NULL) != 0) return 0;
    return secret_table_hash(&import->reader.seen.key, str_of(email.fold)) | 1;
}

static bool is_wanted_earlier(struct import *import, const struct slot *slot, uint64_t hash) {
    const struct slot *earlier;
    for (uint64_t number = import->first; hash && (earlier = work_slot(import, number)) != slot; number++)
        if (!earlier->done && (earlier->turn.address == hash || earlier->turn.login == hash)) return true;
    return false;
}

bool turns_wait_at_start(struct import *import, struct slot *slot) {
    slot->turn.address = slot->record.verified ? hash_address(import, buf_str(&slot->record.email)) : 0;
    slot->turn.login = hash_address(import, buf_str(&slot->record.login));
    return (is_wanted_earlier(import, slot, slot->turn.address) ||
            is_wanted_earlier(import, slot, slot->turn.login)) &&
           wait_for_turn(import, slot);
}

bool turns_wait_to_free(struct import *import, struct slot *slot, struct str address) {
    if (!is_wanted_earlier(import, slot, hash_address(import, address))) return false;
    slot->step = STEP_LOOK_UP;
    return wait_for_turn(import, slot);
}

// Any earlier record of an update may be about to free the address.
bool turns_wait_after_conflict(struct import *import, struct slot *slot) {
    if (!import->rules.update || slot->turn.waited) return false;
    slot->step = STEP_LOOK_UP;
    return wait_for_turn(import, slot);
}

static bool has_other_spelling(const struct buf *names, const char *name, const char *fold) {
    struct login other;
    for (size_t at = 0; at < names->len; at += strlen(names->data + at) + 1)
        if (strcmp(names->data + at, name) != 0 &&
            group_name_parse(str_of(names->data + at), &other, NULL) == 0 && strcmp(other.fold, fold) == 0)
            return true;
    return false;
}

bool turns_wait_to_create_group(struct import *import, struct slot *slot, const char *name) {
    const struct slot *earlier;
    struct login group;
    if (group_name_parse(str_of(name), &group, NULL) != 0) return false;
    for (uint64_t number = import->first; (earlier = work_slot(import, number)) != slot; number++)
        if (!earlier->done && has_other_spelling(&earlier->record.groups, name, group.fold))
            return wait_for_turn(import, slot);
    return false;
}
