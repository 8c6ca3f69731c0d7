// Formats a user as a CSV row, as `herald export` and `herald mirror` write it and `herald import` reads it.
#pragma once

#include "base/buf.h"
#include "base/err.h"
#include "wire/user_attributes.h"
#include "wire/value.h"

// The functions that append to a buffer return -1 if out of memory. A row includes its line ending.
#define ROW_COLUMNS_MOST (20 + USER_ATTRIBUTE_COUNT)

// The columns to write, in order.
struct row_columns {
    const char *names[ROW_COLUMNS_MOST];
    size_t count;
    bool read_only;    // They include last_active, has_password or second_factors, which are never a default.
    bool hides_status; // The columns `disabled` and `status` get ACCOUNT_STATUS_HIDDEN.
};
// These functions use bit masks of the optional CSV columns: email, email_verified, disabled, admin, groups,
// bot, guest, provider_subject, provider_issuer, account_expires_at and the user attributes.
unsigned row_filled(const struct value *identity);        // the columns for which this account has a value
unsigned row_included(const struct row_columns *columns); // the columns that the file has
int row_names(unsigned set, struct buf *out); // appends "email, groups"; returns -1 if out of memory

// Selects the default CSV columns: those of every export, the password hash if `secrets` is set, and then the
// optional columns in `filled`. `admin` is never a default, because an import with an admin token would
// refuse those lines.
void row_usual(bool secrets, bool hides_status, unsigned filled, struct row_columns *columns);
// Parses a list of account fields, such as "login,email,groups". Returns -1 and sets `err` if it is invalid.
int row_choose(const char *list, struct row_columns *columns, struct err *err);

// Returns a date, "never" or "not since DATE" for a user who was requested with activity=true. It may use `text`.
#define ROW_LAST_ACTIVE_SIZE 32
struct str row_last_active(const struct value *identity, char text[ROW_LAST_ACTIVE_SIZE]);

// The counterpart of account_is_shut for a user in JSON: lists treat a lapsed account as enabled.
bool row_is_shut(const struct value *identity);

int row_heading(struct buf *out, const struct row_columns *columns);
// Writes a row. A value that a spreadsheet would treat as a formula (= + - @) gets a leading apostrophe.
int row_write(struct buf *out, const struct value *identity, const struct row_columns *columns);
// Writes the account for JSON Lines, without a line ending. "expires_at" gets the name that an import reads, and
// "lapses_at" and "other_provider" are left out. `hides_status` adds the
// field "status" with ACCOUNT_STATUS_HIDDEN.
int row_write_json(struct buf *out, struct parser *parser, const struct value *identity, bool hides_status);
bool row_is_computed(struct str text);  // true if a spreadsheet would treat it as a formula
struct str row_plain(struct str field); // removes the apostrophe that escapes a formula
