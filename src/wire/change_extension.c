// Encodes the extension of a change. See change_extension.h.
#include "base/expiry_date.h"
#include "wire/change.h"
#include "wire/coder.h"
#include "wire/group_mentions.h"
#include "wire/known_settings.h"
#include "wire/missed_change.h"
#include "wire/signup_change.h"

enum {
#define EXTENSION_BIT(flag, level) BIT_##flag,
    CHANGE_EXTENSIONS(EXTENSION_BIT)
#undef EXTENSION_BIT
        BIT_COUNT
};

bool change_can_be_recorded(const struct change *change) {
    switch (change->kind) {
    case CHANGE_CREATE:
    case CHANGE_MODIFY:
    case CHANGE_SIGNUP_USE:
    case CHANGE_SIGNUP_APPROVE:
    case CHANGE_SESSION_ADD:
    case CHANGE_GRANT_ADD:
    case CHANGE_CREDENTIAL_ADD:
    case CHANGE_CREDENTIAL_REMOVE:
    case CHANGE_CREDENTIAL_RESET:
    case CHANGE_MEMBER_ADD:
    case CHANGE_MEMBER_REMOVE:
    case CHANGE_GROUP_DELETE: return true;
    default: return false;
    }
}

bool change_can_retire_secret(const struct change *change) {
    return change->kind == CHANGE_APP_SECRET || change->kind == CHANGE_APP_MODIFY ||
           change->kind == CHANGE_APP_DELETE;
}

bool change_can_keep_missed(const struct change *change) {
    return change->kind == CHANGE_SETTING_PUT && strcmp(change->setting, MISSED_SETTING) == 0;
}

bool change_can_end_sessions(const struct change *change) {
    switch (change->kind) {
    case CHANGE_MODIFY:
        return change->sets & (CHANGE_SETS_SECRET | CHANGE_SETS_DISABLED) || change->extension.sets_guest;
    case CHANGE_SESSION_ADD: return !uuid_is_nil(&change->signin.session);
    case CHANGE_DELETE:
    case CHANGE_SESSION_END:
    case CHANGE_CREDENTIAL_ADD:
    case CHANGE_CREDENTIAL_REMOVE:
    case CHANGE_CREDENTIAL_RESET: return true;
    default: return false;
    }
}

bool change_can_sign_in(const struct change *change) {
    return change->kind == CHANGE_GRANT_ADD ||
           (change->kind == CHANGE_SESSION_ADD && change->session == SESSION_BROWSER);
}

bool change_can_free_login(const struct change *change) {
    return change->kind == CHANGE_DELETE || change->kind == CHANGE_USER_ERASE ||
           (change->kind == CHANGE_MODIFY && change->sets & CHANGE_SETS_LOGIN);
}

bool change_can_track_secrets(const struct change *change) {
    switch (change->kind) {
    case CHANGE_TOKEN_ADD:
    case CHANGE_SCOPED_TOKEN_ADD:
    case CHANGE_TOKEN_REVOKE:
    case CHANGE_WEBHOOK_ADD:
    case CHANGE_WEBHOOK_DELETE:
    case CHANGE_APP_ADD: return true;
    default: return change_can_retire_secret(change);
    }
}

bool change_turns_factor_on(const struct change *change) {
    return change->kind == CHANGE_SETTING_PUT && strcmp(change->setting, FACTOR_SETTING) == 0 &&
           known_setting_is_on(change->value);
}

bool change_can_remove_factor(const struct change *change) {
    return change->kind == CHANGE_CREDENTIAL_REMOVE || change->kind == CHANGE_CREDENTIAL_RESET;
}

bool change_modifies_account(const struct change *change) {
    return change->sets != 0 || change->extension.sets_expiry || change->extension.sets_guest;
}

bool change_connects(const struct change *change) {
    return change->extension.sets_subject && change->extension.subject.len > 0;
}

struct str change_stored_groups(const struct change *change) {
    return change->extension.mentions_groups ? change->extension.groups : (struct str){0};
}

uint8_t change_extension_level(const struct change_extension *extension) {
    uint8_t needed = 0;
#define EXTENSION_LEVEL(flag, level)                                                                         \
    if (extension->flag && needed < (level)) needed = (level);
    CHANGE_EXTENSIONS(EXTENSION_LEVEL)
#undef EXTENSION_LEVEL
    return needed;
}

