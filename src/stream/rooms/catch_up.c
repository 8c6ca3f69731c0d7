// Reads stored messages for subscribers that are behind. See catch_up.h.
#include "stream/rooms/catch_up.h"

#include "base/log.h"
#include "stream/rooms/generation.h"
#include "stream/rooms/subscription.h"

#include <stdlib.h>
#include <string.h>

#define PAGE_ROWS  1000u
#define PAGE_BYTES ((size_t)256 * 1024) // The row that reaches this size ends the page.

bool room_filter_selects(const struct room_filter *filter, const struct room_ref *room,
                         enum room_scope scope) {
    if (scope == ROOMS_ALL && filter->no_direct) return false;
    // Access check: the feed offers the events of General to every subscription.
    if (filter->guest && room_is_general(&room->uuid)) return false;
    if (filter->single)
        return room->direct == filter->room.direct && uuid_equal(&room->uuid, &filter->room.uuid);
    return scope <= filter->scope;
}

// The state of reading one page.
struct scan {
    struct catch_up_page *page;
    struct store *store;
    struct err *err;
    struct buf views; // struct room_view: the selected rooms that the account can read
    uint64_t clock;   // the database's revision
    uint64_t too_new; // the ID of the first row that is beyond page->clock, or 0
    size_t bytes;
    bool failed;
};

static bool out_of_memory(struct scan *scan) {
    err_set(scan->err, ERR_MEMORY, "out of memory");
    scan->failed = true;
    return false;
}

static bool add_view(const struct room_view *view, void *context) {
    struct scan *scan = context;
    if (!room_filter_selects(&scan->page->filter, &view->ref, room_view_scope(view))) return true;
    if (view->lost > scan->page->lost) scan->page->lost = view->lost;
    return buf_append(&scan->views, view, sizeof *view) == 0 || out_of_memory(scan);
}

// Fills scan->views, and sets page->lost.
static int find_rooms(struct scan *scan) {
    const struct room_filter *filter = &scan->page->filter;
    struct room_view view;
    int found;
    if (filter->single) {
        found = store_room_view(scan->store, &filter->account, &filter->room, &view, scan->err);
        if (found == 1) (void)add_view(&view, scan);
    } else {
        found = store_room_views(scan->store, &filter->account, filter->scope, add_view, scan, scan->err);
    }
    return found < 0 || scan->failed ? -1 : 0;
}

static int list_rows(struct scan *scan, struct message_query *query, message_callback *each) {
    const struct room_view *views = (const void *)scan->views.data;
    int count =
        store_messages_in(scan->store, views, scan->views.len / sizeof *views, query, each, scan, scan->err);
    return count < 0 || scan->failed ? -1 : 0;
}

// Moves the start of the page back over one of the latest messages.
static bool step_back(const struct stored_message *row, void *context) {
    struct catch_up_page *page = ((struct scan *)context)->page;
    page->start.id = row->id - 1;
    return --page->start.last > 0;
}

static bool add_row(const struct stored_message *row, void *context) {
    struct scan *scan = context;
    struct catch_up_page *page = scan->page;
    const struct room_view *view = (const void *)scan->views.data;
    char uuid[UUID_TEXT_SIZE];
    if (row->clock > page->clock && scan->clock > page->clock) {
        scan->too_new = row->id;
        return false;
    }
    if (row->at_ms < page->since_ms) return true;
    while (view->number != row->room) view++; // Only the rows of these views are listed.
    struct room_event event = room_event_of_row(row);
    event.direct = view->ref.direct;
    event.room = view->ref.uuid;
    if (view->name[0] == '\0') uuid_format(&view->ref.uuid, uuid); // The other user was deleted.
    event.room_name = str_of(view->name[0] != '\0' ? view->name : uuid);
    bool annotated = page->filter.events & ROOM_WANTS_UPDATED;
    struct catch_up_row added = {row->id, delivery_create(&event, annotated, scan->store, scan->err)};
    scan->failed = added.delivery == NULL;
    if (scan->failed) return false;
    if (buf_append(&page->rows, &added, sizeof added) != 0) {
        delivery_unref(added.delivery);
        return out_of_memory(scan);
    }
    scan->bytes += added.delivery->size;
    return scan->bytes < PAGE_BYTES;
}

static int read_rows(struct scan *scan) {
    struct catch_up_page *page = scan->page;
    struct message_query query = {.position = page->start.id + 1,
                                  .backward = true,
                                  .kinds = MESSAGES_HISTORY,
                                  .scan_max = CATCH_UP_LAST_MAX};
    if (page->start.last > 0 && list_rows(scan, &query, step_back) != 0) return -1;
    page->start.last = 0;
    query = (struct message_query){
        .position = page->start.id, .kinds = MESSAGES_LIVE | MESSAGE_IMPORTED, .scan_max = PAGE_ROWS};
    if (page->filter.events & ROOM_WANTS_UPDATED) query.kinds |= MESSAGE_UPDATE_NOTICE;
    if (list_rows(scan, &query, add_row) != 0) return -1;
    page->reached = scan->too_new != 0 ? scan->too_new - 1 : query.position;
    page->finished = scan->too_new == 0 && query.finished;
    return 0;
}

static int read_page(struct catch_up_page *page, struct store *store, struct err *err) {
    struct generation generation;
    if (generation_of(store, &generation, err) != 0) return -1;
    page->generation = generation.tag;
    struct scan scan = {.page = page, .store = store, .err = err, .clock = generation.clock};
    int rc = find_rooms(&scan) == 0 ? read_rows(&scan) : -1;
    buf_free(&scan.views);
    return rc;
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
    *reader =
        (struct catch_up_reader){.directory = directory, .pool = pool_open("catch up", 1, SIZE_MAX, err)};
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
