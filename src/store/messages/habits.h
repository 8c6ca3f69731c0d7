// The state that a user keeps across devices: unread marks, saved messages, favourites and a status.
// wire/habit_change.h has the changes.
//
// A mark makes a conversation or a followed thread unread from one message on. It is stored beside the read marker, which
// still only advances, so pushes and e-mails never see it. Marks, saved messages and favourites are only IDs. Every read checks
// them against the user's current view, so deletions, expiry and changes of access need not update them.
//
// Unless a comment says otherwise, the functions return 0, or -1 if the database fails.
#pragma once

#include "base/emoji.h"
#include "store/messages/rooms.h"
#include "wire/habit_change.h"
#include "wire/json_writer.h"

#define SAVED_MAX     1000  // messages of one user
#define FAVORITES_MAX 10000 // conversations of one user, including rooms that the user has left

struct unread_mark {
    uint64_t id;    // It is 0 if there is no mark, or if the user cannot read its message.
    unsigned count; // the messages of other users from `id` on, but at least 1 and at most UNREAD_MAX
};
// `view` is the account's view of the room. With `timeline`, the count leaves out the replies without `in_room`.
int store_room_mark(struct store *store, const struct uuid *account, const struct room_view *view,
                    bool timeline, struct unread_mark *mark, struct err *err);
// Writes the field `marked`, as null if there is no mark.
void unread_mark_write(struct json_writer *json, const struct unread_mark *mark);

// Returns 1 if the account has saved this message, 0 if not, or -1. It checks no permission.
int store_is_saved(struct store *store, const struct uuid *account, uint64_t message, struct err *err);

// Returns 1 if the room is a favourite of the account, 0 if not, or -1. It checks no permission.
int store_is_favorite(struct store *store, const struct uuid *account, const struct room_ref *room,
                      struct err *err);
// Lists the favourite direct rooms that the account can read, including those without a message, as store_room_views does.
int store_favorite_direct_rooms(struct store *store, const struct uuid *account,
                                bool (*each)(const struct room_view *view, void *context), void *context,
                                struct err *err);

// Reads the parts of a status that have not ended by `now_ms`. It checks no permission.
int store_user_status(struct store *store, const struct uuid *account, int64_t now_ms,
                      struct user_status *status, struct err *err);
// Returns 1 if the account's notifications are paused at `now_ms`, 0 if not, or -1.
int store_is_paused(struct store *store, const struct uuid *account, int64_t now_ms, struct err *err);
// Writes the fields that are set.
void user_status_write_fields(struct json_writer *json, const struct user_status *status);

// The values are stored in the database.
enum habit_kind { HABIT_MARK = 1, HABIT_SAVED, HABIT_STATUS, HABIT_FAVORITE };

struct changed_habit {
    enum habit_kind kind;
    struct uuid account;
    struct room_ref room; // It is nil for a status.
    uint64_t id;          // the saved message, or the thread of a mark, or 0
};
// Lists what has changed since history_state.markers was *serial, without checking access. The list reaches back at least a minute.
// Returns 1 if it has paused at the new *serial. A callback that returns -1 ends the list with that result.
int store_habits_after(struct store *store, uint64_t *serial,
                       int (*each)(const struct changed_habit *habit, void *context, struct err *err),
                       void *context, struct err *err);

// A user's save, unread mark or reaction.
struct message_habit {
    enum change_kind kind; // the change that creates it
    struct uuid account;
    uint64_t message;
    bool in_thread; // The mark is that of a followed thread.
    char emoji[EMOJI_MAX + 1];
};
// Appends those on the messages above the ID `after` to `habits`, an array of struct message_habit. Reactions keep their order.
int store_message_habits(struct store *store, uint64_t after, struct buf *habits, struct err *err);
