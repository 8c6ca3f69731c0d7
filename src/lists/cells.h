// Chooses, row by row, which cells give the login, name, e-mail address and expiry date.
// docs/reference/import-formats.md has the rules.
#pragma once

#include "lists/record.h"

// `cells` has one value for each column of the file. Fills `row` with the columns to read for this row, and
// texts->suspect if an unused column suggests that the user is blocked.
// Sets reader->failure if the login might belong to an account that was imported from another column.
void cells_choose(struct list *reader, const struct str *cells, struct column_places *row,
                  struct texts *texts);

// Returns -1 and sets `err` if a column in `row` holds the error of a spreadsheet formula.
int cells_check_errors(const struct list *reader, const struct str *cells, const struct column_places *row,
                       struct err *err);

// Sets `err` to explain that a row is rejected because an unused column (texts->suspect) suggests that the
// user is blocked. Returns -1.
int cells_refuse_suspect(const struct list *reader, const struct column_candidate *suspect, struct err *err);
