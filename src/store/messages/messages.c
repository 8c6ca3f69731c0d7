// Reads stored room messages. See messages.h.
#include "store/messages/messages_private.h"
#include "store/messages/threads.h"

#include <assert.h>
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
    message_callback *each;
    void *context;
    bool hidden; // This describes the current row.
    bool ended;  // The callback has ended the list.
    int count;
};

bool stored_message_is(const struct stored_message *message, unsigned kinds) {
    return (kinds & message->kind) != 0 && (!message->imported || (kinds & MESSAGE_IMPORTED) != 0);
}

static bool pass(const struct stored_message *message, void *context) {
    struct filter *filter = context;
    if (filter->hidden || !stored_message_is(message, filter->kinds)) return true;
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
        query->finished = more == 0 && notice == 0;
        if (query->finished && query->position < state.last_id) query->position = state.last_id;
        if (more != 0 || notice == 0) return more < 0 ? -1 : filter.count;
        query->position = (uint64_t)notice;
        if (update_notice_read(store, query->position, &filter.hidden, pass, &filter, err) < 0) return -1;
    }
}

// --- one account's rooms -------------------------------------------------------------------------------------

static bool add_view(const struct room_view *view, void *views) {
    return buf_append(views, view, sizeof *view) == 0;
}

int store_readable_rooms(struct store *store, const struct uuid *account, enum room_scope scope,
                         struct buf *views, struct err *err) {
    int count = store_room_views(store, account, scope, add_view, views, err);
    if (count < 0) return -1;
    return views->len == (size_t)count * sizeof(struct room_view) ? 0
                                                                  : err_set(err, ERR_MEMORY, "out of memory");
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
