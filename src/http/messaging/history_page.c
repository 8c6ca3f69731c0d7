// Builds a page of stored room messages, on a thread of the history pool. See history_page.h.
#include "http/messaging/history_page.h"

#include "http/messaging/mention_filter.h"
#include "http/messaging/page_authors.h"
#include "store/messages/habits.h"
#include "store/messages/message_json.h"
#include "store/messages/message_walk.h"
#include "store/messages/threads.h"

#include <limits.h>
#include <stdlib.h>

#define PAGE_BYTES     ((size_t)1024 * 1024) // of the messages in a page, unless it has only one
#define MESSAGE_FIELDS 1024 // an upper bound on a message's bytes besides activity and reactions
#define PAGE_TIME_MS   400  // After this time, a page ends at the next message that the user can read.
#define CACHED_AUTHORS 61

struct page {
    struct page_request *request;
    struct store *store;
    struct json_writer json;
    struct message_search search;
    struct mention_filter mentions;
    struct unread_filter unread;
    struct message_query query;
    struct message_walk *walk;
    struct reply_counter replies;
    struct room_view view; // the room of the last message, if that was in the current snapshot
    struct page_authors authors;
    struct reply_author {
        int64_t number;
        struct uuid uuid;
    } reply_authors[CACHED_AUTHORS]; // a cache for store_author_uuid
    uint64_t last;                   // the ID after which the next page starts
    uint64_t recount_ms;             // See recount_unread.
    unsigned count;
    enum { PAGE_OPEN, PAGE_HAS_NEXT, PAGE_FAILED } state;
};

static int out_of_memory(struct page *page) {
    return err_set(&page->request->job.err, ERR_MEMORY, "out of memory");
}

// --- writing a message ---------------------------------------------------------------------------------------

static int write_reply_authors(struct page *page) {
    struct err *err = &page->request->job.err;
    json_begin_array(&page->json, "authors");
    for (unsigned i = 0; i < page->replies.author_count; i++) {
        int64_t number = page->replies.authors[i];
        struct reply_author *author = &page->reply_authors[(uint64_t)number % CACHED_AUTHORS];
        if (author->number != number &&
            (store_author_uuid(page->store, number, &author->uuid, err) != 0 ||
             page_authors_add(&page->authors, &page->view, &author->uuid, err) != 0))
            return -1;
        author->number = number;
        json_put_uuid(&page->json, NULL, &author->uuid);
    }
    json_end_array(&page->json);
    return 0;
}

// Returns 1 if the message has readable replies, 0 if not, or -1.
static int count_replies(struct page *page, const struct stored_message *message) {
    if (message->thread != 0) return 0;
    int rc =
        store_count_replies(page->store, &page->view, message->id, &page->replies, &page->request->job.err);
    return rc != 0 ? -1 : page->replies.count > 0;
}

static int write_replies(struct page *page, const struct stored_message *message) {
    int found = count_replies(page, message);
    if (found != 1) return found;
    json_begin_object(&page->json, "replies");
    json_put_int(&page->json, "count", (int64_t)page->replies.count);
    json_put_int(&page->json, "last", (int64_t)page->replies.last);
    if (page->request->timeline && write_reply_authors(page) != 0) return -1;
    json_end_object(&page->json);
    return 0;
}

// The placeholder of a deleted root has the required fields of a message, but does not name its author.
static int write_fields(struct page *page, const struct stored_message *message) {
    struct err *err = &page->request->job.err;
    if (message->kind == MESSAGE_TOMBSTONE) {
        struct stored_message placeholder = *message;
        placeholder.author = (struct uuid){0};
        placeholder.edited_ms = 0;
        json_put_bool(&page->json, "deleted", true);
        json_put_raw(&page->json, "activity", STR("{}"));
        return message_write_fields(page->store, &page->json, &placeholder, &page->view, NULL, err);
    }
    if (message->implicitly && page->request->timeline) json_put_bool(&page->json, "in_room", true);
    if (page_authors_add(&page->authors, &page->view, &message->author, err) != 0) return -1;
    if (page->request->saved)
        json_put_bool(&page->json, "saved", true); // take_message has checked it.
    else if (room_name_write_saved(&page->request->name, page->store, message->id, &page->json, err) != 0)
        return -1;
    return message_write_fields(page->store, &page->json, message, &page->view, &page->request->name.reader,
                                err);
}

