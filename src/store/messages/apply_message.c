// Applies the changes that post, edit and delete a room message. See wire/message_change.h.
#include "base/translatable.h"
#include "store/files/files_private.h"
#include "store/messages/message_index_private.h"
#include "store/messages/moderation.h"
#include "store/messages/threads.h"

#include <string.h>

// --- rows ----------------------------------------------------------------------------------------------------

static void count_row(struct store *store, int64_t bytes) {
    store->history.rows++;
    store->history.bytes += (uint64_t)bytes;
    store->history_changed = true;
}

static int charge_author(struct store *store, const struct new_message *message, int64_t bytes,
                         struct err *err) {
    if (STORE_RUN(store, STATEMENT_USAGE_CHANGE, err, AS_NUMBER(message->author), AS_NUMBER(bytes)) != 0)
        return -1;
    if (sqlite3_changes(store->db) > 0) return 0;
    return STORE_RUN(store, STATEMENT_USAGE_ADD, err, AS_NUMBER(message->author), AS_NUMBER(bytes),
                     AS_ID(message->author_uuid));
}

static struct sql_value bytes_or_null(const void *bytes, size_t len) {
    return len > 0 ? AS_BYTES(bytes, len) : AS_NULL;
}

int message_insert(struct store *store, const struct new_message *message, struct err *err) {
    int64_t bytes = MESSAGE_OVERHEAD + (int64_t)message->body.len;
    bool keyed = message_key_is_set(&message->key), deleted = message->body.len == 0;
    if (STORE_RUN(store, STATEMENT_MESSAGE_ADD, err, AS_NATURAL(message->id), AS_NUMBER(message->room),
                  AS_NUMBER(message->author), AS_NUMBER(deleted ? MESSAGE_TOMBSTONE : MESSAGE_POSTED),
                  AS_NUMBER(message->imported), AS_NATURAL(message->clock), AS_NUMBER(message->at_ms),
                  AS_NUMBER(message->elapsed_ms), AS_NUMBER(message->edited_ms),
                  AS_TEXT_OR_NULL(message->origin ? message->origin : ""),
                  AS_NATURAL(message->origin ? message->number : 0),
                  keyed ? AS_BYTES(message->key.digest, sizeof message->key.digest) : AS_NULL,
                  AS_NUMBER(keyed && !deleted ? (int64_t)message->key.fingerprint : 0),
                  bytes_or_null(message->body.ptr, message->body.len),
                  message->thread != 0 ? AS_NATURAL(message->thread) : AS_NULL, AS_NUMBER(message->in_room),
                  bytes_or_null(message->groups.ptr, message->groups.len)) != 0)
        return -1;
    if (message->imported && message_index_update(store, message->id, err) != 0) return -1;
    message_index_count(store, message->body.len);
    count_row(store, bytes);
    store->history.stored += !deleted;
    return charge_author(store, message, bytes, err);
}

// A deleted message has no fingerprint, which would let anyone with a backup confirm a guess of its text.
int message_find_key(struct store *store, const struct message_key *key, uint64_t *id, bool *same,
                     struct err *err) {
    if (!message_key_is_set(key)) return 0;
    struct row row = ROW_BEGIN(store, STATEMENT_MESSAGE_KEYED, AS_BYTES(key->digest, sizeof key->digest));
    int found = row_next(&row, err);
    if (found == 1) {
        *id = row_natural(&row, 0);
        *same = row_natural(&row, 1) == 0 || row_natural(&row, 1) == key->fingerprint;
    }
    row_end(&row);
    return found;
}

// Appends the notice for a message whose body had `size` bytes. The message's author pays for the notice, so
// a moderator's deletions cannot cost the moderator's own history.
static int append_notice(struct store *store, const struct change *change, uint64_t id, size_t size,
                         enum message_kind kind, struct err *err) {
    int64_t bytes = MESSAGE_OVERHEAD + (int64_t)change->value.len - (int64_t)size;
    if (message_index_update(store, id, err) != 0) return -1;
    message_index_count(store, 0);
    uint64_t notice = history_next_id(store, change);
    if (STORE_RUN(store, STATEMENT_MESSAGE_NOTICE, err, AS_NATURAL(id), AS_NATURAL(notice), AS_NUMBER(kind),
                  AS_NUMBER(change->at_ms), AS_NUMBER(store->meta.elapsed_ms),
                  kind == MESSAGE_DELETE_NOTICE ? bytes_or_null(change->value.ptr, change->value.len)
                                                : AS_NULL) != 0 ||
        STORE_RUN(store, STATEMENT_USAGE_CHANGE_BY_MESSAGE, err, AS_NUMBER((int64_t)id), AS_NUMBER(bytes)) !=
            0)
        return -1;
    count_row(store, bytes);
    return retention_evict(store, err);
}

