// What the shared code for writes needs from the routes for groups. handlers.h has the routes themselves.
#pragma once

#include "http/call.h"
#include "http/steps.h"
#include "store/directory/directory.h"

// Writes the group into the body of the response. Returns false after it has sent an error response.
bool groups_write_body(struct call *call, const struct group *group);
// For edit_settle: replaces the field `rooms`, which edit->value holds as JSON, with the rooms of the change.
enum step_result groups_settle_rooms(struct call *call);
