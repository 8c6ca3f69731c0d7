// Checks the requests of an access token whose application is limited to rooms (wire/room_limit.h).
//
// Each request must name one of those rooms where its route declares (route.room), so no response needs a filter. The
// messages of a WebSocket have no route, and publish() checks them.
#pragma once

#include "http/call.h"

// Returns false after it has responded. The refusal does not reveal whether a room or message exists.
bool room_permit_call(struct call *call);
// Returns whether the call would be refused for a message that another node may have just stored.
bool room_permit_may_lag(struct call *call);
// Reads the parameter `to` like call_parameter. For a limited token, the value is the UUID of the room that was
// checked, because the name could pass to another room before the route resolves it.
bool room_permit_read_to(struct call *call, bool *found, struct str *value);
