// Applies IMPORT, which adds a message that was first accepted elsewhere: in the ring buffer of an earlier
// release, or by nodes that continued without quorum. Several nodes may import the same message, and an
// interrupted import starts again, so a repeat must change nothing.
//
//   name or key known? ── same message ──► apply a deletion or a later edit, if it brings one
//         │ no, or another message
//         ▼
//   insert at the first free ID of its time, under its name if that is free
#include "store/files/files_private.h"

#include <string.h>

struct import {
    const struct change *change;
    struct room_access access;
    int64_t at_ms; // when the message was first accepted
    // The result of the last comparison with a stored row:
    struct {
        uint64_t id;
        size_t size;
        int64_t at_ms, edited_ms;
        bool same, deleted, renamed;
    } row;
};

static bool is_deletion(const struct change *change) {
    return change->value.len == 0;
}

// A deletion may come without author and room, and leaves a tombstone without them. Unknown values match.
static bool is_same(const struct import *import, const struct stored_message *stored) {
    const struct change *change = import->change;
    const struct message_change *message = &change->message;
    if (stored->kind != MESSAGE_POSTED && stored->kind != MESSAGE_TOMBSTONE) return false;
    bool deleted = is_deletion(change) || stored->kind == MESSAGE_TOMBSTONE;
    if (deleted && (uuid_is_nil(&message->author) || uuid_is_nil(&stored->author))) return true;
    if (memcmp(&message->author, &stored->author, sizeof stored->author) != 0) return false;
    if (!uuid_is_nil(&message->room.uuid) && stored->room != import->access.view.number) return false;
    return deleted || message->edited_ms != 0 || stored->edited_ms != 0 ||
           str_equal(stored->body, change->value);
}

static bool note_row(const struct stored_message *stored, void *context) {
    struct import *import = context;
    import->row.id = stored->id;
    import->row.size = stored->body.len;
    import->row.at_ms = stored->at_ms;
    import->row.edited_ms = stored->edited_ms;
    import->row.same = is_same(import, stored);
    import->row.deleted = stored->kind == MESSAGE_TOMBSTONE;
    import->row.renamed = stored->imported && str_equal_text(stored->origin, MESSAGE_ORIGIN);
    return true;
}

// Compares the import with the row that has this ID. Returns 1 if there is such a row, 0 if not, or -1.
static int compare(struct store *store, struct import *import, uint64_t id, struct err *err) {
    bool hidden = false;
    int found = message_read(store, id, &hidden, note_row, import, err);
    import->row.deleted |= hidden;
    return found;
}

// Updates the row that holds the same message. A deletion wins over everything, and a later edit over an
// earlier one.
static enum outcome reconcile(struct store *store, const struct import *import, struct answer *answer,
                              struct err *err) {
    const struct change *change = import->change;
    int64_t edited_ms = change->message.edited_ms;
    answer->message = import->row.id;
    if (import->row.deleted || (!is_deletion(change) && edited_ms <= import->row.edited_ms))
        return OUTCOME_REPEATED;
    int rc = is_deletion(change)
                 ? message_erase(store, change, import->row.id, import->row.size, err)
                 : message_replace(store, change, import->row.id, import->row.size, edited_ms, err);
    return rc == 0 ? OUTCOME_DONE : OUTCOME_FAILED;
}

// Looks for the message under its name, under its key, and among the rows that lost their name to another
// message. Returns 1 if import->row is the same message, and -1 on error. Otherwise it returns 0 and sets the
// ID, name and key that the new row can have.
static int find_place(struct store *store, struct import *import, struct new_message *row, struct err *err) {
    const struct message_change *message = &import->change->message;
    uint64_t id;
    bool same = false;
    int taken = message_id_of(store, str_of(message->origin), message->id, &id, err);
    if (taken == 1) taken = compare(store, import, id, err);
    if (taken < 0 || (taken == 1 && import->row.same)) return taken;
    if (taken == 0 && message->origin[0]) row->origin = message->origin;

    int keyed = message_find_key(store, &message->key, &id, &same, err);
    if (keyed < 0) return -1;
    if (keyed == 1 && same) return compare(store, import, id, err);
    if (keyed == 0) row->key = message->key;

    row->id = message->origin[0] ? message->sent_us : message->id;
    if (row->id == 0 || row->id > MESSAGE_JUMP_MAX) row->id = store->history.last_id + 1;
    int used;
    for (; (used = compare(store, import, row->id, err)) == 1; row->id++)
        if (taken == 1 && import->row.renamed && import->row.same && import->row.at_ms == import->at_ms)
            return 1;
    return used;
}

