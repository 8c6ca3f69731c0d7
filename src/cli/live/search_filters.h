// Reads the chat's filters from the text of `herald history --search`:
//
//   from:ann   from:me   in:design   in:#design   in:@ann   in:me   has:file   before:2027-01-31   after:today
//
// They mean what they mean in src/web/chat/chat_search_filters.js. A command cannot offer a choice, so a name must be
// complete, and `from:` takes a login.
#pragma once

#include "cli/connect/api.h"
#include "wire/change.h"

#define SEARCH_MAX 256 // bytes; more would not fit in the URL beside the room's name

struct search_filters {
    char words[SEARCH_MAX + 1];                    // the text without the filters
    char from[SEARCH_MAX + 1], in[SEARCH_MAX + 1]; // the values without their quotes, or empty
    bool files;
    uint64_t since,
        before; // The ID of a match is at least `since`, and below `before`, which is UINT64_MAX without a limit.

    // The parameters of GET /v1/messages, each of which may be NULL.
    const char *query, *by, *to, *with;
    char self[UUID_TEXT_SIZE], room[UUID_TEXT_SIZE];
};

// Reads --search, --by, --to and --with. Returns false after it has printed the mistake.
bool search_filters_read(const struct args *args, int64_t now_ms, struct search_filters *filters);
// Completes the parameters with the user and the room that `from:` and `in:` name. Prints the cause of a failure.
enum exits search_filters_resolve(struct api *api, struct search_filters *filters);
