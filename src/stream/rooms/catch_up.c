// Reads stored messages for subscribers that are behind. See catch_up.h.
#include "stream/rooms/catch_up.h"

#include "base/log.h"
#include "stream/rooms/generation.h"

#include <stdlib.h>
#include <string.h>

#define PAGE_ROWS  1000u
#define PAGE_BYTES ((size_t)256 * 1024) // The row that reaches this size ends the page.

bool room_filter_selects(const struct room_filter *filter, const struct room_ref *room) {
    if (room->direct && filter->no_direct) return false;
    if (filter->single)
        return room->direct == filter->room.direct && uuid_equal(&room->uuid, &filter->room.uuid);
    return filter->scope == ROOMS_ALL || (!room->direct && !room_is_general(&room->uuid));
}

// The state of reading one page.
struct scan {
    struct catch_up_page *page;
    struct store *store;
    struct err *err;
    struct room_view view; // of the filter's single room
    uint64_t clock;        // the database's revision
    uint64_t too_new;      // the ID of the first row that is beyond page->clock, or 0
    size_t bytes;
    bool failed;
};

static int list_rows(struct scan *scan, struct message_query *query, message_callback *each) {
    const struct room_filter *filter = &scan->page->filter;
    int count = filter->single ? store_messages_in(scan->store, &scan->view, query, each, scan, scan->err)
                               : store_messages_of(scan->store, &filter->account, filter->scope, query, each,
                                                   scan, scan->err);
    return count < 0 || scan->failed ? -1 : 0;
}

// Moves the start of the page back over one of the latest messages.
static bool step_back(const struct stored_message *row, void *context) {
    struct catch_up_page *page = ((struct scan *)context)->page;
    struct room_ref room = stored_message_room(row, &page->filter.account);
    if (!room_filter_selects(&page->filter, &room)) return true;
    page->start.id = row->id - 1;
    return --page->start.last > 0;
}

static bool add_row(const struct stored_message *row, void *context) {
    struct scan *scan = context;
    struct catch_up_page *page = scan->page;
    struct room_ref room = stored_message_room(row, &page->filter.account);
    char name[LOGIN_MAX_BYTES + 1];
    if (row->clock > page->clock && scan->clock > page->clock) {
        scan->too_new = row->id;
        return false;
    }
    if (row->at_ms < page->since_ms || !room_filter_selects(&page->filter, &room)) return true;
    struct room_event event = room_event_of_row(row);
    scan->failed = room_event_set_room(&event, scan->store, &room, name, scan->err) != 0;
    if (scan->failed) return false;
    struct catch_up_row added = {row->id, delivery_new(&event)};
    if (added.delivery == NULL || buf_append(&page->rows, &added, sizeof added) != 0) {
        delivery_unref(added.delivery);
        err_set(scan->err, ERR_MEMORY, "out of memory");
        scan->failed = true;
        return false;
    }
    scan->bytes += added.delivery->size;
    return scan->bytes < PAGE_BYTES;
}

static bool note_lost(const struct room_view *view, void *context) {
    struct catch_up_page *page = context;
    if (view->lost > page->lost && room_filter_selects(&page->filter, &view->ref)) page->lost = view->lost;
    return true;
}

// Sets page->lost. Returns 1, or 0 if the account can no longer read the filter's single room, or -1.
static int find_rooms(struct scan *scan) {
    struct catch_up_page *page = scan->page;
    const struct room_filter *filter = &page->filter;
    if (!filter->single)
        return store_room_views(scan->store, &filter->account, filter->scope, note_lost, page, scan->err) < 0
                   ? -1
                   : 1;
    int found = store_room_view(scan->store, &filter->account, &filter->room, &scan->view, scan->err);
    if (found == 1) page->lost = scan->view.lost;
    return found;
}

static int read_page(struct catch_up_page *page, struct store *store, struct err *err) {
    struct scan scan = {.page = page, .store = store, .err = err};
    struct generation generation;
    struct history_state history;
    if (generation_of(store, &generation, err) != 0 || store_history_state(store, &history, err) != 0)
        return -1;
    page->generation = generation.tag;
    scan.clock = generation.clock;
    int readable = find_rooms(&scan);
    if (readable < 0) return -1;
    struct message_query query = {.position = page->start.id + 1,
                                  .backward = true,
                                  .kinds = MESSAGES_HISTORY,
                                  .scan_max = CATCH_UP_LAST_MAX};
    if (readable && page->start.last > 0 && list_rows(&scan, &query, step_back) != 0) return -1;
    page->start.last = 0;
    query = (struct message_query){.position = readable ? page->start.id : history.last_id,
                                   .kinds = MESSAGES_LIVE | MESSAGE_IMPORTED,
                                   .scan_max = PAGE_ROWS,
                                   .finished = !readable};
    if (readable && list_rows(&scan, &query, add_row) != 0) return -1;
    page->reached = scan.too_new != 0 ? scan.too_new - 1 : query.position;
    page->finished = scan.too_new == 0 && query.finished;
    return 0;
}

static void work(struct job *job) {
    struct catch_up_page *page = (struct catch_up_page *)job;
    struct catch_up_reader *reader = page->reader;
    struct err err;
    if (reader->store == NULL) reader->store = store_open_reader(reader->directory, &err);
    if (reader->store != NULL && store_hold(reader->store, 0, &err) == 0) {
        page->done = read_page(page, reader->store, &err) == 0;
        store_release(reader->store);
    }
    if (!page->done) log_error(L_MSG("cannot read stored messages for a subscriber"), L_STR("why", err.text));
}

int catch_up_open(struct catch_up_reader *reader, const char *directory, struct err *err) {
    // Each subscription waits for at most one page, so the connection limit bounds the queue.
    *reader = (struct catch_up_reader){.directory = directory, .pool = pool_open(1, SIZE_MAX, err)};
    return reader->pool != NULL ? 0 : -1;
}

void catch_up_close(struct catch_up_reader *reader) {
    pool_close(reader->pool);
    store_close(reader->store);
    *reader = (struct catch_up_reader){0};
}

bool catch_up_submit(struct catch_up_reader *reader, struct catch_up_page *page) {
    page->reader = reader;
    page->job.work = work;
    return reader->pool != NULL && pool_submit(reader->pool, &page->job);
}

void catch_up_page_free(struct catch_up_page *page) {
    const struct catch_up_row *rows = (const void *)page->rows.data;
    for (size_t i = 0; i < page->rows.len / sizeof *rows; i++) delivery_unref(rows[i].delivery);
    buf_free(&page->rows);
    free(page);
}
