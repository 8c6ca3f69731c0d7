// Removes rows from the message history: by size (eviction), by age (expiry) and on request (bulk deletion).
//
// All of it happens while a batch is applied, and never at a commit, because nodes group batches
// into commits differently. The work per step is bounded, so no transaction delays account changes for long.
#include "store/messages/message_index_private.h"
#include "store/messages/messages_private.h"
#include "store/messages/moderation.h"
#include "store/messages/retention_private.h"

#include <stdlib.h>

#define SWEEP_ROOMS 16   // rooms whose updates can be deferred at a time
#define STEP_ROWS   1000 // the most rows that one change or tick removes
// Removed pages are overwritten with zeros, so a row counts once more for each of these many bytes.
#define BYTES_PER_ROW         16384
#define REMOVAL_BYTES_PER_ROW 4096 // the same in store_remove_rows, which removes more rows
#define SWEEP_MS              100 // A busy server ticks with every batch, but looks for work only this often.

struct candidate {
    uint64_t id;
    int64_t room, author, elapsed_ms, bytes;
    bool tombstone;
};

struct chunk {
    struct candidate rows[CHUNK_ROWS];
    size_t count; // Fewer than CHUNK_ROWS means that no more rows match.
};

// One step's removals. Consecutive rows usually share their author and a few rooms, so those updates are deferred.
struct sweep {
    struct store *store;
    struct err *err;
    int64_t budget; // rows
    int64_t bytes_per_row;
    int64_t author, freed;
    struct loss {
        int64_t room;
        uint64_t id;
    } losses[SWEEP_ROOMS];
    size_t loss_count;
    struct annotation_gap gap;
};

// --- removing rows -------------------------------------------------------------------------------------------

static struct candidate candidate_of(struct row *row) {
    return (struct candidate){
        .id = row_natural(row, 0),
        .room = row_number(row, 1),
        .author = row_number(row, 2),
        .tombstone = row_number(row, 3) == MESSAGE_TOMBSTONE,
        .elapsed_ms = row_number(row, 4),
        .bytes = MESSAGE_OVERHEAD + row_number(row, 5),
    };
}

static int select_chunk(struct sweep *sweep, enum statement which, int64_t owner, uint64_t after,
                        uint64_t until, struct chunk *chunk) {
    struct row row = ROW_BEGIN(sweep->store, which, AS_NUMBER(owner), AS_NATURAL(after), AS_NATURAL(until));
    int more = 0;
    for (chunk->count = 0; chunk->count < CHUNK_ROWS && (more = row_next(&row, sweep->err)) == 1;
         chunk->count++)
        chunk->rows[chunk->count] = candidate_of(&row);
    row_end(&row);
    return more < 0 ? -1 : 0;
}

static int flush_usage(struct sweep *sweep) {
    int64_t freed = sweep->freed;
    sweep->freed = 0;
    return freed == 0 ? 0
                      : STORE_RUN(sweep->store, STATEMENT_USAGE_CHANGE, sweep->err, AS_NUMBER(sweep->author),
                                  AS_NUMBER(-freed));
}

static int flush_lost(struct sweep *sweep) {
    while (sweep->loss_count > 0) {
        struct loss loss = sweep->losses[--sweep->loss_count];
        if (STORE_RUN(sweep->store, STATEMENT_ROOM_LOSE, sweep->err, AS_NUMBER(loss.room),
                      AS_NUMBER((int64_t)loss.id)) != 0)
            return -1;
    }
    return 0;
}

static int note_lost(struct sweep *sweep, int64_t room, uint64_t id) {
    for (size_t i = 0; i < sweep->loss_count; i++) {
        if (sweep->losses[i].room != room) continue;
        if (id > sweep->losses[i].id) sweep->losses[i].id = id;
        return 0;
    }
    if (sweep->loss_count == SWEEP_ROOMS && flush_lost(sweep) != 0) return -1;
    sweep->losses[sweep->loss_count++] = (struct loss){room, id};
    return 0;
}

