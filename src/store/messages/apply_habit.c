// Applies the changes of wire/habit_change.h. See habits.h.
#include "store/messages/habits.h"
#include "store/messages/habits_private.h"
#include "store/messages/threads.h"

#define SAVED_IS_FULL                                                                                        \
    TRANSLATABLE("you can save at most 1,000 messages; remove some from your saved messages")
#define FAVORITES_ARE_FULL TRANSLATABLE("you can have at most 10,000 favourites; remove another one first")

// Records the change for the user's subscriptions, unless the preceding statement has changed nothing.
static enum outcome announce(struct store *store, const struct change *change,
                             const struct changed_habit *habit, struct err *err) {
    if (sqlite3_changes(store->db) == 0) return OUTCOME_DONE;
    store->history_changed = true;
    uint64_t serial = ++store->history.markers;
    if (STORE_RUN(store, STATEMENT_HABIT_CHANGE_ADD, err, AS_NATURAL(serial), AS_NUMBER(change->at_ms),
                  AS_NUMBER(habit->kind), AS_ID(&habit->account), AS_ID(&habit->room.uuid),
                  AS_NUMBER(habit->room.direct), AS_NATURAL(habit->id)) != 0 ||
        STORE_RUN(store, STATEMENT_HABIT_CHANGES_TRIM, err, AS_NUMBER(change->at_ms)) != 0)
        return OUTCOME_FAILED;
    return OUTCOME_DONE;
}

static enum outcome outcome_of_search(int found) {
    return found < 0 ? OUTCOME_FAILED : found == 1 ? OUTCOME_DONE : OUTCOME_ABSENT;
}

// Finds the user who asks for a change, and the room that it names. Returns DONE, CREDENTIAL, ABSENT or FAILED.
static enum outcome find_room(struct store *store, const struct change *change, struct room_user *user,
                              struct room_access *access, struct err *err) {
    int found = room_user_find(store, &change->message.author, change->credential, user, err);
    if (found != 1) return found < 0 ? OUTCOME_FAILED : OUTCOME_CREDENTIAL;
    return outcome_of_search(room_find_readable(store, user, &change->message.room, access, err));
}

// --- marks ---------------------------------------------------------------------------------------------------

// A reply outside the timeline cannot be the room's mark, because opening the room would not show it.
static enum outcome mark_room(struct store *store, const struct room_user *user, const struct room_view *view,
                              uint64_t id, struct err *err) {
    if (id == 0)
        return STORE_RUN(store, STATEMENT_ROOM_MARK_CLEAR, err, AS_NATURAL(user->created),
                         AS_NUMBER(view->number)) == 0
                   ? OUTCOME_DONE
                   : OUTCOME_FAILED;
    int found = store_thread_root(store, view, id, &(uint64_t){0}, err);
    if (found == 1) {
        struct row row = ROW_BEGIN(store, STATEMENT_IS_IN_TIMELINE, AS_NATURAL(id));
        found = row_take_number(&row, &(int64_t){0}, err);
    }
    if (found == 1 && STORE_RUN(store, STATEMENT_ROOM_MARK_PUT, err, AS_NATURAL(user->created),
                                AS_NUMBER(view->number), AS_NATURAL(id)) != 0)
        found = -1;
    return outcome_of_search(found);
}

// Sets *root to the thread. Marking a message also follows its thread, so that the list of threads shows the mark.
static enum outcome mark_thread(struct store *store, const struct change *change,
                                const struct room_user *user, const struct room_view *view, uint64_t *root,
                                struct answer *answer, struct err *err) {
    uint64_t id = change->message.id, newest, thread_of_mark = 0;
    int found = store_find_thread(store, view, change->extension.thread, root, &newest, err);
    if (found == 1 && id != 0) found = store_thread_root(store, view, id, &thread_of_mark, err);
    if (found == 1 && id != 0 && thread_of_mark != *root) found = 0;
    enum outcome outcome = outcome_of_search(found);
    if (outcome == OUTCOME_DONE && id != 0)
        outcome = follows_choose(store, user->created, view->number, *root, newest, true, answer, err);
    if (outcome == OUTCOME_DONE &&
        STORE_RUN(store, STATEMENT_THREAD_MARK_PUT, err, AS_NUMBER(view->number), AS_NATURAL(*root),
                  AS_NATURAL(user->created), AS_NATURAL(id)) != 0)
        return OUTCOME_FAILED;
    return outcome;
}

enum outcome apply_mark(struct store *store, const struct change *change, struct answer *answer,
                        struct err *err) {
    const struct message_change *message = &change->message;
    struct changed_habit habit = {HABIT_MARK, message->author, message->room, 0};
    struct room_user user;
    struct room_access access;
    enum outcome outcome = find_room(store, change, &user, &access, err);
    if (outcome != OUTCOME_DONE) return outcome;
    outcome = change->extension.thread == 0
                  ? mark_room(store, &user, &access.view, message->id, err)
                  : mark_thread(store, change, &user, &access.view, &habit.id, answer, err);
    return outcome == OUTCOME_DONE ? announce(store, change, &habit, err) : outcome;
}

// --- saved messages ------------------------------------------------------------------------------------------

// Removes the entries that the user cannot read now. Returns their number, or -1.
static int drop_unreadable(struct store *store, const struct room_user *user, struct err *err) {
    struct readable_message message;
    int dropped = 0;
    for (int64_t id = 0;;) {
        struct row row = ROW_BEGIN(store, STATEMENT_SAVED_NEXT, AS_ID(&user->uuid), AS_NUMBER(id));
        int more = row_take_number(&row, &id, err);
        if (more != 1) return more < 0 ? -1 : dropped;
        int readable = message_find_readable(store, user, false, (uint64_t)id, &message, err);
        if (readable < 0 || (readable == 0 && STORE_RUN(store, STATEMENT_SAVED_DELETE, err,
                                                        AS_ID(&user->uuid), AS_NUMBER(id)) != 0))
            return -1;
        dropped += readable == 0;
    }
}

