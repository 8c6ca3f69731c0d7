// Batch encoding. See order_batch.h.
#include "cluster/log/order_batch.h"

#include "base/imported_hash.h"
#include "wire/app.h"
#include "wire/user_room_change.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define BATCH_FORMAT 1
// Maximum encoded size of a change, not counting a setting's value: in the format that predates groups, and
// in the later format.
#define FIXED     2048
#define LATER     3072
#define EXTENSION 128  // the same for change.extension
#define MESSAGE   1024 // the same for a room message, not counting its body

// Flags in a batch's header. An older release treats any flag as ASKS (a request to sync the disk and confirm
// it), which is harmless.
enum { ASKS = 1, COMPARES = 2, REMOVES = 4 };

bool proposal_is_mark(const struct proposal *proposal) {
    return proposal->change.kind == 0;
}

size_t batch_room(const struct proposal *proposal) {
    if (proposal_is_mark(proposal)) return 0;
    if (change_is_of_messages(proposal->change.kind))
        return MESSAGE + proposal->change.value.len + proposal->change.extension.mentioned.len;
    return (change_is_later(&proposal->change) ? LATER : FIXED) + proposal->change.value.len +
           proposal->change.attributes.len + EXTENSION;
}

#define LEVEL_CHECK(kind, byte, name, family, level, queue, audience, traits)                                \
    static_assert((level) >= 1 && (level) <= BATCH_LEVEL, #kind                                              \
                  ": raise BATCH_LEVEL to the level of this kind, and describe the level in batch_rules.h");
CHANGE_KINDS(LEVEL_CHECK)
#undef LEVEL_CHECK

uint8_t batch_level_of(enum change_kind kind) {
    return change_level(kind);
}

static bool uses_site_passwords(const struct change *change) {
    struct uuid app;
    if (change->kind == CHANGE_APP_ADD || change->kind == CHANGE_APP_MODIFY)
        return app_encoding_has_flags(change->value, APP_PASSWORDS);
    return change->kind == CHANGE_CREDENTIAL_ADD &&
           credential_is_for_app(change->signin.credential_kind, change->value, &app);
}

static bool uses_ssh_keys(const struct change *change) {
    if (change->kind == CHANGE_MODIFY) return change->signin.removes_ssh_keys;
    return change->kind == CHANGE_CREDENTIAL_ADD && change->signin.credential_kind == CREDENTIAL_SSH_KEY;
}

static bool makes_room_quiet_or_temporary(const struct change *change) {
    struct notify_choice choice;
    struct user_room_change room;
    if (change->kind == CHANGE_ROOM_NOTIFY_PUT)
        return notify_choice_decode(change->value, &choice) && choice.level == NOTIFY_NONE;
    return change->kind == CHANGE_USER_ROOM_ADD && user_room_change_decode(change->value, &room) == 0 &&
           room.temporary;
}

// Returns the level that introduced the newest optional field that the change uses.
static uint8_t level_of_fields(const struct change *change) {
    static_assert(USER_ATTRIBUTE_COUNT == 2, "a list with the new user attribute needs a new batch level");
    if (makes_room_quiet_or_temporary(change)) return BATCH_PROGRAM_ROOMS;
    bool has_app_settings = change->kind == CHANGE_APP_ADD || change->kind == CHANGE_APP_MODIFY;
    if (has_app_settings && app_encoding_limits_rooms(change->value)) return BATCH_PROGRAM_ROOMS;
    uint8_t of_extension = change_extension_level(&change->extension);
    if (of_extension > 0) return of_extension;
    if (has_app_settings && app_encoding_has_logout_url(change->value)) return BATCH_LEAVERS;
    if (has_app_settings && app_encoding_replaces_claims(change->value)) return BATCH_HISTORY;
    if (has_app_settings && app_encoding_has_flags(change->value, APP_UNIX)) return BATCH_UNIX;
    if (uses_ssh_keys(change)) return BATCH_UNIX;
    if (change->kind == CHANGE_CREATE && change->creator == CREATOR_LINK) return BATCH_JOINING;
    if (change->moderation.enforced) return BATCH_MODERATION;
    if (uses_site_passwords(change)) return BATCH_SITE_PASSWORDS;
    if (change->signin.lifetimes) return BATCH_LIFETIMES;
    if (change->message.files.count > 0) return BATCH_FILES;
    if (change->kind == CHANGE_CREATE && change->is_bot) return BATCH_COLLABORATION;
    if (change->attributes.len > 0) return BATCH_INTEGRATIONS;
    if (has_app_settings && app_encoding_is_extended(change->value)) return BATCH_INTEGRATIONS;
    if (change->kind == CHANGE_CREDENTIAL_ADD && change->signin.credential_kind == CREDENTIAL_APP_PASSWORD &&
        change->value.len > 0)
        return BATCH_INTEGRATIONS;
    if (imported_hash_is_recent(change->secret_hash)) return BATCH_INTEGRATIONS;
    if (change_has_privacy_fields(change)) return BATCH_PRIVACY;
    if (change->revised) return batch_revised_level(change->kind);
    if (change->kind == CHANGE_APP_ADD && app_name_has_capitals(change->label)) return BATCH_REVISED;
    if (change_has_room_fields(change) || change_has_signin_fields(change)) return BATCH_MESSAGES;
    if (change->strict) return BATCH_STRICT;
    if (change_is_later(change)) return 4;
    return change->moved ? 2 : 1;
}