static int flush(struct sweep *sweep) {
    if (message_index_flush(sweep->store, sweep->err) != 0) return -1;
    return flush_usage(sweep) != 0 ? -1 : flush_lost(sweep);
}

// Accounts for the removal of a row, and raises its room's `lost` to the given ID. No subscriber can miss a
// tombstone.
static int note_removal(struct sweep *sweep, const struct candidate *row, uint64_t lost) {
    struct store *store = sweep->store;
    if ((row->author != sweep->author && flush_usage(sweep) != 0) ||
        (!row->tombstone && lost != 0 && note_lost(sweep, row->room, lost) != 0))
        return -1;
    sweep->author = row->author;
    sweep->freed += row->bytes;
    sweep->budget -= 1 + row->bytes / sweep->bytes_per_row;
    store->history.rows--;
    store->history.bytes -= (uint64_t)row->bytes;
    store->history_changed = true;
    return message_index_remove(store, row->room, row->id, sweep->err);
}

// Removes the annotations of a row. Each reaction or file uses up the budget of one row. Returns that cost, or -1.
static int64_t remove_annotations(struct sweep *sweep, uint64_t id) {
    int64_t cost = annotations_remove(sweep->store, id, &sweep->gap, sweep->err);
    if (cost > 0) sweep->budget -= cost;
    return cost;
}

static int remove_row(struct sweep *sweep, const struct candidate *row, uint64_t lost) {
    if (note_removal(sweep, row, lost) != 0 || remove_annotations(sweep, row->id) < 0) return -1;
    return STORE_RUN(sweep->store, STATEMENT_MESSAGE_REMOVE, sweep->err, AS_NUMBER((int64_t)row->id));
}

// Each of the following steps returns 1 if it did some work, 0 if there was none, and -1 on error.
typedef int sweep_step(struct sweep *sweep);

// --- eviction ------------------------------------------------------------------------------------------------

// The author with the most bytes loses their oldest rows, so a flood evicts only the flooder's own messages.
static int evict(struct sweep *sweep, uint64_t limit) {
    struct store *store = sweep->store;
    struct chunk chunk;
    int64_t author = 0;
    uint64_t goal = retention_goal(limit);
    struct row largest = ROW_BEGIN(store, STATEMENT_USAGE_LARGEST);
    if (row_take_number(&largest, &author, sweep->err) < 0 ||
        select_chunk(sweep, STATEMENT_REMOVALS_OF_AUTHOR, author, 0, MESSAGE_ID_MAX, &chunk) != 0)
        return -1;
    for (size_t i = 0; i < chunk.count && store->history.bytes > goal && sweep->budget > 0; i++) {
        if (remove_row(sweep, &chunk.rows[i], chunk.rows[i].id) != 0) return -1;
        store->history.evicted++;
    }
    return chunk.count > 0;
}

// --- expiry --------------------------------------------------------------------------------------------------

static int compare_authors(const void *left, const void *right) {
    const struct candidate *a = left, *b = right;
    if (a->author != b->author) return a->author < b->author ? -1 : 1;
    return (a->id > b->id) - (a->id < b->id);
}

struct expired_rows {
    struct expired_list list;
    struct candidate *removed; // the rows of the first `count` IDs in the list
    size_t count;
    int64_t budget;
};

// Deletes the next listed rows as far as they are neighbours in the table, which takes only one statement.
static int delete_run(struct sweep *sweep, struct expired_rows *rows) {
    const uint64_t *ids = rows->list.ids;
    size_t first = rows->count;
    int more = 0;
    struct row row = ROW_BEGIN(sweep->store, STATEMENT_REMOVALS_FROM, AS_NATURAL(ids[first]));
    while (rows->count < rows->list.count && rows->budget > 0 && (more = row_next(&row, sweep->err)) == 1 &&
           row_natural(&row, 0) == ids[rows->count]) {
        int64_t annotations = remove_annotations(sweep, ids[rows->count]);
        if (annotations < 0) {
            more = -1;
            break;
        }
        rows->removed[rows->count] = candidate_of(&row);
        rows->budget -= 1 + annotations + rows->removed[rows->count++].bytes / sweep->bytes_per_row;
    }
    row_end(&row);
    if (more < 0) return -1;
    if (rows->count == first)
        return store_refused(sweep->store, SQLITE_CORRUPT, sweep->err); // An index has the ID.
    return STORE_RUN(sweep->store, STATEMENT_MESSAGES_REMOVE, sweep->err, AS_NUMBER((int64_t)ids[first]),
                     AS_NUMBER((int64_t)ids[rows->count - 1]));
}

