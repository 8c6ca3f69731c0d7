// Keeps an import from giving access to a self-registered account. A visitor can register the login and the full
// name of a future employee, and nothing in the file tells the two apart. Nothing here writes to the database.
//
// Two kinds of account pass: admins, and accounts from before Herald recorded who creates an account.
#pragma once

#include "lists/line_plan.h"
#include "store/store.h"

#define IMPORT_GUARD_CODE "self_registered"

// Checks a line for an existing account. Returns -1 with the cause and the remedy if the line needs the admin's
// consent, or if the database cannot be read.
int import_guard_account(struct store *store, const struct list_record *record, const struct account *account,
                         const struct line_plan *plan, struct err *err);
// The same for a line of group settings, which may appoint a moderator. It discards the parser's values.
int import_guard_moderator(struct store *store, struct parser *parser, const struct list_record *record,
                           struct err *err);
