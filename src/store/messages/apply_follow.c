// Adds and removes the followers of threads. See follows.h.
#include "store/directory/subjects.h"
#include "store/messages/follows.h"
#include "store/messages/habits_private.h"
#include "store/messages/room_preferences.h"
#include "store/messages/threads.h"

#define THREAD_IS_FULL TRANSLATABLE("this thread already has 1,000 followers; open it to see new replies")

// --- rows ----------------------------------------------------------------------------------------------------

enum { NO_ROW = -1, UNFOLLOWED, FOLLOWING };

struct thread_update {
    int64_t room;
    uint64_t thread;
    uint64_t read, last; // the values for a new follower
    int64_t followers;   // 0 until they are counted
};

#define AS_THREAD(update) AS_NUMBER((update)->room), AS_NATURAL((update)->thread)

static uint64_t next_serial(struct store *store) {
    store->history_changed = true;
    return ++store->history.markers;
}

static int find_choice(struct store *store, const struct thread_update *update, uint64_t account,
                       int64_t *choice, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_FOLLOW, AS_THREAD(update), AS_NATURAL(account));
    *choice = NO_ROW;
    return row_take_number(&row, choice, err) < 0 ? -1 : 0;
}

// The choice must differ from the stored one. Returns DONE, FULL or FAILED.
static enum outcome put_choice(struct store *store, struct thread_update *update, uint64_t account,
                               int64_t choice, struct err *err) {
    if (choice == FOLLOWING && update->followers == 0) {
        struct row row = ROW_BEGIN(store, STATEMENT_FOLLOWER_COUNT, AS_THREAD(update));
        if (row_take_number(&row, &update->followers, err) < 0) return OUTCOME_FAILED;
    }
    if (choice == FOLLOWING && ++update->followers > FOLLOWERS_MAX) return OUTCOME_FULL;
    uint64_t serial = next_serial(store);
    int rc =
        STORE_RUN(store, STATEMENT_FOLLOW_PUT, err, AS_THREAD(update), AS_NATURAL(account), AS_NUMBER(choice),
                  AS_NATURAL(update->read), AS_NATURAL(update->last), AS_NATURAL(serial));
    return rc == 0 ? OUTCOME_DONE : OUTCOME_FAILED;
}

// --- a user's choice -----------------------------------------------------------------------------------------

enum outcome follows_choose(struct store *store, uint64_t account, int64_t room, uint64_t thread,
                            uint64_t newest, bool following, struct answer *answer, struct err *err) {
    struct thread_update update = {
        .room = room, .thread = thread, .read = following ? newest : 0, .last = newest};
    int64_t before, choice = following ? FOLLOWING : UNFOLLOWED;
    if (find_choice(store, &update, account, &before, err) != 0) return OUTCOME_FAILED;
    enum outcome outcome = before == choice ? OUTCOME_DONE : put_choice(store, &update, account, choice, err);
    return outcome == OUTCOME_FULL ? answer_refuse(answer, outcome, THREAD_IS_FULL) : outcome;
}

enum outcome apply_follow(struct store *store, const struct change *change, struct answer *answer,
                          struct err *err) {
    const struct message_change *message = &change->message;
    struct room_user user;
    struct room_access access;
    uint64_t thread, newest;
    int found = room_user_find(store, &message->author, change->credential, &user, err);
    if (found != 1) return found < 0 ? OUTCOME_FAILED : OUTCOME_CREDENTIAL;
    found = room_find_readable(store, &user, &message->room, &access, err);
    if (found == 1) found = store_find_thread(store, &access.view, message->id, &thread, &newest, err);
    if (found != 1) return found < 0 ? OUTCOME_FAILED : OUTCOME_ABSENT;
    return follows_choose(store, user.created, access.view.number, thread, newest,
                          change->kind == CHANGE_FOLLOW, answer, err);
}

// --- replies -------------------------------------------------------------------------------------------------

struct reply {
    const struct new_message *message;
    struct room_ref room; // as the author names it
    struct thread_update update;
};

// Access check. Returns 1 if the user can read the reply and has not blocked its author, 0 if not, or -1.
static int receives(struct store *store, const struct reply *reply, const struct room_user *user,
                    struct err *err) {
    const struct new_message *message = reply->message;
    struct room_ref room = reply->room;
    struct room_access access;
    if (room.direct && uuid_equal(&room.uuid, &user->uuid)) room.uuid = *message->author_uuid;
    int found = room_find_readable(store, user, &room, &access, err);
    if (found != 1) return found;
    // For a third user, the view is that user's own conversation with the recipient.
    if (access.view.number != message->room || message->id <= access.view.floor ||
        message->clock < access.view.since)
        return 0;
    int blocks = store_blocks(store, &user->uuid, message->author_uuid, err);
    return blocks < 0 ? -1 : !blocks;
}

