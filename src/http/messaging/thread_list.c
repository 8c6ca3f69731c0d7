// Describes a user's followed threads, or one thread, on a thread of the history pool. See thread_list.h.
#include "http/messaging/thread_list.h"

#include "http/messaging/page_authors.h"
#include "store/messages/follows.h"
#include "store/messages/threads.h"

#define PAGE_THREADS 100               // The most threads in a page, before the older marked threads.
#define PAGE_BYTES   ((size_t)4 << 20) // A page ends with the thread that exceeds this size.

struct page {
    struct thread_request *request;
    struct store *store;
    struct err *err;
    struct json_writer json;
    struct page_authors authors;
    const struct room_view *view; // the room of the current thread
    unsigned count;
    bool failed;
};

struct message_field {
    struct page *page;
    const char *name;
    bool written;
};

static bool take_message(const struct stored_message *message, void *context) {
    struct message_field *field = context;
    struct page *page = field->page;
    const struct room_view *view = page->view;
    // Access check: a user can follow a thread whose root is from before the user joined.
    field->written = message->kind == MESSAGE_POSTED && message->room == view->number &&
                     message->id > view->floor && message->clock >= view->since;
    if (!field->written) return true;
    json_begin_object(&page->json, field->name);
    page->failed |=
        message_write_fields(page->store, &page->json, message, view, &page->request->name.reader,
                             page->err) != 0 ||
        room_name_write_saved(&page->request->name, page->store, message->id, &page->json, page->err) != 0 ||
        page_authors_add(&page->authors, view, &message->author, page->err) != 0;
    json_end_object(&page->json);
    return true;
}

static void write_message(struct page *page, const char *name, uint64_t id) {
    struct message_field field = {page, name, false};
    if (store_message(page->store, STR(""), id, take_message, &field, page->err) < 0) page->failed = true;
    if (!field.written) json_put_text(&page->json, name, NULL);
}

static void write_fields(struct page *page, const struct room_view *view, const struct thread_state *state,
                         const struct reply_counter *replies) {
    struct json_writer *json = &page->json;
    page->view = view;
    room_write_fields(json, view);
    json_put_int(json, "thread", (int64_t)state->thread);
    json_put_bool(json, "following", state->following);
    json_put_int(json, "read", (int64_t)state->read);
    json_put_int(json, "unread", state->unread);
    if (state->mark.id != 0) unread_mark_write(json, &state->mark);
    json_begin_object(json, "replies");
    json_put_int(json, "count", (int64_t)replies->count);
    json_put_int(json, "last", (int64_t)replies->last);
    json_end_object(json);
    write_message(page, "root", state->thread);
    write_message(page, "reply", state->unread > 0 ? state->first_unread : replies->last);
    page->view = NULL;
}

static bool take_thread(const struct room_view *view, const struct thread_state *state, void *context) {
    struct page *page = context;
    struct reply_counter replies = {.room = ROOM_UNUSED};
    page->failed = store_count_replies(page->store, view, state->thread, &replies, page->err) != 0;
    if (page->failed || (replies.count == 0 && state->mark.id == 0)) return !page->failed;
    json_begin_object(&page->json, NULL);
    write_fields(page, view, state, &replies);
    json_end_object(&page->json);
    return !page->failed && ++page->count < PAGE_THREADS && page->request->job.body.len < PAGE_BYTES;
}

static int write_threads(struct page *page, bool only_marked, uint64_t *position) {
    const struct room_name *name = &page->request->name;
    page->count = 0;
    int rc = store_followed_threads(page->store, &name->reader, name->scope, only_marked, position,
                                    take_thread, page, page->err);
    return page->failed ? -1 : rc;
}

static int write_list(struct page *page) {
    uint64_t next = page->request->before;
    json_begin_array(&page->json, "threads");
    if (write_threads(page, false, &next) != 0) return -1;
    // A client shows the badges of the first page, and a user can mark a thread of any age.
    if (next != 0 && page->request->before == MESSAGE_ID_MAX &&
        write_threads(page, true, &(uint64_t){next}) != 0)
        return -1;
    json_end_array(&page->json);
    if (next != 0)
        json_put_int(&page->json, "next", (int64_t)next);
    else
        json_put_text(&page->json, "next", NULL);
    return 1;
}

static int write_one(struct page *page) {
    struct thread_request *request = page->request;
    struct reply_counter replies = {.room = ROOM_UNUSED};
    struct room_view view;
    struct thread_state state;
    uint64_t root, newest;
    int found = room_name_find(&request->name, page->store, &view, page->err);
    request->has_room = found == 1;
    if (found == 1) found = store_find_thread(page->store, &view, request->thread, &root, &newest, page->err);
    if (found != 1) return found;
    if (store_thread_state(page->store, &request->name.reader, &view, root, &state, page->err) != 0 ||
        store_count_replies(page->store, &view, root, &replies, page->err) != 0)
        return -1;
    write_fields(page, &view, &state, &replies);
    return 1;
}

int thread_list_query(struct history_job *job, struct store *store) {
    struct thread_request *request = (struct thread_request *)job;
    struct page page = {.request = request,
                        .store = store,
                        .err = &job->err,
                        .json = json_begin(&job->body),
                        .authors = {store, &request->name}};
    int found = request->thread != 0 ? write_one(&page) : write_list(&page);
    if (page.failed || (found == 1 && page_authors_write(&page.authors, &page.json, page.err) != 0))
        found = -1;
    if (found == 1 && json_end(&page.json) != 0) found = err_set(page.err, ERR_MEMORY, "out of memory");
    page_authors_fini(&page.authors);
    return found;
}
