// The checks that one line of an import must pass. `herald import`, its dry run, POST /v1/import and its preview all use
// them, so that they refuse the same lines, and refuse them before anything is created.
#pragma once

#include "lists/list.h"

enum importer { IMPORTER_ANONYMOUS, IMPORTER_TOKEN, IMPORTER_ADMIN };

// Checks the login, name, e-mail address and group names. Only admins import groups, so the groups of an anonymous import
// are not checked. Returns -1 with the cause in `err`.
int line_check(const struct list_record *record, enum importer importer, struct err *err);

// Checks that the importer may create this account. Returns -1 with the cause and the remedy in `err`.
int line_check_new(const struct list_record *record, enum importer importer, struct err *err);

// Detects two new accounts in the file with the same UUID or verified e-mail address. A dry run or preview
// creates nothing, so the database cannot detect this. `unique` remembers the values; zero it first and free
// it with seen_fini. Returns -1 and sets `err` for a duplicate.
int line_check_unique(const struct list_record *record, uint64_t line, struct seen *unique, struct err *err);

bool line_is_admin(const struct list_record *record); // the line asks for an admin account
