// Reads the threads that users follow, and counts their unread replies. See follows.h.
#include "store/messages/follows.h"

#include "store/messages/messages_private.h"
#include "store/messages/threads.h"

// --- one thread ----------------------------------------------------------------------------------------------

// What all of a user's threads in one room share.
struct followed_room {
    int64_t number;
    bool readable;
    struct room_view view;
    uint64_t read, joined; // See markers_of_replies.
};

static uint64_t larger(uint64_t a, uint64_t b) {
    return a > b ? a : b;
}

// Counts up to `limit` unread replies, and leaves the last of them in state->first_unread. Returns the count or -1.
static int scan_unread(struct store *store, enum statement which, const struct room_user *user,
                       const struct followed_room *room, int limit, struct thread_state *state,
                       struct err *err) {
    struct row row =
        ROW_BEGIN(store, which, AS_NUMBER(room->number), AS_NATURAL(larger(room->view.floor, state->read)),
                  AS_NATURAL(larger(room->view.since, room->joined)), AS_NATURAL(state->thread),
                  AS_NATURAL(user->created), AS_ID(&user->uuid));
    int count = 0, more = 0;
    for (unsigned i = 0; i < UNREAD_SCAN && count < limit && (more = row_next(&row, err)) == 1; i++) {
        if (row_number(&row, 1) == 0) continue;
        state->first_unread = row_natural(&row, 0);
        count++;
    }
    row_end(&row);
    return more < 0 ? -1 : count;
}

// Checks the stored mark, and counts the replies from it on.
static int count_marked(struct store *store, const struct room_user *user, const struct followed_room *room,
                        struct thread_state *state, struct err *err) {
    uint64_t id = state->mark.id;
    state->mark = (struct unread_mark){0};
    int found = id != 0 ? store_thread_root(store, &room->view, id, &(uint64_t){0}, err) : 0; // Access check.
    if (found != 1) return found;
    struct thread_state from_mark = {.thread = state->thread, .read = id - 1};
    int count = scan_unread(store, STATEMENT_UNREAD_REPLIES_NEWEST, user, room, UNREAD_MAX, &from_mark, err);
    state->mark = (struct unread_mark){id, count > 0 ? (unsigned)count : 1};
    return count < 0 ? -1 : 0;
}

// Completes a state that has the values of the user's row.
static int count_unread(struct store *store, const struct room_user *user, const struct followed_room *room,
                        struct thread_state *state, struct err *err) {
    state->read = larger(state->read, room->read);
    state->joined = room->joined;
    if (count_marked(store, user, room, state, err) != 0) return -1;
    if (!state->following) return 0;
    int count = scan_unread(store, STATEMENT_UNREAD_REPLIES_NEWEST, user, room, UNREAD_MAX, state, err);
    if (count < 0) return -1;
    state->unread = (unsigned)count;
    if (count < UNREAD_MAX) return 0;
    return scan_unread(store, STATEMENT_UNREAD_REPLIES_OLDEST, user, room, 1, state, err) < 0 ? -1 : 0;
}

int store_thread_state(struct store *store, const struct uuid *account, const struct room_view *view,
                       uint64_t thread, struct thread_state *state, struct err *err) {
    struct followed_room room = {.number = view->number, .view = *view};
    struct room_user user;
    *state = (struct thread_state){.thread = thread};
    int found = room_user_find(store, account, 0, &user, err);
    if (found != 1) return found;
    if (markers_of_replies(store, user.created, room.number, &room.read, &room.joined, err) != 0) return -1;
    struct row row = ROW_BEGIN(store, STATEMENT_FOLLOW, AS_NUMBER(room.number), AS_NATURAL(thread),
                               AS_NATURAL(user.created));
    found = row_next(&row, err);
    if (found == 1) {
        state->following = row_number(&row, 0) != 0;
        state->unfollowed = !state->following;
        state->read = row_natural(&row, 1);
        state->mark.id = row_natural(&row, 2);
    }
    row_end(&row);
    return found < 0 ? -1 : count_unread(store, &user, &room, state, err);
}

int store_thread_followers(struct store *store, int64_t room, uint64_t thread, struct buf *uuids,
                           struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_FOLLOWERS, AS_NUMBER(room), AS_NATURAL(thread));
    return row_append_uuids(&row, uuids, err);
}

// --- a user's threads ----------------------------------------------------------------------------------------

