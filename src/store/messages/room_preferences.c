// Reads and changes topics, notification levels and blocks. See room_preferences.h.
#include "store/messages/room_preferences.h"

#include "base/translatable.h"
#include "store/directory/guests.h"
#include "store/messages/habits_private.h"

// Returns DONE if the count that the statement makes for the account is below `limit`, and otherwise FULL or FAILED.
enum outcome preferences_check_limit(struct store *store, enum statement which, const struct uuid *account,
                                     int64_t limit, struct err *err) {
    int64_t count = 0;
    struct row row = ROW_BEGIN(store, which, AS_ID(account));
    if (row_take_number(&row, &count, err) < 0) return OUTCOME_FAILED;
    return count < limit ? OUTCOME_DONE : OUTCOME_FULL;
}

static enum outcome find_actor(struct store *store, const struct change *change, struct room_user *user,
                               struct err *err) {
    int found = room_user_find(store, &change->member, change->credential, user, err);
    return found < 0 ? OUTCOME_FAILED : found == 1 ? OUTCOME_DONE : OUTCOME_CREDENTIAL;
}

// Finds a room that the acting account can read, or any room for an admin.
static enum outcome find_room(struct store *store, const struct change *change, const struct room_ref *room,
                              bool as_admin, struct room_access *access, struct err *err) {
    struct room_user user = {0};
    enum outcome outcome = as_admin ? OUTCOME_DONE : find_actor(store, change, &user, err);
    if (outcome != OUTCOME_DONE) return outcome;
    int found = (as_admin ? room_find : room_find_readable)(store, &user, room, access, err);
    return found < 0 ? OUTCOME_FAILED : found == 1 ? OUTCOME_DONE : OUTCOME_ABSENT;
}

// --- topics --------------------------------------------------------------------------------------------------

int store_room_topic(struct store *store, const struct uuid *room, struct room_topic *topic,
                     struct err *err) {
    *topic = (struct room_topic){0};
    struct row row = ROW_BEGIN(store, STATEMENT_TOPIC, AS_ID(room));
    int found = row_next(&row, err);
    if (found == 1) topic->version = row_natural(&row, 1);
    if (found == 1 && !row_text(&row, 0, topic->text, sizeof topic->text)) found = row_damaged(&row, err);
    row_end(&row);
    return found < 0 ? -1 : 0;
}

int room_set_topic(struct store *store, const struct uuid *room, struct str topic, struct err *err) {
    return STORE_RUN(store, STATEMENT_TOPIC_PUT, err, AS_ID(room), AS_STR(topic.len > 0 ? topic : STR("")),
                     AS_NATURAL(store->meta.clock + 1));
}

// Checks the permission to change a room's topic or default level, and names the room for the audit log.
static enum outcome may_configure(struct store *store, const struct change *change, struct answer *answer,
                                  struct err *err) {
    struct room_access access;
    bool admin = admin_allows(change);
    enum outcome outcome =
        find_room(store, change, &(struct room_ref){.uuid = change->uuid}, admin, &access, err);
    if (outcome != OUTCOME_DONE) return outcome;
    if (!admin && (!access.view.moderator || access.view.muted)) {
        answer->refusal =
            change->kind == CHANGE_TOPIC_PUT
                ? TRANSLATABLE(
                      "only an admin, or a moderator who is not muted, can change the topic of a room")
                : TRANSLATABLE("only an admin, or a moderator who is not muted, can change the default "
                               "notification level "
                               "of a room");
        return OUTCOME_FORBIDDEN;
    }
    if (access.view.archived && !change->machine) {
        answer->refusal = ROOM_IS_ARCHIVED;
        return OUTCOME_FORBIDDEN;
    }
    (void)str_copy(str_of(access.view.name), answer->account.name, sizeof answer->account.name);
    return OUTCOME_DONE;
}

enum outcome apply_topic_put(struct store *store, const struct change *change, struct answer *answer,
                             struct err *err) {
    struct room_topic before;
    enum outcome outcome = may_configure(store, change, answer, err);
    if (outcome != OUTCOME_DONE) return outcome;
    if (store_room_topic(store, &change->uuid, &before, err) != 0) return OUTCOME_FAILED;
    if (str_equal_text(change->value, before.text)) return OUTCOME_REPEATED;
    return room_set_topic(store, &change->uuid, change->value, err) == 0 ? OUTCOME_DONE : OUTCOME_FAILED;
}

