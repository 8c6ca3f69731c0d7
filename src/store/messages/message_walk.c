// Lists the rows of several rooms. See message_walk.h.
#include "store/messages/message_walk.h"

#include "store/messages/message_index_private.h"
#include "store/messages/messages_private.h"
#include "store/messages/signature.h"
#include "store/messages/threads.h"

#include <assert.h>
#include <stdlib.h>

#define ENDED UINT64_MAX // the rank of a cursor without further IDs

// A cursor first loads few IDs, because a page may need none of them. Each further load is twice as large.
#define FIRST_LOAD    4
#define LARGEST_LOAD  64
#define IDS_PER_BLOCK 4 // A load reads this many IDs, or else one block of the search index.
#define ROWS_PER_ID   8 // With a filter, a load examines this many rows for each ID.

enum source {
    SOURCE_ROWS,
    SOURCE_TIMELINE,
    SOURCE_PINS,
    SOURCE_SAVED,
    SOURCE_UPDATE_NOTICES,
    SOURCE_THREAD,
    SOURCE_UNFOLDED,
    SOURCE_CANDIDATES,
};

struct cursor {
    uint64_t rank; // The cursor has no ID of a lower rank. If an ID is loaded, this is its rank.
    enum source source;
    struct index_scan rest; // the IDs that have not been loaded
    struct buf ids;
    size_t at; // the offset of the first loaded ID that the walk has not passed
    unsigned load;
};

struct room {
    int64_t number;
    uint64_t floor, since; // See struct room_view.
};

struct message_walk {
    struct store *store;
    struct message_query *query;
    struct buf cursors;                    // a heap by rank
    uint64_t next;                         // the lowest rank that has not been examined
    uint64_t last_id;                      // at the start of the walk
    uint64_t indexed;                      // The walk uses the search index up to this ID.
    int64_t lowest_author, highest_author; // the range of the numbers of query->author
    struct room_view fold_view;
    struct thread_fold fold;
    size_t room_count;
    struct room rooms[]; // sorted by number
};

static int out_of_memory(struct err *err) {
    return err_set(err, ERR_MEMORY, "out of memory");
}

// Converts an ID to its rank, which increases in the direction of the walk, or a rank to its ID.
static uint64_t convert(const struct message_walk *walk, uint64_t number) {
    return walk->query->backward ? MESSAGE_ID_MAX - number : number;
}

static int compare_rooms(const void *one, const void *other) {
    const struct room *a = one, *b = other;
    return (a->number > b->number) - (a->number < b->number);
}

static struct room *find_room(struct message_walk *walk, int64_t number) {
    return bsearch(&(struct room){.number = number}, walk->rooms, walk->room_count, sizeof *walk->rooms,
                   compare_rooms);
}

// --- cursors -------------------------------------------------------------------------------------------------

static int append_id(struct cursor *cursor, uint64_t id, struct err *err) {
    index_scan_skip(&cursor->rest, id);
    return buf_append(&cursor->ids, &id, sizeof id) == 0 ? 0 : out_of_memory(err);
}

static int load_from_statement(struct message_walk *walk, struct cursor *cursor, struct err *err) {
    static const enum statement statements[][2] = {
        [SOURCE_ROWS] = {STATEMENT_MESSAGES_AFTER, STATEMENT_MESSAGES_BEFORE},
        [SOURCE_TIMELINE] = {STATEMENT_TIMELINE_AFTER, STATEMENT_TIMELINE_BEFORE},
        [SOURCE_PINS] = {STATEMENT_PIN_AFTER, STATEMENT_PIN_BEFORE},
        [SOURCE_SAVED] = {STATEMENT_SAVED_AFTER, STATEMENT_SAVED_BEFORE},
        [SOURCE_UPDATE_NOTICES] = {STATEMENT_UPDATE_NOTICE_AFTER}};
    struct index_scan *rest = &cursor->rest;
    enum statement which = statements[cursor->source][rest->backward];
    struct row row = cursor->source == SOURCE_SAVED
                         ? ROW_BEGIN(walk->store, which, AS_SCAN(rest), AS_ID(walk->query->saved_by))
                         : ROW_BEGIN(walk->store, which, AS_SCAN(rest));
    size_t count = 0;
    int more = 1;
    for (; more == 1 && count < cursor->load && (more = row_next(&row, err)) == 1; count++)
        if (append_id(cursor, row_natural(&row, 0), err) != 0) more = -1;
    row_end(&row);
    if (more == 0 && count != 1) index_scan_end(rest); // Some statements return only the nearest ID.
    return more < 0 ? -1 : 0;
}

