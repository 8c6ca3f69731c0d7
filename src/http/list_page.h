// Writes one page of a list whose cursor is a database revision: {"NAME":[...],"next":CURSOR}.
#pragma once

#include "http/call.h"
#include "wire/json_writer.h"

struct list_page {
    struct json_writer json; // The entries go into its open array.
    uint64_t last;           // The cursor: at first that of the request, and then that of the last entry.
    unsigned limit;
};

// Parses `limit` and `after`, and starts the response with the array `name`. Returns false after it has sent an error
// response.
bool list_page_begin(struct call *call, const char *name, struct list_page *page);
// Closes the array and writes `next`, which is null unless the page is `full`. Further fields may follow.
void list_page_end(struct list_page *page, bool full);
// Calls list_page_end and call_send_json for a list of `count` entries, or responds with an error if `count` is -1.
void list_page_finish(struct call *call, struct list_page *page, int count, const struct err *err);
