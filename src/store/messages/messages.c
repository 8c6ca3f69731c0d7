// Reads stored room messages. See messages.h.
#include "store/messages/message_index_private.h"
#include "store/messages/messages_private.h"
#include "store/messages/signature.h"
#include "store/messages/threads.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

enum { // the columns of MESSAGE_SELECT
    COLUMN_ID,
    COLUMN_KIND,
    COLUMN_IMPORTED,
    COLUMN_TARGET,
    COLUMN_ORIGIN,
    COLUMN_NUMBER,
    COLUMN_ROOM,
    COLUMN_GROUP,
    COLUMN_A,
    COLUMN_B,
    COLUMN_AUTHOR,
    COLUMN_CLOCK,
    COLUMN_PAST_ALL,
    COLUMN_AT,
    COLUMN_EDITED,
    COLUMN_KEY,
    COLUMN_FINGERPRINT,
    COLUMN_BODY,
    COLUMN_HIDDEN,
    COLUMN_THREAD,
    COLUMN_IN_ROOM,
    COLUMN_GROUPS,
};

// --- single rows ---------------------------------------------------------------------------------------------

struct room_ref stored_message_room(const struct stored_message *message, const struct uuid *reader) {
    if (message->room >= ROOM_GENERAL) return (struct room_ref){.uuid = message->group};
    bool is_first = memcmp(&message->pair[0], reader, sizeof *reader) == 0;
    return (struct room_ref){.uuid = message->pair[is_first], .direct = true};
}

static bool copy_message(struct row *row, struct stored_message *message, bool *hidden) {
    struct str key;
    uint64_t target = row_natural(row, COLUMN_TARGET);
    *message = (struct stored_message){
        .id = row_natural(row, COLUMN_ID),
        .kind = (enum message_kind)row_number(row, COLUMN_KIND),
        .imported = row_number(row, COLUMN_IMPORTED) != 0,
        .thread = row_natural(row, COLUMN_THREAD),
        .in_room = row_number(row, COLUMN_IN_ROOM) != IN_ROOM_NO,
        .implicitly = row_number(row, COLUMN_IN_ROOM) == IN_ROOM_IMPLICITLY,
        .number = row_natural(row, COLUMN_NUMBER),
        .room = row_number(row, COLUMN_ROOM),
        .clock = row_natural(row, COLUMN_CLOCK),
        .past_all = row_number(row, COLUMN_PAST_ALL) != 0,
        .at_ms = row_number(row, COLUMN_AT),
        .edited_ms = row_number(row, COLUMN_EDITED),
        .key.fingerprint = row_natural(row, COLUMN_FINGERPRINT),
    };
    bool whole = message->room >= ROOM_GENERAL ? row_uuid(row, COLUMN_GROUP, &message->group)
                                               : row_uuid(row, COLUMN_A, &message->pair[0]) &&
                                                     row_uuid(row, COLUMN_B, &message->pair[1]);
    if (!whole || !row_uuid(row, COLUMN_AUTHOR, &message->author) ||
        !row_str(row, COLUMN_ORIGIN, &message->origin) || !row_str(row, COLUMN_KEY, &key) ||
        !row_str(row, COLUMN_BODY, &message->body) || !row_str(row, COLUMN_GROUPS, &message->groups))
        return false;
    if (key.len == sizeof message->key.digest) memcpy(message->key.digest, key.ptr, key.len);
    message->message = target != 0 ? target : message->id;
    if (message->origin.len == 0) {
        message->origin = STR(MESSAGE_ORIGIN);
        message->number = message->message;
    }
    *hidden = row_number(row, COLUMN_HIDDEN) != 0 ||
              (message->kind == MESSAGE_EDIT_NOTICE && message->body.len == 0);
    return true;
}

