// Reads the expiry date of an account from a cell of an import file.
#pragma once

#include "base/expiry_date.h"
#include "lists/columns.h"

// Accepts what expiry_parse_date accepts, "never" as 0, the unambiguous ways in which spreadsheets write a date, and the
// numbers in a directory's column. It refuses a duration, because each import of the same file would extend it.
// Returns 1 if the cell sets or removes the date, 0 if it changes nothing, or -1 with the cause in `err`.
int expiry_cell_parse(struct str text, enum candidate_kind kind, int64_t *expires_ms, struct err *err);
