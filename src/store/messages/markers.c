// Read markers and unread counts. See rooms.h.
#include "store/messages/habits_private.h"
#include "store/messages/missed_mail.h"
#include "store/messages/threads.h"

static int write_marker(struct store *store, const struct change_extension *extension, uint64_t account,
                        const struct room_view *view, uint64_t id, struct err *err) {
    uint64_t serial = store->history.markers + 1, thread = extension->thread;
    if (!extension->reads_thread)
        return STORE_RUN(
            store, extension->reads_timeline ? STATEMENT_MARKER_ADVANCE_TIMELINE : STATEMENT_MARKER_ADVANCE,
            err, AS_NATURAL(account), AS_NUMBER(view->number), AS_NATURAL(id), AS_NATURAL(serial));
    if (store_thread_root(store, view, thread, &thread, err) < 0) return -1;
    return STORE_RUN(store, STATEMENT_FOLLOW_READ, err, AS_NUMBER(view->number), AS_NATURAL(thread),
                     AS_NATURAL(account), AS_NATURAL(id), AS_NATURAL(serial));
}

static int advance_marker(struct store *store, const struct change_extension *extension,
                          const struct read_marker *marker, struct err *err) {
    struct room_user user;
    struct room_access access;
    int found = room_user_find(store, &marker->account, 0, &user, err);
    if (found == 1) found = room_find_readable(store, &user, &marker->room, &access, err);
    if (found != 1 || access.empty || marker->id == 0) return found < 0 ? -1 : 0;
    // A marker never moves back, so one in the future would hide new messages for ever.
    uint64_t id = marker->id < store->history.last_id ? marker->id : store->history.last_id;
    if (write_marker(store, extension, user.created, &access.view, id, err) != 0) return -1;
    if (sqlite3_changes(store->db) == 0) return 0;
    store->history.markers++;
    store->history_changed = true;
    return extension->reads_thread ? missed_note_visit(store, &marker->account, err) : 0;
}

enum outcome apply_read(struct store *store, const struct change *change, struct answer *answer,
                        struct err *err) {
    struct read_marker marker;
    (void)answer;
    for (struct str rest = change->value; read_marker_next(&rest, &marker);)
        if (advance_marker(store, &change->extension, &marker, err) != 0) return OUTCOME_FAILED;
    return OUTCOME_DONE;
}

// Scans the room's index from the newest row back to the marker.
int markers_count_unread(struct store *store, uint64_t account, const struct room_view *view, bool timeline,
                         struct room_unread *unread, struct err *err) {
    struct row row = ROW_BEGIN(store, timeline ? STATEMENT_TIMELINE_NEWEST : STATEMENT_MESSAGES_NEWEST,
                               AS_NUMBER(view->number), AS_NATURAL(view->floor), AS_NATURAL(view->since));
    int more = 0;
    for (unsigned scanned = 0; scanned < UNREAD_SCAN && unread->unread < UNREAD_MAX; scanned++) {
        more = row_next(&row, err);
        if (more != 1) break;
        uint64_t id = row_natural(&row, 0);
        bool readable = row_number(&row, 2) != 0;
        if (readable && unread->last == 0) unread->last = id;
        if (id <= unread->read && unread->last != 0) break;
        if (readable && row_natural(&row, 1) != account) unread->unread++;
    }
    row_end(&row);
    return more < 0 ? -1 : 0;
}

static int read_marker(struct store *store, uint64_t account, const struct room_view *view, uint64_t *id,
                       struct err *err) {
    int64_t marker = 0;
    struct row row = ROW_BEGIN(store, STATEMENT_MARKER, AS_NATURAL(account), AS_NUMBER(view->number));
    if (row_take_number(&row, &marker, err) < 0) return -1;
    *id = (uint64_t)marker;
    return 0;
}

int store_read_marker(struct store *store, const struct uuid *account, const struct room_view *view,
                      uint64_t *id, struct err *err) {
    uint64_t created;
    *id = 0;
    int found = uuid_owner(store, STATEMENT_ACCOUNT_OWNER, account, &created, err);
    return found == 1 ? read_marker(store, created, view, id, err) : found;
}

struct joining {
    int64_t room;
    uint64_t revision;
    bool was_added;
    unsigned skipped; // The number of rows that the search has passed over. It ends at UNREAD_SCAN.
};

static int find_joining(struct store *store, uint64_t account, int64_t room, struct joining *joining,
                        struct err *err) {
    *joining = (struct joining){.room = room, .revision = account};
    if (room == ROOM_GENERAL) return 1;
    struct row row = ROW_BEGIN(store, STATEMENT_JOINED_AT, AS_NATURAL(account), AS_NUMBER(room));
    int found = row_next(&row, err);
    if (found == 1) {
        joining->revision = row_natural(&row, 0);
        joining->was_added = row_number(&row, 1) != 0;
    }
    row_end(&row);
    return found;
}

