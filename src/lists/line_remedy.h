// Explains the refusal of a line whose login may belong to another person, with commands that the admin can paste.
// Each function replaces the contents of `out` and returns that text, or returns "out of memory".
#pragma once

#include "lists/line_plan.h"

// For LINE_OTHER_OWNER and LINE_UNCLEAR_OWNER. `in_web_ui` names the options by their labels.
const char *line_remedy_owner(const struct line_plan *plan, const struct list_record *record,
                              const struct line_account *account, bool in_web_ui, struct buf *out);
// For a reserved login. `holder` is the present login of its former owner, or NULL if that account was deleted.
const char *line_remedy_reserved(const struct list_record *record, const char *holder, struct buf *out);
