// The encoding of changes. One function, `fields`, walks over a change in the order of its bytes, to write
// and to read: the two cannot differ.
//
//   2 | kind | flags | time | [expected] | [admin] | [scope, key, fingerprint] | what the kind has
//   3 | kind | flags | time | [expected] | [admin] | [scope, key, fingerprint] | who | [person] | [link] | what the kind has, and more
//
// Only what the first form cannot say is written in the second (change_is_later). So one change has one encoding, and
// replicas that hold the same changes hold the same bytes. Either form can end with an extension (change_extension.h).
#include "wire/change.h"

#include "base/expiry_date.h"
#include "wire/avatar_change.h"
#include "wire/change_cases.h"
#include "wire/coder.h"
#include "wire/file_change.h"
#include "wire/habit_change.h"
#include "wire/last_active_change.h"
#include "wire/logout_change.h"
#include "wire/missed_change.h"
#include "wire/preference_change.h"
#include "wire/push_change.h"
#include "wire/send_cursor.h"
#include "wire/session_end_change.h"
#include "wire/signup_change.h"
#include "wire/unix_change.h"
#include "wire/user_room_change.h"
#include "wire/webhook.h"

#include <assert.h>
#include <string.h>

#define CHANGE_VERSION 2 // 1 had accounts only, and was never written to a log
#define CHANGE_LATER   3
#define EXTENDED       0x80u // This bit of the version byte announces change.extension.

enum { WHO_PERSON = 1, WHO_MACHINE = 2, WHO_STRICT = 4, WHO_LINK = 8, WHO_REVISED = 16 };
enum { WHO_PRIVACY = 32 }; // The last byte is change.creator or change.may_open.
enum { WHO_ROOM = 64 };    // The fields of change.room follow those of the kind.
enum { WHO_SIGNIN = 128 }; // The fields of change.signin follow those of the kind.
enum { IS_VERIFIED = 1, IS_DISABLED = 2, IS_ADMIN = 4, IS_BOT = 8, IS_ALL = 15 };
enum { FLAG_EXPECTS = 1, FLAG_REQUEST = 2, FLAG_SECRET = 4, FLAG_ADMIN = 8, FLAG_MOVED = 16 };
enum { FLAG_ATTRIBUTES = 32 };  // With this flag, change.attributes comes last.
enum { FLAG_LIFETIMES = 64 };   // change.signin.lifetimes
enum { FLAG_MODERATION = 128 }; // change.moderation.enforced; this is the last bit of the byte.

const char *outcome_name(enum outcome outcome) {
    static const char *const names[] = {
#define OUTCOME_TEXT(name, text) text,
        OUTCOMES(OUTCOME_TEXT)
#undef OUTCOME_TEXT
    };
    return names[outcome];
}

bool setting_key_valid(struct str key) {
    size_t begin = 0; // of the segment
    if (key.len == 0 || key.len > CHANGE_SETTING_MAX) return false;
    for (size_t i = 0; i <= key.len; i++) {
        if (i < key.len && (key.ptr[i] < '!' || key.ptr[i] > '~')) return false;
        if (i < key.len && key.ptr[i] != '/') continue;
        struct str segment = {key.ptr + begin, i - begin};
        if (str_equal_text(segment, ".") || str_equal_text(segment, "..")) return false;
        begin = i + 1;
    }
    return true;
}

// --- what people write ------------------------------------------------------------------------------------

// Each word is as a login is.
int group_name_parse(struct str raw, struct login *name, struct err *err) {
    struct login parsed = {0}, word;
    struct buf names = {0}, folds = {0};
    size_t letters = 0;
    int rc = 0;
    for (size_t at = 0; at <= raw.len && rc == 0 && letters <= LOGIN_MAX_CHARS;) {
        const char *space = at < raw.len ? memchr(raw.ptr + at, ' ', raw.len - at) : NULL;
        size_t len = space ? (size_t)(space - raw.ptr) - at : raw.len - at;
        rc = login_parse((struct str){raw.ptr + at, len}, &word, NULL);
        if (rc != 0) break;
        rc = buf_append(&names, " ", at > 0) | buf_append_text(&names, word.name) |
             buf_append(&folds, " ", at > 0) | buf_append_text(&folds, word.fold);
        for (const char *byte = word.name; *byte; byte++) letters += (*byte & 0xc0) != 0x80;
        letters += at > 0;
        at += len + 1;
    }
    bool fits = rc == 0 && letters <= LOGIN_MAX_CHARS &&
                str_copy(buf_str(&names), parsed.name, sizeof parsed.name) &&
                str_copy(buf_str(&folds), parsed.fold, sizeof parsed.fold);
    buf_free(&names);
    buf_free(&folds);
    if (!fits)
        return err_set(err, ERR_INVALID,
                       "a group name must have 1 to %d visible characters, with single spaces between words",
                       LOGIN_MAX_CHARS);
    *name = parsed;
    return 0;
}