int markers_of_replies(struct store *store, uint64_t account, int64_t room, uint64_t *read, uint64_t *joined,
                       struct err *err) {
    struct joining joining = {0};
    int64_t marker = 0;
    struct row row = ROW_BEGIN(store, STATEMENT_MARKER_OF_REPLIES, AS_NATURAL(account), AS_NUMBER(room));
    if (row_take_number(&row, &marker, err) < 0) return -1;
    if (room >= ROOM_GENERAL && find_joining(store, account, room, &joining, err) < 0) return -1;
    *read = (uint64_t)marker;
    *joined = joining.revision;
    return 0;
}

// Returns 1 and sets `id` if the first message in (after, until] is older than the membership. Otherwise returns 0 or -1.
static int find_earlier(struct store *store, struct joining *joining, uint64_t after, uint64_t until,
                        uint64_t *id, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_MESSAGES_SINCE_JOINING, AS_NUMBER(joining->room),
                               AS_NATURAL(after), AS_NATURAL(until), AS_NATURAL(joining->revision));
    int more = 0, found = 0;
    for (; joining->skipped < UNREAD_SCAN && (more = row_next(&row, err)) == 1; joining->skipped++) {
        if (sqlite3_column_type(row.statement, 1) == SQLITE_NULL) continue;
        found = row_number(&row, 1) == 0;
        if (found) *id = row_natural(&row, 0);
        break;
    }
    row_end(&row);
    return more < 0 ? -1 : found;
}

// Moves `marker` past the messages that are older than the membership. Nothing is stored, so that adding many members
// needs no further writes. Revisions rise with the IDs, which allows a binary search.
static int skip_earlier(struct store *store, uint64_t account, const struct room_view *view, bool timeline,
                        uint64_t *marker, struct err *err) {
    struct joining joining;
    uint64_t newest = *marker > view->floor ? *marker : view->floor, until = MESSAGE_ID_MAX;
    if (view->ref.direct || !view->options.past_all) return 0;
    int found = find_joining(store, account, view->number, &joining, err);
    if (found == 1) found = find_earlier(store, &joining, newest, until, &newest, err);
    if (found != 1) return found;
    while (newest < until) {
        uint64_t middle = newest + (until - newest) / 2;
        found = find_earlier(store, &joining, middle, until, &newest, err);
        if (found < 0) return -1;
        if (found == 0) until = middle;
    }
    if (joining.was_added && timeline) { // The message that stays unread must be in the timeline.
        int64_t shown = (int64_t)newest;
        struct row row = ROW_BEGIN(store, STATEMENT_TIMELINE_BEFORE, AS_NUMBER(view->number),
                                   AS_NATURAL(*marker), AS_NATURAL(newest + 1));
        if (row_take_number(&row, &shown, err) < 0) return -1;
        newest = (uint64_t)shown;
    }
    *marker = joining.was_added ? newest - 1 : newest;
    return 0;
}

static int find_unread(struct store *store, const struct uuid *account, const struct room_view *view,
                       bool timeline, struct room_unread *unread, struct err *err) {
    uint64_t created;
    *unread = (struct room_unread){0};
    int found = uuid_owner(store, STATEMENT_ACCOUNT_OWNER, account, &created, err);
    if (found != 1) return found;
    if (read_marker(store, created, view, &unread->read, err) != 0) return -1;
    if (skip_earlier(store, created, view, timeline, &unread->read, err) != 0) return -1;
    return markers_count_unread(store, created, view, timeline, unread, err);
}

int store_unread(struct store *store, const struct uuid *account, const struct room_view *view,
                 struct room_unread *unread, struct err *err) {
    return find_unread(store, account, view, false, unread, err);
}

int store_timeline_unread(struct store *store, const struct uuid *account, const struct room_view *view,
                          struct room_unread *unread, struct err *err) {
    return find_unread(store, account, view, true, unread, err);
}

int store_markers_after(struct store *store, uint64_t after, unsigned limit,
                        bool (*each)(const struct read_marker *marker, uint64_t serial, void *context),
                        void *context, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_MARKERS_AFTER, AS_NATURAL(after), AS_NATURAL(limit));
    int count = 0, more;
    while ((more = row_next(&row, err)) == 1) {
        struct read_marker marker = {.room.direct = row_number(&row, 2) != 0, .id = row_natural(&row, 3)};
        if (!row_uuid(&row, 0, &marker.account) || !row_uuid(&row, 1, &marker.room.uuid)) {
            more = row_damaged(&row, err);
            break;
        }
        count++;
        if (!each(&marker, row_natural(&row, 4), context)) break;
    }
    row_end(&row);
    return more < 0 ? -1 : count;
}
