// The parameter `online` of a room's member list, which shows presence (stream/rooms/user_presence.h).
#pragma once

#include "http/call.h"

#define ONLINE_SCAN_MAX 10000u // members that are examined for one page

// Parses `online`. *here is set if only subscriptions to the room itself count. Returns false if it has responded.
bool online_parse(struct call *call, bool *online, bool *here);
// Checks that the client is a member of the room call->target, and brings presence up to date. Returns false if it
// has responded, or if the request waits and its handler will run again. A refusal names `parameter`.
bool online_prepare(struct call *call, const char *parameter);