int message_read(struct store *store, uint64_t id, bool *hidden, message_callback *each, void *context,
                 struct err *err) {
    struct stored_message message;
    struct row row = ROW_BEGIN(store, STATEMENT_MESSAGE, AS_NATURAL(id));
    int found = row_next(&row, err);
    if (found == 1 && !copy_message(&row, &message, hidden)) found = row_damaged(&row, err);
    if (found == 1) (void)each(&message, context);
    row_end(&row);
    return found;
}

struct update_notice {
    uint64_t id;
    int64_t at_ms;
    message_callback *each;
    void *context;
};

static bool pass_as_notice(const struct stored_message *message, void *context) {
    const struct update_notice *notice = context;
    struct stored_message row = *message;
    row.id = notice->id;
    row.kind = MESSAGE_UPDATE_NOTICE;
    row.imported = false;
    row.at_ms = notice->at_ms;
    row.edited_ms = 0;
    row.body = row.groups = (struct str){0};
    return notice->each(&row, notice->context);
}

// Like message_read, for an update notice. The notice is hidden together with its message.
static int update_notice_read(struct store *store, uint64_t id, bool *hidden, message_callback *each,
                              void *context, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_UPDATE_NOTICE, AS_NATURAL(id));
    int found = row_next(&row, err);
    uint64_t message = found == 1 ? row_natural(&row, 0) : 0;
    struct update_notice notice = {id, found == 1 ? row_number(&row, 1) : 0, each, context};
    row_end(&row);
    return found == 1 ? message_read(store, message, hidden, pass_as_notice, &notice, err) : found;
}

int message_id_of(struct store *store, struct str origin, uint64_t number, uint64_t *id, struct err *err) {
    int64_t named = 0;
    *id = number;
    if (origin.len == 0 || str_equal_text(origin, MESSAGE_ORIGIN)) return 1;
    struct row row = ROW_BEGIN(store, STATEMENT_MESSAGE_NAMED, AS_STR(origin), AS_NATURAL(number));
    int found = row_take_number(&row, &named, err);
    *id = (uint64_t)named;
    return found;
}

// --- filtering -----------------------------------------------------------------------------------------------

struct filter {
    unsigned kinds;
    uint64_t since; // the lowest database revision to pass
    const struct uuid *author;
    message_callback *each;
    void *context;
    bool hidden; // This describes the current row.
    bool ended;  // The callback has ended the list.
    int count;
};

static bool pass(const struct stored_message *message, void *context) {
    struct filter *filter = context;
    if (filter->hidden || (filter->kinds & message->kind) == 0 || message->clock < filter->since) return true;
    if (message->imported && (filter->kinds & MESSAGE_IMPORTED) == 0) return true;
    if (filter->author && !uuid_equal(&message->author, filter->author)) return true;
    filter->count++;
    filter->ended = !filter->each(message, filter->context);
    return true;
}

int store_message(struct store *store, struct str origin, uint64_t number, message_callback *each,
                  void *context, struct err *err) {
    struct filter filter = {.kinds = MESSAGES_HISTORY | MESSAGE_TOMBSTONE, .each = each, .context = context};
    uint64_t id;
    int found = message_id_of(store, origin, number, &id, err);
    if (found == 1) found = message_read(store, id, &filter.hidden, pass, &filter, err);
    return found == 1 ? filter.count : found;
}

int store_update_notice(struct store *store, uint64_t id, message_callback *each, void *context,
                        struct err *err) {
    struct filter filter = {.kinds = MESSAGE_UPDATE_NOTICE, .each = each, .context = context};
    return update_notice_read(store, id, &filter.hidden, pass, &filter, err) < 0 ? -1 : filter.count;
}

struct message_place {
    const struct uuid *reader;
    bool posted;
    struct uuid author;
    uint64_t clock;
    int64_t room_number;
    struct room_ref room;
};

static bool note_place(const struct stored_message *message, void *context) {
    struct message_place *place = context;
    place->posted = message->kind == MESSAGE_POSTED;
    place->clock = message->clock;
    place->author = message->author;
    place->room_number = message->room;
    place->room = stored_message_room(message, place->reader);
    return true;
}

