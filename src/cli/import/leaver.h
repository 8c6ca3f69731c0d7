// Disables the user of a record that is refused or skipped. See line_plan_leaver.
#pragma once

#include "cli/import/work.h"

// Both functions return true if they sent a request.
bool leaver_begin(struct import *import, struct slot *slot);
bool leaver_take(struct import *import, struct slot *slot);
// Keeps a leaver after LIST_WRONG or LIST_DELETED until the whole file is read. Returns -1 if out of memory.
int leaver_defer(struct import *import, const struct list_record *record);
// Fetches the next of those whose login no valid record has. Returns 1, or 0 at the end, or -1 if out of memory.
int leaver_next(struct import *import, struct list_record *record, uint64_t *line);
