// Determines from an import file's columns whether an account is enabled, disabled or deleted.
#pragma once

#include "lists/columns.h"

// Only admins see who is disabled, so the exports of other users have this status.
#define ACCOUNT_STATUS_HIDDEN "unknown"

enum account_status {
    ACCOUNT_STATUS_FREE,     // the user can log in
    ACCOUNT_STATUS_DISABLED, // the user is temporarily or permanently blocked
    ACCOUNT_STATUS_DELETED,  // the user was deleted but is still listed
};

// Returns 1 for a true value such as "yes", "1", "WAHR" or a timestamp. Returns 0 for "no", "0", "" or a null
// timestamp, and -1 for anything else.
int account_status_truth(struct str text);

// Determines an account's status from all status columns of its row. A missing column has an empty text. With
// `loose`, an unknown status value is ignored. Returns -1 and sets `err` if a value is not recognized.
int account_status_of(const struct str texts[COLUMN_COUNT], bool loose, enum account_status *standing,
                      struct err *err);

// Returns the role for a status such as "Single-Channel Guest", and SLACK_MEMBER for any other status.
enum slack_role account_status_role(struct str text);

// Returns 1 for "yes", "1" or "Guest", 0 for "no", "0", "" or "Member", and -1 for anything else, such as a count.
int account_status_guest(struct str text);

// The next two functions take a heading in lower case, without whitespace or punctuation.
// Returns COLUMN_DISABLED, COLUMN_ENABLED or COLUMN_DELETED for a heading such as "isbanned" or "enableduser", and
// COLUMN_COUNT for any other heading.
enum column account_status_column(const char *heading);
// Returns COLUMN_DISABLED, COLUMN_ENABLED or COLUMN_STATUS for a heading that merely contains a status word, such as
// "mailblocked", and COLUMN_COUNT for any other heading.
enum column account_status_suspect(const char *heading);
// Returns true if a cell suggests that the user must not sign in. `column` is the result of
// account_status_suspect for the cell's heading.
bool account_status_blocks(enum column column, struct str text);
