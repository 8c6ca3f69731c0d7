// Finds the next event of an outgoing webhook, and writes the body of its request.
//
// An event is read from the database again for each attempt, so a retry never contains text that has been deleted or
// replaced since. Its position is a message ID for a room's webhook, and a database revision for an account webhook. A
// gap is an event too, at the position of the newest thing that was lost.
#pragma once

#include "store/store.h"

#define WEBHOOK_ID_SIZE 96

struct webhook_event {
    const char *type; // a static string
    uint64_t position;
    int64_t at_ms; // when it happened; 0 for `missed`
    bool may_skip; // It is a message event.
};

struct webhook_search {
    struct uuid room;  // It is nil for account events.
    uint64_t position; // The search starts after it, and moves it over the rows that cause no event.
    uint64_t skipped;  // The position of a message event that was given up and is replaced by `missed`, or 0.
    bool finished;     // Set by a search that finds no event: no rows remain. Otherwise search again.
};

// Examines a bounded number of rows in the store's snapshot. Returns 1 with the event and its JSON in `body`, which
// must be empty. Returns 0 if there is no event, and -1 on error.
int webhook_event_next(struct store *store, struct webhook_search *search, struct webhook_event *event,
                       struct buf *body, struct err *err);

// Writes the header `webhook-id`, which is the same on every node and at every attempt.
void webhook_event_id(const struct uuid *webhook, const struct webhook_event *event,
                      char id[WEBHOOK_ID_SIZE]);
