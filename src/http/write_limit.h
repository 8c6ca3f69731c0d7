// Limits how fast one account can cause the writes that take priority over messages (CHANGE_QUEUE_ACCOUNTS), such as
// joining a room, blocking a user or signing in. A new kind of change in that queue is limited without further code.
//
// A thief must not be able to lock the owner out by reaching the limit. Each authentication method and each kind of
// write to an application's grant therefore has its own count. Setting a password and ending an existing session or
// grant are never refused. Admins are exempt.
#pragma once

#include <stdbool.h>

#define WRITE_LIMIT           1200u // It lets an account join or leave its 1,000 rooms at once.
#define WRITE_LIMIT_WINDOW_MS 60000u

struct call;

// Counts call->edit. Returns false after it has suspended the request, which then ends with 429.
bool write_limit_permit(struct call *call);