static int remove_listed(struct sweep *sweep, struct expired_rows *rows, size_t limit) {
    while (rows->count < rows->list.count && rows->budget > 0)
        if (delete_run(sweep, rows) != 0) return -1;
    qsort(rows->removed, rows->count, sizeof *rows->removed,
          compare_authors); // Each usage changes only once.
    for (size_t i = 0; i < rows->count; i++)
        if (note_removal(sweep, &rows->removed[i], 0) != 0) return -1;
    bool finished = rows->count == rows->list.count && rows->count < limit;
    uint64_t until = finished ? MESSAGE_ID_MAX : rows->list.ids[rows->count - 1];
    return expiry_advance(sweep->store, until, rows->count, sweep->err) != 0 ? -1 : 1;
}

// Removes the oldest expired rows of all rooms.
static int remove_expired(struct sweep *sweep, size_t limit) {
    struct expired_rows rows = {.budget = sweep->budget};
    int rc = expiry_list(sweep->store, limit, &rows.list, sweep->err);
    if (rc == 1) {
        rows.removed = calloc(rows.list.count + 1, sizeof *rows.removed);
        rc = rows.removed ? remove_listed(sweep, &rows, limit)
                          : err_set(sweep->err, ERR_MEMORY, "out of memory");
    }
    free(rows.removed);
    free(rows.list.ids);
    return rc;
}

static int expired_step(struct sweep *sweep) {
    return remove_expired(sweep, (size_t)sweep->budget);
}

static int expired_chunk_step(struct sweep *sweep) {
    return remove_expired(sweep, CHUNK_ROWS);
}

// Removes the expired rows of one room as batches below level 9 did.
static int expire_room_step(struct sweep *sweep) {
    struct store *store = sweep->store;
    struct due_room due;
    struct chunk chunk;
    size_t i = 0;
    if (expiry_find_due_room(store, &due, sweep->err) != 0) return -1;
    if (due.due_ms > store->meta.elapsed_ms) return 0;
    if (select_chunk(sweep, STATEMENT_REMOVALS_OF_ROOM, due.room, 0, MESSAGE_ID_MAX, &chunk) != 0) return -1;
    for (; i < chunk.count && sweep->budget > 0 &&
           chunk.rows[i].elapsed_ms + due.age_ms <= store->meta.elapsed_ms;
         i++)
        if (remove_row(sweep, &chunk.rows[i], chunk.rows[i].id) != 0) return -1;
    if (i == CHUNK_ROWS) return 1;
    int rc = STORE_RUN(store, STATEMENT_ROOM_OLDEST, sweep->err, AS_NUMBER(due.room),
                       i < chunk.count ? AS_NUMBER(chunk.rows[i].elapsed_ms) : AS_NULL);
    return rc != 0 ? -1 : 1;
}

// --- bulk deletion -------------------------------------------------------------------------------------------
// The rows are hidden from readers at once, by `rooms.cleared` or a row of `purges`, and removed over time.