// --- what a change has ------------------------------------------------------------------------------------

static void code_login(struct coder *coder, struct login *login) {
    CODE_TEXT(coder, login->name, 1);
    CODE_TEXT(coder, login->fold, 1);
}

static void code_secret(struct coder *coder, struct change *change, bool has) {
    if (!has) return;
    code_bytes(coder, change->secret_key.bytes, sizeof change->secret_key.bytes);
    CODE_TEXT(coder, change->secret_hash, 1);
}

static void code_email(struct coder *coder, struct email *email) {
    CODE_TEXT(coder, email->text, 0);
    CODE_TEXT(coder, email->fold, email->text[0] ? 1 : 0);
    coder_require(coder, email->text[0] || !email->fold[0]);
}

// Those of `may` alone.
static void code_rights(struct coder *coder, struct change *change, unsigned may) {
    unsigned is = (change->verified ? IS_VERIFIED : 0u) | (change->disabled ? IS_DISABLED : 0u) |
                  (change->is_admin ? IS_ADMIN : 0u) | (change->is_bot ? IS_BOT : 0u);
    is = (unsigned)code_natural(coder, is & may, 1);
    coder_require(coder, (is & ~may) == 0 && (change->email.text[0] || !(is & IS_VERIFIED)));
    change->verified = is & IS_VERIFIED;
    change->disabled = is & IS_DISABLED;
    change->is_admin = is & IS_ADMIN;
    change->is_bot = is & IS_BOT;
}

static void code_create(struct coder *coder, struct change *change, bool secret, bool later) {
    code_uuid(coder, &change->uuid);
    code_login(coder, &change->login);
    CODE_TEXT(coder, change->name, 0);
    CODE_TEXT(coder, change->created_from, 0);
    if (change->moved) {
        change->created_ms = (int64_t)code_natural(coder, (uint64_t)change->created_ms, 8);
        change->modified_ms = (int64_t)code_natural(coder, (uint64_t)change->modified_ms, 8);
    }
    if (later) code_email(coder, &change->email);
    if (later) code_rights(coder, change, IS_ALL);
    code_secret(coder, change, secret);
}

static unsigned rights_of(unsigned sets) {
    return (sets & CHANGE_SETS_EMAIL ? IS_VERIFIED : 0u) | (sets & CHANGE_SETS_DISABLED ? IS_DISABLED : 0u) |
           (sets & CHANGE_SETS_ADMIN ? IS_ADMIN : 0u);
}

static void code_modify(struct coder *coder, struct change *change, bool secret, bool later) {
    code_uuid(coder, &change->uuid);
    change->credential = code_natural(coder, change->credential, 8);
    change->sets = (unsigned)code_natural(coder, change->sets, 1);
    unsigned known = later ? CHANGE_SETS_ACCOUNT | CHANGE_SETS_ATTRIBUTES : 7;
    coder_require(coder, (change->sets & ~known) == 0);
    coder_require(coder, !secret || change->sets & CHANGE_SETS_SECRET);
    if (change->sets & CHANGE_SETS_LOGIN) code_login(coder, &change->login);
    if (change->sets & CHANGE_SETS_NAME) CODE_TEXT(coder, change->name, 0);
    if (change->sets & CHANGE_SETS_EMAIL) code_email(coder, &change->email);
    if (rights_of(change->sets)) code_rights(coder, change, rights_of(change->sets));
    code_secret(coder, change, secret);
}

static void code_renew(struct coder *coder, struct change *change, bool secret) {
    coder_require(coder, secret);
    code_uuid(coder, &change->uuid);
    change->credential = code_natural(coder, change->credential, 8);
    code_secret(coder, change, secret);
}

