// Reads the expiry date of an account from a cell of an import file.
#pragma once

#include "base/expiry_date.h"

// Accepts what expiry_parse_date accepts, "never" as 0, and the unambiguous ways in which spreadsheets write a date. It
// refuses a duration, because each import of the same file would extend it. Returns -1 with the cause in `err`.
int expiry_cell_parse(struct str text, int64_t *expires_ms, struct err *err);
