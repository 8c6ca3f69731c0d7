// GET /v1/features, which tells clients what they may use, and the description of the optional events.
#pragma once

#include "http/api_section.h"
#include "http/steps.h"

extern const struct api_section features_api;

// Responds with 503 and returns false until every node supports the features `rooms`, `push` and `webhooks`.
// The response names a node, so authenticate the client first. A route checks this before it validates its
// request, whose refusal would otherwise advise a remedy that cannot work yet.
bool features_require_collaboration(struct call *call);
step_function step_collaboration; // The same, as a step.
