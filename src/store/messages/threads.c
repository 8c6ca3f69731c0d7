// Finds, counts and folds the replies in threads. See threads.h.
#include "store/messages/threads.h"

#include "store/messages/message_index_private.h"
#include "store/messages/messages_private.h"

#define AS_VIEW(view) AS_NUMBER((view)->number), AS_NATURAL((view)->floor), AS_NATURAL((view)->since)

int store_thread_root(struct store *store, const struct room_view *view, uint64_t id, uint64_t *root,
                      struct err *err) {
    int64_t number = 0;
    struct row row = ROW_BEGIN(store, STATEMENT_THREAD_ROOT, AS_VIEW(view), AS_NATURAL(id));
    int found = row_take_number(&row, &number, err);
    if (found == 1) *root = (uint64_t)number;
    return found;
}

int store_find_thread(struct store *store, const struct room_view *view, uint64_t id, uint64_t *root,
                      uint64_t *newest, struct err *err) {
    int found = store_thread_root(store, view, id, &id, err);
    if (found < 0) return -1;
    int64_t reply = (int64_t)id;
    struct row row = ROW_BEGIN(store, STATEMENT_THREAD_NEWEST, AS_VIEW(view), AS_NATURAL(id));
    int has_reply = row_take_number(&row, &reply, err);
    *root = id;
    *newest = (uint64_t)reply;
    return has_reply != 0 ? has_reply : found;
}

// --- counting ------------------------------------------------------------------------------------------------

static int take_pair(struct row *row, uint64_t *first, uint64_t *second, struct err *err) {
    int found = row_next(row, err);
    if (found == 1) {
        *first = row_natural(row, 0);
        *second = row_natural(row, 1);
    }
    row_end(row);
    return found < 0 ? -1 : 0;
}

static void note_reply(struct reply_counter *counter, uint64_t id, int64_t author) {
    if (counter->count++ == 0) counter->last = id;
    for (unsigned i = 0; i < counter->author_count; i++)
        if (counter->authors[i] == author) return;
    if (counter->author_count < REPLY_AUTHORS_MAX) counter->authors[counter->author_count++] = author;
}

// Only a long thread needs the second query, which is faster for each row because it returns none of them.
static int count_replies(struct store *store, const struct room_view *view, uint64_t root,
                         struct reply_counter *counter, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_THREAD_NEWEST, AS_VIEW(view), AS_NATURAL(root));
    int more = 0;
    while (counter->count < REPLY_AUTHORS_SCAN && (more = row_next(&row, err)) == 1)
        note_reply(counter, row_natural(&row, 0), row_number(&row, 1));
    row_end(&row);
    if (more != 1) return more;
    int64_t count = 0;
    row = ROW_BEGIN(store, STATEMENT_THREAD_COUNT, AS_VIEW(view), AS_NATURAL(root));
    if (row_take_number(&row, &count, err) < 0) return -1;
    counter->count = (uint64_t)count;
    return 0;
}

int store_count_replies(struct store *store, const struct room_view *view, uint64_t root,
                        struct reply_counter *counter, struct err *err) {
    bool same_room = counter->room == view->number;
    if (!same_room) *counter = (struct reply_counter){.room = view->number};
    counter->count = counter->last = counter->author_count = 0;
    if (root > counter->above && root < counter->below) return 0;
    if (count_replies(store, view, root, counter, err) != 0) return -1;
    if (counter->count > 0 || !same_room) return 0;
    struct row row = ROW_BEGIN(store, STATEMENT_THREADS_AROUND, AS_NUMBER(view->number), AS_NATURAL(root));
    if (take_pair(&row, &counter->above, &counter->below, err) != 0) return -1;
    if (counter->below == 0) counter->below = MESSAGE_ID_MAX;
    return 0;
}

int store_author_uuid(struct store *store, int64_t author, struct uuid *uuid, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_AUTHOR_UUID, AS_NUMBER(author));
    int found = row_next(&row, err);
    *uuid = (struct uuid){0};
    if (found == 1 && !row_uuid(&row, 0, uuid)) found = row_damaged(&row, err);
    row_end(&row);
    return found < 0 ? -1 : 0;
}

// --- paging --------------------------------------------------------------------------------------------------

int thread_fold_covers(struct store *store, struct thread_fold *fold, uint64_t id, uint64_t thread,
                       struct err *err) {
    if (thread == 0 || id > fold->until) return 0;
    uint64_t *cached = &fold->readable[thread % FOLD_ROOTS], root = *cached;
    if (root != thread && store_thread_root(store, fold->view, thread, &root, err) < 0) return -1;
    if (root == thread) *cached = root;
    return root == thread;
}

int thread_fold_scan(struct store *store, struct thread_fold *fold, const struct index_scan *scan,
                     uint64_t *next, bool *is_row, struct err *err) {
    struct row row =
        ROW_BEGIN(store, scan->backward ? STATEMENT_FOLD_BEFORE : STATEMENT_FOLD_AFTER, AS_SCAN(scan));
    int folded;
    do {
        int more = row_next(&row, err);
        *next = more == 1 ? row_natural(&row, 0) : 0;
        folded = more == 1 ? thread_fold_covers(store, fold, *next, row_natural(&row, 1), err) : more;
    } while (folded == 1 && ++fold->skipped < FOLD_SCAN_ROWS);
    row_end(&row);
    *is_row = folded == 0;
    return folded < 0 ? -1 : 0;
}

// After a merge, a root can have a higher ID than some of its replies.
int thread_scan(struct store *store, uint64_t root, const struct index_scan *scan, uint64_t *next,
                struct err *err) {
    int64_t reply = 0;
    struct row row = ROW_BEGIN(store, scan->backward ? STATEMENT_REPLY_BEFORE : STATEMENT_REPLY_AFTER,
                               AS_SCAN(scan), AS_NATURAL(root));
    if (row_take_number(&row, &reply, err) < 0) return -1;
    *next = (uint64_t)reply;
    if (root > scan->above && root < scan->below && (reply == 0 || (root > *next) == scan->backward))
        *next = root;
    return 0;
}