// --- notification levels -------------------------------------------------------------------------------------

int store_notify_default(struct store *store, const struct room_ref *room, struct notify_default *preset,
                         struct err *err) {
    *preset = (struct notify_default){.level = room->direct ? NOTIFY_ALL : NOTIFY_MENTIONS};
    if (room->direct) return 0;
    struct row row = ROW_BEGIN(store, STATEMENT_ROOM_NOTIFY, AS_ID(&room->uuid));
    int found = row_next(&row, err);
    uint64_t level = found == 1 ? row_natural(&row, 0) : NOTIFY_DEFAULT;
    if (level == NOTIFY_ALL || level == NOTIFY_NONE) preset->level = (enum notify_level)level;
    if (found == 1) preset->version = row_natural(&row, 1);
    row_end(&row);
    return found < 0 ? -1 : 0;
}

enum outcome apply_room_notify_put(struct store *store, const struct change *change, struct answer *answer,
                                   struct err *err) {
    struct notify_choice choice = {0};
    struct notify_default before;
    (void)notify_choice_decode(change->value, &choice); // The encoding of the change guarantees it.
    enum outcome outcome = may_configure(store, change, answer, err);
    if (outcome != OUTCOME_DONE) return outcome;
    if (store_notify_default(store, &(struct room_ref){.uuid = change->uuid}, &before, err) != 0)
        return OUTCOME_FAILED;
    if (before.version != 0 && before.level == choice.level) return OUTCOME_REPEATED;
    int rc = STORE_RUN(store, STATEMENT_ROOM_NOTIFY_PUT, err, AS_ID(&change->uuid), AS_NUMBER(choice.level),
                       AS_NATURAL(store->meta.clock + 1));
    return rc == 0 ? OUTCOME_DONE : OUTCOME_FAILED;
}

int store_notify_level(struct store *store, const struct uuid *account, const struct room_ref *room,
                       enum notify_level *level, struct err *err) {
    int64_t number = NOTIFY_DEFAULT;
    struct row row =
        ROW_BEGIN(store, STATEMENT_NOTIFY_LEVEL, AS_ID(account), AS_ID(&room->uuid), AS_NUMBER(room->direct));
    int found = row_take_number(&row, &number, err);
    *level = number >= NOTIFY_ALL && number <= NOTIFY_NONE ? (enum notify_level)number : NOTIFY_DEFAULT;
    return found < 0 ? -1 : 0;
}

enum outcome apply_notify_put(struct store *store, const struct change *change, struct answer *answer,
                              struct err *err) {
    struct notify_choice choice = {0};
    struct room_access access;
    enum notify_level before;
    (void)notify_choice_decode(change->value, &choice); // The encoding of the change guarantees it.
    const struct room_ref room = {.uuid = change->uuid, .direct = choice.direct};
    enum outcome outcome = find_room(store, change, &room, false, &access, err);
    if (outcome != OUTCOME_DONE) return outcome;
    if (store_notify_level(store, &change->member, &room, &before, err) != 0) return OUTCOME_FAILED;
    if (before == choice.level) return OUTCOME_REPEATED;
    if (before == NOTIFY_DEFAULT)
        outcome = preferences_check_limit(store, STATEMENT_NOTIFY_LEVEL_COUNT, &change->member,
                                          NOTIFY_LEVELS_MAX, err);
    if (outcome == OUTCOME_FULL)
        answer->refusal = TRANSLATABLE("an account can choose a notification level for at most 10000 rooms");
    if (outcome != OUTCOME_DONE) return outcome;
    bool deletes = change->kind == CHANGE_NOTIFY_DELETE;
    int rc = deletes ? STORE_RUN(store, STATEMENT_NOTIFY_LEVEL_DELETE, err, AS_ID(&change->member),
                                 AS_ID(&room.uuid), AS_NUMBER(room.direct))
                     : STORE_RUN(store, STATEMENT_NOTIFY_LEVEL_PUT, err, AS_ID(&change->member),
                                 AS_ID(&room.uuid), AS_NUMBER(room.direct), AS_NUMBER(choice.level));
    return rc == 0 ? OUTCOME_DONE : OUTCOME_FAILED;
}