uint8_t batch_level_for(const struct change *change) {
    uint8_t of_kind = batch_level_of(change->kind), of_fields = level_of_fields(change);
    return of_kind > of_fields ? of_kind : of_fields;
}

uint8_t batch_level(const struct proposal *first) {
    uint8_t level = 1;
    for (const struct proposal *p = first; p; p = p->next) {
        uint8_t needed = batch_level_for(&p->change);
        if (needed > level) level = needed;
    }
    return level;
}

bool batch_asks(const struct proposal *first) {
    for (const struct proposal *p = first; p; p = p->next)
        if (proposal_is_mark(p) && p->copies > 1) return true;
    return false;
}

bool batch_only_reads(const struct proposal *first) {
    for (const struct proposal *p = first; p; p = p->next)
        if (!proposal_is_mark(p)) return false;
    return first && !batch_asks(first);
}

static int append_natural(struct buf *out, uint64_t value, unsigned width) {
    uint8_t bytes[8];
    for (unsigned i = 0; i < width; i++) bytes[i] = (uint8_t)(value >> (8 * i));
    return buf_append(out, bytes, width);
}

static uint64_t natural_at(const char *at, unsigned width) {
    uint64_t value = 0;
    for (unsigned i = 0; i < width; i++) value |= (uint64_t)(uint8_t)at[i] << (8 * i);
    return value;
}

// --- writing ----------------------------------------------------------------------------------------------

// Appends a change with a length prefix, which is filled in after encoding.
static int append_change(struct buf *out, const struct change *change) {
    size_t at = out->len;
    if (append_natural(out, 0, 4) != 0 || change_encode(change, out) != 0) return -1;
    uint32_t len = (uint32_t)(out->len - at - 4);
    for (unsigned i = 0; i < 4; i++) out->data[at + i] = (char)(uint8_t)(len >> (8 * i));
    return 0;
}

int batch_encode(struct batch *batch, const struct batch_header *header) {
    struct buf *out = &batch->bytes;
    unsigned flags =
        (header->asks ? ASKS : 0u) | (header->compares ? COMPARES : 0u) | (header->removes ? REMOVES : 0u);
    buf_truncate(out, 0);
    if (append_natural(out, BATCH_FORMAT, 1) != 0 || append_natural(out, header->level, 1) != 0 ||
        buf_append(out, header->process, sizeof header->process) != 0 ||
        append_natural(out, header->number, 8) != 0 || append_natural(out, header->elapsed_ms, 4) != 0 ||
        append_natural(out, header->durable, 8) != 0 || append_natural(out, flags, 1) != 0)
        return -1;
    for (const struct proposal *p = batch->first; p; p = p->next)
        if (!proposal_is_mark(p) && append_change(out, &p->change) != 0) return -1;
    return 0;
}

// --- reading ----------------------------------------------------------------------------------------------

#define HEADER (2 + BATCH_PROCESS + 8 + 4 + 8 + 1)

int batch_open(struct str bytes, struct batch_header *header, struct str *rest) {
    if (bytes.len > 0 && (uint8_t)bytes.ptr[0] > BATCH_FORMAT) return 1;
    if (bytes.len < HEADER || bytes.ptr[0] != BATCH_FORMAT) return -1;
    header->level = (uint8_t)bytes.ptr[1];
    if (header->level > BATCH_LEVEL) return 1;
    memcpy(header->process, bytes.ptr + 2, BATCH_PROCESS);
    header->number = natural_at(bytes.ptr + 2 + BATCH_PROCESS, 8);
    header->elapsed_ms = (uint32_t)natural_at(bytes.ptr + 2 + BATCH_PROCESS + 8, 4);
    header->durable = natural_at(bytes.ptr + 2 + BATCH_PROCESS + 12, 8);
    unsigned flags = (uint8_t)bytes.ptr[2 + BATCH_PROCESS + 20];
    if (flags > (ASKS | COMPARES | (header->level >= BATCH_REMOVALS ? REMOVES : 0u))) return -1;
    header->asks = flags & ASKS;
    header->compares = flags & COMPARES;
    header->removes = flags & REMOVES;
    *rest = (struct str){bytes.ptr + HEADER, bytes.len - HEADER};
    return 0;
}

int batch_next(struct str *rest, struct change *change) {
    if (rest->len == 0) return 0;
    if (rest->len < 4) return -2;
    size_t len = (size_t)natural_at(rest->ptr, 4);
    if (len > rest->len - 4) return -2;
    struct str bytes = {rest->ptr + 4, len};
    *rest = (struct str){rest->ptr + 4 + len, rest->len - 4 - len};
    if (change_decode(bytes, change) == 0) return 1;
    return change_form_known(bytes) ? -1 : -2;
}

void batch_free(struct batch *batch) {
    if (!batch) return;
    buf_wipe(&batch->bytes);
    free(batch);
}
