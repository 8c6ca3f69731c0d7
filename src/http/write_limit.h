// Limits how fast one account can change its profile, rooms, memberships, preferences and push subscriptions. These are
// synced writes that take priority over messages.
//
// Past the account's limit, a change is delayed, so that a bulk script still finishes. The same limit then applies to the
// delayed changes of each credential, and only a credential that exceeds it is refused. One credential therefore cannot
// block another. Admins are exempt, and sessions, grants, passwords and other credentials are never limited here.
#pragma once

#include "http/steps.h"

#define WRITE_LIMIT           1200u // It lets an account join or leave its 1,000 rooms at once.
#define WRITE_LIMIT_WINDOW_MS 60000u

// Counts call->edit once, however often it is called. It may suspend the request, or end it with 429.
enum step_result write_limit_apply(struct call *call);
