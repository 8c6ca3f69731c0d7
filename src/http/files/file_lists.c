// The list of a user's own files, and the admins' list of the space that each uploader uses. Both are largest first.
#include "http/files/file_routes.h"

#include "http/call_answer.h"
#include "http/call_read.h"
#include "http/messaging/features.h"
#include "store/messages/messages.h"
#include "wire/json_writer.h"

// Entries are ordered by size and then by ID. A cursor is this struct in hexadecimal.
struct position {
    uint8_t size[8]; // big-endian
    struct uuid id;
};

struct page {
    struct store *store;
    struct room_settings settings;
    struct json_writer json;
    unsigned limit;
    // At first the position that the request names, and then that of the last entry.
    uint64_t last_size;
    struct uuid last_id;
    bool failed;
    struct err err;
};

static bool parse_cursor(struct str text, struct page *page) {
    struct position position;
    if (text.len != 2 * sizeof position || !hex_read(text, &position, sizeof position)) return false;
    page->last_size = 0;
    for (size_t i = 0; i < sizeof position.size; i++)
        page->last_size = page->last_size << 8 | position.size[i];
    page->last_id = position.id;
    return page->last_size <= INT64_MAX;
}

static void put_cursor(struct page *page) {
    struct position position = {.id = page->last_id};
    char text[2 * sizeof position + 1];
    for (size_t i = 0; i < sizeof position.size; i++)
        position.size[i] = (uint8_t)(page->last_size >> 8 * (sizeof position.size - 1 - i));
    hex_write(&position, sizeof position, text);
    json_put_str(&page->json, "next", (struct str){text, 2 * sizeof position});
}

// Parses `limit` and `after`, and starts the response. Returns false after it has responded.
static bool page_begin(struct call *call, struct page *page) {
    struct str after;
    bool resumes;
    *page = (struct page){.last_size = INT64_MAX};
    if (!call_limit(call, &page->limit) || !call_parameter(call, "after", &resumes, &after)) return false;
    if (resumes && !parse_cursor(after, page))
        return call_refuse(call, PROBLEM_PARAMETER, "after must be the \"next\" value of the previous page",
                           "after");
    page->store = worker_store(call->worker);
    if (!call_saw_all(call)) return false;
    page->json = call_begin_json(call);
    page->failed = store_room_settings(page->store, &page->settings, &page->err) != 0;
    return true;
}

// Closes the array, which has `count` entries, and responds. A count of -1 is an error.
static void page_send(struct call *call, struct page *page, int count) {
    if (page->failed || count < 0) {
        call_broken(call, &page->err);
        return;
    }
    json_end_array(&page->json);
    if ((unsigned)count == page->limit)
        put_cursor(page);
    else
        json_put_text(&page->json, "next", NULL);
    call_send_json(call, 200, &page->json);
}

static bool write_file(const struct stored_file *file, void *context) {
    struct page *page = context;
    struct json_writer *json = &page->json;
    json_begin_object(json, NULL);
    json_put_uuid(json, "id", &file->id);
    json_put_text(json, "name", file->name);
    json_put_int(json, "size", (int64_t)file->size);
    json_put_int(json, "received", (int64_t)file->received);
    json_put_int(json, "created_at", file->created_ms);
    if (file->role == FILE_ATTACHED) json_put_int(json, "message", (int64_t)file->message);
    json_end_object(json);
    page->last_size = file->size;
    page->last_id = file->id;
    return true;
}

void files_list(struct call *call) {
    struct page page;
    struct file_usage usage = {0};
    if (!page_begin(call, &page)) return;
    const struct uploads_query query = {.uploader = call->account.uuid,
                                        .restricted = file_call_is_restricted(call),
                                        .after_size = page.last_size,
                                        .after_id = page.last_id,
                                        .limit = page.limit};
    page.failed |= store_file_usage(page.store, &query.uploader, &usage, &page.err) != 0;
    json_put_int(&page.json, "used", (int64_t)usage.bytes);
    json_put_int(&page.json, "quota", (int64_t)page.settings.files.user);
    json_put_int(&page.json, "max",
                 features_has_uploads(call->worker) ? (int64_t)page.settings.files.max : 0);
    json_begin_array(&page.json, "files");
    page_send(call, &page, store_uploads(page.store, &query, write_file, &page, &page.err));
}

static bool write_uploader(const struct file_usage *usage, void *context) {
    struct page *page = context;
    struct json_writer *json = &page->json;
    struct account account;
    int found = store_find_uuid(page->store, &usage->uploader, &account, NULL, &page->err);
    page->failed |= found < 0;
    json_begin_object(json, NULL);
    json_put_uuid(json, "uuid", &usage->uploader);
    if (found == 1) json_put_text(json, "login", account.login);
    json_put_text(json, "name", found == 1 ? account.name : "");
    json_put_int(json, "count", (int64_t)usage->count);
    json_put_int(json, "used", (int64_t)usage->bytes);
    json_end_object(json);
    page->last_size = usage->bytes;
    page->last_id = usage->uploader;
    return found >= 0;
}

void file_usage_list(struct call *call) {
    struct page page;
    struct history_state state = {0};
    if (!page_begin(call, &page)) return;
    const struct file_usage after = {.uploader = page.last_id, .bytes = page.last_size};
    page.failed |= store_history_state(page.store, &state, &page.err) != 0;
    json_put_int(&page.json, "used", (int64_t)state.file_bytes);
    json_put_int(&page.json, "limit", (int64_t)page.settings.files.size);
    json_put_int(&page.json, "count", (int64_t)state.files);
    json_begin_array(&page.json, "uploaders");
    page_send(call, &page, store_uploaders(page.store, &after, page.limit, write_uploader, &page, &page.err));
}