// Returns 1 if it has paused among folded replies, and otherwise 0 or -1.
static int load_from_threads(struct message_walk *walk, struct cursor *cursor, struct err *err) {
    uint64_t id;
    bool is_row = true;
    int rc = cursor->source == SOURCE_THREAD
                 ? thread_scan(walk->store, walk->query->thread, &cursor->rest, &id, err)
                 : thread_fold_scan(walk->store, &walk->fold, &cursor->rest, &id, &is_row, err);
    if (rc != 0) return -1;
    if (id == 0) index_scan_end(&cursor->rest);
    if (id == 0 || is_row) return id == 0 ? 0 : append_id(cursor, id, err);
    index_scan_skip(&cursor->rest, id);
    walk->query->position = id;
    return 1;
}

static bool has_filter(const struct message_query *query) {
    return query->author || query->has_files;
}

// The indexes of authors and of files would be faster, but they cover all rooms. The time of a search
// would then reveal when a user wrote in a hidden room.
static struct row begin_filter(struct message_walk *walk, const struct index_scan *range) {
    return ROW_BEGIN(walk->store, range->backward ? STATEMENT_FILTERED_BEFORE : STATEMENT_FILTERED_AFTER,
                     AS_SCAN(range), AS_NUMBER(walk->lowest_author), AS_NUMBER(walk->highest_author),
                     AS_NUMBER(walk->query->has_files));
}

// Loads the IDs that pass the filter, among a bounded number of the room's rows.
static int load_filtered(struct message_walk *walk, struct cursor *cursor, struct err *err) {
    struct index_scan *rest = &cursor->rest, range = *rest;
    int64_t edge;
    struct row row =
        ROW_BEGIN(walk->store, rest->backward ? STATEMENT_DISTANT_BEFORE : STATEMENT_DISTANT_AFTER,
                  AS_SCAN(rest), AS_NATURAL(cursor->load * ROWS_PER_ID));
    int more = row_take_number(&row, &edge, err);
    if (more < 0) return -1;
    if (more == 0)
        index_scan_end(rest);
    else if (rest->backward)
        range.above = (rest->below = (uint64_t)edge) - 1;
    else
        range.below = (rest->above = (uint64_t)edge) + 1;
    row = begin_filter(walk, &range);
    while ((more = row_next(&row, err)) == 1 && append_id(cursor, row_natural(&row, 0), err) == 0) continue;
    row_end(&row);
    return more == 0 ? 0 : -1;
}

// Drops the loaded IDs that do not pass the filter.
static int filter_loaded(struct message_walk *walk, struct cursor *cursor, struct err *err) {
    uint64_t *ids = (void *)cursor->ids.data;
    size_t count = cursor->ids.len / sizeof *ids, at = 0, kept = 0;
    if (count == 0) return 0;
    bool backward = cursor->rest.backward;
    struct index_scan range = {cursor->rest.room, ids[backward ? count - 1 : 0] - 1,
                               ids[backward ? 0 : count - 1] + 1, backward};
    struct row row = begin_filter(walk, &range);
    int more;
    while ((more = row_next(&row, err)) == 1)
        for (uint64_t id = row_natural(&row, 0); at < count && convert(walk, ids[at]) <= convert(walk, id);
             at++)
            if (ids[at] == id) ids[kept++] = id;
    row_end(&row);
    cursor->ids.len = kept * sizeof *ids;
    return more;
}