static void code_setting(struct coder *coder, struct change *change) {
    CODE_TEXT(coder, change->setting, 1);
    coder_require(coder, coder->status != 0 || setting_key_valid(str_of(change->setting)));
    if (change->kind == CHANGE_SETTING_PUT) code_value(coder, &change->value, CHANGE_VALUE_MAX);
}

static void code_token(struct coder *coder, struct change *change) {
    code_uuid(coder, &change->uuid);
    if (change->kind == CHANGE_TOKEN_REVOKE) return;
    CODE_TEXT(coder, change->label, 0);
    code_bytes(coder, change->token.bytes, sizeof change->token.bytes);
    if (change->kind == CHANGE_SCOPED_TOKEN_ADD) signin_code_scopes(coder, change);
}

static void code_reservation(struct coder *coder, struct change *change) {
    code_uuid(coder, &change->uuid);
    CODE_TEXT(coder, change->login.fold, 1);
    if (change->kind != CHANGE_RESERVE) return;
    change->lasts_ms = (uint32_t)code_natural(coder, change->lasts_ms, 4);
    CODE_TEXT(coder, change->server, 1);
}

static void code_group(struct coder *coder, struct change *change) {
    code_uuid(coder, &change->uuid);
    if (change->kind == CHANGE_GROUP_DELETE) return;
    if (change->kind == CHANGE_GROUP_MODIFY) {
        change->sets = (unsigned)code_natural(coder, change->sets, 1);
        coder_require(coder, (change->sets & ~(unsigned)CHANGE_SETS_GROUP) == 0);
    }
    bool adds = change->kind == CHANGE_GROUP_ADD;
    if (adds || change->sets & CHANGE_SETS_NAME) code_login(coder, &change->login);
    if (adds || change->sets & CHANGE_SETS_SPEAKERS)
        code_bytes(coder, change->speakers.bytes, sizeof change->speakers.bytes);
}

static void code_member(struct coder *coder, struct change *change) {
    code_uuid(coder, &change->uuid);
    code_bytes(coder, change->member.bytes, sizeof change->member.bytes);
    if (change->kind != CHANGE_MEMBER_ADD) return;
    uint64_t muted = code_natural(coder, change->keeps_muted ? 2 : change->muted, 1);
    coder_require(coder, muted <= 2);
    change->muted = muted == 1;
    change->keeps_muted = muted == 2;
}

static void code_session(struct coder *coder, struct change *change) {
    code_uuid(coder, &change->uuid);
    if (change->kind != CHANGE_SESSION_ADD) return;
    code_bytes(coder, change->member.bytes, sizeof change->member.bytes);
    change->credential = code_natural(coder, change->credential, 8);
    change->session = (enum session_kind)code_natural(coder, (uint64_t)change->session, 1);
    coder_require(coder, change->session == SESSION_BROWSER || change->session == SESSION_LINK ||
                             change->session == SESSION_VERIFY);
    change->lasts_ms = (uint32_t)code_natural(coder, change->lasts_ms, 4);
    CODE_TEXT(coder, change->label, 0);
    CODE_TEXT(coder, change->created_from, 0);
    code_bytes(coder, change->token.bytes, sizeof change->token.bytes);
}

static bool is_of_token(const struct change *change) {
    return change_family(change->kind) == FAMILY_TOKEN;
}

// The second form came with batch level 4.
static bool needs_later_form(enum change_kind kind) {
    return change_level(kind) >= 4;
}

bool change_is_of_private_setting(const struct change *change) {
    return change_family(change->kind) == FAMILY_SETTING && strcmp(change->setting, PRIVATE_SETTING) == 0;
}

bool admin_allows(const struct change *change) {
    return change->machine || !uuid_is_nil(&change->person) || !uuid_is_nil(&change->admin);
}

bool change_has_privacy_fields(const struct change *change) {
    if (change->kind == CHANGE_CREATE) return change->creator != CREATOR_UNKNOWN;
    return change->guarded && change_is_of_private_setting(change);
}

static void code_privacy(struct coder *coder, struct change *change) {
    bool creates = change->kind == CHANGE_CREATE;
    uint64_t byte = code_natural(coder, creates ? (uint64_t)change->creator : change->may_open, 1);
    coder_require(coder, byte <= (creates ? CREATOR_LINK : 1));
    change->creator = creates ? (enum creator)byte : CREATOR_UNKNOWN;
    change->guarded = !creates;
    change->may_open = !creates && byte == 1;
    coder_require(coder, coder->status != 0 || change_has_privacy_fields(change));
}

