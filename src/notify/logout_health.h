// Reports the applications that do not accept back-channel logouts, as the problem `logout`. It reads their
// replicated status (store/signin/due_logouts.h), so every node lists the problem.
#pragma once

#include "store/store.h"

// A logout that was given up is reported for this long, or until an admin changes the application.
#define LOGOUT_GIVEN_UP_MS (7 * INT64_C(86400000))

// `now_ms` is the Unix time. After a database error, the problem stays as it was.
void logout_health_check(struct store *store, int64_t now_ms);