// Completes the row with its author and its age. An imported row is as old as its successor, so that age
// still follows the order of the IDs and no wall clock can cause an expiry.
static int complete(struct store *store, struct new_message *message, struct err *err) {
    struct row author = ROW_BEGIN(store, STATEMENT_USAGE_AUTHOR, AS_ID(message->author_uuid));
    if (row_take_number(&author, &message->author, err) < 0) return -1;
    struct row age = ROW_BEGIN(store, STATEMENT_MESSAGE_NEXT_AGE, AS_NATURAL(message->id));
    return row_take_number(&age, &message->elapsed_ms, err) < 0 ? -1 : 0;
}

static int was_deleted_in_bulk(struct store *store, const struct room_view *view,
                               const struct new_message *message, struct err *err) {
    int64_t ignored;
    if (message->id <= view->floor) return 1;
    struct row row = ROW_BEGIN(store, STATEMENT_PURGE_COVERS, AS_NUMBER(message->author),
                               AS_NUMBER(view->number), AS_NATURAL(message->id));
    return row_take_number(&row, &ignored, err);
}

// Subscribers do not receive imported messages live, so the room's `lost` tells them to reload the history.
static int announce(struct store *store, const struct change *change, const struct new_message *message,
                    struct err *err) {
    if (store->history.last_id < message->id) store->history.last_id = message->id;
    if (is_deletion(change)) return 0;
    uint64_t id = history_next_id(store, change);
    return STORE_RUN(store, STATEMENT_ROOM_IMPORTED, err, AS_NUMBER(message->room), AS_NATURAL(id),
                     AS_NATURAL(message->clock));
}

// The tombstone of a deletion that names no room goes to General, where no reader sees it.
static int find_room(struct store *store, struct import *import, struct err *err) {
    const struct message_change *message = &import->change->message;
    const struct room_user author = {.uuid = message->author};
    struct room_ref room = message->room;
    if (uuid_is_nil(&room.uuid) && is_deletion(import->change))
        room = (struct room_ref){.uuid = room_general};
    if (room.direct && (uuid_is_nil(&room.uuid) || uuid_is_nil(&author.uuid))) return 0;
    int found = room_find(store, &author, &room, &import->access, err);
    if (found != 0 || !room.direct) return found;
    import->access.view = (struct room_view){.ref = room, .number = ROOM_UNUSED};
    return 1;
}

int store_find_imported(struct store *store, const struct change *change, uint64_t *id, struct err *err) {
    struct import import = {.change = change, .at_ms = (int64_t)(change->message.sent_us / 1000)};
    int found = find_room(store, &import, err);
    if (found == 1) found = find_place(store, &import, &(struct new_message){0}, err);
    if (found == 1) *id = import.row.id;
    return found;
}

enum outcome apply_import(struct store *store, const struct change *change, struct answer *answer,
                          struct err *err) {
    const struct message_change *message = &change->message;
    struct import import = {.change = change, .at_ms = (int64_t)(message->sent_us / 1000)};
    struct room_view *view = &import.access.view;
    struct new_message row = {
        .clock = message->clock,
        .thread = change->extension.thread,
        .in_room = reply_in_room(change),
        .author_uuid = &message->author,
        .at_ms = import.at_ms,
        .elapsed_ms = store->meta.elapsed_ms,
        .edited_ms = message->edited_ms,
        .imported = true,
        .number = message->id,
        .body = change->value,
        .groups = change_stored_groups(change),
    };
    int found = find_room(store, &import, err);
    if (found != 1) return found < 0 ? OUTCOME_FAILED : OUTCOME_ABSENT;
    found = find_place(store, &import, &row, err);
    if (found != 0) return found < 0 ? OUTCOME_FAILED : reconcile(store, &import, answer, err);
    found = complete(store, &row, err) != 0 ? -1 : was_deleted_in_bulk(store, view, &row, err);
    if (found != 0) return found < 0 ? OUTCOME_FAILED : OUTCOME_REPEATED;

    enum outcome outcome = room_use(store, &message->author, view, row.elapsed_ms, err);
    if (outcome != OUTCOME_DONE) return outcome;
    row.room = view->number;
    answer->message = row.id;
    if (message_insert(store, &row, err) != 0 ||
        (!is_deletion(change) && files_attach(store, message, row.id, err) != 0) ||
        announce(store, change, &row, err) != 0 || follows_note_message(store, change, &row, err) != 0 ||
        retention_evict(store, err) != 0)
        return OUTCOME_FAILED;
    return OUTCOME_DONE;
}