int message_find_readable(struct store *store, const struct room_user *user, bool restricted, uint64_t id,
                          struct readable_message *message, struct err *err) {
    struct message_place place = {.reader = &user->uuid};
    struct room_access access;
    const struct room_view *view = &access.view;
    bool hidden = false;
    int found = message_read(store, id, &hidden, note_place, &place, err);
    if (found == 1)
        found = place.posted && !hidden ? room_find_readable(store, user, &place.room, &access, err) : 0;
    if (found != 1) return found;
    *message = (struct readable_message){id, place.author, *view};
    // For a message between two other users, the view is the account's own conversation with one of them.
    if (view->number != place.room_number || (restricted && room_view_scope(view) == ROOMS_ALL)) return 0;
    return id > view->floor && place.clock >= view->since;
}

static void finish(struct message_query *query, uint64_t last_id) {
    query->finished = true;
    if (!query->backward && query->position < last_id) query->position = last_id;
}

// --- all rooms -----------------------------------------------------------------------------------------------

// Examines the rows of the table `messages` up to the ID `until`, while *budget lasts. Returns 0 if it has reached
// that ID, 1 if it has stopped earlier, or -1.
static int scan_rows(struct store *store, struct message_query *query, uint64_t until, unsigned *budget,
                     struct filter *filter, struct err *err) {
    struct stored_message message;
    int more = 1;
    struct row row = ROW_BEGIN(store, STATEMENT_MESSAGES, AS_NATURAL(query->position), AS_NATURAL(until));
    for (; *budget > 0 && !filter->ended; --*budget) {
        more = row_next(&row, err);
        if (more == 1 && !copy_message(&row, &message, &filter->hidden)) more = row_damaged(&row, err);
        if (more != 1) break;
        query->position = message.id;
        (void)pass(&message, filter);
    }
    row_end(&row);
    return more;
}

// Sets *id to the first update notice after the query's position, provided that the query asks for those.
static int find_update_notice(struct store *store, const struct message_query *query, int64_t *id,
                              struct err *err) {
    if ((query->kinds & MESSAGE_UPDATE_NOTICE) == 0) return 0;
    struct row row = ROW_BEGIN(store, STATEMENT_UPDATE_NOTICE_NEXT, AS_NATURAL(query->position));
    return row_take_number(&row, id, err);
}

int store_messages_all(struct store *store, struct message_query *query, message_callback *each,
                       void *context, struct err *err) {
    struct filter filter = {.kinds = query->kinds, .each = each, .context = context};
    struct history_state state;
    assert(!query->backward);
    query->finished = false;
    if (store_history_state(store, &state, err) != 0) return -1;
    for (unsigned budget = query->scan_max;; budget--) {
        int64_t notice = 0;
        if (find_update_notice(store, query, &notice, err) < 0) return -1;
        int more =
            scan_rows(store, query, notice > 0 ? (uint64_t)notice : state.last_id, &budget, &filter, err);
        if (more == 0 && notice == 0) finish(query, state.last_id);
        if (more != 0 || notice == 0) return more < 0 ? -1 : filter.count;
        query->position = (uint64_t)notice;
        if (update_notice_read(store, query->position, &filter.hidden, pass, &filter, err) < 0) return -1;
    }
}

// --- one account's rooms -------------------------------------------------------------------------------------
// Each room has a cursor on the index of its rows, and the query takes the nearest of them in turn. In the range of
// IDs that the search index covers, a cursor stops only at candidates. Update notices need a second cursor.

enum cursor_source {
    SOURCE_ROWS,
    SOURCE_AUTHOR,
    SOURCE_PINS,
    SOURCE_SAVED,
    SOURCE_UPDATE_NOTICES,
    SOURCE_THREAD,
    SOURCE_FILES
};

