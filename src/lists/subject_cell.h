// The column provider_subject in spreadsheets. Google's subjects are numbers of 21 digits, and a spreadsheet keeps only
// 15 digits of a number. An export therefore marks such a subject as text, with a leading apostrophe.
#pragma once

#include "base/err.h"
#include "base/text.h"

#include <stdbool.h>

// Returns true for a number that a spreadsheet would change. As in row_is_computed, leading apostrophes are skipped.
bool subject_cell_needs_mark(struct str subject);
// Removes the mark from a cell of a spreadsheet. Returns -1 and sets `err` if the subject has lost digits.
int subject_cell_read(struct str *cell, struct err *err);
