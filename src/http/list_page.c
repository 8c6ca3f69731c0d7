// Writes one page of a list. See list_page.h.
#include "http/list_page.h"

#include "http/call_answer.h"
#include "http/call_read.h"
#include "http/cursor.h"

bool list_page_begin(struct call *call, const char *name, struct list_page *page) {
    struct str after;
    bool resumes;
    *page = (struct list_page){0};
    if (!call_limit(call, &page->limit) || !call_parameter(call, "after", &resumes, &after)) return false;
    if (resumes && !cursor_parse(after, &page->last))
        return call_refuse(call, PROBLEM_PARAMETER, "after must be the \"next\" value of the previous page",
                           "after");
    if (!call_saw_all(call)) return false;
    page->json = call_begin_json(call);
    json_begin_array(&page->json, name);
    return true;
}

void list_page_end(struct list_page *page, bool full) {
    struct buf cursor = {0};
    json_end_array(&page->json);
    if (full && cursor_write(&cursor, page->last) != 0) page->json.failed = true;
    json_put_raw(&page->json, "next", cursor.len > 0 ? buf_str(&cursor) : STR("null"));
    buf_free(&cursor);
}

void list_page_finish(struct call *call, struct list_page *page, int count, const struct err *err) {
    if (count < 0) {
        call_broken(call, err);
        return;
    }
    list_page_end(page, (unsigned)count == page->limit);
    call_send_json(call, 200, &page->json);
}