int message_replace(struct store *store, const struct change *change, uint64_t id, size_t size,
                    int64_t edited_ms, struct err *err) {
    struct str groups = change_stored_groups(change);
    int rc = STORE_RUN(store, STATEMENT_MESSAGE_EDIT, err, AS_NATURAL(id),
                       bytes_or_null(change->value.ptr, change->value.len), AS_NUMBER(edited_ms),
                       bytes_or_null(groups.ptr, groups.len));
    return rc != 0 ? -1 : append_notice(store, change, id, size, MESSAGE_EDIT_NOTICE, err);
}

int message_erase(struct store *store, const struct change *change, uint64_t id, size_t size,
                  struct err *err) {
    if (STORE_RUN(store, STATEMENT_MESSAGE_ERASE, err, AS_NUMBER((int64_t)id)) != 0 ||
        annotations_remove(store, id, &(struct annotation_gap){0}, err) < 0)
        return -1;
    return append_notice(store, change, id, size, MESSAGE_DELETE_NOTICE, err);
}

// --- posting -------------------------------------------------------------------------------------------------

enum in_room reply_in_room(const struct change *change) {
    const struct change_extension *extension = &change->extension;
    const struct reply_mention *mentions = (const void *)extension->mentioned.ptr;
    if (extension->in_room) return IN_ROOM_EXPLICITLY;
    for (size_t i = 0; extension->adds_followers && i < extension->mentioned.len / sizeof *mentions; i++)
        if (room_is_general(&mentions[i].account)) return IN_ROOM_IMPLICITLY;
    return IN_ROOM_NO;
}

static enum outcome check_author(struct store *store, const struct change *change,
                                 const struct room_ref *room, struct room_user *user,
                                 struct room_access *access, struct answer *answer, struct err *err) {
    enum outcome outcome = room_may_post(store, change, room, user, access, err);
    if (outcome == OUTCOME_MUTED && access->view.archived) answer->refusal = ROOM_IS_ARCHIVED;
    if (outcome == OUTCOME_MUTED && room->direct) answer->whose = room->uuid;
    return outcome;
}

// A backend or a webhook can post for an author who is not a member. That author's view has the whole room.
static enum outcome find_root(struct store *store, const struct room_view *view, uint64_t *thread,
                              struct answer *answer, struct err *err) {
    int found = store_thread_root(store, view, *thread, thread, err);
    if (found == 0) return answer_refuse(answer, OUTCOME_ABSENT, THREAD_IS_ABSENT);
    return found == 1 ? OUTCOME_DONE : OUTCOME_FAILED;
}

enum outcome apply_message(struct store *store, const struct change *change, struct answer *answer,
                           struct err *err) {
    const struct message_change *posted = &change->message;
    struct room_user user;
    struct room_access access;
    uint64_t thread = change->extension.thread;
    bool same = false;
    // The key comes first, so that a retry learns of its success even if the author has lost access since.
    int known = message_find_key(store, &posted->key, &answer->message, &same, err);
    if (known != 0) return known < 0 ? OUTCOME_FAILED : same ? OUTCOME_REPEATED : OUTCOME_KEY_REUSED;

    enum outcome outcome = check_author(store, change, &posted->room, &user, &access, answer, err);
    if (outcome == OUTCOME_DONE && thread != 0)
        outcome = find_root(store, &access.view, &thread, answer, err);
    if (outcome == OUTCOME_DONE) outcome = files_permit_attaching(store, posted, answer, err);
    if (outcome == OUTCOME_DONE && access.empty)
        outcome = room_use(store, &user.uuid, &access.view, store->meta.elapsed_ms, err);
    if (outcome != OUTCOME_DONE) return outcome;
    const struct new_message message = {
        .id = history_next_id(store, change),
        .clock = store->meta.clock,
        .thread = thread,
        .in_room = reply_in_room(change),
        .room = access.view.number,
        .author = (int64_t)user.created,
        .author_uuid = &user.uuid,
        .at_ms = change->at_ms,
        .elapsed_ms = store->meta.elapsed_ms,
        .key = posted->key,
        .body = change->value,
        .groups = change_stored_groups(change),
    };
    answer->message = message.id;
    if (message_insert(store, &message, err) != 0 || files_attach(store, posted, message.id, err) != 0 ||
        follows_note_message(store, change, &message, err) != 0)
        return OUTCOME_FAILED;
    return retention_evict(store, err) == 0 ? OUTCOME_DONE : OUTCOME_FAILED;
}

