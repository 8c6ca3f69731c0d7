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

// See uses_rooms.
#define MISSES          64
#define MISSES_PER_ROOM 8

enum source {
    SOURCE_ROWS,
    SOURCE_TIMELINE,
    SOURCE_PINS,
    SOURCE_SAVED,
    SOURCE_UPDATE_NOTICES,
    SOURCE_AUTHOR,
    SOURCE_FILES,
    SOURCE_THREAD,
    SOURCE_UNFOLDED,
    SOURCE_CANDIDATES,
};

struct cursor {
    uint64_t rank; // The cursor has no ID of a lower rank. If an ID is loaded, this is its rank.
    enum source source;
    struct index_scan
        rest; // the IDs that have not been loaded; `room` is the author's number for SOURCE_AUTHOR
    struct buf ids;
    size_t at; // the offset of the first loaded ID that the walk has not passed
    unsigned load;
};

// A list is the union of its cursors, which form a heap by rank.
enum { LIST_AUTHOR, LIST_FILES, LIST_ROOMS, LISTS };
struct list {
    bool is_used;
    struct buf cursors;
};

struct room {
    int64_t number;
    uint64_t floor, since; // See struct room_view.
};

struct message_walk {
    struct store *store;
    struct message_query *query;
    struct list lists[LISTS];
    uint64_t next;    // the lowest rank that has not been examined
    uint64_t last_id; // at the start of the walk
    uint64_t indexed; // The walk uses the search index up to this ID.
    size_t misses_left;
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

static int load_from_statement(struct message_walk *walk, struct cursor *cursor, size_t most,
                               struct err *err) {
    static const enum statement statements[][2] = {
        [SOURCE_ROWS] = {STATEMENT_MESSAGES_AFTER, STATEMENT_MESSAGES_BEFORE},
        [SOURCE_TIMELINE] = {STATEMENT_TIMELINE_AFTER, STATEMENT_TIMELINE_BEFORE},
        [SOURCE_PINS] = {STATEMENT_PIN_AFTER, STATEMENT_PIN_BEFORE},
        [SOURCE_SAVED] = {STATEMENT_SAVED_AFTER, STATEMENT_SAVED_BEFORE},
        [SOURCE_UPDATE_NOTICES] = {STATEMENT_UPDATE_NOTICE_AFTER},
        [SOURCE_AUTHOR] = {STATEMENT_AUTHORED_AFTER, STATEMENT_AUTHORED_BEFORE},
        [SOURCE_FILES] = {STATEMENT_WITH_FILES_AFTER, STATEMENT_WITH_FILES_BEFORE}};
    struct index_scan *rest = &cursor->rest;
    enum statement which = statements[cursor->source][rest->backward];
    struct row row = cursor->source == SOURCE_SAVED
                         ? ROW_BEGIN(walk->store, which, AS_SCAN(rest), AS_ID(walk->query->saved_by))
                         : ROW_BEGIN(walk->store, which, AS_SCAN(rest));
    size_t count = 0;
    int more = 1;
    for (; more == 1 && count < most && (more = row_next(&row, err)) == 1; count++)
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

// Loads the next IDs, which may be none, and narrows cursor->rest. Returns 1 to end the run, 0, or -1.
static int load(struct message_walk *walk, struct cursor *cursor, struct err *err) {
    cursor->ids.len = cursor->at = 0;
    cursor->load = cursor->load == 0 ? FIRST_LOAD : cursor->load << (cursor->load < LARGEST_LOAD);
    if (cursor->source == SOURCE_CANDIDATES)
        return message_index_scan(walk->store, &cursor->rest, walk->query->probe,
                                  cursor->load / IDS_PER_BLOCK, &cursor->ids, err);
    if (cursor->source == SOURCE_THREAD || cursor->source == SOURCE_UNFOLDED)
        return load_from_threads(walk, cursor, err);
    return load_from_statement(walk, cursor, cursor->load, err);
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

// --- lists ---------------------------------------------------------------------------------------------------

static struct cursor *cursors_of(const struct list *list, size_t *count) {
    *count = list->cursors.len / sizeof(struct cursor);
    return (void *)list->cursors.data;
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

static void build_heap(struct list *list) {
    size_t count;
    struct cursor *cursors = cursors_of(list, &count);
    for (size_t place = count / 2; place > 0; place--) sink(cursors, count, place - 1);
}

// Adds a cursor for the IDs in (above, until].
static int add_cursor(struct message_walk *walk, struct list *list, enum source source, int64_t key,
                      uint64_t above, uint64_t until, struct err *err) {
    const struct message_query *query = walk->query;
    if (query->before != 0 && until >= query->before) until = query->before - 1;
    struct cursor cursor = {.source = source, .rest = {key, above, until + 1, query->backward}};
    catch_up(walk, &cursor);
    if (cursor.rank == ENDED) return 0;
    return buf_append(&list->cursors, &cursor, sizeof cursor) == 0 ? 0 : out_of_memory(err);
}

// A UUID that was deleted and imported again has several numbers.
static int list_author(struct message_walk *walk, uint64_t above, struct err *err) {
    struct row row = ROW_BEGIN(walk->store, STATEMENT_AUTHOR_NUMBERS, AS_ID(walk->query->author));
    struct list *list = &walk->lists[LIST_AUTHOR];
    int more;
    while ((more = row_next(&row, err)) == 1 &&
           add_cursor(walk, list, SOURCE_AUTHOR, row_number(&row, 0), above, walk->last_id, err) == 0)
        continue;
    row_end(&row);
    return more == 0 ? 0 : -1;
}

static bool has_probe(const struct message_query *query) {
    return query->probe && query->probe->count > 0;
}

static enum source source_of_rooms(const struct message_query *query) {
    if (query->pinned) return SOURCE_PINS;
    if (query->saved_by != NULL) return SOURCE_SAVED;
    if (query->thread != 0) return SOURCE_THREAD;
    if (has_probe(query) || query->author || query->has_files) return SOURCE_ROWS;
    return query->fold != 0 ? SOURCE_UNFOLDED : query->timeline ? SOURCE_TIMELINE : SOURCE_ROWS;
}

static int list_room(struct message_walk *walk, const struct room *room, struct err *err) {
    struct list *list = &walk->lists[LIST_ROOMS];
    uint64_t last = walk->last_id, indexed = walk->indexed < last ? walk->indexed : last;
    if ((walk->query->kinds & MESSAGE_UPDATE_NOTICE) != 0 &&
        add_cursor(walk, list, SOURCE_UPDATE_NOTICES, room->number, room->floor, last, err) != 0)
        return -1;
    if (add_cursor(walk, list, SOURCE_CANDIDATES, room->number, room->floor, indexed, err) != 0) return -1;
    return add_cursor(walk, list, source_of_rooms(walk->query), room->number,
                      room->floor > indexed ? room->floor : indexed, last, err);
}

static void free_lists(struct message_walk *walk) {
    for (struct list *list = walk->lists; list < walk->lists + LISTS; list++) {
        size_t count;
        struct cursor *cursors = cursors_of(list, &count);
        for (size_t i = 0; i < count; i++) buf_free(&cursors[i].ids);
        buf_free(&list->cursors);
    }
}

static int build_lists(struct message_walk *walk, struct err *err) {
    uint64_t above = MESSAGE_ID_MAX;
    free_lists(walk);
    for (size_t i = 0; i < walk->room_count; i++) {
        const struct room *room = &walk->rooms[i];
        if (list_room(walk, room, err) != 0) return -1;
        if (room->floor < above) above = room->floor;
    }
    if (walk->lists[LIST_AUTHOR].is_used && list_author(walk, above, err) != 0) return -1;
    if (walk->lists[LIST_FILES].is_used &&
        add_cursor(walk, &walk->lists[LIST_FILES], SOURCE_FILES, 0, above, walk->last_id, err) != 0)
        return -1;
    for (size_t i = 0; i < LISTS; i++) build_heap(&walk->lists[i]);
    return 0;
}

// The index of an author or of files is usually the narrowest, so the walk starts without the list of rooms, and finds
// the room in each row. The list joins once the rows of other rooms have cost about as much as reading it.
static bool uses_rooms(const struct message_walk *walk) {
    return walk->misses_left == 0;
}

// Only the list of rooms applies the search index. It joins at once, unless another list has fewer IDs than the walk may miss.
static int choose_for_words(struct message_walk *walk, struct err *err) {
    for (struct list *list = walk->lists; list < walk->lists + LIST_ROOMS; list++) {
        size_t count;
        struct cursor *cursors = cursors_of(list, &count);
        bool is_short = list->is_used;
        for (size_t i = 0; i < count; i++) {
            struct cursor *cursor = &cursors[i];
            if (load_from_statement(walk, cursor, walk->misses_left, err) != 0) return -1;
            is_short &= cursor->ids.len / sizeof(uint64_t) < walk->misses_left;
            catch_up(walk, cursor);
        }
        build_heap(list);
        if (is_short) return 0;
    }
    walk->misses_left = 0;
    return 0;
}

// Moves walk->next towards the next ID that all lists have. Returns a cursor with that rank, which either must be
// loaded first or has the ID. Returns NULL at the end.
static struct cursor *intersect(struct message_walk *walk, struct list **of) {
    struct cursor *first = NULL;
    for (size_t i = 0, count; i < (uses_rooms(walk) ? LISTS : LIST_ROOMS);) {
        *of = &walk->lists[i++];
        if (!(*of)->is_used) continue;
        first = cursors_of(*of, &count);
        while (count > 0 && first->rank < walk->next) {
            catch_up(walk, first);
            sink(first, count, 0);
        }
        if (count == 0 || first->rank == ENDED) return NULL;
        if (first->rank > walk->next) {
            walk->next = first->rank;
            i = 0;
        } else if (first->at == first->ids.len) {
            break;
        }
    }
    return first;
}

// --- rows ----------------------------------------------------------------------------------------------------

struct run {
    struct message_walk *walk;
    message_callback *each;
    void *context;
    struct err *err;
    bool hidden, is_foreign; // These describe the current row.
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
    // Access check: the IDs of an author and of files come from all rooms, and that of a root from the client.
    const struct room *room = find_room(run->walk, message->room);
    run->is_foreign = room == NULL || message->id <= room->floor || message->clock < room->since;
    if (run->is_foreign || run->hidden || !stored_message_is(message, run->walk->query->kinds)) return true;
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
    run->hidden = run->is_foreign = false;
    int found = source == SOURCE_UPDATE_NOTICES
                    ? store_update_notice(walk->store, id, take_row, run, run->err)
                    : message_read(walk->store, id, &run->hidden, take_row, run, run->err);
    if (!uses_rooms(walk) && run->is_foreign) walk->misses_left--;
    return found < 0 || run->failed ? -1 : 0;
}

// --- walks ---------------------------------------------------------------------------------------------------

static int read_boundary(struct message_walk *walk, uint64_t *indexed, struct err *err) {
    *indexed = 0;
    if (!has_probe(walk->query) || source_of_rooms(walk->query) != SOURCE_ROWS) return 0;
    return message_index_boundary(walk->store, indexed, err);
}

static int start(struct message_walk *walk, const struct room_view *views, struct err *err) {
    const struct message_query *query = walk->query;
    struct history_state state;
    for (size_t i = 0; i < walk->room_count; i++)
        walk->rooms[i] = (struct room){views[i].number, views[i].floor, views[i].since};
    qsort(walk->rooms, walk->room_count, sizeof *walk->rooms, compare_rooms);
    if (query->fold != 0) walk->fold_view = *views;
    walk->lists[LIST_AUTHOR].is_used = query->author != NULL;
    walk->lists[LIST_FILES].is_used = query->has_files;
    walk->lists[LIST_ROOMS].is_used = true;
    if ((query->author || query->has_files) && source_of_rooms(query) == SOURCE_ROWS)
        walk->misses_left = MISSES + MISSES_PER_ROOM * walk->room_count;
    walk->next = convert(walk, query->position < MESSAGE_ID_MAX ? query->position : MESSAGE_ID_MAX) + 1;
    if (store_history_state(walk->store, &state, err) != 0) return -1;
    walk->last_id = state.last_id;
    if (read_boundary(walk, &walk->indexed, err) != 0 || build_lists(walk, err) != 0) return -1;
    return has_probe(query) && !uses_rooms(walk) ? choose_for_words(walk, err) : 0;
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
    return build_lists(walk, err);
}

int message_walk_run(struct message_walk *walk, message_callback *each, void *context, struct err *err) {
    struct message_query *query = walk->query;
    struct run run = {walk, each, context, .err = err};
    struct cursor *cursor;
    struct list *list;
    query->finished = false;
    walk->fold = (struct thread_fold){.view = &walk->fold_view, .until = query->fold};
    if (check_boundary(walk, err) != 0) return -1;
    for (unsigned scanned = 0; (cursor = intersect(walk, &list)) != NULL;) {
        int rc;
        if (cursor->at == cursor->ids.len) {
            rc = load(walk, cursor, err);
            catch_up(walk, cursor);
            sink(cursor, list->cursors.len / sizeof *cursor, 0);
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
    struct cursor *cursors = cursors_of(&walk->lists[LIST_ROOMS], &count);
    find_room(walk, room)->floor = MESSAGE_ID_MAX;
    for (size_t i = 0; i < count; i++)
        if (cursors[i].rest.room == room) index_scan_end(&cursors[i].rest);
}

void message_walk_close(struct message_walk *walk) {
    if (walk == NULL) return;
    free_lists(walk);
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