// Loads the next IDs, which may be none, and narrows cursor->rest. Returns 1 to end the run, 0, or -1.
static int load(struct message_walk *walk, struct cursor *cursor, struct err *err) {
    cursor->ids.len = cursor->at = 0;
    cursor->load = cursor->load == 0 ? FIRST_LOAD : cursor->load << (cursor->load < LARGEST_LOAD);
    bool filters = has_filter(walk->query);
    int rc;
    if (cursor->source == SOURCE_ROWS && filters) return load_filtered(walk, cursor, err);
    if (cursor->source == SOURCE_CANDIDATES)
        rc = message_index_scan(walk->store, &cursor->rest, walk->query->probe, cursor->load / IDS_PER_BLOCK,
                                &cursor->ids, err);
    else if (cursor->source == SOURCE_THREAD || cursor->source == SOURCE_UNFOLDED)
        rc = load_from_threads(walk, cursor, err);
    else
        rc = load_from_statement(walk, cursor, err);
    return rc == 0 && filters ? filter_loaded(walk, cursor, err) : rc;
}

// Drops the IDs that the walk has passed, and updates the cursor's rank.
static void catch_up(const struct message_walk *walk, struct cursor *cursor) {
    struct index_scan *rest = &cursor->rest;
    for (; cursor->at < cursor->ids.len; cursor->at += sizeof(uint64_t)) {
        uint64_t id;
        memcpy(&id, cursor->ids.data + cursor->at, sizeof id);
        cursor->rank = convert(walk, id);
        if (cursor->rank >= walk->next) return;
    }
    index_scan_skip(rest, convert(walk, walk->next - 1));
    cursor->rank =
        index_scan_is_empty(rest) ? ENDED : convert(walk, rest->backward ? rest->below - 1 : rest->above + 1);
}

// --- heap ----------------------------------------------------------------------------------------------------

static struct cursor *cursors_of(const struct message_walk *walk, size_t *count) {
    *count = walk->cursors.len / sizeof(struct cursor);
    return (void *)walk->cursors.data;
}

// Restores the heap after the rank of the cursor at `place` has increased.
static void sink(struct cursor *cursors, size_t count, size_t place) {
    struct cursor moved = cursors[place];
    for (size_t child; (child = 2 * place + 1) < count; place = child) {
        child += child + 1 < count && cursors[child + 1].rank < cursors[child].rank;
        if (cursors[child].rank >= moved.rank) break;
        cursors[place] = cursors[child];
    }
    cursors[place] = moved;
}

// Adds a cursor for the IDs in (above, until].
static int add_cursor(struct message_walk *walk, enum source source, int64_t room, uint64_t above,
                      uint64_t until, struct err *err) {
    const struct message_query *query = walk->query;
    if (query->before != 0 && until >= query->before) until = query->before - 1;
    struct cursor cursor = {.source = source, .rest = {room, above, until + 1, query->backward}};
    catch_up(walk, &cursor);
    if (cursor.rank == ENDED) return 0;
    return buf_append(&walk->cursors, &cursor, sizeof cursor) == 0 ? 0 : out_of_memory(err);
}

static bool has_probe(const struct message_query *query) {
    return query->probe && query->probe->count > 0;
}

static enum source source_of_rooms(const struct message_query *query) {
    if (query->pinned) return SOURCE_PINS;
    if (query->saved_by != NULL) return SOURCE_SAVED;
    if (query->thread != 0) return SOURCE_THREAD;
    if (has_probe(query) || has_filter(query)) return SOURCE_ROWS;
    return query->fold != 0 ? SOURCE_UNFOLDED : query->timeline ? SOURCE_TIMELINE : SOURCE_ROWS;
}

static int list_room(struct message_walk *walk, const struct room *room, struct err *err) {
    uint64_t last = walk->last_id, indexed = walk->indexed < last ? walk->indexed : last;
    if ((walk->query->kinds & MESSAGE_UPDATE_NOTICE) != 0 &&
        add_cursor(walk, SOURCE_UPDATE_NOTICES, room->number, room->floor, last, err) != 0)
        return -1;
    if (add_cursor(walk, SOURCE_CANDIDATES, room->number, room->floor, indexed, err) != 0) return -1;
    return add_cursor(walk, source_of_rooms(walk->query), room->number,
                      room->floor > indexed ? room->floor : indexed, last, err);
}

