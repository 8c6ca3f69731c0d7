// Builds a page of stored room messages, on a thread of the history pool. See history_page.h.
#include "http/messaging/history_page.h"

#include "base/clock.h"
#include "http/messaging/mention_filter.h"
#include "http/messaging/page_authors.h"
#include "store/files/files.h"
#include "store/messages/habits.h"
#include "store/messages/message_json.h"
#include "store/messages/threads.h"

#include <limits.h>

#define PAGE_BYTES     ((size_t)1024 * 1024) // of the messages in a page, unless it has only one
#define MESSAGE_FIELDS 1024 // an upper bound on a message's bytes besides activity and reactions
#define PAGE_TIME_MS   100  // A page ends after this time, even if it is empty.
#define INDEX_TIME_MS  400  // the same for a search that can use an index, which then needs only one page
#define SCAN_ROWS      1000 // rows between two checks of the time, if none of them is returned
#define CACHED_AUTHORS 61

struct page {
    struct page_request *request;
    struct store *store;
    struct json_writer json;
    struct message_search search;
    struct mention_filter mentions;
    struct reply_counter replies;
    const struct probe *probe; // NULL if the search index cannot help
    struct room_view view;     // the room of the last message
    struct page_authors authors;
    struct reply_author {
        int64_t number;
        struct uuid uuid;
    } reply_authors[CACHED_AUTHORS]; // a cache for store_author_uuid
    uint64_t deadline_ms;
    uint64_t last; // the ID of the last message in the page
    unsigned count;
    enum { PAGE_OPEN, PAGE_FULL, PAGE_LATE, PAGE_AT_END, PAGE_FAILED } state;
};

static bool fail(struct page *page) {
    page->state = PAGE_FAILED;
    return false;
}

static bool out_of_memory(struct page *page) {
    (void)err_set(&page->request->job.err, ERR_MEMORY, "out of memory");
    return fail(page);
}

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

static bool write_message(struct page *page, const struct stored_message *message) {
    const struct uuid *reader = &page->request->name.reader;
    struct json_writer *json = &page->json;
    if (page->view.number != message->room) {
        struct room_ref room = stored_message_room(message, reader);
        // The query has found the room in the same snapshot, so only an error can hide it.
        if (store_room_view(page->store, reader, &room, &page->view, &page->request->job.err) != 1)
            return fail(page);
    }
    json_begin_object(json, NULL);
    if (write_fields(page, message) != 0 || write_replies(page, message) != 0) return fail(page);
    json_end_object(json);
    page->last = message->id;
    page->count++;
    return true;
}

static bool stop_at_first(const struct stored_file *file, void *context) {
    (void)file;
    (void)context;
    return false;
}

static bool take_message(const struct stored_message *message, void *context) {
    struct page *page = context;
    const struct page_request *request = page->request;
    if (message->id >= request->before) {
        page->state = PAGE_AT_END;
        return false;
    }
    int matches = request->searches ? message_search_matches(&page->search, message->body) : 1;
    if (matches < 0) return out_of_memory(page);
    if (matches == 1 && request->mentions) matches = mention_filter_matches(&page->mentions, message);
    if (matches == 1 && request->files)
        matches = store_message_files(page->store, message->id, stop_at_first, NULL, &page->request->job.err);
    if (message->kind == MESSAGE_TOMBSTONE) matches = count_replies(page, message);
    if (matches == 1 && request->saved)
        matches = message->kind == MESSAGE_POSTED ? store_is_saved(page->store, &request->name.reader,
                                                                   message->id, &page->request->job.err)
                                                  : 0;
    if (matches < 0) return fail(page);
    size_t size = request->job.body.len + MESSAGE_FIELDS + message->body.len;
    if (matches == 1 && page->count > 0 && (page->count == request->limit || size > PAGE_BYTES))
        page->state = PAGE_FULL;
    else if (matches == 1 && !write_message(page, message))
        return false;
    return page->state == PAGE_OPEN;
}

