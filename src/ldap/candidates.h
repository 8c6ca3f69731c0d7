// Finds the users and groups that a search must test. Candidates always come in the order of their keys
// (store/directory/index_lists.h), with or without an index. The choice of indexes therefore changes neither the
// order of the results nor the meaning of a paging cookie.
//
//   filter ──► filter_narrow ──► each term's index, or all keys ──► a window of keys ──► entries
#pragma once

#include "ldap/entries.h"

struct candidates {
    struct window window;
    bool scans; // No index narrows the filter.
};

// An entry that planning has read anyway. It is valid only in the database snapshot of that call.
struct known_entry {
    uint64_t key; // or 0
    struct entry entry;
};

// Starts again with the first window above `after`. The next call must be candidates_advance.
void candidates_reset(struct candidates *candidates, uint64_t after);
// Replaces the window with the following one. A window may be empty, and the last one reaches WINDOW_END.
void candidates_advance(struct candidates *candidates, struct view *view, const struct filter *filter,
                        enum dn_kind kind, struct known_entry *known);
// Makes `known` the entry with this key. Returns false if there is none.
bool candidate_load(struct view *view, enum dn_kind kind, uint64_t key, struct known_entry *known);
