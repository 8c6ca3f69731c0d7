// GET /v1/messages, which pages through and searches stored room messages, and DELETE /v1/messages.
#include "http/messaging/history.h"

#include "base/clock.h"
#include "base/translatable.h"
#include "http/call_answer.h"
#include "http/call_read.h"
#include "http/directory/edit.h"
#include "http/messaging/history_pool.h"
#include "http/messaging/mention_filter.h"
#include "http/messaging/room_name.h"
#include "http/signin/credentials.h"
#include "store/messages/message_json.h"
#include "store/messages/message_search.h"

#include <limits.h>
#include <string.h>

#define PAGE_BYTES     ((size_t)1024 * 1024) // of the messages in a page, unless it has only one
#define MESSAGE_FIELDS 1024 // an upper bound on a message's bytes besides activity and reactions
#define PAGE_TIME_MS   100  // A page ends after this time, even if it is empty.
#define INDEX_TIME_MS  400  // the same for a search that can use an index, which then needs only one page
#define SCAN_ROWS      1000 // rows between two checks of the time, if none of them is returned

struct page_request {
    struct history_job job;
    struct room_name name;
    uint64_t before, after;
    bool forward, searches, pinned, mentions, has_author;
    struct room_ref author;
    char login[LOGIN_MAX_BYTES + 1]; // the reader's login
    unsigned limit;
    char query[MESSAGE_SEARCH_MAX + 1];
};

// --- building a page, on the pool's thread -----------------------------------------------------------------

struct page {
    struct page_request *request;
    struct store *store;
    struct json_writer json;
    struct message_search search;
    struct mention_filter mentions;
    const struct probe *probe; // NULL if the search index cannot help
    struct room_view view;     // the room of the last message
    struct buf authors;        // struct author
    uint64_t deadline_ms;
    uint64_t last; // the ID of the last message in the page
    unsigned count;
    enum { PAGE_OPEN, PAGE_FULL, PAGE_LATE, PAGE_AT_END, PAGE_FAILED } state;
};

struct author {
    struct uuid uuid;
    bool visible; // The reader may see the account's current login and name.
};

static bool fail(struct page *page) {
    page->state = PAGE_FAILED;
    return false;
}

static bool out_of_memory(struct page *page) {
    (void)err_set(&page->request->job.err, ERR_MEMORY, "out of memory");
    return fail(page);
}

// Without access to the directory, users still see their own name, their correspondents' and those of the
// members of their groups.
static int may_see_author(const struct page *page, const struct uuid *author) {
    const struct room_name *name = &page->request->name;
    struct membership membership;
    if (name->sees_directory || page->view.ref.direct || memcmp(author, &name->reader, sizeof *author) == 0)
        return 1;
    return store_membership(page->store, &page->view.ref.uuid, author, &membership, &page->request->job.err);
}

static bool note_author(struct page *page, const struct uuid *uuid) {
    void *list = page->authors.data;
    struct author *authors = list;
    size_t count = page->authors.len / sizeof *authors, i = 0;
    while (i < count && memcmp(&authors[i].uuid, uuid, sizeof *uuid) != 0) i++;
    if (i < count && authors[i].visible) return true;
    int visible = may_see_author(page, uuid);
    if (visible < 0) return fail(page);
    struct author author = {*uuid, visible == 1};
    if (i == count) return buf_append(&page->authors, &author, sizeof author) == 0 || out_of_memory(page);
    authors[i] = author;
    return true;
}

static int write_authors(struct page *page) {
    const struct author *authors = (const void *)page->authors.data;
    struct account account;
    char uuid[UUID_TEXT_SIZE];
    json_begin_object(&page->json, "authors");
    for (size_t i = 0; i < page->authors.len / sizeof *authors; i++) {
        int found = authors[i].visible ? store_find_uuid(page->store, &authors[i].uuid, &account, NULL,
                                                         &page->request->job.err)
                                       : 0;
        if (found < 0) return -1;
        if (found == 0) continue;
        uuid_format(&account.uuid, uuid);
        json_begin_object(&page->json, uuid);
        json_put_text(&page->json, "login", account.login);
        json_put_text(&page->json, "name", account.name);
        if (account.bot) json_put_bool(&page->json, "bot", true);
        if (account.avatar != 0) json_put_int(&page->json, "avatar", (int64_t)account.avatar);
        json_end_object(&page->json);
    }
    json_end_object(&page->json);
    return 0;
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
    if (message_write_fields(page->store, json, message, &page->view, reader, &page->request->job.err) != 0)
        return fail(page);
    json_end_object(json);
    page->last = message->id;
    page->count++;
    return note_author(page, &message->author);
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
                                  .kinds = MESSAGES_HISTORY,
                                  .scan_max = SCAN_ROWS,
                                  .probe = page->probe,
                                  .author = request->has_author ? &request->author.uuid : NULL};
    if (request->job.lane == HISTORY_SEARCHES) {
        query.is_late = is_late;
        query.scan_max = UINT_MAX;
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
    page->deadline_ms =
        clock_monotonic_ms() + (page->probe || request->has_author ? INDEX_TIME_MS : PAGE_TIME_MS);
    page->json = json_begin(&request->job.body);
    if (write_messages(page, &next) != 0 || write_authors(page) != 0) return -1;
    if (next != 0)
        json_put_int(&page->json, "next", (int64_t)next);
    else
        json_put_text(&page->json, "next", NULL);
    return json_end(&page->json) == 0 ? 1 : err_set(&request->job.err, ERR_MEMORY, "out of memory");
}

