// GET /v1/features, which tells clients what they may use, and the description of the optional events.
#pragma once

#include "http/api_section.h"
#include "http/steps.h"

extern const struct api_section features_api;

// Returns whether every node supports files, and herald.files.size allows uploads.
bool features_has_uploads(struct http_worker *worker);

// Responds with 503 and returns false until every node supports the batch level (wire/batch_rules.h).
// The response names a node, so authenticate the client first. A route checks this before it validates its
// request, whose refusal would otherwise advise a remedy that cannot work yet.
bool features_require_level(struct call *call, uint8_t level);
// The same for the level of the features `rooms`, `push` and `webhooks`.
bool features_require_collaboration(struct call *call);
step_function step_collaboration; // The same, as a step.
