// Encodes the changes of sign-up links. See signup_change.h.
#include "wire/signup_change.h"

#include "base/quantity.h"
#include "wire/change.h"

#include <assert.h>
#include <string.h>

bool signup_parse_lifetime(struct str text, uint64_t *ms) {
    return quantity_parse_duration_within(text, 1, 365 * SIGNUP_DAY_MS, ms);
}

static void code_terms(struct coder *coder, struct signup_terms *terms) {
    code_bytes(coder, terms->secret.bytes, sizeof terms->secret.bytes);
    terms->uses = (unsigned)code_natural(coder, terms->uses, 4);
    terms->expires_ms = (int64_t)code_natural(coder, (uint64_t)terms->expires_ms, 8);
    terms->approval = (enum signup_approval)code_natural(coder, terms->approval, 1);
    terms->groups.count = (unsigned)code_natural(coder, terms->groups.count, 1);
    coder_require(coder, terms->uses > 0 && terms->uses <= SIGNUP_USES_MAX &&
                             terms->approval <= APPROVAL_WITH_APPS && terms->groups.count <= SIGNUP_LIST_MAX);
    for (unsigned i = 0; coder->status == 0 && i < terms->groups.count; i++)
        code_uuid(coder, &terms->groups.uuids[i]);
}

int signup_terms_encode(const struct signup_terms *terms, struct change *add, struct buf *storage) {
    struct coder coder = {.out = storage};
    struct signup_terms copy = *terms;
    assert(storage->len == 0 && (terms->guest || terms->rooms.count == 0));
    code_terms(&coder, &copy);
    size_t len = storage->len;
    if (coder.status != 0 || buf_append_str(storage, signup_list_bytes(&terms->rooms)) != 0) return -1;
    add->value = (struct str){storage->data, len};
    add->extension.sets_guest = add->extension.guest = add->extension.sets_rooms = terms->guest;
    add->extension.rooms = (struct str){storage->data + len, storage->len - len};
    return 0;
}

static bool decode_value(struct str value, struct signup_terms *terms) {
    struct coder coder = {.left = value};
    memset(terms, 0, sizeof *terms);
    code_terms(&coder, terms);
    return coder.status == 0 && coder.left.len == 0;
}

bool signup_terms_decode(const struct change *add, struct signup_terms *terms) {
    const struct change_extension *extension = &add->extension;
    if (!decode_value(add->value, terms)) return false;
    if (!extension->sets_guest && !extension->sets_rooms) return true;
    if (!extension->sets_guest || !extension->guest || !extension->sets_rooms ||
        extension->rooms.len > sizeof terms->rooms.uuids)
        return false;
    terms->guest = true;
    terms->rooms.count = (unsigned)(extension->rooms.len / sizeof *terms->rooms.uuids);
    if (terms->rooms.count > 0) memcpy(terms->rooms.uuids, extension->rooms.ptr, extension->rooms.len);
    return true;
}

struct uuid signup_used_link(const struct change *use) {
    struct uuid link;
    assert(use->value.len == sizeof link.bytes);
    memcpy(link.bytes, use->value.ptr, sizeof link.bytes);
    return link;
}

static void code_use(struct coder *coder, struct change *change) {
    code_value(coder, &change->value, sizeof(struct uuid));
    coder_require(coder, change->value.len == sizeof(struct uuid));
    CODE_TEXT(coder, change->login.name, 1);
    CODE_TEXT(coder, change->login.fold, 1);
    CODE_TEXT(coder, change->name, 0);
    CODE_TEXT(coder, change->email.text, 0);
    if (change->email.text[0]) CODE_TEXT(coder, change->email.fold, 1);
    CODE_TEXT(coder, change->created_from, 0);
    code_bytes(coder, change->secret_key.bytes, sizeof change->secret_key.bytes);
    CODE_TEXT(coder, change->secret_hash, 0);
}

void signup_change_code(struct coder *coder, struct change *change) {
    struct signup_terms terms;
    if (change->kind != CHANGE_SIGNUPS_END) code_uuid(coder, &change->uuid);
    if (change->kind == CHANGE_SIGNUP_USE) code_use(coder, change);
    if (change->kind != CHANGE_SIGNUP_ADD) return;
    code_value(coder, &change->value, CHANGE_VALUE_MAX);
    coder_require(coder, coder->status != 0 || decode_value(change->value, &terms));
}
