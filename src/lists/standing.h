// Whether somebody may log in: what lists say of it, in their columns and words.
#pragma once

#include "lists/columns.h"

enum standing {
    STANDING_FREE,     // may log in
    STANDING_DISABLED, // may not, just now or any more
    STANDING_DELETED,  // is kept in the list only
};

// "yes", "1", "WAHR", and the time since when it is so: 1; "no", "0", "", and no time: 0; -1: neither.
int standing_truth(struct str text);

// What all the columns say together, whose texts are empty where there are none. `loose`: an unknown status says
// nothing. -1: `err`: one of them cannot be understood.
int standing_of(const struct str texts[COLUMN_COUNT], bool loose, enum standing *standing, struct err *err);

// The next two functions take a heading in lower case, without whitespace or punctuation.
// Returns COLUMN_DISABLED, COLUMN_ENABLED or COLUMN_DELETED for a heading such as "isbanned" or "enableduser", and
// COLUMN_COUNT for any other heading.
enum column standing_column(const char *heading);
// Returns COLUMN_DISABLED, COLUMN_ENABLED or COLUMN_STATUS for a heading that merely contains a status word, such as
// "mailblocked", and COLUMN_COUNT for any other heading.
enum column standing_suspect(const char *heading);
// Returns true if this value in a column of standing_suspect suggests that the user must not sign in.
bool standing_blocks(enum column column, struct str text);