static void code_attributes(struct coder *coder, struct change *change, bool present) {
    if (change->kind == CHANGE_MODIFY)
        coder_require(coder, present == ((change->sets & CHANGE_SETS_ATTRIBUTES) != 0));
    if (!present) return;
    coder_require(coder, change->kind == CHANGE_CREATE || change->kind == CHANGE_MODIFY);
    code_value(coder, &change->attributes, USER_LIST_SIZE - 1);
    coder_require(coder, coder->status != 0 ||
                             (change->attributes.len > 0 && user_list_is_valid(change->attributes)));
}

bool change_is_later(const struct change *change) {
    if (change_has_privacy_fields(change) || change->attributes.len > 0 || change->signin.lifetimes)
        return true;
    if (needs_later_form(change->kind) || change_has_signin_fields(change)) return true;
    if (change_is_internal(change->kind)) return false;
    if (change->strict || change->revised || change->machine || !uuid_is_nil(&change->person)) return true;
    if (change->kind == CHANGE_MODIFY) return change->sets > 7;
    return change->kind == CHANGE_CREATE &&
           (change->email.text[0] || change->disabled || change->is_admin || change->is_bot);
}

bool change_has_strict_rules(const struct change *change) {
    const unsigned ends_links =
        CHANGE_SETS_SECRET | CHANGE_SETS_EMAIL | CHANGE_SETS_DISABLED | CHANGE_SETS_ADMIN;
    bool like_address =
        memchr(change->login.fold, '@', strnlen(change->login.fold, sizeof change->login.fold));
    switch (change->kind) {
    case CHANGE_CREATE: return like_address;
    case CHANGE_MODIFY:
        return change->sets & ends_links || (change->sets & CHANGE_SETS_LOGIN && like_address);
    case CHANGE_DELETE:
    case CHANGE_TOKEN_REVOKE: return true;
    case CHANGE_SESSION_ADD: return change->session == SESSION_LINK;
    case CHANGE_SESSION_END: return !uuid_is_nil(&change->admin);
    default: return false;
    }
}

bool change_has_revised_rules(const struct change *change) {
    if (signin_has_revised_rules(change)) return true;
    // An account that is enabled again keeps the start of its memberships.
    if (change->kind == CHANGE_MODIFY && change->sets & CHANGE_SETS_DISABLED && !change->disabled)
        return true;
    // Only the newest messages that lose a deleted account's reactions get an update notice.
    if (change->kind == CHANGE_DELETE) return true;
    // Message IDs follow a slow clock beyond the limit for wall clocks.
    if (change_is_of_messages(change->kind) && change->message.now_us > MESSAGE_TIME_MAX_US) return true;
    return false;
}

static void code_person(struct coder *coder, struct change *change) {
    code_bytes(coder, change->person.bytes, sizeof change->person.bytes);
    coder_require(coder, coder->status != 0 || !uuid_is_nil(&change->person));
    change->person_credential = code_natural(coder, change->person_credential, 8);
}

// Returns the WHO_... flags.
static unsigned code_who(struct coder *coder, struct change *change) {
    unsigned who = (uuid_is_nil(&change->person) ? 0u : WHO_PERSON) | (change->machine ? WHO_MACHINE : 0u);
    if (change->strict) who |= WHO_STRICT | (uuid_is_nil(&change->link) ? 0u : WHO_LINK);
    if (change->revised) who |= WHO_REVISED;
    if (change_has_privacy_fields(change)) who |= WHO_PRIVACY;
    if (change_has_room_fields(change)) who |= WHO_ROOM;
    if (change_has_signin_fields(change)) who |= WHO_SIGNIN;
    who = (unsigned)code_natural(coder, who, 1);
    change->machine = who & WHO_MACHINE;
    change->strict = who & WHO_STRICT;
    change->revised = who & WHO_REVISED;
    if (who & WHO_PERSON) code_person(coder, change);
    if ((who & WHO_LINK) == 0) return who;
    code_bytes(coder, change->link.bytes, sizeof change->link.bytes);
    coder_require(coder, coder->status != 0 || (change->strict && !uuid_is_nil(&change->link)));
    return who;
}