enum { COLUMN_ROOM, COLUMN_THREAD, COLUMN_READ, COLUMN_LAST, COLUMN_ROOM_UUID, COLUMN_MARKED };

struct thread_list {
    struct room_user user;
    enum room_scope scope;
    struct buf rooms; // a cache of struct followed_room
    thread_callback *each;
    void *context;
};

static int find_room(struct thread_list *list, struct row *row, struct followed_room *room, struct err *err) {
    const struct followed_room *known = (const void *)list->rooms.data;
    struct room_access access;
    *room = (struct followed_room){.number = row_number(row, COLUMN_ROOM)};
    for (size_t i = 0; i < list->rooms.len / sizeof *known; i++) {
        if (known[i].number != room->number) continue;
        *room = known[i];
        return 0;
    }
    struct room_ref ref = {.direct = room->number < 0};
    if (!row_uuid(row, COLUMN_ROOM_UUID, &ref.uuid)) return row_damaged(row, err);
    int found = room_find_readable(row->store, &list->user, &ref, &access, err);
    if (found < 0) return -1;
    // Access check: the user may have left, and a deleted group's UUID may belong to a new group.
    room->readable =
        found == 1 && access.view.number == room->number && room_view_scope(&access.view) <= list->scope;
    if (room->readable) {
        room->view = access.view;
        if (markers_of_replies(row->store, list->user.created, room->number, &room->read, &room->joined,
                               err) != 0)
            return -1;
    }
    return buf_append(&list->rooms, room, sizeof *room) == 0 ? 0 : err_set(err, ERR_MEMORY, "out of memory");
}

// Returns 1 to continue, 0 if the callback has ended the list, or -1.
static int give_thread(struct thread_list *list, struct row *row, struct err *err) {
    struct followed_room room;
    struct thread_state state = {.thread = row_natural(row, COLUMN_THREAD),
                                 .following = true,
                                 .read = row_natural(row, COLUMN_READ),
                                 .mark.id = row_natural(row, COLUMN_MARKED)};
    if (find_room(list, row, &room, err) != 0) return -1;
    if (!room.readable) return 1;
    if (count_unread(row->store, &list->user, &room, &state, err) != 0) return -1;
    return list->each(&room.view, &state, list->context);
}

int store_followed_threads(struct store *store, const struct uuid *account, enum room_scope scope,
                           bool only_marked, uint64_t *position, thread_callback *each, void *context,
                           struct err *err) {
    struct thread_list list = {.scope = scope, .each = each, .context = context};
    int more = room_user_find(store, account, 0, &list.user, err), wanted = 1;
    if (more < 0) return -1;
    enum statement which = only_marked ? STATEMENT_MARKED_FOLLOWS_OF_ACCOUNT : STATEMENT_FOLLOWS_OF_ACCOUNT;
    struct row row =
        ROW_BEGIN(store, which, AS_NATURAL(list.user.created), AS_ID(account), AS_NATURAL(*position));
    for (unsigned i = 0; wanted >= 0 && (more = row_next(&row, err)) == 1 && wanted == 1 && i < FOLLOWS_SCAN;
         i++) {
        *position = row_natural(&row, COLUMN_LAST);
        wanted = give_thread(&list, &row, err);
    }
    row_end(&row);
    buf_free(&list.rooms);
    if (more == 0) *position = 0;
    return more < 0 || wanted < 0 ? -1 : 0;
}

// --- changes -------------------------------------------------------------------------------------------------

// The rows of one reply share a serial number, so the list pauses only between two numbers.
int store_follows_after(struct store *store, uint64_t *serial,
                        int (*each)(const struct changed_follow *follow, void *context, struct err *err),
                        void *context, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_FOLLOWS_AFTER, AS_NATURAL(*serial));
    uint64_t reached = *serial;
    int more;
    for (unsigned i = 0; (more = row_next(&row, err)) == 1; i++) {
        struct changed_follow follow = {.room.direct = row_number(&row, 2) != 0,
                                        .thread = row_natural(&row, 3)};
        if (i >= FOLLOWS_SCAN && row_natural(&row, 4) != reached) break;
        reached = row_natural(&row, 4);
        bool whole = row_uuid(&row, 0, &follow.account) && row_uuid(&row, 1, &follow.room.uuid);
        more = whole ? each(&follow, context, err) : row_damaged(&row, err);
        if (more < 0) break;
    }
    row_end(&row);
    if (more >= 0) *serial = reached;
    return more;
}