static void code_flags(struct coder *coder, struct change_extension *extension) {
    uint64_t bits = 0;
#define EXTENSION_WRITE(flag, level) bits |= (uint64_t)extension->flag << BIT_##flag;
    CHANGE_EXTENSIONS(EXTENSION_WRITE)
#undef EXTENSION_WRITE
    bits = code_natural(coder, bits, 4);
    coder_require(coder, coder->status != 0 || (bits != 0 && bits >> BIT_COUNT == 0));
#define EXTENSION_READ(flag, level) extension->flag = bits >> BIT_##flag & 1;
    CHANGE_EXTENSIONS(EXTENSION_READ)
#undef EXTENSION_READ
}

static void code_expiry(struct coder *coder, struct change *change) {
    struct change_extension *extension = &change->extension;
    enum change_kind kind = change->kind;
    extension->expires_ms = (int64_t)code_natural(coder, (uint64_t)extension->expires_ms, 8);
    coder_require(coder, extension->expires_ms >= 0 && extension->expires_ms <= EXPIRY_MAX_MS);
    if (extension->expired)
        coder_require(coder, kind == CHANGE_MODIFY && change->sets == CHANGE_SETS_DISABLED &&
                                 change->disabled && !extension->sets_expiry && extension->expires_ms != 0);
    else
        coder_require(coder, kind == CHANGE_CREATE || kind == CHANGE_MODIFY || kind == CHANGE_TOKEN_ADD ||
                                 kind == CHANGE_SCOPED_TOKEN_ADD);
}

static bool posts(enum change_kind kind) {
    return kind == CHANGE_MESSAGE || kind == CHANGE_WEBHOOK_POST || kind == CHANGE_IMPORT;
}

static void code_thread(struct coder *coder, struct change *change) {
    struct change_extension *extension = &change->extension;
    enum change_kind kind = change->kind;
    coder_require(coder,
                  extension->in_thread ? posts(kind) : !extension->in_room && !extension->adds_followers);
    coder_require(coder, extension->reads_timeline + extension->reads_thread <= (kind == CHANGE_READ));
    if (!extension->in_thread && !extension->reads_thread) return;
    extension->thread = code_natural(coder, extension->thread, 8);
    coder_require(coder, extension->thread > 0 && extension->thread <= MESSAGE_ID_MAX);
    if (!extension->adds_followers) return;
    code_value(coder, &extension->mentioned, REPLY_MENTIONS_MAX * sizeof(struct reply_mention));
    coder_require(coder, extension->mentioned.len % sizeof(struct reply_mention) == 0);
}

static void code_room_kind(struct coder *coder, struct change *change) {
    uint64_t kind = code_natural(coder, change->extension.room_kind, 1);
    coder_require(coder, change->kind == CHANGE_USER_ROOM_ADD || change->kind == CHANGE_USER_ROOM_MODIFY);
    coder_require(coder, kind == ROOM_KIND_NAMED || kind == ROOM_KIND_CONVERSATION);
    change->extension.room_kind = (enum room_kind)kind;
}

static void code_rooms(struct coder *coder, struct change *change) {
    coder_require(coder, change->kind == CHANGE_GROUP_ADD || change->kind == CHANGE_GROUP_MODIFY ||
                             change->kind == CHANGE_SIGNUP_ADD);
    code_value(coder, &change->extension.rooms, GROUP_ROOMS_MAX * sizeof(struct uuid));
    coder_require(coder, change->extension.rooms.len % sizeof(struct uuid) == 0);
}

static void code_borrowed_text(struct coder *coder, struct str *text, size_t max) {
    code_value(coder, text, max);
    coder_require(coder, coder->status != 0 || text->len == 0 || memchr(text->ptr, '\0', text->len) == NULL);
}

static void code_subject(struct coder *coder, struct change *change) {
    struct change_extension *extension = &change->extension;
    code_borrowed_text(coder, &extension->issuer, CHANGE_ISSUER_MAX);
    code_borrowed_text(coder, &extension->subject, CHANGE_SUBJECT_MAX);
    coder_require(coder, (extension->issuer.len > 0) == (extension->subject.len > 0));
    if (change->kind == CHANGE_SIGNUP_USE) change->verified = code_flag(coder, change->verified);
    coder_require(coder, change->kind == CHANGE_MODIFY
                             ? change->sets & CHANGE_SETS_SECRET
                             : change_connects(change) &&
                                   (change->kind == CHANGE_CREATE || change->kind == CHANGE_SIGNUP_USE));
}