static bool is_late(void *context) {
    const struct page *page = context;
    return clock_monotonic_ms() >= page->deadline_ms;
}

// Writes the messages, and sets *next to the ID at which the following page starts, or to 0 at the end. A page
// counts as full only when a further message is found, so the last page of a room has no `next`.
static int write_messages(struct page *page, uint64_t *next) {
    const struct page_request *request = page->request;
    const struct room_name *name = &request->name;
    struct err *err = &page->request->job.err;
    struct message_query query = {.position = request->forward ? request->after : request->before,
                                  .backward = !request->forward,
                                  .pinned = request->pinned,
                                  .saved_by = request->saved ? &name->reader : NULL,
                                  .thread = request->thread,
                                  .fold = request->fold,
                                  .timeline = request->timeline,
                                  .kinds = MESSAGES_HISTORY,
                                  .scan_max = SCAN_ROWS,
                                  .probe = page->probe,
                                  .seeks_files = request->files,
                                  .author = request->has_author ? &request->author.uuid : NULL};
    if (query.thread != 0 &&
        store_thread_root(page->store, &page->view, query.thread, &query.thread, err) < 0)
        return -1;
    if (request->job.lane == HISTORY_SEARCHES) {
        query.is_late = is_late;
        query.scan_max = UINT_MAX;
    } else if (request->timeline) {
        query.kinds |= MESSAGE_TOMBSTONE;
    }
    json_begin_array(&page->json, "messages");
    while (page->state == PAGE_OPEN) {
        int count =
            name->given
                ? store_messages_in(page->store, &page->view, 1, &query, take_message, page, err)
                : store_messages_of(page->store, &name->reader, name->scope, &query, take_message, page, err);
        if (count < 0 || page->state == PAGE_FAILED) return -1;
        bool ended = query.finished || (request->forward && query.position >= request->before);
        if (ended && page->state != PAGE_FULL) page->state = PAGE_AT_END;
        if (page->state == PAGE_OPEN && is_late(page)) page->state = PAGE_LATE;
    }
    json_end_array(&page->json);
    *next = page->state == PAGE_FULL ? page->last : page->state == PAGE_LATE ? query.position : 0;
    return 0;
}

static int write_page(struct page *page) {
    struct page_request *request = page->request;
    uint64_t next;
    if (request->searches && message_search_init(&page->search, str_of(request->query)) != 0)
        return err_set(&request->job.err, ERR_MEMORY, "out of memory");
    if (request->mentions && mention_filter_init(&page->mentions, page->store, &request->name.reader,
                                                 request->login, &request->job.err) != 0)
        return -1;
    if (page->mentions.probes[0].count > 0) page->probe = page->mentions.probes;
    if (page->search.probe.count > 0) page->probe = &page->search.probe;
    page->deadline_ms = clock_monotonic_ms() +
                        (page->probe || request->has_author || request->files ? INDEX_TIME_MS : PAGE_TIME_MS);
    page->json = json_begin(&request->job.body);
    if (write_messages(page, &next) != 0 ||
        page_authors_write(&page->authors, &page->json, &request->job.err) != 0)
        return -1;
    if (next != 0)
        json_put_int(&page->json, "next", (int64_t)next);
    else
        json_put_text(&page->json, "next", NULL);
    return json_end(&page->json) == 0 ? 1 : err_set(&request->job.err, ERR_MEMORY, "out of memory");
}

int history_page_query(struct history_job *job, struct store *store) {
    struct page_request *request = (struct page_request *)job;
    struct page page = {
        .request = request, .store = store, .authors = {store, &request->name}, .view.number = ROOM_UNUSED};
    int found = request->name.given ? room_name_find(&request->name, store, &page.view, &job->err) : 1;
    if (found == 1) found = write_page(&page);
    message_search_fini(&page.search);
    mention_filter_fini(&page.mentions);
    page_authors_fini(&page.authors);
    return found;
}