static int clear_step(struct sweep *sweep) {
    struct store *store = sweep->store;
    struct chunk chunk;
    size_t i = 0;
    struct row row = ROW_BEGIN(store, STATEMENT_ROOM_CLEARING);
    int found = row_next(&row, sweep->err);
    int64_t room = found == 1 ? row_number(&row, 0) : 0;
    uint64_t until = found == 1 ? row_natural(&row, 1) : 0;
    row_end(&row);
    if (found != 1) return found;
    if (select_chunk(sweep, STATEMENT_REMOVALS_OF_ROOM, room, 0, until, &chunk) != 0) return -1;
    for (; i < chunk.count && sweep->budget > 0; i++)
        if (remove_row(sweep, &chunk.rows[i], 0) != 0) return -1;
    if (i == CHUNK_ROWS || i < chunk.count) return 1;
    enum statement finish = until == MESSAGE_ID_MAX ? STATEMENT_ROOM_DELETE : STATEMENT_ROOM_CLEARED;
    return STORE_RUN(store, finish, sweep->err, AS_NUMBER(room)) != 0 ? -1 : 1;
}

struct purge {
    int64_t number, author, room;
    bool all_rooms;
    uint64_t until, progress; // The author's rows up to `progress` have been examined.
};

static int find_purge(struct store *store, struct purge *purge, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_PURGE_NEXT);
    int found = row_next(&row, err);
    if (found == 1)
        *purge = (struct purge){.number = row_number(&row, 0),
                                .author = row_number(&row, 1),
                                .all_rooms = sqlite3_column_type(row.statement, 2) == SQLITE_NULL,
                                .room = row_number(&row, 2),
                                .until = row_natural(&row, 3),
                                .progress = row_natural(&row, 4)};
    row_end(&row);
    return found;
}

static int purge_step(struct sweep *sweep) {
    struct store *store = sweep->store;
    struct purge purge;
    struct chunk chunk;
    size_t i = 0;
    int found = find_purge(store, &purge, sweep->err);
    if (found != 1) return found;
    if (select_chunk(sweep, STATEMENT_REMOVALS_OF_AUTHOR, purge.author, purge.progress, purge.until,
                     &chunk) != 0)
        return -1;
    // A new ID reaches subscribers who are up to date, so that they drop the messages that they show.
    uint64_t lost = history_next_id(store, NULL);
    for (; i < chunk.count && sweep->budget > 0; i++) {
        purge.progress = chunk.rows[i].id;
        if (!purge.all_rooms && chunk.rows[i].room != purge.room)
            sweep->budget--;
        else if (remove_row(sweep, &chunk.rows[i], lost) != 0)
            return -1;
    }
    int rc = STORE_RUN(store, STATEMENT_PURGE_PROGRESS, sweep->err, AS_NUMBER(purge.number),
                       i == CHUNK_ROWS || i < chunk.count ? AS_NATURAL(purge.progress) : AS_NULL);
    return rc != 0 ? -1 : 1;
}

// --- running the steps ---------------------------------------------------------------------------------------

static int evict_step(struct sweep *sweep) {
    struct room_settings settings;
    if (store_room_settings(sweep->store, &settings, sweep->err) != 0) return -1;
    return evict(sweep, settings.size);
}

// Runs one step, unless a single server has suspended it because of a damaged page (store/damage.h).
static int attempt(struct sweep *sweep, enum cleanup which, sweep_step *step) {
    if (cleanup_is_suspended(sweep->store, which)) return 0;
    int worked = step(sweep);
    if (worked > 0 && flush(sweep) != 0) worked = -1;
    return cleanup_result(sweep->store, which, worked);
}

static int try_clear(struct sweep *sweep) {
    return attempt(sweep, CLEANUP_ROOMS, clear_step);
}

static int try_purge(struct sweep *sweep) {
    return attempt(sweep, CLEANUP_AUTHORS, purge_step);
}

static int try_expire(struct sweep *sweep) {
    return attempt(sweep, CLEANUP_EXPIRY,
                   sweep->store->history.hides_expired ? expired_step : expire_room_step);
}

// Repeats a step while it finds work. A step that removes nothing still uses up the budget of one row.
static int repeat(struct sweep *sweep, sweep_step *step) {
    while (sweep->budget > 0) {
        int64_t before = sweep->budget;
        int worked = step(sweep);
        if (worked <= 0) return worked;
        if (sweep->budget == before) sweep->budget--;
    }
    return 0;
}