static unsigned flags_of(const struct change *change) {
    bool may = change->kind == CHANGE_CREATE || change->kind == CHANGE_RENEW ||
               (change->kind == CHANGE_MODIFY && change->sets & CHANGE_SETS_SECRET);
    if (change_is_internal(change->kind)) return 0;
    return (change->expects ? FLAG_EXPECTS : 0u) | (change->request.key[0] ? FLAG_REQUEST : 0u) |
           (may && change->secret_hash[0] ? FLAG_SECRET : 0u) |
           (change->kind == CHANGE_CREATE && change->moved ? FLAG_MOVED : 0u) |
           (change->attributes.len > 0 ? FLAG_ATTRIBUTES : 0u) |
           (change->signin.lifetimes ? FLAG_LIFETIMES : 0u) |
           (change->moderation.enforced ? FLAG_MODERATION : 0u) |
           (!is_of_token(change) && !uuid_is_nil(&change->admin) ? FLAG_ADMIN : 0u);
}

static void code_silent_kind(struct coder *coder, struct change *change) {
    switch (change->kind) {
        SKIP_KINDS_WITH_EVENT;
    case CHANGE_RESERVE:
    case CHANGE_RELEASE: code_reservation(coder, change); break;
    case CHANGE_SESSION_ADD:
    case CHANGE_SESSION_EXTEND:
    case CHANGE_SESSION_END: code_session(coder, change); break;
    case CHANGE_SECRET_REVOKE: code_bytes(coder, change->token.bytes, sizeof change->token.bytes); break;
    case CHANGE_SESSIONS_MERGE: sessions_merge_code(coder, &change->value); break;
    case CHANGE_PUSH_KEY:
    case CHANGE_PUSH_SUBSCRIBE:
    case CHANGE_PUSH_REMOVE:
    case CHANGE_PUSH_REMIND: push_change_code(coder, change); break;
    case CHANGE_MESSAGE:
    case CHANGE_EDIT:
    case CHANGE_ERASE:
    case CHANGE_READ:
    case CHANGE_FOLLOW:
    case CHANGE_UNFOLLOW:
    case CHANGE_IMPORT: message_change_code(coder, change); break;
    case CHANGE_REACT:
    case CHANGE_UNREACT:
    case CHANGE_EMOJI_CLEAR:
    case CHANGE_PIN:
    case CHANGE_UNPIN:
    case CHANGE_SAVE:
    case CHANGE_UNSAVE: annotation_change_code(coder, change); break;
    case CHANGE_MARK:
    case CHANGE_FAVORITE:
    case CHANGE_UNFAVORITE:
    case CHANGE_STATUS_PUT: habit_change_code(coder, change); break;
    case CHANGE_WEBHOOK_POST: webhook_change_code(coder, change); break;
    case CHANGE_MISSED_MAIL:
    case CHANGE_MISSED_DROP: missed_change_code(coder, change); break;
    case CHANGE_LAST_ACTIVE: last_active_code(coder, &change->value); break;
    case CHANGE_CONFIRM:
        code_uuid(coder, &change->uuid);
        change->credential = code_natural(coder, change->credential, 8);
        break;
    case CHANGE_LAPSE_HEARTBEAT:
        change->lasts_ms = (uint32_t)code_natural(coder, change->lasts_ms, 4);
        change->disabled = code_flag(coder, change->disabled);
        coder_require(coder, change->at_ms >= 0 && change->at_ms <= EXPIRY_MAX_MS);
        break;
    case CHANGE_LAPSE_REMIND:
        code_uuid(coder, &change->uuid);
        change->extension.confirmed_ms =
            (int64_t)code_natural(coder, (uint64_t)change->extension.confirmed_ms, 8);
        break;
    case CHANGE_LOGOUTS_FINISH: logouts_finish_code(coder, &change->value); break;
    case CHANGE_SEND_PROGRESS: send_progress_code(coder, &change->value); break;
    case CHANGE_GRANT_ADD:
    case CHANGE_GRANT_REFRESH: signin_code_grant(coder, change); break;
    case CHANGE_FILE_ADD:
    case CHANGE_FILE_WRITE:
    case CHANGE_FILE_DELETE: file_change_code(coder, change); break;
    }
}