static void code_provider(struct coder *coder, struct change *change) {
    struct change_extension *extension = &change->extension;
    if (extension->sets_subject) code_subject(coder, change);
    if (extension->lapse)
        coder_require(coder, change->kind == CHANGE_CREATE
                                 ? extension->sets_subject && change->disabled
                                 : change->kind == CHANGE_MODIFY && change->sets == CHANGE_SETS_DISABLED &&
                                       !extension->expired);
    if (extension->sets_subject || extension->lapse) {
        extension->confirmed_ms = (int64_t)code_natural(coder, (uint64_t)extension->confirmed_ms, 8);
        coder_require(coder, extension->confirmed_ms >= 0 && extension->confirmed_ms <= EXPIRY_MAX_MS);
    }
    if (!extension->by_provider) return;
    coder_require(coder, change->kind == CHANGE_SESSION_ADD && change->session == SESSION_BROWSER);
    code_uuid(coder, &extension->proof);
}

void change_extension_code(struct coder *coder, struct change *change) {
    struct change_extension *extension = &change->extension;
    code_flags(coder, extension);
    coder_require(coder, !extension->keeps_spent || change->kind == CHANGE_GRANT_REFRESH);
    coder_require(coder, !extension->retires_secret || change_can_retire_secret(change));
    coder_require(coder, !extension->erases_conversations || change->kind == CHANGE_USER_ERASE);
    coder_require(coder, !extension->keeps_missed || change_can_keep_missed(change));
    coder_require(coder, !extension->remembers_ends || change_can_end_sessions(change));
    coder_require(coder, !extension->spans_days || change_can_sign_in(change));
    coder_require(coder, !extension->remembers_login || change_can_free_login(change));
    coder_require(coder, !extension->after_visit || change->kind == CHANGE_MISSED_MAIL);
    coder_require(coder, !extension->requires_factor || change_turns_factor_on(change) ||
                             change_can_remove_factor(change) ||
                             (change->kind == CHANGE_CREDENTIAL_ADD &&
                              change->signin.credential_kind == CREDENTIAL_PASSKEY));
    if (extension->recorded) {
        coder_require(coder, change_can_be_recorded(change));
        extension->merged = code_flag(coder, extension->merged);
        CODE_TEXT(coder, extension->address, 0);
    }
    if (extension->logs_out) {
        coder_require(coder, change->kind == CHANGE_SESSION_END);
        code_uuid(coder, &extension->logouts.account);
        code_uuid(coder, &extension->logouts.app);
        code_uuid(coder, &extension->logouts.sid);
    }
    if (extension->sets_expiry || extension->expired) code_expiry(coder, change);
    code_thread(coder, change);
    if (extension->ignores_private) coder_require(coder, change->kind == CHANGE_CREATE);
    if (extension->tracks_secrets) {
        coder_require(coder, change_can_track_secrets(change));
        extension->keeps_secret = code_flag(coder, extension->keeps_secret);
    }
    if (extension->sets_room_kind) code_room_kind(coder, change);
    if (extension->mentions_groups) {
        coder_require(coder, posts(change->kind) || change->kind == CHANGE_EDIT);
        group_mentions_code(coder, &extension->groups);
    }
    if (extension->sets_rooms) code_rooms(coder, change);
    coder_require(coder, !extension->stays_out || change->kind == CHANGE_ROOM_MEMBER_LEAVE);
    if (extension->sets_guest) {
        coder_require(coder, change->kind == CHANGE_CREATE || change->kind == CHANGE_MODIFY ||
                                 change->kind == CHANGE_SIGNUP_ADD || change->kind == CHANGE_SIGNUP_APPROVE);
        extension->guest = code_flag(coder, extension->guest);
    }
    code_provider(coder, change);
    if (extension->ends_sessions) {
        coder_require(coder, change->kind == CHANGE_CREDENTIAL_RESET);
        code_uuid(coder, &change->signin.session);
    }
    if (change->kind == CHANGE_SIGNUP_ADD)
        coder_require(coder, coder->status != 0 || signup_terms_decode(change, &(struct signup_terms){0}));
}