static int add_follower(struct store *store, struct reply *reply, const struct uuid *account,
                        bool despite_unfollowing, struct err *err) {
    struct account follower;
    int64_t choice;
    int found = store_find_uuid(store, account, &follower, NULL, err);
    if (found != 1 || account_is_shut(&follower)) return found < 0 ? -1 : 0;
    const struct room_user user = {.uuid = *account, .created = follower.created, .guest = follower.guest};
    if (find_choice(store, &reply->update, user.created, &choice, err) != 0) return -1;
    if (choice == FOLLOWING || (choice == UNFOLLOWED && !despite_unfollowing)) return 0;
    found = receives(store, reply, &user, err);
    if (found != 1) return found;
    return put_choice(store, &reply->update, user.created, FOLLOWING, err) == OUTCOME_FAILED ? -1 : 0;
}

static int add_root_author(struct store *store, struct reply *reply, struct err *err) {
    struct uuid author;
    struct row row = ROW_BEGIN(store, STATEMENT_ROOT_AUTHOR, AS_THREAD(&reply->update));
    int found = row_next(&row, err);
    if (found == 1 && !row_uuid(&row, 0, &author)) found = row_damaged(&row, err);
    row_end(&row);
    return found == 1 ? add_follower(store, reply, &author, false, err) : found;
}

int follows_note_message(struct store *store, const struct change *change, const struct new_message *message,
                         struct err *err) {
    const struct change_extension *extension = &change->extension;
    if (message->thread == 0 || message->body.len == 0) return 0;
    // A node that learns the level late sends no flag, and the backfill may have passed the thread already.
    if (!extension->adds_followers && store->history.backfill == BACKFILL_WAITING) return 0;
    struct reply reply = {
        message,
        change->message.room,
        {.room = message->room, .thread = message->thread, .read = message->id - 1, .last = message->id}};
    uint64_t serial = next_serial(store);
    if (STORE_RUN(store, STATEMENT_FOLLOWS_NOTE_REPLY, err, AS_THREAD(&reply.update), AS_NATURAL(message->id),
                  AS_NATURAL(serial), AS_ID(message->author_uuid)) != 0 ||
        add_root_author(store, &reply, err) != 0 ||
        add_follower(store, &reply, message->author_uuid, true, err) != 0 ||
        (reply.room.direct && add_follower(store, &reply, &reply.room.uuid, false, err) != 0))
        return -1;
    const struct reply_mention *mentions = (const void *)extension->mentioned.ptr;
    for (size_t i = 0; extension->adds_followers && i < extension->mentioned.len / sizeof *mentions; i++)
        if (add_follower(store, &reply, &mentions[i].account, mentions[i].in_text != 0, err) != 0) return -1;
    return 0;
}

// --- threads from before batch level 26 ----------------------------------------------------------------------

static int find_old_thread(struct store *store, struct thread_update *next, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_BACKFILL_NEXT);
    int found = row_next(&row, err);
    if (found == 1)
        *next = (struct thread_update){.room = row_number(&row, 0), .thread = row_natural(&row, 1)};
    row_end(&row);
    return found;
}

static int backfill_step(struct store *store, struct err *err) {
    struct thread_update next;
    int found = find_old_thread(store, &next, err);
    for (unsigned i = 0; found == 1 && i < BACKFILL_THREADS; i++) {
        if (STORE_RUN(store, STATEMENT_BACKFILL_THREAD, err, AS_THREAD(&next), AS_NUMBER(FOLLOWERS_MAX)) !=
                0 ||
            STORE_RUN(store, STATEMENT_BACKFILL_ADVANCE, err, AS_THREAD(&next)) != 0)
            return -1;
        found = find_old_thread(store, &next, err);
    }
    store->history.backfill = found == 0 ? BACKFILL_FINISHED : BACKFILL_RUNNING;
    store->history_changed = true;
    return found < 0 ? -1 : 0;
}

static bool needs_backfill(struct store *store, const struct history_state *history) {
    return history->last_id > 0 && history->backfill != BACKFILL_FINISHED &&
           !cleanup_is_suspended(store, CLEANUP_FOLLOWS);
}

int store_backfill_follows(struct store *store, struct err *err) {
    if (!needs_backfill(store, &store->history)) return 0;
    return cleanup_result(store, CLEANUP_FOLLOWS, backfill_step(store, err));
}

int store_backfill_is_due(struct store *store, struct err *err) {
    struct history_state history;
    if (store_history_state(store, &history, err) != 0) return -1;
    return needs_backfill(store, &history) ? find_old_thread(store, &(struct thread_update){0}, err) : 0;
}