struct room_cursor {
    enum cursor_source source;
    int64_t room;
    const struct uuid *account; // only for SOURCE_AUTHOR and SOURCE_SAVED
    uint64_t thread;            // as in the query
    bool timeline;              // as in the query
    struct thread_fold *fold;   // NULL unless the query folds threads
    uint64_t floor, since;      // See struct room_view.
    uint64_t next;              // The room's next stop in the direction of the query, or 0 if there is none.
    bool is_row; // Otherwise a scan of the search index or of folded rows has paused at `next`.
};

struct id_range {
    uint64_t indexed; // The query uses the search index up to this ID.
    uint64_t last;
};

static int find_row(struct store *store, struct room_cursor *cursor, struct index_scan scan, uint64_t indexed,
                    struct err *err) {
    static const enum statement statements[][2] = {
        [SOURCE_ROWS] = {STATEMENT_MESSAGE_AFTER, STATEMENT_MESSAGE_BEFORE},
        [SOURCE_FILES] = {STATEMENT_NEAR_FILE_AFTER, STATEMENT_NEAR_FILE_BEFORE},
        [SOURCE_AUTHOR] = {STATEMENT_AUTHORED_AFTER, STATEMENT_AUTHORED_BEFORE},
        [SOURCE_PINS] = {STATEMENT_PIN_AFTER, STATEMENT_PIN_BEFORE},
        [SOURCE_SAVED] = {STATEMENT_SAVED_AFTER, STATEMENT_SAVED_BEFORE},
        [SOURCE_UPDATE_NOTICES] = {STATEMENT_UPDATE_NOTICE_AFTER}};
    int64_t next = 0;
    if (scan.above < indexed) scan.above = indexed;
    if (scan.above + 1 >= scan.below) return 0;
    cursor->is_row = true;
    if (cursor->source == SOURCE_THREAD) return thread_scan(store, cursor->thread, &scan, &cursor->next, err);
    if (cursor->source == SOURCE_ROWS && cursor->fold)
        return thread_fold_scan(store, cursor->fold, &scan, &cursor->next, &cursor->is_row, err);
    enum statement which = statements[cursor->source][scan.backward];
    if (cursor->source == SOURCE_ROWS && cursor->timeline)
        which = scan.backward ? STATEMENT_TIMELINE_BEFORE : STATEMENT_TIMELINE_AFTER;
    struct row row = cursor->source == SOURCE_AUTHOR || cursor->source == SOURCE_SAVED
                         ? ROW_BEGIN(store, which, AS_SCAN(&scan), AS_ID(cursor->account))
                         : ROW_BEGIN(store, which, AS_SCAN(&scan));
    int found = row_take_number(&row, &next, err);
    cursor->next = (uint64_t)next;
    return found < 0 ? -1 : 0;
}

static int find_candidate(struct store *store, struct room_cursor *cursor, struct index_scan scan,
                          uint64_t indexed, struct err *err) {
    if (scan.below > indexed + 1) scan.below = indexed + 1;
    if (scan.above + 1 >= scan.below) return 0;
    return message_index_scan(store, &scan, &cursor->next, &cursor->is_row, err);
}

static int advance(struct store *store, struct room_cursor *cursor, const struct message_query *query,
                   struct id_range ids, struct err *err) {
    struct index_scan scan = {query->probe, cursor->room, cursor->floor, ids.last + 1, query->backward};
    if (query->backward && query->position < scan.below) scan.below = query->position;
    if (!query->backward && query->position > scan.above) scan.above = query->position;
    if (cursor->source != SOURCE_ROWS) ids.indexed = 0;
    cursor->next = 0;
    if ((query->backward ? find_row : find_candidate)(store, cursor, scan, ids.indexed, err) != 0) return -1;
    if (cursor->next != 0) return 0;
    return (query->backward ? find_candidate : find_row)(store, cursor, scan, ids.indexed, err);
}

