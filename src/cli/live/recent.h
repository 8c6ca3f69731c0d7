// What was shown lately, by its name: so that it can be taken back, and that shown.
#pragma once

#include "base/text.h"
#include "herald.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define RECENT_KEPT 1000

struct recent {
    struct {
        char origin[144]; // with `number` its name; "": it has none
        uint64_t number;
        char who[256]; // cut, if it is longer
        int64_t said_ms;
        size_t line;
        bool own;   // the user's, who may take it back
        bool asked; // ... and that is under way
    } of[RECENT_KEPT];
    size_t count; // ever; the place is modulo RECENT_KEPT
};

// An activity of `who` (plain) was shown, as the caller's `line`. Returns its place in `of`.
size_t recent_note(struct recent *said, const struct herald_event *activity, struct str who, int64_t said_ms,
                   size_t line);
// The place of what a HERALD_GONE or HERALD_KEPT is about; RECENT_KEPT: it was not shown, or too long ago, or is gone already.
size_t recent_find(struct recent *said, const struct herald_event *event);
// Of what the user has said last, and not asked to take back yet; RECENT_KEPT: there is nothing.
size_t recent_last(const struct recent *said);