static int query_page(struct history_job *job, struct store *store) {
    struct page_request *request = (struct page_request *)job;
    struct page page = {.request = request, .store = store, .view.number = ROOM_UNUSED};
    int found = request->name.given ? room_name_find(&request->name, store, &page.view, &job->err) : 1;
    if (found == 1) found = write_page(&page);
    message_search_fini(&page.search);
    mention_filter_fini(&page.mentions);
    buf_free(&page.authors);
    return found;
}

// --- GET /v1/messages --------------------------------------------------------------------------------------

static bool read_id(struct call *call, const char *parameter, bool *found, uint64_t *id) {
    struct str value;
    if (!call_parameter(call, parameter, found, &value)) return false;
    if (!*found || (text_parse_u64(value, id) && *id <= MESSAGE_ID_MAX)) return true;
    call_problem(call, PROBLEM_PARAMETER,
                 "the value must be a message ID, such as \"next\" of the previous page", parameter);
    return false;
}

static bool read_query(struct call *call, struct page_request *request) {
    struct str value;
    if (!call_search_parameter(call, "q", &request->searches, &value)) return false;
    if (!request->searches || str_copy(value, request->query, sizeof request->query)) return true;
    call_problem(call, PROBLEM_PARAMETER,
                 TRANSLATABLE("a search can have at most 256 bytes; use fewer words"), "q");
    return false;
}

// Resolves `by` or `to`, if the request has it. Returns false after it has sent an error response.
static bool read_target(struct call *call, const char *parameter, bool *given, struct room_ref *target) {
    bool author = strcmp(parameter, "by") == 0;
    struct str value;
    struct err err;
    if (!call_parameter(call, parameter, given, &value)) return false;
    if (!*given) return true;
    struct store *store = worker_store(call->worker);
    int found =
        author ? store_peer_named(store, value, target, &err) : store_room_named(store, value, target, &err);
    // A user who cannot read the directory must not learn which logins exist. No author has the UUID of General.
    if (found == 0 && author && !permit_readers(&call->worker->settings, call->asker, call_is_admins(call))) {
        target->uuid = room_general;
        return true;
    }
    if (found < 0)
        call_broken(call, &err);
    else if (found == 0 && author)
        call_problem(call, PROBLEM_NO_IDENTITY,
                     "no user has this login; for a deleted account, send its UUID", parameter);
    else if (found == 0)
        call_problem(call, PROBLEM_NO_GROUP, "no room has this name or UUID; check the spelling", parameter);
    return found == 1;
}

static enum step_result step_page_request(struct call *call) {
    struct page_request *request = history_job_new(call, sizeof *request);
    bool bounded;
    if (request == NULL) return STEP_OVER;
    request->before = MESSAGE_ID_MAX;
    if (!room_name_read(call, &request->name) || !read_id(call, "before", &bounded, &request->before) ||
        !read_id(call, "after", &request->forward, &request->after) || !call_limit(call, &request->limit) ||
        !call_switch(call, "pinned", &request->pinned) ||
        !call_switch(call, "mentions", &request->mentions) || !read_query(call, request) ||
        !read_target(call, "by", &request->has_author, &request->author))
        return STEP_OVER;
    (void)str_copy(str_of(call->account.login), request->login, sizeof request->login);
    request->job.query = query_page;
    request->job.lane =
        request->searches || request->mentions || request->has_author ? HISTORY_SEARCHES : HISTORY_PAGES;
    request->job.direct = request->name.direct;
    return STEP_DONE;
}

static const struct step page_steps[] = {
    STEP(step_request), STEP(step_started), STEP(step_clock),        STEP(step_session),
    STEP(step_who),     STEP(step_may),     STEP(step_page_request), STEP(step_history_job),
};

// --- DELETE /v1/messages -----------------------------------------------------------------------------------

static bool prepare_deletion(struct call *call) {
    struct room_ref author = {0}, room = {0};
    bool by, to;
    if (!read_target(call, "by", &by, &author) || !read_target(call, "to", &to, &room)) return false;
    if (!by && !to) {
        call_problem(call, PROBLEM_PARAMETER, "name the messages to delete with by=USER, to=ROOM or both",
                     "by");
        return false;
    }
    if (!edit_new(call, CHANGE_ERASE)) return false;
    struct change *change = &call->edit->proposal.change;
    message_change_init(change, CHANGE_ERASE, clock_wall_us());
    change->message.scope = !by ? ERASE_ROOM : to ? ERASE_AUTHOR_IN_ROOM : ERASE_AUTHOR;
    change->message.author = author.uuid;
    change->message.room = room;
    return true;
}