// An import can reuse the ID at which another room's scan has paused. The row then comes first.
static bool is_nearer(const struct room_cursor *one, const struct room_cursor *other, bool backward) {
    return one->next == other->next ? one->is_row : (one->next > other->next) == backward;
}

static struct room_cursor *nearest(struct room_cursor *cursors, size_t count, bool backward) {
    struct room_cursor *best = NULL;
    for (size_t i = 0; i < count; i++)
        if (cursors[i].next != 0 && (!best || is_nearer(&cursors[i], best, backward))) best = &cursors[i];
    return best;
}

struct stop {
    struct store *store;
    const struct room_cursor *cursor;
    struct filter *filter;
    struct err *err;
    int folded; // the result of thread_fold_covers
};

static bool pass_stop(const struct stored_message *message, void *context) {
    struct stop *stop = context;
    const struct room_cursor *cursor = stop->cursor;
    // Access check: the ID of a root comes from the client, and may belong to any room.
    if (message->room != cursor->room) return true;
    if (cursor->thread != 0 && message->thread != cursor->thread && message->id != cursor->thread)
        return true;
    if (cursor->timeline && message->thread != 0 && !message->in_room) return true;
    if (cursor->fold)
        stop->folded = thread_fold_covers(stop->store, cursor->fold, message->id, message->thread, stop->err);
    return stop->folded != 0 || pass(message, stop->filter);
}

static int read_stop(struct store *store, const struct room_cursor *cursor, struct filter *filter,
                     struct err *err) {
    if (cursor->source == SOURCE_UPDATE_NOTICES)
        return update_notice_read(store, cursor->next, &filter->hidden, pass, filter, err);
    struct stop stop = {store, cursor, filter, err, 0};
    int found =
        cursor->is_row ? message_read(store, cursor->next, &filter->hidden, pass_stop, &stop, err) : 0;
    return stop.folded < 0 ? -1 : found;
}

static bool uses_index(const struct message_query *query) {
    return query->probe && query->probe->count > 0;
}

static int merge_rooms(struct store *store, struct room_cursor *cursors, size_t count,
                       struct message_query *query, struct filter *filter, struct err *err) {
    struct history_state state;
    struct room_cursor *cursor;
    query->finished = false;
    if (store_history_state(store, &state, err) != 0) return -1;
    struct id_range ids = {.last = state.last_id};
    if (uses_index(query) && message_index_boundary(store, &ids.indexed, err) != 0) return -1;
    for (size_t i = 0; i < count; i++)
        if (advance(store, &cursors[i], query, ids, err) != 0) return -1;
    for (unsigned scanned = 0; (cursor = nearest(cursors, count, query->backward)) != NULL; scanned++) {
        if (filter->ended || scanned == query->scan_max) return filter->count;
        filter->since = cursor->since;
        query->position = cursor->next;
        if (cursor->fold && !cursor->is_row) return filter->count;
        if (read_stop(store, cursor, filter, err) < 0 || advance(store, cursor, query, ids, err) != 0)
            return -1;
        filter->ended |= query->is_late && query->is_late(filter->context);
    }
    finish(query, state.last_id);
    return filter->count;
}

static enum cursor_source source_for(const struct message_query *query) {
    if (query->pinned) return SOURCE_PINS;
    if (query->saved_by != NULL) return SOURCE_SAVED;
    if (query->thread != 0) return SOURCE_THREAD;
    if (query->seeks_files && !uses_index(query)) return SOURCE_FILES;
    return query->author && !uses_index(query) ? SOURCE_AUTHOR : SOURCE_ROWS;
}

static struct room_cursor cursor_of(const struct room_view *view, enum cursor_source source) {
    return (struct room_cursor){
        .source = source, .room = view->number, .floor = view->floor, .since = view->since};
}

