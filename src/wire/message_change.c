// Builds, encodes and decodes the changes of stored room messages. See message_change.h.
#include "wire/change.h"

#include "base/emoji.h"
#include "wire/coder.h"

#include <string.h>

#define MARKER_SIZE ((size_t)(16 + 16 + 1 + 8))

const struct uuid room_general = {
    {0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff}};

bool room_is_general(const struct uuid *uuid) {
    return memcmp(uuid, &room_general, sizeof *uuid) == 0;
}

// A membership change in General always has them.
bool change_has_room_fields(const struct change *change) {
    if (change->kind == CHANGE_MEMBER_ADD || change->kind == CHANGE_MEMBER_REMOVE)
        return change->room.sets != 0 || room_is_general(&change->uuid);
    return (change->kind == CHANGE_GROUP_ADD || change->kind == CHANGE_GROUP_MODIFY) &&
           change->room.sets != 0;
}

// --- building a change ---------------------------------------------------------------------------------------

void message_change_init(struct change *change, int kind, int64_t now_us) {
    memset(change, 0, sizeof *change);
    change->kind = (enum change_kind)kind;
    change->message.now_us = now_us > 0 ? (uint64_t)now_us : 0;
    if (change->message.now_us > MESSAGE_TIME_MAX_US) change->message.now_us = MESSAGE_TIME_MAX_US;
    change->at_ms = now_us / 1000;
}

void message_change_set_thread(struct change *change, uint64_t id) {
    change->extension.in_thread = id != 0;
    change->extension.thread = id;
}

int message_change_keep(struct change *change, struct buf *storage) {
    if (buf_append_str(storage, change->value) != 0 || buf_append_str(storage, change->extension.groups) != 0)
        return -1;
    change->value.ptr = buf_str(storage).ptr;
    if (change->extension.groups.len > 0) change->extension.groups.ptr = storage->data + change->value.len;
    return 0;
}

bool message_key_is_set(const struct message_key *key) {
    static const uint8_t none[sizeof key->digest];
    return memcmp(key->digest, none, sizeof none) != 0;
}

// Returns the position of the first closing bracket that is outside a string, or the length.
static size_t find_bracket(struct str json, size_t from) {
    bool quoted = false;
    for (size_t i = from; i < json.len; i += json.ptr[i] == '\\' ? 2 : 1) {
        if (json.ptr[i] == '"') quoted = !quoted;
        if (json.ptr[i] == ']' && !quoted) return i;
    }
    return json.len;
}

// A client mentions a thread's latest authors, who can change before it repeats a reply. The hash of a reply
// therefore omits the contents of its first array `tag`. The activity is JSON without whitespace.
static uint64_t hash_content(const struct secret_table_key *room, const struct change *change) {
    const struct str json = change->value, field = STR("\"tag\":[");
    const char *found =
        change->extension.in_thread && json.len > 0 ? memmem(json.ptr, json.len, field.ptr, field.len) : NULL;
    if (found == NULL) return secret_table_hash(room, json);
    const struct str before = {json.ptr, (size_t)(found - json.ptr) + field.len};
    size_t end = find_bracket(json, before.len);
    const struct str after = {json.ptr + end, json.len - end};
    return secret_table_hash(room, before) + secret_table_hash(room, after);
}

// The fingerprint can be short and its hash key public, because it is compared only between two messages of
// the same author.
void message_change_set_key(struct change *change, struct str key) {
    struct message_change *message = &change->message;
    struct secret_key author = {0};
    struct secret_table_key room;
    struct secret_digest digest;
    if (key.len == 0) return;
    memcpy(author.bytes, message->author.bytes, sizeof message->author.bytes);
    secret_digest(&author, key, &digest);
    memcpy(message->key.digest, digest.bytes, sizeof message->key.digest);
    memcpy(room.bytes, message->room.uuid.bytes, sizeof room.bytes);
    message->key.fingerprint = hash_content(&room, change);
    const struct str files = {(const char *)message->files.ids, message->files.count * sizeof(struct uuid)};
    if (files.len > 0) message->key.fingerprint += secret_table_hash(&room, files);
    message->key.fingerprint += change->extension.thread + ((uint64_t)change->extension.in_room << 63);
}

bool message_change_set_name(struct change *change, struct str origin, uint64_t number) {
    struct message_change *message = &change->message;
    if (origin.len == 0 || memchr(origin.ptr, '\0', origin.len) || !text_is_utf8(origin)) return false;
    message->id = number;
    return str_copy(str_equal_text(origin, MESSAGE_ORIGIN) ? STR("") : origin, message->origin,
                    sizeof message->origin);
}

// --- encoding ------------------------------------------------------------------------------------------------

static void code_room(struct coder *coder, struct room_ref *room) {
    code_uuid(coder, &room->uuid);
    room->direct = code_flag(coder, room->direct);
}

static void code_key(struct coder *coder, struct message_key *key) {
    code_bytes(coder, key->digest, sizeof key->digest);
    key->fingerprint = code_natural(coder, key->fingerprint, 8);
    coder_require(coder, message_key_is_set(key));
}

static void code_files(struct coder *coder, struct attachments *files) {
    files->count = (uint8_t)code_natural(coder, files->count, 1);
    coder_require(coder, files->count >= 1 && files->count <= MESSAGE_FILES_MAX);
    for (unsigned i = 0; i < files->count && coder->status == 0; i++) code_uuid(coder, &files->ids[i]);
}