static void code_kind_with_event(struct coder *coder, struct change *change, bool secret, bool later) {
    switch (change->kind) {
        SKIP_KINDS_WITHOUT_EVENT;
    case CHANGE_CREATE: code_create(coder, change, secret, later); break;
    case CHANGE_MODIFY: code_modify(coder, change, secret, later); break;
    case CHANGE_DELETE:
        code_uuid(coder, &change->uuid);
        change->credential = code_natural(coder, change->credential, 8);
        break;
    case CHANGE_RENEW: code_renew(coder, change, secret); break;
    case CHANGE_USER_ERASE: code_uuid(coder, &change->uuid); break;
    case CHANGE_UNIX_ADD:
    case CHANGE_UNIX_MODIFY:
    case CHANGE_UNIX_DELETE:
    case CHANGE_UNIX_RETIRE: unix_change_code(coder, change); break;
    case CHANGE_SIGNUP_ADD:
    case CHANGE_SIGNUP_DELETE:
    case CHANGE_SIGNUPS_END:
    case CHANGE_SIGNUP_USE:
    case CHANGE_SIGNUP_APPROVE:
    case CHANGE_SIGNUP_REJECT: signup_change_code(coder, change); break;
    case CHANGE_SETTING_PUT:
    case CHANGE_SETTING_DELETE: code_setting(coder, change); break;
    case CHANGE_TOKEN_ADD:
    case CHANGE_SCOPED_TOKEN_ADD:
    case CHANGE_TOKEN_REVOKE: code_token(coder, change); break;
    case CHANGE_EPOCH:
        change->epoch = code_natural(coder, change->epoch, 8);
        change->clock = code_natural(coder, change->clock, 8);
        break;
    case CHANGE_GROUP_ADD:
    case CHANGE_GROUP_MODIFY:
    case CHANGE_GROUP_DELETE: code_group(coder, change); break;
    case CHANGE_MEMBER_ADD:
    case CHANGE_MEMBER_REMOVE: code_member(coder, change); break;
    case CHANGE_APP_ADD:
    case CHANGE_APP_MODIFY:
    case CHANGE_APP_SECRET:
    case CHANGE_APP_DELETE: signin_code_app(coder, change); break;
    case CHANGE_WEBHOOK_ADD:
    case CHANGE_WEBHOOK_MODIFY:
    case CHANGE_WEBHOOK_DELETE: webhook_change_code(coder, change); break;
    case CHANGE_KEYS_ADD:
    case CHANGE_KEYS_WITHDRAW: signin_code_keys(coder, change); break;
    case CHANGE_CREDENTIAL_ADD:
    case CHANGE_CREDENTIAL_REMOVE:
    case CHANGE_CREDENTIAL_RESET: signin_code_credential(coder, change); break;
    case CHANGE_LOGIN_RELEASE: CODE_TEXT(coder, change->login.fold, 1); break;
    case CHANGE_USER_ROOM_ADD:
    case CHANGE_USER_ROOM_MODIFY:
    case CHANGE_USER_ROOM_DELETE:
    case CHANGE_ROOM_NAME_RELEASE:
    case CHANGE_ROOM_MEMBER_SET:
    case CHANGE_ROOM_MEMBER_LEAVE:
    case CHANGE_ROOM_MEMBER_REMOVE: user_room_change_code(coder, change); break;
    case CHANGE_TOPIC_PUT:
    case CHANGE_ROOM_NOTIFY_PUT:
    case CHANGE_NOTIFY_DELETE:
    case CHANGE_NOTIFY_PUT:
    case CHANGE_MISSED_OFF:
    case CHANGE_MISSED_ON:
    case CHANGE_BLOCK_ADD:
    case CHANGE_BLOCK_REMOVE: preference_change_code(coder, change); break;
    case CHANGE_AVATAR_PUT: avatar_change_code(coder, change); break;
    }
}

static void code_kind(struct coder *coder, struct change *change, bool secret, bool later) {
    if (change_is_silent(change->kind))
        code_silent_kind(coder, change);
    else
        code_kind_with_event(coder, change, secret, later);
}

static unsigned version_of(const struct change *change) {
    return (change_is_later(change) ? CHANGE_LATER : CHANGE_VERSION) |
           (change_extension_level(&change->extension) > 0 ? EXTENDED : 0u);
}

