// The list `notes` of POST /v1/import. Its length is limited, and a yearly import has two notes for most users. Notes with
// a code therefore displace the others, so that the admin still sees which accounts are disabled.
#pragma once

#include "lists/line_plan.h"

#define IMPORT_NOTES_MAX 1000u

// Zero it first, and free `json` afterwards.
struct import_notes {
    struct buf json; // the entries, separated by commas
    size_t count, plain_count;
    bool has_new_guest; // All new guests with groups share one note, which leaves room for the other notes.
    struct {
        size_t start, end;
    } plain[IMPORT_NOTES_MAX]; // the position of each entry without a code, including the comma before it
};

// Adds a note unless the list is full. `code` may be NULL. Returns -1 if out of memory.
int import_notes_add(struct import_notes *notes, uint64_t line, const struct list_record *record,
                     struct str text, const char *code);
// Adds the results of an accepted line that the admin may not expect. `holder` is the login for `shares_address`.
int import_notes_add_plan(struct import_notes *notes, uint64_t line, const struct list_record *record,
                          const struct line_plan *plan, const char *holder);