int store_messages_in(struct store *store, const struct room_view *views, size_t count,
                      struct message_query *query, message_callback *each, void *context, struct err *err) {
    struct filter filter = {.kinds = query->kinds, .author = query->author, .each = each, .context = context};
    bool notices = (query->kinds & MESSAGE_UPDATE_NOTICE) != 0;
    size_t total = notices ? 2 * count : count;
    struct thread_fold fold = {.view = views, .until = query->fold};
    assert(!notices || !query->backward);
    assert(count == 1 || (query->thread == 0 && query->fold == 0));
    struct room_cursor *cursors = calloc(total + 1, sizeof *cursors);
    if (cursors == NULL) return err_set(err, ERR_MEMORY, "out of memory");
    for (size_t i = 0; i < count; i++) {
        cursors[i] = cursor_of(&views[i], source_for(query));
        cursors[i].account = cursors[i].source == SOURCE_SAVED ? query->saved_by : query->author;
        cursors[i].thread = query->thread;
        cursors[i].timeline = query->timeline;
        cursors[i].fold = query->fold != 0 ? &fold : NULL;
        if (notices) cursors[count + i] = cursor_of(&views[i], SOURCE_UPDATE_NOTICES);
    }
    int rc = merge_rooms(store, cursors, total, query, &filter, err);
    free(cursors);
    return rc;
}

static bool add_view(const struct room_view *view, void *views) {
    return buf_append(views, view, sizeof *view) == 0;
}

int store_messages_of(struct store *store, const struct uuid *account, enum room_scope scope,
                      struct message_query *query, message_callback *each, void *context, struct err *err) {
    struct buf views = {0};
    int rc = store_room_views(store, account, scope, add_view, &views, err);
    size_t count = views.len / sizeof(struct room_view);
    if (rc >= 0 && (size_t)rc != count) rc = err_set(err, ERR_MEMORY, "out of memory");
    if (rc >= 0) rc = store_messages_in(store, (const void *)views.data, count, query, each, context, err);
    buf_free(&views);
    return rc;
}

// --- removed rows --------------------------------------------------------------------------------------------

int store_rooms_lost(struct store *store, uint64_t after,
                     bool (*each)(const struct room_loss *loss, void *context), void *context,
                     struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_ROOMS_LOST, AS_NATURAL(after));
    int count = 0, more;
    while ((more = row_next(&row, err)) == 1) {
        struct room_loss loss = {.room = row_number(&row, 0), .lost = row_natural(&row, 4)};
        if (!row_uuid(&row, 1, &loss.group) || !row_uuid(&row, 2, &loss.pair[0]) ||
            !row_uuid(&row, 3, &loss.pair[1])) {
            more = row_damaged(&row, err);
            break;
        }
        count++;
        if (!each(&loss, context)) break;
    }
    row_end(&row);
    return more < 0 ? -1 : count;
}

int store_bulk_deletions(struct store *store, uint64_t after,
                         bool (*each)(const struct message_change *erase, void *context), void *context,
                         struct err *err) {
    // The rooms of deleted groups are cleared up to MESSAGE_ID_MAX.
    struct row row =
        ROW_BEGIN(store, STATEMENT_BULK_DELETIONS, AS_NATURAL(after), AS_NATURAL(MESSAGE_ID_MAX));
    int count = 0, more;
    while ((more = row_next(&row, err)) == 1) {
        struct message_change erase = {.id = row_natural(&row, 2)};
        if (!row_uuid(&row, 0, &erase.room.uuid) || !row_uuid(&row, 1, &erase.author)) {
            more = row_damaged(&row, err);
            break;
        }
        erase.scope = uuid_is_nil(&erase.room.uuid) ? ERASE_AUTHOR
                      : uuid_is_nil(&erase.author)  ? ERASE_ROOM
                                                    : ERASE_AUTHOR_IN_ROOM;
        count++;
        if (!each(&erase, context)) break;
    }
    row_end(&row);
    return more < 0 ? -1 : count;
}