static void free_cursors(struct message_walk *walk) {
    size_t count;
    struct cursor *cursors = cursors_of(walk, &count);
    for (size_t i = 0; i < count; i++) buf_free(&cursors[i].ids);
    buf_free(&walk->cursors);
}

static int build_heap(struct message_walk *walk, struct err *err) {
    size_t count;
    free_cursors(walk);
    for (size_t i = 0; i < walk->room_count; i++)
        if (list_room(walk, &walk->rooms[i], err) != 0) return -1;
    struct cursor *cursors = cursors_of(walk, &count);
    for (size_t place = count / 2; place > 0; place--) sink(cursors, count, place - 1);
    return 0;
}

// Moves walk->next towards the next ID. Returns a cursor with that rank, which either must be loaded
// first or has the ID. Returns NULL at the end.
static struct cursor *advance(struct message_walk *walk) {
    size_t count;
    struct cursor *first = cursors_of(walk, &count);
    while (count > 0 && first->rank < walk->next) {
        catch_up(walk, first);
        sink(first, count, 0);
    }
    if (count == 0 || first->rank == ENDED) return NULL;
    walk->next = first->rank;
    return first;
}

// --- rows ----------------------------------------------------------------------------------------------------

struct run {
    struct message_walk *walk;
    message_callback *each;
    void *context;
    struct err *err;
    bool hidden; // This describes the current row.
    bool ended, failed;
    int count;
};

// Returns 1 if the query's rules for replies leave the row out, 0 if not, or -1.
static int omits_reply(struct message_walk *walk, const struct stored_message *message, struct err *err) {
    const struct message_query *query = walk->query;
    if (message->kind == MESSAGE_UPDATE_NOTICE) return 0;
    if (query->thread != 0) return message->thread != query->thread && message->id != query->thread;
    if (query->timeline) return message->thread != 0 && !message->in_room;
    return thread_fold_covers(walk->store, &walk->fold, message->id, message->thread, err);
}

static bool take_row(const struct stored_message *message, void *context) {
    struct run *run = context;
    const struct message_query *query = run->walk->query;
    // Access check: the ID of a root comes from the client.
    const struct room *room = find_room(run->walk, message->room);
    if (room == NULL || message->id <= room->floor || message->clock < room->since) return true;
    if (run->hidden || !stored_message_is(message, query->kinds)) return true;
    if (query->author && !uuid_equal(query->author, &message->author)) return true;
    int omitted = omits_reply(run->walk, message, run->err);
    run->failed = omitted < 0;
    if (omitted != 0) return true;
    run->count++;
    run->ended = !run->each(message, run->context);
    return true;
}

static int read_row(struct run *run, enum source source) {
    struct message_walk *walk = run->walk;
    uint64_t id = walk->query->position = convert(walk, walk->next++);
    run->hidden = false;
    int found = source == SOURCE_UPDATE_NOTICES
                    ? store_update_notice(walk->store, id, take_row, run, run->err)
                    : message_read(walk->store, id, &run->hidden, take_row, run, run->err);
    return found < 0 || run->failed ? -1 : 0;
}

// --- walks ---------------------------------------------------------------------------------------------------

static int read_boundary(struct message_walk *walk, uint64_t *indexed, struct err *err) {
    *indexed = 0;
    if (!has_probe(walk->query) || source_of_rooms(walk->query) != SOURCE_ROWS) return 0;
    return message_index_boundary(walk->store, indexed, err);
}

// A UUID that was deleted and imported again has several numbers. take_row skips the other authors between
// them. The range has the account's number even before its first message, which may be in a hidden room.
static int find_author(struct message_walk *walk, struct err *err) {
    walk->lowest_author = INT64_MIN;
    walk->highest_author = INT64_MAX;
    if (walk->query->author == NULL) return 0;
    struct row row = ROW_BEGIN(walk->store, STATEMENT_AUTHOR_NUMBERS, AS_ID(walk->query->author));
    int found = row_next(&row, err);
    if (found == 1) {
        walk->lowest_author = row_number(&row, 0);
        walk->highest_author = row_number(&row, 1);
    }
    row_end(&row);
    return found < 0 ? -1 : 0;
}

