// Writes the translated HTML pages of OpenID Connect and of protected sites. Translations and values are escaped.
#pragma once

#include "http/call.h"
#include "languages/languages.h"

struct page {
    struct buf *out;
    const struct language *language;
    int rc; // not 0 once memory has run out
};

// Starts a document in worker->body, in the language of Accept-Language or else of the site, and adds the header Vary.
struct page page_begin(struct call *call);
// Writes the translation of `english` between two pieces of markup.
void page_put(struct page *page, const char *before, const char *english, const char *after);
// Does the same for a text with placeholders.
void page_format(struct page *page, const char *before, const char *english, const struct placeholder *values,
                 const char *after);
// Returns the start tag of a paragraph for this text. It tells screen readers if the text remains English.
const char *page_paragraph_tag(const struct page *page, const char *english);
