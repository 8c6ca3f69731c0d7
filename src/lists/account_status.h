// Whether somebody may log in: what lists say of it, in their columns and words.
#pragma once

#include "lists/columns.h"

enum account_status {
    ACCOUNT_STATUS_FREE,     // may log in
    ACCOUNT_STATUS_DISABLED, // may not, just now or any more
    ACCOUNT_STATUS_DELETED,  // is kept in the list only
};

// "yes", "1", "WAHR", and the time since when it is so: 1; "no", "0", "", and no time: 0; -1: neither.
int account_status_truth(struct str text);

// What all the columns say together, whose texts are empty where there are none. `loose`: an unknown status says
// nothing. -1: `err`: one of them cannot be understood.
int account_status_of(const struct str texts[COLUMN_COUNT], bool loose, enum account_status *standing,
                      struct err *err);

// The next two functions take a heading in lower case, without whitespace or punctuation.
// Returns COLUMN_DISABLED, COLUMN_ENABLED or COLUMN_DELETED for a heading such as "isbanned" or "enableduser", and
// COLUMN_COUNT for any other heading.
enum column account_status_column(const char *heading);
// Returns COLUMN_DISABLED, COLUMN_ENABLED or COLUMN_STATUS for a heading that merely contains a status word, such as
// "mailblocked", and COLUMN_COUNT for any other heading.
enum column account_status_suspect(const char *heading);
// Returns true if this value in a column of account_status_suspect suggests that the user must not sign in.
bool account_status_blocks(enum column column, struct str text);
