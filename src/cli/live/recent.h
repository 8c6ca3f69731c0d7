// Remembers recently displayed messages by ID, so that the user can delete them and deletions can be
// displayed.
#pragma once

#include "base/text.h"
#include "herald.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define RECENT_KEPT 1000

struct recent {
    struct {
        char origin[144]; // prefix of the message ID (`number` is the rest); "" if there is no ID
        uint64_t number;
        char who[256]; // the sender, truncated to fit
        int64_t said_ms;
        size_t line;
        bool own;   // sent by the user, who may delete it
        bool asked; // a deletion request is pending
    } of[RECENT_KEPT];
    size_t count; // messages ever added; the next array index is this modulo RECENT_KEPT
};

// Records that a message from `who` (sanitized) was displayed as the caller's `line`. Returns its index in
// `of`.
size_t recent_note(struct recent *said, const struct herald_event *activity, struct str who, int64_t said_ms,
                   size_t line);
// Returns the index of the message that a HERALD_GONE or HERALD_KEPT event refers to. Returns RECENT_KEPT if
// the message was never displayed, is too old, or is already deleted.
size_t recent_find(struct recent *said, const struct herald_event *event);
// Returns the index of the user's latest message with no pending deletion, or RECENT_KEPT if there is none.
size_t recent_last(const struct recent *said);
