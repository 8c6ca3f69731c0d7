// Writes translated HTML. See page.h.
#include "http/oauth/page.h"

#include "http/proto/negotiation.h"
#include "http/worker.h"
#include "oauth/response.h"

struct page page_begin(struct call *call) {
    struct page page = {.out = &call->worker->body, .language = negotiation_language(call->request)};
    if (page.language == NULL) page.language = language_of_site(worker_store(call->worker));
    page.rc = buf_append_text(&call->worker->header, "Vary: Accept-Language\r\n") |
              buf_printf(page.out,
                         "<!doctype html>\n<html lang=\"%s\">\n<meta charset=\"utf-8\">\n"
                         "<meta name=\"viewport\" content=\"width=device-width\">\n",
                         page.language->tag);
    return page;
}

void page_put(struct page *page, const char *before, const char *english, const char *after) {
    page_format(page, before, english, NULL, after);
}

void page_format(struct page *page, const char *before, const char *english, const struct placeholder *values,
                 const char *after) {
    struct buf text = {0};
    page->rc |= language_format(&text, page->language, english, values, buf_append_str);
    page->rc |= oauth_html_append(page->out, before, buf_str(&text), after);
    buf_free(&text);
}

const char *page_paragraph_tag(const struct page *page, const char *english) {
    return language_of_text(page->language, english) == page->language ? "<p>" : "<p lang=\"en\">";
}
