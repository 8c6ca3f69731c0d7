// Finds the rows of an import file that would give a wrong account if they were taken at face value.
#pragma once

#include "lists/record.h"

// Returns true if a normalized heading, such as "portalloginid", suggests that the column holds logins.
bool row_doubts_suggests_login(const char *heading);

// Examines the cells that the row's columns leave unused, and records the findings in `texts`. Sets
// reader->failure if the login comes from an ID column although another column could be the login.
void row_doubts_check(struct list *reader, const struct str *cells, const struct column_places *row,
                      struct texts *texts);

// Counts a clear-text password, and returns true if it looks like a digest. Sets reader->failure for such a
// password, unless it only resembles DES crypt and an ordinary password is known to be in the file.
bool row_doubts_count_password(struct list *reader, struct str password);