static enum outcome make_room_to_save(struct store *store, const struct room_user *user,
                                      struct answer *answer, struct err *err) {
    int64_t count = 0;
    struct row row = ROW_BEGIN(store, STATEMENT_SAVED_COUNT, AS_ID(&user->uuid));
    if (row_take_number(&row, &count, err) < 0) return OUTCOME_FAILED;
    if (count < SAVED_MAX) return OUTCOME_DONE;
    int dropped = drop_unreadable(store, user, err);
    if (dropped == 0) return answer_refuse(answer, OUTCOME_FULL, SAVED_IS_FULL);
    return dropped < 0 ? OUTCOME_FAILED : OUTCOME_DONE;
}

enum outcome apply_save(struct store *store, const struct change *change, struct answer *answer,
                        struct err *err) {
    struct room_user user;
    struct readable_message message;
    bool saves = change->kind == CHANGE_SAVE;
    enum outcome outcome = annotations_find_target(store, change, &user, &message, err);
    if (outcome != OUTCOME_DONE) return outcome;
    int saved = store_is_saved(store, &user.uuid, message.id, err);
    if (saved < 0 || saved == saves) return saved < 0 ? OUTCOME_FAILED : OUTCOME_DONE;
    if (saves) outcome = make_room_to_save(store, &user, answer, err);
    if (outcome != OUTCOME_DONE) return outcome;
    int rc = saves ? STORE_RUN(store, STATEMENT_SAVED_ADD, err, AS_ID(&user.uuid), AS_NATURAL(message.id),
                               AS_NUMBER(message.view.number))
                   : STORE_RUN(store, STATEMENT_SAVED_DELETE, err, AS_ID(&user.uuid), AS_NATURAL(message.id));
    const struct changed_habit habit = {HABIT_SAVED, user.uuid, message.view.ref, message.id};
    return rc == 0 ? announce(store, change, &habit, err) : OUTCOME_FAILED;
}

// --- favourites ----------------------------------------------------------------------------------------------

enum outcome apply_favorite(struct store *store, const struct change *change, struct answer *answer,
                            struct err *err) {
    const struct changed_habit habit = {HABIT_FAVORITE, change->message.author, change->message.room, 0};
    struct room_user user;
    struct room_access access;
    bool adds = change->kind == CHANGE_FAVORITE;
    enum outcome outcome = find_room(store, change, &user, &access, err);
    if (outcome != OUTCOME_DONE) return outcome;
    int stored = store_is_favorite(store, &user.uuid, &habit.room, err);
    if (stored < 0 || stored == adds) return stored < 0 ? OUTCOME_FAILED : OUTCOME_DONE;
    if (adds)
        outcome = preferences_check_limit(store, STATEMENT_FAVORITE_COUNT, &user.uuid, FAVORITES_MAX, err);
    if (outcome == OUTCOME_FULL) return answer_refuse(answer, outcome, FAVORITES_ARE_FULL);
    if (outcome != OUTCOME_DONE) return outcome;
    int rc = STORE_RUN(store, adds ? STATEMENT_FAVORITE_ADD : STATEMENT_FAVORITE_DELETE, err,
                       AS_ID(&user.uuid), AS_ID(&habit.room.uuid), AS_NUMBER(habit.room.direct));
    return rc == 0 ? announce(store, change, &habit, err) : OUTCOME_FAILED;
}

// --- statuses ------------------------------------------------------------------------------------------------

enum outcome apply_status_put(struct store *store, const struct change *change, struct answer *answer,
                              struct err *err) {
    struct user_status status;
    (void)user_status_decode(change->value, &status);
    bool deletes = user_status_is_empty(&status), is_own = change->credential != 0;
    if (!is_own && (!deletes || !admin_allows(change))) return OUTCOME_FORBIDDEN;
    int found = is_own ? room_user_find(store, &change->uuid, change->credential, &(struct room_user){0}, err)
                       : store_find_uuid(store, &change->uuid, &answer->account, NULL, err);
    if (found != 1) return found == 0 && is_own ? OUTCOME_CREDENTIAL : outcome_of_search(found);
    int rc =
        deletes ? STORE_RUN(store, STATEMENT_USER_STATUS_DELETE, err, AS_ID(&change->uuid))
                : STORE_RUN(store, STATEMENT_USER_STATUS_PUT, err, AS_ID(&change->uuid), AS_TEXT(status.text),
                            AS_NUMBER(status.text_until_ms), AS_NUMBER(status.paused_until_ms));
    const struct changed_habit habit = {.kind = HABIT_STATUS, .account = change->uuid};
    return rc == 0 ? announce(store, change, &habit, err) : OUTCOME_FAILED;
}

int habits_drop_account(struct store *store, const struct uuid *account, struct err *err) {
    static const enum statement removals[] = {STATEMENT_SAVED_OF_ACCOUNT_DELETE, STATEMENT_USER_STATUS_DELETE,
                                              STATEMENT_FAVORITES_OF_ACCOUNT_DELETE,
                                              STATEMENT_HABIT_CHANGES_OF_ACCOUNT_DELETE};
    for (size_t i = 0; i < sizeof removals / sizeof *removals; i++)
        if (STORE_RUN(store, removals[i], err, AS_ID(account)) != 0) return -1;
    return 0;
}
