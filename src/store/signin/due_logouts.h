// The back-channel logouts that are due (logouts.h), as the sender reads and removes them. Lookups return 1 if found,
// 0 if not, and -1 on error.
//
// An application with a logout URL has a cursor with its UUID (store/send_cursors.h), which holds only the delivery
// status. Each change of the application's settings starts the cursor again, with its revision as the position.
#pragma once

#include "store/store.h"
#include "wire/logout_change.h"
#include "wire/send_cursor.h"

// Advances *app, which starts as nil, to the next application with a due logout, and reads the time of its newest one.
int store_next_logout_app(struct store *store, struct uuid *app, int64_t *newest_ms, struct err *err);
// Advances *key to the application's next due logout, in descending order of time, account and `sid`. Start with the
// time INT64_MAX.
int store_next_due_logout(struct store *store, struct logout_key *key, struct err *err);
// Does the same in ascending order from INT64_MIN, and stops at the first logout whose week has not passed.
int store_next_overdue_logout(struct store *store, struct logout_key *key, struct err *err);
int store_logout_is_due(struct store *store, const struct logout_key *key, struct err *err);

// Lists the applications whose status has an error, by name. `waiting` is true if a logout is due. Returns 0 or -1.
int store_logout_failures(struct store *store,
                          void (*each)(const char *app, const struct send_cursor *status, bool waiting,
                                       void *context),
                          void *context, struct err *err);

// The remaining functions are for the writer's transaction.

// Starts or deletes the cursor of an application that the change has added, modified or deleted. Returns 0 or -1.
int logout_status_follow(struct store *store, const struct change *change, struct err *err);
enum outcome apply_logouts_finish(struct store *store, const struct change *change, struct answer *answer,
                                  struct err *err);