// --- blocks --------------------------------------------------------------------------------------------------

int store_blocks(struct store *store, const struct uuid *account, const struct uuid *other, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_BLOCK, AS_ID(account), AS_ID(other));
    return row_take_number(&row, &(int64_t){0}, err);
}

int store_is_blocked(struct store *store, const struct uuid *account, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_BLOCKED, AS_ID(account));
    return row_take_number(&row, &(int64_t){0}, err);
}

int store_blocked_accounts(struct store *store, const struct uuid *account,
                           bool (*each)(const struct account *blocked, void *context), void *context,
                           struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_BLOCKS, AS_ID(account));
    return give_accounts(&row, each, context, err);
}

static enum outcome may_block(struct store *store, const struct change *change, bool by_guest,
                              struct answer *answer, struct err *err) {
    struct account other;
    int found = by_guest ? store_knows(store, &change->member, &change->uuid, true, err)
                         : store_find_uuid(store, &change->uuid, &other, NULL, err);
    if (found != 1) return found < 0 ? OUTCOME_FAILED : OUTCOME_ABSENT;
    enum outcome outcome =
        preferences_check_limit(store, STATEMENT_BLOCK_COUNT, &change->member, BLOCKS_MAX, err);
    if (outcome == OUTCOME_FULL)
        answer->refusal = TRANSLATABLE("an account can block at most 1000 users; unblock another user first");
    return outcome;
}

enum outcome apply_block(struct store *store, const struct change *change, struct answer *answer,
                         struct err *err) {
    struct room_user user = {0};
    bool adds = change->kind == CHANGE_BLOCK_ADD;
    // A merge also keeps the blocks of an account that is disabled.
    enum outcome outcome = OUTCOME_DONE;
    if (change->machine) {
        int found = uuid_owner(store, STATEMENT_ACCOUNT_OWNER, &change->member, &user.created, err);
        if (found != 1) outcome = found < 0 ? OUTCOME_FAILED : OUTCOME_ABSENT;
    } else {
        outcome = find_actor(store, change, &user, err);
    }
    if (outcome != OUTCOME_DONE) return outcome;
    int blocked = store_blocks(store, &change->member, &change->uuid, err);
    if (blocked < 0) return OUTCOME_FAILED;
    if ((blocked == 1) == adds) return OUTCOME_REPEATED;
    if (adds) outcome = may_block(store, change, user.guest, answer, err);
    if (outcome != OUTCOME_DONE) return outcome;
    enum statement which = adds ? STATEMENT_BLOCK_ADD : STATEMENT_BLOCK_REMOVE;
    int rc = STORE_RUN(store, which, err, AS_ID(&change->member), AS_ID(&change->uuid));
    return rc == 0 ? OUTCOME_DONE : OUTCOME_FAILED;
}

// --- deleted rooms and accounts ------------------------------------------------------------------------------

int preferences_drop_room(struct store *store, const struct uuid *room, struct err *err) {
    if (STORE_RUN(store, STATEMENT_TOPIC_DELETE, err, AS_ID(room)) != 0) return -1;
    if (STORE_RUN(store, STATEMENT_ROOM_NOTIFY_DELETE, err, AS_ID(room)) != 0) return -1;
    if (STORE_RUN(store, STATEMENT_FAVORITES_OF_ROOM_DELETE, err, AS_ID(room)) != 0) return -1;
    return STORE_RUN(store, STATEMENT_NOTIFY_LEVELS_OF_ROOM_DELETE, err, AS_ID(room));
}

int preferences_drop_account(struct store *store, const struct uuid *account, struct err *err) {
    if (STORE_RUN(store, STATEMENT_NOTIFY_LEVELS_OF_ACCOUNT_DELETE, err, AS_ID(account)) != 0) return -1;
    if (STORE_RUN(store, STATEMENT_MISSED_OF_ACCOUNT_DELETE, err, AS_ID(account)) != 0) return -1;
    return STORE_RUN(store, STATEMENT_BLOCKS_OF_ACCOUNT_DELETE, err, AS_ID(account));
}
