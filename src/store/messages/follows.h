// Which users follow a thread (threads.h), and how far they have read it.
//
// A reply makes these users follow, if they can read it and have not blocked its author:
//
//   always                   its author, and the users that its text names
//   unless they unfollowed   the root's author, users that the root mentions, tagged users, and the others in a direct
//                            conversation or a conversation of several users (participants.h). A client may tag every
//                            participant, which must not undo that choice.
//
// The mentions travel in the change (cluster/log/reply_mentions.h). FOLLOW and UNFOLLOW read .author, .room and .id of
// change.message, and `credential`. They can end with CREDENTIAL, ABSENT (see store_find_thread) and FULL.
//
// No count is stored, so deletions, expiry and changes of access cannot make one wrong. A row grants no access and outlasts
// a membership. It is removed with its account, or with the last message of its thread.
//
// The functions return 0, or -1 if the database fails.
#pragma once

#include "store/messages/habits.h"

#define FOLLOWERS_MAX    1000 // of one thread, because each reply rewrites their rows
#define FOLLOWS_SCAN     1000 // rows that one call examines
#define BACKFILL_THREADS 500  // old threads that get their followers in one batch

struct thread_state {
    uint64_t thread;
    bool following, unfollowed; // Both are false for a user who has never followed or unfollowed.
    uint64_t read;              // the higher of the thread's marker and the room's marker for replies
    uint64_t joined;            // the revision at which the user joined the room, or 0
    // A follower's readable replies after `read`, within UNREAD_MAX and UNREAD_SCAN. The replies of the user and of blocked
    // users do not count, nor do those from before the user joined the room.
    unsigned unread;
    uint64_t first_unread;   // 0 if there is none
    struct unread_mark mark; // Unfollowing clears it.
};
// `view` is the account's view of the room, and `thread` is the ID of a root.
int store_thread_state(struct store *store, const struct uuid *account, const struct room_view *view,
                       uint64_t thread, struct thread_state *state, struct err *err);

// Appends the UUIDs of a thread's followers. The caller must check whether they can read the room.
int store_thread_followers(struct store *store, int64_t room, uint64_t thread, struct buf *uuids,
                           struct err *err);

// The callback may read messages. Returning false ends the list after this thread.
typedef bool thread_callback(const struct room_view *view, const struct thread_state *state, void *context);
// Lists the followed threads in the rooms that the account can read, the most recently active first. A thread may have no
// readable message. Start with MESSAGE_ID_MAX in *position, which becomes the start of the next page, or 0 at the end.
int store_followed_threads(struct store *store, const struct uuid *account, enum room_scope scope,
                           bool only_marked, uint64_t *position, thread_callback *each, void *context,
                           struct err *err);

struct changed_follow {
    struct uuid account;
    struct room_ref room;
    uint64_t thread;
};
// Lists the rows that have changed since history_state.markers was *serial, without checking access. Returns 1 if it has
// paused at the new *serial. A callback that returns -1 ends the list with that result.
int store_follows_after(struct store *store, uint64_t *serial,
                        int (*each)(const struct changed_follow *follow, void *context, struct err *err),
                        void *context, struct err *err);

// Makes the authors in the next BACKFILL_THREADS threads follow them, until it has passed all threads once. Every batch
// of level 26 runs it in the writer's transaction, which must be rolled back after -1.
int store_backfill_follows(struct store *store, struct err *err);
// Returns 1 if threads are waiting for store_backfill_follows.
int store_backfill_is_due(struct store *store, struct err *err);
