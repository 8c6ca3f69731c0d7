// Selects the messages that mention one user, for GET /v1/messages?mentions=true.
//
// No table lists mentions. The search index yields the messages that may contain `@login` or `@all`, and
// render/mention.h decides, as it does for push notifications. The result therefore follows edits, deletions and
// permissions like a search, and covers messages of any age. It lacks the mentions of a former login. The index treats the
// mention of a group like `@all`, and the user's present groups decide.
#pragma once

#include "render/activity.h"
#include "render/mention.h"
#include "store/messages/messages.h"
#include "store/messages/signature.h"

struct mention_filter { // zero-initialised
    struct store *store;
    struct uuid user;
    struct err *err;
    struct probe probes[1 + MENTION_EVERYONE_WORDS]; // The first probe has the others as its alternatives.
    struct parser *parser;
    struct activity_reader reader;
    struct buf text;
    bool names_user; // This describes the current message.
};

// Both functions report errors in `err`. Call mention_filter_fini also after a failure.
int mention_filter_init(struct mention_filter *filter, struct store *store, const struct uuid *user,
                        const char *login, struct err *err);
// Returns 1 if the message mentions the user and is from another user who is not blocked, 0 if not, or -1.
int mention_filter_matches(struct mention_filter *filter, const struct stored_message *message);
void mention_filter_fini(struct mention_filter *filter);
