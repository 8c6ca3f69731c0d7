// Judges everything that a list does to one account. The import command, the import route and site files all pass their
// finished plans through it.
//
// Without the account's UUID, a list may fill an empty name or address, or correct its spelling, and never replaces either.
// Nor does it connect the account to the provider. Another UUID is another person. No list enables an account, or extends
// one that has expired. A table names what each effect on an account needs, and an effect that the table lacks is refused.
//
// The checks that need the database follow on the server, in http/directory/import_guard.h.
#pragma once

#include "lists/line_plan.h"

// Returns `plan`, or the refusal of the whole line. `account` is NULL if the login is free.
struct line_plan line_gate(const struct line_plan *plan, const struct line_user *user,
                           const struct line_account *account, const struct line_options *options);

// These return true for a name or an address that is not empty, and is more than another spelling of the account's.
// Siblings share a last name, so one part of the account's name is another name.
bool line_is_other_name(struct str name, const struct line_account *account);
bool line_is_other_address(struct str address, const struct line_account *account);
bool line_is_same_address(struct str one, struct str other); // Returns false if either is invalid.
// These return true if the list `parts` replaces or removes a stored first or last name, by more than the spelling.
bool line_is_other_part(struct str parts, enum user_attribute attribute, const struct line_account *account);
bool line_has_other_part(struct str parts, const struct line_account *account);
