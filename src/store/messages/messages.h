// Reading stored room messages. wire/message_change.h describes the changes that write them, and rooms.h who
// may read them.
//
// All rooms share one table and one increasing sequence of IDs. An edit or a deletion overwrites the message's
// row and appends a notice, so a reader that follows the IDs learns of every change:
//
//   ID   100       101          102        103           104
//        message   (deleted)    message    edit of 100   deletion of 101
//
// Lookups return 1 if found, 0 if not, and -1 on error. Lists work as in store.h. To get consistent results
// from several calls, make them between store_hold and store_release.
#pragma once

#include "base/buf.h"
#include "store/messages/rooms.h"

#define MESSAGE_OVERHEAD 150 // Each row counts as this many bytes more than its content.

// --- the whole history -----------------------------------------------------------------------------------------

// The progress of store_backfill_follows. The values are stored in the database.
enum backfill { BACKFILL_WAITING, BACKFILL_RUNNING, BACKFILL_FINISHED };

struct history_state {
    uint64_t last_id; // The highest ID given out so far. It need not belong to a row.
    // The value of `last_id` when the current epoch or replicated log began. Databases that share an earlier
    // history can differ above it.
    uint64_t generation_began;
    uint64_t rows, bytes; // The table's size, as herald.history.size counts it.
    uint64_t stored;      // The number of messages ever stored.
    uint64_t evicted;     // The number of rows ever removed to stay within herald.history.size.
    uint64_t markers;     // The number of changes to read markers, to `follows` and to the state in habits.h.
    bool upgraded;        // The database was created by a release without General and direct messages.
    bool hides_expired;   // See store_adopt_hiding.
    bool keeps_all;       // See store_lift_default_size.
    // The number of expired rows that await their removal. It stays too high until the end of that removal if a
    // bulk deletion takes some of them.
    uint64_t expired_rows;
    uint64_t files, file_bytes; // The number and total size of all files (store/files/files.h).
    bool predates_uploads;      // The database was created by a release without user rooms and files.
    enum backfill backfill;
};
// Reads a single row. Returns 0 or -1.
int store_history_state(struct store *store, struct history_state *state, struct err *err);

// Sets *ms to the elapsed time after which there will be rows to hide or remove: 0 if work remains now, and
// UINT64_MAX if no row is due. Time must also advance now and then while history_state.rows is not 0, because
// an age limit can be set later. Returns 0 or -1.
int store_history_due(struct store *store, uint64_t *ms, struct err *err);
// Finds the author with the most stored bytes if `rank` is 0, the next author if it is 1, and so on. The account may have been
// deleted. Returns 1, or 0 if fewer authors have data, or -1.
int store_largest_author(struct store *store, unsigned rank, struct uuid *author, uint64_t *bytes,
                         struct err *err);

// The next two functions change replicated state in the writer's transaction, which must be rolled back after -1.
//
// Adopts the retention rules of batch level 9 for good, unless the database has never had a message. Before that, a
// tick removes up to 1,000 rows, and expired rows stay readable until their turn. After that, a tick or a new age
// limit hides all expired rows, and store_remove_rows removes them. Returns 0 or -1.
int store_adopt_hiding(struct store *store, struct err *err);
// Removes up to REMOVAL_ROWS rows that are expired, deleted in bulk or above the size limit. Returns 1 if it
// stopped at that bound, 0 if it has finished, or -1.
int store_remove_rows(struct store *store, struct err *err);
// A step rewrites about one page of the index of keys for each row, and pages of every affected room and author.
// Larger steps share more of those writes, but an account change can have to wait for one step.
#define REMOVAL_ROWS 5000

// --- rows --------------------------------------------------------------------------------------------------------

// The values are stored in the database. They are also bits that select rows in a query.
enum message_kind {
    MESSAGE_POSTED = 1,
    MESSAGE_TOMBSTONE = 2,   // What remains of a deleted message. It keeps the name and the key in use.
    MESSAGE_EDIT_NOTICE = 4, // Queries skip it once its message is deleted or edited again.
    MESSAGE_DELETE_NOTICE = 8,
    MESSAGE_IMPORTED = 16, // This bit is not a kind. Without it, a query skips imported rows.
    // The message's reactions, pin or files have changed (annotations.h). Only forward queries can ask for this kind.
    MESSAGE_UPDATE_NOTICE = 32,
};
#define MESSAGES_LIVE    (MESSAGE_POSTED | MESSAGE_EDIT_NOTICE | MESSAGE_DELETE_NOTICE)
#define MESSAGES_HISTORY (MESSAGE_POSTED | MESSAGE_IMPORTED)

