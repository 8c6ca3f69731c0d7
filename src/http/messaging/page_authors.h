// Collects the authors of the messages in a response, and writes their current names as the field `authors`.
#pragma once

#include "http/messaging/room_name.h"

// Set the first two fields, and zero the rest. The functions return 0 or -1.
struct page_authors {
    struct store *store;
    const struct room_name *name; // the reader
    struct buf uuids;
};

// Adds the author of a message in this room, unless the reader may not look up that account.
int page_authors_add(struct page_authors *authors, const struct room_view *room, const struct uuid *author,
                     struct err *err);
int page_authors_write(const struct page_authors *authors, struct json_writer *json, struct err *err);
void page_authors_fini(struct page_authors *authors);