static void count_unread(struct page *page, const struct stored_message *message) {
    if (page->request->unread != UNREAD_OFF && unread_filter_count(&page->unread, message))
        message_walk_leave(page->walk, message->room);
}

static int write_message(struct page *page, const struct stored_message *message) {
    json_begin_object(&page->json, NULL);
    if (write_fields(page, message) != 0 || write_replies(page, message) != 0) return -1;
    json_end_object(&page->json);
    page->count++;
    count_unread(page, message);
    return 0;
}

// --- selecting messages --------------------------------------------------------------------------------------
// These functions return 1, 0 or -1.

// Access check: the user may have lost access since the walk began. This also sets page->view.
static int is_readable(struct page *page, const struct stored_message *message) {
    const struct room_name *name = &page->request->name;
    struct room_view *view = &page->view;
    if (view->number != message->room) {
        struct room_ref room = stored_message_room(message, &name->reader);
        int found = store_room_view(page->store, &name->reader, &room, view, &page->request->job.err);
        if (found != 1) return found;
    }
    return view->number == message->room && room_view_scope(view) <= name->scope &&
           message->id > view->floor && message->clock >= view->since;
}

// Applies the filters that the walk does not decide.
static int matches(struct page *page, const struct stored_message *message) {
    struct page_request *request = page->request;
    if (request->unread != UNREAD_OFF && !unread_filter_matches(&page->unread, message)) return 0;
    int found = request->searches ? message_search_matches(&page->search, message->body) : 1;
    if (found < 0) return out_of_memory(page);
    if (found == 1 && request->mentions) found = mention_filter_matches(&page->mentions, message);
    if (found == 1 && request->saved)
        found = store_is_saved(page->store, &request->name.reader, message->id, &request->job.err);
    if (found == 1) found = is_readable(page, message);
    return found == 1 && message->kind == MESSAGE_TOMBSTONE ? count_replies(page, message) : found;
}

// The limit of unread messages in a room covers all pages, so each page first counts the matches of the earlier pages.
static bool recount_unread(struct page *page, const struct stored_message *message) {
    int found = matches(page, message);
    if (found == 1) count_unread(page, message);
    if (found < 0) page->state = PAGE_FAILED;
    page->recount_ms = history_job_used_ms(&page->request->job);
    return found >= 0;
}

// A client that has hung up still gets a valid page, because it may have closed only its sending side. A page may continue for
// as long as its recount took, so that the time of all pages stays proportional to the messages.
static bool has_run_out_of_time(const struct page *page) {
    const struct history_job *job = &page->request->job;
    return job->hung_up || history_job_used_ms(job) >= PAGE_TIME_MS + 2 * page->recount_ms;
}

// A page counts as full only when a further message is found, so the last page of a room has no `next`. A page
// that is late ends at a readable message, because any other ID would reveal when a hidden message was sent.
static bool take_message(const struct stored_message *message, void *context) {
    struct page *page = context;
    const struct page_request *request = page->request;
    if (message->id <= request->after) return recount_unread(page, message);
    size_t size = request->job.body.len + MESSAGE_FIELDS + message->body.len;
    int found = matches(page, message);
    if (found == 1 && page->count > 0 && (page->count == request->limit || size > PAGE_BYTES)) {
        page->state = PAGE_HAS_NEXT;
        return false;
    }
    bool is_late = message->kind == MESSAGE_POSTED && has_run_out_of_time(page);
    if (found == 1 && write_message(page, message) != 0) found = -1;
    if (found == 0 && is_late) found = is_readable(page, message);
    if (found == 1) page->last = message->id;
    if (found == 1 && is_late) page->state = PAGE_HAS_NEXT;
    if (found < 0) page->state = PAGE_FAILED;
    return page->state == PAGE_OPEN;
}

static bool should_pause(void *context) {
    const struct page *page = context;
    return page->state != PAGE_OPEN || history_job_should_pause(&page->request->job);
}

// --- the page ------------------------------------------------------------------------------------------------

