// Builds one page of GET /v1/messages from the database.
#pragma once

#include "http/messaging/history_pool.h"
#include "http/messaging/room_name.h"
#include "http/messaging/unread_filter.h"
#include "store/messages/message_search.h"

struct page_request {
    struct history_job job;
    struct room_name name;
    uint64_t before, after;
    uint64_t thread, fold; // 0 without the parameter
    bool forward, searches, pinned, mentions, has_author, timeline, files, saved;
    enum unread_place unread;
    struct room_ref author;
    char login[LOGIN_MAX_BYTES + 1]; // the reader's login
    unsigned limit;
    char query[MESSAGE_SEARCH_MAX + 1];
    struct page *page; // the unfinished page, between two slices
};

// These are the `query` and the `fini` of a job that is the first field of a struct page_request.
int history_page_query(struct history_job *job, struct store *store);
void history_page_fini(struct history_job *job);