// --- editing and deleting ------------------------------------------------------------------------------------

// The message that an EDIT or ERASE names.
struct target {
    const struct uuid *actor; // the account that asks
    bool exists, is_own;
    uint64_t id;
    size_t size;
    struct uuid author;
    struct room_ref room;
};

static bool note_target(const struct stored_message *message, void *context) {
    struct target *target = context;
    target->exists = message->kind == MESSAGE_POSTED;
    target->is_own = memcmp(&message->author, target->actor, sizeof message->author) == 0;
    target->id = message->id;
    target->size = message->body.len;
    target->author = message->author;
    target->room = stored_message_room(message, target->actor);
    return true;
}

static enum outcome find_target(struct store *store, const struct change *change, struct target *target,
                                struct err *err) {
    const struct message_change *named = &change->message;
    *target = (struct target){.actor = &named->author};
    if (store_message(store, str_of(named->origin), named->id, note_target, target, err) < 0)
        return OUTCOME_FAILED;
    return target->exists ? OUTCOME_DONE : OUTCOME_ABSENT;
}

enum outcome apply_edit(struct store *store, const struct change *change, struct answer *answer,
                        struct err *err) {
    struct target target;
    struct room_user user;
    struct room_access access;
    enum outcome outcome = find_target(store, change, &target, err);
    if (outcome == OUTCOME_DONE)
        outcome = target.is_own ? check_author(store, change, &target.room, &user, &access, answer, err)
                                : OUTCOME_ABSENT;
    // A room that has become live-only keeps its earlier messages, and they stay editable.
    if (outcome != OUTCOME_DONE && outcome != OUTCOME_LIVE_ONLY) return outcome;
    answer->message = target.id;
    return message_replace(store, change, target.id, target.size, change->at_ms, err) == 0 ? OUTCOME_DONE
                                                                                           : OUTCOME_FAILED;
}

// answer->account must be the message's author.
static enum outcome may_erase(struct store *store, const struct change *change, const struct target *target,
                              struct answer *answer, struct err *err) {
    struct room_user user;
    struct room_access access;
    if (admin_allows(change)) return OUTCOME_DONE;
    int found = room_user_find(store, &change->message.author, change->credential, &user, err);
    if (found != 1) return found < 0 ? OUTCOME_FAILED : OUTCOME_CREDENTIAL;
    if (target->is_own) return OUTCOME_DONE;
    found = room_find_readable(store, &user, &target->room, &access, err);
    if (found != 1 || !access.view.moderator) return found < 0 ? OUTCOME_FAILED : OUTCOME_ABSENT;
    if (!change->moderation.enforced) return OUTCOME_DONE;
    if (access.view.muted) return answer_refuse(answer, OUTCOME_FORBIDDEN, MODERATOR_IS_MUTED);
    if (answer->account.admin)
        return answer_refuse(answer, OUTCOME_FORBIDDEN,
                             TRANSLATABLE("only an admin can delete an admin's message"));
    return moderation_permit_unpinning(store, target->id, &(int64_t){0}, answer, err);
}

enum outcome apply_erase(struct store *store, const struct change *change, struct answer *answer,
                         struct err *err) {
    struct target target;
    if (change->message.scope != ERASE_ONE) return apply_bulk_erase(store, change, answer, err);
    enum outcome outcome = find_target(store, change, &target, err);
    if (outcome != OUTCOME_DONE) return outcome;
    if (moderation_find_author(store, &target.author, answer, err) != 0) return OUTCOME_FAILED;
    outcome = may_erase(store, change, &target, answer, err);
    if (outcome == OUTCOME_DONE) outcome = moderation_permit_deletion(store, change, target.id, answer, err);
    if (outcome != OUTCOME_DONE) return outcome;
    if (!target.is_own && moderation_protect_room(store, change, &target.room, err) != 0)
        return OUTCOME_FAILED;
    answer->message = target.id;
    answer->whose = target.author;
    answer->message_room = target.room;
    return message_erase(store, change, target.id, target.size, err) == 0 ? OUTCOME_DONE : OUTCOME_FAILED;
}