// Codes the optional parts of a new message. One without files keeps the encoding of batch level 6.
static void code_key_and_files(struct coder *coder, struct change *change) {
    enum { HAS_KEY = 1, HAS_FILES = 2, IS_RESTRICTED = 4 }; // The last flag matters only with files.
    struct message_change *message = &change->message;
    unsigned has = (message_key_is_set(&message->key) ? HAS_KEY : 0) | (message->files.count ? HAS_FILES : 0);
    if (message->files.count > 0 && message->restricted) has |= IS_RESTRICTED;
    has = (unsigned)code_natural(coder, has, 1);
    bool may_have_files = change->kind != CHANGE_WEBHOOK_POST && (has & HAS_FILES) != 0;
    coder_require(coder, has <= (may_have_files ? HAS_KEY | HAS_FILES | IS_RESTRICTED : HAS_KEY));
    message->restricted = (has & IS_RESTRICTED) != 0;
    if (has & HAS_KEY) code_key(coder, &message->key);
    if (has & HAS_FILES) code_files(coder, &message->files);
}

static void code_name(struct coder *coder, struct message_change *message) {
    CODE_TEXT(coder, message->origin, 0);
    message->id = code_natural(coder, message->id, 8);
}

static void code_marker(struct coder *coder, struct read_marker *marker) {
    code_uuid(coder, &marker->account);
    code_room(coder, &marker->room);
    marker->id = code_natural(coder, marker->id, 8);
}

int read_marker_append(struct buf *value, const struct read_marker *marker) {
    struct coder coder = {.out = value};
    struct read_marker copy = *marker;
    if (buf_reserve(value, MARKER_SIZE) != 0) return -1;
    code_marker(&coder, &copy);
    return coder.status;
}

bool read_marker_next(struct str *value, struct read_marker *marker) {
    struct coder coder = {.left = *value};
    *marker = (struct read_marker){0};
    code_marker(&coder, marker);
    *value = coder.left;
    return coder.status == 0;
}

void message_change_code(struct coder *coder, struct change *change) {
    struct message_change *message = &change->message;
    message->now_us = code_natural(coder, message->now_us, 8);
    if (change->kind == CHANGE_READ) {
        code_value(coder, &change->value, READ_MARKERS_MAX * MARKER_SIZE);
        return;
    }
    code_uuid(coder, &message->author);
    if (change->kind != CHANGE_IMPORT) change->credential = code_natural(coder, change->credential, 8);
    if (change->kind != CHANGE_EDIT) code_room(coder, &message->room);
    bool posts = change->kind == CHANGE_MESSAGE || change->kind == CHANGE_WEBHOOK_POST;
    if (!posts) code_name(coder, message);
    if (change->kind == CHANGE_FOLLOW || change->kind == CHANGE_UNFOLLOW) return;
    if (posts || change->kind == CHANGE_IMPORT) code_key_and_files(coder, change);
    if (change->kind == CHANGE_ERASE) {
        message->scope = (enum erase_scope)code_natural(coder, (uint64_t)message->scope, 1);
        coder_require(coder, message->scope <= ERASE_AUTHOR_IN_ROOM);
    }
    if (change->kind == CHANGE_IMPORT) {
        message->sent_us = code_natural(coder, message->sent_us, 8);
        message->clock = code_natural(coder, message->clock, 8);
        message->edited_ms = (int64_t)code_natural(coder, (uint64_t)message->edited_ms, 8);
    }
    code_value(coder, &change->value, change->kind == CHANGE_ERASE ? LOGIN_MAX_BYTES : STORED_MESSAGE_MAX);
    coder_require(coder,
                  change->value.len > 0 || change->kind == CHANGE_ERASE || change->kind == CHANGE_IMPORT);
}

// The decoder does not check that the text is an emoji, because nodes can have different Unicode tables.
void annotation_change_code(struct coder *coder, struct change *change) {
    struct message_change *message = &change->message;
    const struct str *emoji = &change->value;
    message->now_us = code_natural(coder, message->now_us, 8);
    code_uuid(coder, &message->author);
    change->credential = code_natural(coder, change->credential, 8);
    message->restricted = code_flag(coder, message->restricted);
    code_name(coder, message);
    if (change->kind != CHANGE_REACT && change->kind != CHANGE_UNREACT && change->kind != CHANGE_EMOJI_CLEAR)
        return;
    code_value(coder, &change->value, EMOJI_MAX);
    if (coder->status != 0) return;
    coder_require(coder, emoji->len > 0 && text_is_utf8(*emoji) && !memchr(emoji->ptr, '\0', emoji->len));
}

void room_change_code(struct coder *coder, struct change *change) {
    struct room_change *room = &change->room;
    room->sets = (unsigned)code_natural(coder, room->sets, 1);
    if (change->kind == CHANGE_MEMBER_ADD)
        coder_require(coder, room->sets == 0 || room->sets == ROOM_SETS_MODERATOR ||
                                 room->sets == ROOM_BY_MODERATOR);
    else
        coder_require(coder, room->sets <= (change->kind == CHANGE_MEMBER_REMOVE ? 0u : ROOM_SETS_OPTIONS));
    if (room->sets & ROOM_SETS_HISTORY) room->options.live_only = code_flag(coder, room->options.live_only);
    if (room->sets & ROOM_SETS_PAST) room->options.past_all = code_flag(coder, room->options.past_all);
    if (room->sets & ROOM_SETS_MAX_AGE) {
        room->options.max_age_ms = code_natural(coder, room->options.max_age_ms, 8);
        coder_require(coder, room->options.max_age_ms <= ROOM_AGE_MAX_MS);
    }
    if (room->sets & ROOM_SETS_MODERATOR) room->moderator = code_flag(coder, room->moderator);
    if (room->sets & ROOM_BY_MODERATOR) {
        code_uuid(coder, &room->actor);
        change->credential = code_natural(coder, change->credential, 8);
    }
}
