// Remembers what the earlier lines of a dry run, a preview or a site file would have done with UUIDs and verified
// addresses. Nothing is written yet, so the database cannot detect the conflicts between its lines.
#pragma once

#include "lists/line_plan.h"

struct line_forecast { // Zero it first.
    struct seen claimed, freed;
    struct seen holders; // For each claimed address, one more than the position of its login in `logins`.
    struct buf logins;
};
void line_forecast_fini(struct line_forecast *forecast);

// Returns the number of the line that would verify this address, or 0.
uint64_t line_forecast_claim(const struct line_forecast *forecast, struct str address);
// Returns the login of that line, or NULL. It is valid until the next line is added.
const char *line_forecast_holder(const struct line_forecast *forecast, struct str address);
// Returns true if the account that has verified this address in the database would have given it up.
bool line_forecast_is_freed(const struct line_forecast *forecast, struct str address);

// Adds an accepted line. `account` is the argument of line_plan. Returns -1 and sets `err` if the login or the UUID of a
// new account conflicts with an earlier line, or if out of memory.
int line_forecast_add(struct line_forecast *forecast, const struct line_user *user, uint64_t line,
                      const struct line_account *account, const struct line_plan *plan, struct err *err);