// --- the routes --------------------------------------------------------------------------------------------

static const struct route routes[] = {
    {METHOD_GET, "/v1/messages", WHO_ACCOUNT, TAKES_NOTHING, JSON_MAX, .steps = page_steps, .limited = true,
     .query = "to with before after limit q pinned by mentions", .operation = "listMessages",
     .tag = "activities", .summary = "Read or search message history",
     .about = "Returns a page of the stored messages of one room, or of all the user's rooms. The newest "
              "message comes "
              "first, unless `after` is given. A page has at most 1 MiB, and may be short or empty although "
              "`next` is set.",
     .gives = "200 MessagePage,404"},
    {METHOD_DELETE, "/v1/messages", WHO_ADMIN, TAKES_NOTHING, JSON_MAX, .prepare = prepare_deletion,
     .steps = authenticated_write_steps, .query = "by to", .operation = "deleteMessages", .tag = "activities",
     .summary = "Delete messages in bulk",
     .about = "Deletes all stored messages of a user, of a room, or of a user in a room. They are unreadable "
              "at once. A user's reactions are removed too.",
     .gives = "204,404"},
};

static const struct openapi_parameter parameters[] = {
    {"to", "query", "{type: string}", "The name or UUID of a group or a user room, or `@general`."},
    {"with", "query", "{type: string}", "The login or UUID of the other user of a direct conversation."},
    {"by", "query", "{type: string}", "The login or UUID of the author. A deleted account needs its UUID."},
    {"flagged", "query", "{type: boolean, default: false}", "Return only moderators and muted members."},
    {"online", "query", "{oneOf: [{type: boolean}, {type: string, enum: [here]}], default: false}",
     "`true` returns only members who subscribe to any room right now, and `here` only those who subscribe "
     "to "
     "this room. Use `here` only if `GET /v1/features` lists `presence`. A page may be short while `next` is "
     "set."},
    {"before", "query", "{type: integer, format: int64, minimum: 0}",
     "Return only messages with a lower ID."},
    {"after", "query", "{type: integer, format: int64, minimum: 0}",
     "Return only messages with a higher ID, oldest first."},
    {"pinned", "query", "{type: boolean, default: false}",
     "Return only pinned messages. It needs the feature `rooms` in `GET /v1/features`."},
    {"mentions", "query", "{type: boolean, default: false}",
     "Return only mentions of the user, which include replies and `@all`, but not those by blocked users."},
    {"q", "query", "{type: string, maxLength: 256}",
     "Return only messages that contain all of these words or parts of words, ignoring case, accents and "
     "width. "
     "Words in double quotes must occur as a phrase."},
    {0},
};

static const char *const schemas[] = {
    "    StoredMessage:",
    "      type: object",
    "      required: [id, name, at, author, activity]",
    "      properties:",
    "        id: {type: integer, format: int64, description: \"IDs increase with time across all rooms.\"}",
    "        name: {$ref: '#/components/schemas/MessageName'}",
    "        at: {type: integer, format: int64, description: \"Milliseconds since 1970.\"}",
    ("        edited_at: {type: integer, format: int64, description: \"The time of the last edit, if there "
     "was one.\"}"),
    "        author: {$ref: '#/components/schemas/Uuid'}",
    ROOM_PROPERTIES,
    "        activity: {$ref: '#/components/schemas/Activity'}",
    ANNOTATION_PROPERTIES,
    "    MessagePage:",
    "      type: object",
    "      required: [messages, authors, next]",
    "      properties:",
    "        messages: {type: array, items: {$ref: '#/components/schemas/StoredMessage'}}",
    "        authors:",
    "          type: object",
    "          description: The current names, by UUID, of the authors that the user may look up.",
    "          additionalProperties:",
    "            type: object",
    "            required: [login, name]",
    "            properties:",
    "              login: {type: string}",
    "              name: {type: string}",
    "              bot: {const: true}",
    "              avatar: {$ref: '#/components/schemas/ImageVersion'}",
    "        next:",
    "          type: [integer, 'null']",
    "          format: int64",
    "          description: The value of `before` for the next page, or of `after` when paging forwards.",
    NULL,
};

#define ALICE "019b7a2e-5c41-7d3a-9f06-2b8e41c7d905"

static const struct openapi_example examples[] = {
    {"MessagePage", NULL,
     "{messages: [{id: 1796000704364021, name: [log.rooms, 1796000704364021], at: 1796000704364, "
     "author: " ALICE ", to: '@general', group: ffffffff-ffff-ffff-ffff-ffffffffffff, activity: {content: "
     "hello, authenticated_user: alice}}], "
     "authors: {" ALICE ": {login: alice, name: Alice Smith}}, next: null}"},
    {0},
};

const struct api_section history_api = {routes, sizeof routes / sizeof routes[0], parameters, schemas,
                                        examples};
