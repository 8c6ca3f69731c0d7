// Threads. A reply is an ordinary stored message whose column `thread` has the ID of its root, a message in the same room.
//
// Clients that know nothing of threads still receive every reply. A room's timeline is its messages without the replies,
// except for those with `in_room`. follows.h has each user's state. Counts are not stored, because they differ between
// readers, and a bulk deletion hides rows long before it removes them. Only an explicit parameter selects a thread. If
// `inReplyTo` did, the quotations and bots' answers of existing clients would disappear from their rooms.
//
// The functions may be called from a message_callback, and return -1 if the database fails.
#pragma once

#include "store/messages/rooms.h"

// Returns 1 if the view allows the message `id`, and sets *root to the root of its thread, or to `id` if it is no reply.
// Returns 0 and leaves *root unchanged for every other ID, so that the result reveals nothing about other rooms.
int store_thread_root(struct store *store, const struct room_view *view, uint64_t id, uint64_t *root,
                      struct err *err);

// Finds a thread by the ID of its root or of a reply. The view must allow the root or a reply, so the root may be gone.
// Returns 1 and sets *root, and *newest to the newest readable reply or else the root. Otherwise returns 0.
int store_find_thread(struct store *store, const struct room_view *view, uint64_t id, uint64_t *root,
                      uint64_t *newest, struct err *err);

#define REPLY_AUTHORS_MAX  3
#define REPLY_AUTHORS_SCAN 10 // The authors come from this many of the newest replies.

// Zero it before a series of calls within one snapshot.
struct reply_counter {
    uint64_t count, last; // the number of readable replies, which stops at 100, and the ID of the newest
    int64_t authors[REPLY_AUTHORS_MAX]; // distinct authors, newest first, for store_author_uuid
    unsigned author_count;
    // No message of this room between these IDs has replies. It saves a page without threads a query for each message.
    int64_t room;
    uint64_t above, below;
};
// Sets the count, the last reply and the authors for the message `root`. Returns 0 or -1.
int store_count_replies(struct store *store, const struct room_view *view, uint64_t root,
                        struct reply_counter *counter, struct err *err);
// Returns 0 or -1. The UUID is nil for an unknown author of an imported message.
int store_author_uuid(struct store *store, int64_t author, struct uuid *uuid, struct err *err);

// --- for message_walk.c --------------------------------------------------------------------------------------

#define FOLD_SCAN_ROWS 1000 // A query returns to its caller after this many folded rows.
#define FOLD_ROOTS     127

// Selects the replies up to the ID `until` whose root the view allows. The other replies would become unreachable.
struct thread_fold {
    const struct room_view *view;
    uint64_t until;
    unsigned skipped;
    uint64_t readable[FOLD_ROOTS]; // a cache of roots, which starts as zeros
};
// Returns 1 if the row with this ID and this value of `thread` is folded, and 0 if not.
int thread_fold_covers(struct store *store, struct thread_fold *fold, uint64_t id, uint64_t thread,
                       struct err *err);

struct index_scan;
// Sets *next to the nearest row in the scan's range that is not folded, or to 0. If it pauses at a folded row instead,
// it sets *is_row to false. Returns 0 or -1.
int thread_fold_scan(struct store *store, struct thread_fold *fold, const struct index_scan *scan,
                     uint64_t *next, bool *is_row, struct err *err);
// Sets *next to the nearest ID in the scan's range that is `root` or one of its replies, or to 0. Returns 0 or -1.
int thread_scan(struct store *store, uint64_t root, const struct index_scan *scan, uint64_t *next,
                struct err *err);