static int start(struct message_walk *walk, const struct room_view *views, struct err *err) {
    const struct message_query *query = walk->query;
    struct history_state state;
    for (size_t i = 0; i < walk->room_count; i++)
        walk->rooms[i] = (struct room){views[i].number, views[i].floor, views[i].since};
    qsort(walk->rooms, walk->room_count, sizeof *walk->rooms, compare_rooms);
    if (query->fold != 0) walk->fold_view = *views;
    walk->next = convert(walk, query->position < MESSAGE_ID_MAX ? query->position : MESSAGE_ID_MAX) + 1;
    if (store_history_state(walk->store, &state, err) != 0) return -1;
    walk->last_id = state.last_id;
    if (find_author(walk, err) != 0 || read_boundary(walk, &walk->indexed, err) != 0) return -1;
    return build_heap(walk, err);
}

struct message_walk *message_walk_open(struct store *store, const struct room_view *views, size_t count,
                                       struct message_query *query, struct err *err) {
    assert((query->kinds & MESSAGE_UPDATE_NOTICE) == 0 || !query->backward);
    assert(count == 1 || (query->thread == 0 && query->fold == 0));
    struct message_walk *walk = calloc(1, sizeof *walk + count * sizeof *walk->rooms);
    if (walk == NULL) {
        (void)out_of_memory(err);
        return NULL;
    }
    walk->store = store;
    walk->query = query;
    walk->room_count = count;
    if (start(walk, views, err) == 0) return walk;
    message_walk_close(walk);
    return NULL;
}

// The node may have installed another node's database since the last run, and that index may end earlier.
static int check_boundary(struct message_walk *walk, struct err *err) {
    uint64_t indexed;
    if (read_boundary(walk, &indexed, err) != 0) return -1;
    if (indexed >= walk->indexed) return 0;
    walk->indexed = indexed;
    return build_heap(walk, err);
}

int message_walk_run(struct message_walk *walk, message_callback *each, void *context, struct err *err) {
    struct message_query *query = walk->query;
    struct run run = {walk, each, context, .err = err};
    struct cursor *cursor;
    query->finished = false;
    walk->fold = (struct thread_fold){.view = &walk->fold_view, .until = query->fold};
    if (check_boundary(walk, err) != 0) return -1;
    for (unsigned scanned = 0; (cursor = advance(walk)) != NULL;) {
        int rc;
        if (cursor->at == cursor->ids.len) {
            rc = load(walk, cursor, err);
            catch_up(walk, cursor);
            sink(cursor, walk->cursors.len / sizeof *cursor, 0);
        } else {
            rc = run.ended || scanned++ == query->scan_max ? 1 : read_row(&run, cursor->source);
        }
        if (rc < 0) return -1;
        if (rc == 1 || (query->should_pause && query->should_pause(context))) return run.count;
    }
    query->finished = true;
    if (!query->backward && query->position < walk->last_id) query->position = walk->last_id;
    return run.count;
}

void message_walk_leave(struct message_walk *walk, int64_t room) {
    size_t count;
    struct cursor *cursors = cursors_of(walk, &count);
    find_room(walk, room)->floor = MESSAGE_ID_MAX;
    for (size_t i = 0; i < count; i++)
        if (cursors[i].rest.room == room) index_scan_end(&cursors[i].rest);
}

void message_walk_close(struct message_walk *walk) {
    if (walk == NULL) return;
    free_cursors(walk);
    free(walk);
}

int store_messages_in(struct store *store, const struct room_view *views, size_t count,
                      struct message_query *query, message_callback *each, void *context, struct err *err) {
    struct message_walk *walk = message_walk_open(store, views, count, query, err);
    int rc = walk ? message_walk_run(walk, each, context, err) : -1;
    message_walk_close(walk);
    return rc;
}

int store_enlarge_cache(struct store *reader, struct err *err) {
    return store_exec(reader, "PRAGMA cache_size = -32768", err);
}