static void fields(struct coder *coder, struct change *change) {
    unsigned first = (unsigned)code_natural(coder, coder->out ? version_of(change) : 0, 1);
    unsigned version = first & ~EXTENDED;
    bool later = version == CHANGE_LATER;
    coder_require(coder, later || version == CHANGE_VERSION);
    change->kind = (enum change_kind)code_natural(coder, (uint64_t)change->kind, 1);
    coder_require(coder, change_kind_name(change->kind) != NULL);
    unsigned flags = (unsigned)code_natural(coder, coder->out ? flags_of(change) : 0, 1);
    bool secret = flags & FLAG_SECRET;
    coder_require(coder, !secret || change->kind == CHANGE_CREATE || change->kind == CHANGE_MODIFY ||
                             change->kind == CHANGE_RENEW);
    coder_require(coder, flags == 0 || !change_is_internal(change->kind));
    coder_require(coder, !change_is_silent(change->kind) || change->kind == CHANGE_FILE_ADD ||
                             (flags & FLAG_REQUEST) == 0);
    change->moved = flags & FLAG_MOVED;
    coder_require(coder, !change->moved || change->kind == CHANGE_CREATE);
    change->at_ms = (int64_t)code_natural(coder, (uint64_t)change->at_ms, 8);
    change->expects = flags & FLAG_EXPECTS;
    coder_require(coder, !change->expects || change_is_versioned(change->kind));
    if (change->expects) change->expected = code_natural(coder, change->expected, 8);
    if (flags & FLAG_ADMIN) {
        code_bytes(coder, change->admin.bytes, sizeof change->admin.bytes);
        coder_require(coder, coder->status != 0 || (!is_of_token(change) && !uuid_is_nil(&change->admin)));
    }
    if (flags & FLAG_REQUEST) {
        code_bytes(coder, change->request.scope.bytes, sizeof change->request.scope.bytes);
        CODE_TEXT(coder, change->request.key, 1);
        code_bytes(coder, change->request.fingerprint.bytes, sizeof change->request.fingerprint.bytes);
    }
    unsigned who = later ? code_who(coder, change) : 0;
    code_kind(coder, change, secret, later);
    if (who & WHO_ROOM) room_change_code(coder, change);
    coder_require(coder, ((who & WHO_ROOM) != 0) == change_has_room_fields(change));
    if (who & WHO_SIGNIN) signin_code_fields(coder, change);
    if (who & WHO_REVISED) signin_code_revised(coder, change);
    if (flags & FLAG_LIFETIMES) signin_code_lifetimes(coder, change);
    if (flags & FLAG_MODERATION) moderation_change_code(coder, change);
    if (who & WHO_PRIVACY) code_privacy(coder, change);
    code_attributes(coder, change, flags & FLAG_ATTRIBUTES);
    if (first & EXTENDED) change_extension_code(coder, change);
    coder_require(coder, change->kind != CHANGE_MODIFY || change_modifies_account(change));
    coder_require(coder,
                  change->kind != CHANGE_SIGNUP_USE || change_connects(change) == !change->secret_hash[0]);
    coder_require(coder, change->kind != CHANGE_GROUP_MODIFY || change->sets || change->room.sets ||
                             change->extension.sets_rooms);
    coder_require(coder, coder->status != 0 || later == change_is_later(change));
}

int change_encode(const struct change *change, struct buf *out) {
    size_t start = out->len;
    struct coder coder = {.out = out};
    struct change copy = *change; // for fields() writes back what it has read
    fields(&coder, &copy);
    secret_wipe(&copy, sizeof copy);
    if (coder.status != 0) buf_truncate(out, start);
    return coder.status;
}

int change_decode(struct str bytes, struct change *change) {
    struct coder coder = {.left = bytes};
    memset(change, 0, sizeof *change); // so that equal changes are equal bytes
    fields(&coder, change);
    return coder.status != 0 || coder.left.len > 0 ? -1 : 0;
}

bool change_form_known(struct str bytes) {
    if (bytes.len < 2) return false;
    enum change_kind kind = (enum change_kind)(uint8_t)bytes.ptr[1];
    if (!change_kind_name(kind)) return false;
    unsigned version = (uint8_t)bytes.ptr[0] & ~EXTENDED;
    return version == CHANGE_LATER || (version == CHANGE_VERSION && !needs_later_form(kind));
}