// A notice has its own `id` and `at_ms`. Its room, author, clock, thread and name are those of the affected message.
struct stored_message {
    uint64_t id;
    enum message_kind kind;
    bool imported;
    uint64_t message;  // The ID of the message: `id` itself, or the target of a notice.
    uint64_t thread;   // The ID of a reply's root (threads.h), or 0.
    bool in_room;      // The reply also belongs to its room's timeline.
    bool implicitly;   // It does so only because of `@all`. Only a timeline then shows `in_room`.
    struct str origin; // The message's name is [origin, number].
    uint64_t number;
    int64_t room;        // See room_view.number.
    struct uuid group;   // The group or room_general. It is nil for a direct room.
    struct uuid pair[2]; // The accounts of a direct room.
    struct uuid author;  // It is nil for an imported message whose author is unknown.
    // Members whose membership.since is above this revision cannot read the row, unless the room has `past_all`.
    uint64_t clock;
    bool past_all;
    int64_t at_ms, edited_ms; // `edited_ms` is 0 unless the row is an edited message or an edit notice.
    struct message_key key;
    // The current activity of a message or an edit notice, or the deleter's login for a deletion notice.
    struct str body;
    struct str groups; // The groups that this activity mentions (wire/group_mentions.h).
};

// The row and its strings are valid only during the call, which must not read other messages. Returning
// false ends the list after this row.
typedef bool message_callback(const struct stored_message *message, void *context);

// Returns whether the MESSAGE_... bits in `kinds` select the row.
bool stored_message_is(const struct stored_message *message, unsigned kinds);
// Returns the room of a row as one of its readers sees it.
struct room_ref stored_message_room(const struct stored_message *message, const struct uuid *reader);

// Finds a message or a tombstone by its name, and passes it to `each`. Checks no permission.
int store_message(struct store *store, struct str origin, uint64_t number, message_callback *each,
                  void *context, struct err *err);
// Finds an update notice by its ID in the same way. Returns 0 if it was replaced, or its message is deleted or expired.
int store_update_notice(struct store *store, uint64_t id, message_callback *each, void *context,
                        struct err *err);

// Finds the row that holds the message of an IMPORT change. Its ID can differ from the original one.
int store_find_imported(struct store *store, const struct change *change, uint64_t *id, struct err *err);

struct message_query {
    // The query starts next to this ID, which it excludes, and moves the position over every row that it
    // examines, including hidden rows. After the last row, a forward query moves it to history_state.last_id.
    // Start a backward query at MESSAGE_ID_MAX for the newest rows.
    uint64_t position;
    unsigned kinds;    // The MESSAGE_... bits of the rows to return.
    unsigned scan_max; // The most rows to examine, including those that are skipped.
    bool backward;
    bool finished; // Set by the query: no rows remain in its direction.

    // The remaining fields are optional, and store_messages_all ignores them.
    bool pinned, has_files;              // The query returns only pinned messages, or only those with files.
    bool timeline;                       // It skips the replies without `in_room`.
    uint64_t before;                     // It returns only lower IDs.
    const struct uuid *author;           // It returns only the rows of this author.
    const struct uuid *saved_by;         // It may skip the rows that this account has not saved.
    const struct probe *probe;           // It may skip the rows that cannot match (signature.h).
    bool (*should_pause)(void *context); // It returns early if this is true after any step.
    // A query has at most one of `timeline` and these two fields, which need a single view.
    uint64_t thread; // It returns only this root and its replies.
    uint64_t fold;   // It skips the replies up to this ID whose root the view allows.
};

// Lists the rows of all rooms, forwards, without checking permissions. Live delivery and merging use this.
int store_messages_all(struct store *store, struct message_query *query, message_callback *each,
                       void *context, struct err *err);
// Lists the rows that any of `count` views allows, in the order of their IDs (message_walk.h). The time depends on
// the number of those rooms and rows.
int store_messages_in(struct store *store, const struct room_view *views, size_t count,
                      struct message_query *query, message_callback *each, void *context, struct err *err);
// Fills an empty buffer with the struct room_view of each room that `account` can read. Returns 0 or -1.
int store_readable_rooms(struct store *store, const struct uuid *account, enum room_scope scope,
                         struct buf *views, struct err *err);

// --- removed rows ------------------------------------------------------------------------------------------------

// Eviction and expiry raise a room's `lost` to the removed ID. Imports, bulk deletions and a new age limit
// that hides rows raise it to a new ID.
struct room_loss {
    int64_t room;
    struct uuid group, pair[2]; // As in struct stored_message.
    uint64_t lost;
};
// Lists the rooms whose `lost` is above `after`.
int store_rooms_lost(struct store *store, uint64_t after,
                     bool (*each)(const struct room_loss *loss, void *context), void *context,
                     struct err *err);

// Lists the bulk deletions that were applied after ID `after`, as the fields of ERASE changes that repeat them.
// Erased conversations are left out, because their USER_ERASE repeats them.
int store_bulk_deletions(struct store *store, uint64_t after,
                         bool (*each)(const struct message_change *erase, void *context), void *context,
                         struct err *err);