static int run_steps(struct store *store, sweep_step *step, struct err *err) {
    struct sweep sweep = {.store = store, .err = err, .budget = STEP_ROWS, .bytes_per_row = BYTES_PER_ROW};
    return repeat(&sweep, step);
}

// Rows that are already hidden go first, so that they never cost anybody a readable message.
static int make_space_step(struct sweep *sweep) {
    struct room_settings settings;
    if (store_room_settings(sweep->store, &settings, sweep->err) != 0) return -1;
    if (sweep->store->history.bytes <= settings.size) return 0;
    int worked = try_clear(sweep);
    if (worked == 0) worked = try_purge(sweep);
    if (worked == 0 && sweep->store->history.hides_expired)
        worked = attempt(sweep, CLEANUP_EXPIRY, expired_chunk_step);
    if (worked != 0 || cleanup_is_suspended(sweep->store, CLEANUP_ROOMS) ||
        cleanup_is_suspended(sweep->store, CLEANUP_AUTHORS) ||
        cleanup_is_suspended(sweep->store, CLEANUP_EXPIRY))
        return worked;
    return attempt(sweep, CLEANUP_EVICTION, evict_step);
}

int retention_evict(struct store *store, struct err *err) {
    return run_steps(store, make_space_step, err);
}

static int run_all_steps(struct sweep *sweep) {
    static sweep_step *const steps[] = {try_clear, try_purge, try_expire, make_space_step};
    for (size_t i = 0; i < sizeof steps / sizeof *steps; i++)
        if (repeat(sweep, steps[i]) != 0) return -1;
    return 0;
}

int retention_tick(struct store *store, uint32_t ms, struct err *err) {
    struct sweep sweep = {.store = store, .err = err, .budget = STEP_ROWS, .bytes_per_row = BYTES_PER_ROW};
    int64_t now_ms = store->meta.elapsed_ms;
    if (store->history.last_id == 0) return 0;
    if (expiry_restamp(store, ms, err) != 0) return -1;
    if (now_ms / SWEEP_MS == (now_ms - ms) / SWEEP_MS) return 0;
    return store->history.hides_expired ? expiry_hide(store, false, err) : run_all_steps(&sweep);
}

int store_remove_rows(struct store *store, struct err *err) {
    struct sweep sweep = {
        .store = store, .err = err, .budget = REMOVAL_ROWS, .bytes_per_row = REMOVAL_BYTES_PER_ROW};
    if (!store->history.hides_expired) return 0;
    if (expiry_hide(store, false, err) != 0 || run_all_steps(&sweep) != 0) return -1;
    return sweep.budget <= 0;
}

int store_largest_author(struct store *store, unsigned rank, struct uuid *author, uint64_t *bytes,
                         struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_USAGE_RANKED, AS_NATURAL(rank));
    int found = row_next(&row, err);
    if (found == 1) {
        *bytes = row_natural(&row, 1);
        found = row_uuid(&row, 0, author) ? *bytes > 0 : row_damaged(&row, err);
    }
    row_end(&row);
    return found;
}

int store_history_due(struct store *store, uint64_t *ms, struct err *err) {
    struct history_state state;
    struct room_settings settings;
    struct store_meta meta;
    struct due_room due;
    int64_t pending = 0;
    *ms = UINT64_MAX;
    if (store_history_state(store, &state, err) != 0) return -1;
    if (state.last_id == 0) return 0;
    struct row row = ROW_BEGIN(store, STATEMENT_REMOVALS_PENDING);
    if (row_take_number(&row, &pending, err) < 0 || store_room_settings(store, &settings, err) != 0 ||
        store_meta(store, &meta, err) != 0 || expiry_find_due_room(store, &due, err) != 0)
        return -1;
    if (pending || state.expired_rows > 0 || state.bytes > settings.size || due.due_ms <= meta.elapsed_ms)
        *ms = 0;
    else if (due.due_ms != INT64_MAX)
        *ms = (uint64_t)(due.due_ms - meta.elapsed_ms);
    return 0;
}

// --- requests ------------------------------------------------------------------------------------------------