static int prepare_query(struct page *page) {
    struct page_request *request = page->request;
    struct message_query *query = &page->query;
    struct err *err = &request->job.err;
    *query = (struct message_query){.position = request->forward ? request->after : request->before,
                                    .backward = !request->forward,
                                    .kinds = MESSAGES_HISTORY,
                                    .scan_max = UINT_MAX,
                                    .before = request->before > 0 ? request->before : 1,
                                    .pinned = request->pinned,
                                    .has_files = request->files,
                                    .author = request->has_author ? &request->author.uuid : NULL,
                                    .saved_by = request->saved ? &request->name.reader : NULL,
                                    .should_pause = should_pause,
                                    .thread = request->thread,
                                    .fold = request->fold,
                                    .timeline = request->timeline};
    if (request->unread != UNREAD_OFF) query->position = 0;
    if (request->timeline && request->job.lane == HISTORY_PAGES && !request->saved)
        query->kinds |= MESSAGE_TOMBSTONE;
    if (request->searches && message_search_init(&page->search, str_of(request->query)) != 0)
        return out_of_memory(page);
    if (request->mentions &&
        mention_filter_init(&page->mentions, page->store, &request->name.reader, request->login, err) != 0)
        return -1;
    query->probe = page->search.probe.count > 0 ? &page->search.probe : page->mentions.probes;
    if (query->thread == 0) return 0;
    return store_thread_root(page->store, &page->view, query->thread, &query->thread, err) < 0 ? -1 : 0;
}

static int open_walk(struct page *page) {
    struct page_request *request = page->request;
    const struct room_name *name = &request->name;
    struct err *err = &request->job.err;
    struct buf views = {0};
    int rc = name->given ? 0 : store_readable_rooms(page->store, &name->reader, name->scope, &views, err);
    if (name->given && buf_append(&views, &page->view, sizeof page->view) != 0) rc = out_of_memory(page);
    if (rc == 0 && request->unread != UNREAD_OFF)
        rc = unread_filter_init(&page->unread, page->store, name, request->unread, &views, err);
    if (rc == 0)
        page->walk = message_walk_open(page->store, (const void *)views.data, views.len / sizeof page->view,
                                       &page->query, err);
    buf_free(&views);
    return page->walk != NULL ? 0 : -1;
}

// The next two functions return 1, or 0 if the user cannot read the named room, or -1.

// Drops what holds only within a snapshot.
static int enter_snapshot(struct page *page) {
    struct page_request *request = page->request;
    page->view.number = page->replies.room = ROOM_UNUSED;
    return request->name.given ? room_name_find(&request->name, page->store, &page->view, &request->job.err)
                               : 1;
}

static int begin_page(struct page_request *request, struct store *store) {
    struct page *page = request->page = malloc(sizeof *page);
    if (page == NULL) return err_set(&request->job.err, ERR_MEMORY, "out of memory");
    *page = (struct page){.request = request,
                          .store = store,
                          .json = json_begin(&request->job.body),
                          .authors = {store, &request->name}};
    int found = enter_snapshot(page);
    if (found != 1) return found;
    json_begin_array(&page->json, "messages");
    return prepare_query(page) != 0 || open_walk(page) != 0 ? -1 : 1;
}

static int continue_page(struct page *page) {
    struct err *err = &page->request->job.err;
    if (message_walk_run(page->walk, take_message, page, err) < 0 || page->state == PAGE_FAILED) return -1;
    if (page->state == PAGE_OPEN && !page->query.finished) return HISTORY_PAUSED;
    json_end_array(&page->json);
    if (page_authors_write(&page->authors, &page->json, err) != 0) return -1;
    if (page->state == PAGE_HAS_NEXT)
        json_put_int(&page->json, "next", (int64_t)page->last);
    else
        json_put_text(&page->json, "next", NULL);
    return json_end(&page->json) == 0 ? 1 : out_of_memory(page);
}

int history_page_query(struct history_job *job, struct store *store) {
    struct page_request *request = (struct page_request *)job;
    int result = request->page != NULL ? enter_snapshot(request->page) : begin_page(request, store);
    if (result == 1) result = continue_page(request->page);
    if (result != HISTORY_PAUSED) history_page_fini(job);
    return result;
}

void history_page_fini(struct history_job *job) {
    struct page_request *request = (struct page_request *)job;
    struct page *page = request->page;
    if (page == NULL) return;
    message_walk_close(page->walk);
    message_search_fini(&page->search);
    mention_filter_fini(&page->mentions);
    unread_filter_fini(&page->unread);
    page_authors_fini(&page->authors);
    free(page);
    request->page = NULL;
}
