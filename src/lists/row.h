// An identity as a line of a file: what herald export and herald mirror write, and herald import reads.
#pragma once

#include "base/buf.h"
#include "base/err.h"
#include "wire/value.h"

// In CSV, with its end of line. -1: memory is out.
#define ROW_COLUMNS_MOST 12

// Which columns, in which order.
struct row_columns {
    const char *names[ROW_COLUMNS_MOST];
    size_t count;
};
// Sets of the optional columns: email, email_verified, disabled, admin and groups.
unsigned row_filled(const struct value *identity);        // the columns for which this account has a value
unsigned row_included(const struct row_columns *columns); // the columns that the file has
int row_names(unsigned set, struct buf *out); // appends "email, groups"; returns -1 if out of memory

// The default columns: those of every export, the password hash if `secrets` is set, and then the optional columns in `filled`.
// `admin` is never a default, because an import with an admin token would refuse those lines.
void row_usual(bool secrets, unsigned filled, struct row_columns *columns);
// "login,email,groups": any members of an identity. -1: `err`.
int row_choose(const char *list, struct row_columns *columns, struct err *err);

int row_heading(struct buf *out, const struct row_columns *columns);
// A text that a spreadsheet would compute (= + - @) begins with an apostrophe.
int row_write(struct buf *out, const struct value *identity, const struct row_columns *columns);
bool row_is_computed(struct str text);  // by a spreadsheet, were it not for the apostrophe
struct str row_plain(struct str field); // without that apostrophe