int retention_delete_room(struct store *store, uint64_t group, struct err *err) {
    if (STORE_RUN(store, STATEMENT_ROOM_CLEAR, err, AS_NUMBER((int64_t)group),
                  AS_NUMBER((int64_t)MESSAGE_ID_MAX)) != 0)
        return -1;
    if (sqlite3_changes(store->db) == 0) return 0;
    if (STORE_RUN(store, STATEMENT_MARKERS_OF_ROOM_DELETE, err, AS_NUMBER((int64_t)group)) != 0) return -1;
    return run_steps(store, try_clear, err);
}

static int clear_room(struct store *store, int64_t room, uint64_t until, struct err *err) {
    if (STORE_RUN(store, STATEMENT_ROOM_CLEAR, err, AS_NUMBER(room), AS_NUMBER((int64_t)until)) != 0 ||
        STORE_RUN(store, STATEMENT_ROOM_LOSE, err, AS_NUMBER(room),
                  AS_NUMBER((int64_t)store->history.last_id)) != 0)
        return -1;
    return run_steps(store, try_clear, err);
}

// The rooms keep their rows, whose `cleared` stops a merge from importing older messages.
int retention_clear_conversations(struct store *store, const struct uuid *user, struct err *err) {
    uint64_t until = history_next_id(store, NULL);
    int rc = STORE_RUN(store, STATEMENT_ERASURE_OF_CONVERSATIONS, err, AS_ID(user), AS_NATURAL(until));
    return rc != 0 ? -1 : run_steps(store, try_clear, err);
}

// A user who has only reacted gets a row of `usage`, without which the purge would not be recorded for a merge.
static int purge_reactions(struct store *store, const struct change *change, int64_t room, uint64_t until,
                           struct err *err) {
    uint64_t account;
    int found = uuid_owner(store, STATEMENT_ACCOUNT_OWNER, &change->message.author, &account, err);
    if (found != 1) return found;
    if (STORE_RUN(store, STATEMENT_USAGE_START, err, AS_NUMBER((int64_t)account)) != 0) return -1;
    return annotations_purge(store, change, (int64_t)account, room, until, err);
}

static int purge_author(struct store *store, const struct change *change, int64_t room, uint64_t until,
                        struct err *err) {
    const struct message_change *erase = &change->message;
    if (change->moderation.enforced && purge_reactions(store, change, room, until, err) != 0) return -1;
    if (erase->scope == ERASE_AUTHOR &&
        STORE_RUN(store, STATEMENT_IMPORTED_AUTHOR_DELETE, err, AS_ID(&erase->author)) != 0)
        return -1;
    int rc = STORE_RUN(store, STATEMENT_PURGE_ADD, err, AS_ID(&erase->author),
                       erase->scope == ERASE_AUTHOR ? AS_NULL : AS_NUMBER(room), AS_NATURAL(until));
    return rc != 0 ? -1 : run_steps(store, try_purge, err);
}

enum outcome apply_bulk_erase(struct store *store, const struct change *change, struct answer *answer,
                              struct err *err) {
    const struct message_change *erase = &change->message;
    struct room_access access = {0};
    (void)answer;
    if (!admin_allows(change)) return OUTCOME_FORBIDDEN;
    if (erase->scope != ERASE_AUTHOR) {
        int found =
            erase->room.direct ? 0 : room_find(store, &(struct room_user){0}, &erase->room, &access, err);
        if (found != 1) return found < 0 ? OUTCOME_FAILED : OUTCOME_ABSENT;
        if (moderation_protect_room(store, change, &erase->room, err) != 0) return OUTCOME_FAILED;
    }
    uint64_t until = history_next_id(store, change);
    if (erase->id != 0 && erase->id < until) until = erase->id;
    int rc = erase->scope == ERASE_ROOM ? clear_room(store, access.view.number, until, err)
                                        : purge_author(store, change, access.view.number, until, err);
    return rc == 0 ? OUTCOME_DONE : OUTCOME_FAILED;
}
