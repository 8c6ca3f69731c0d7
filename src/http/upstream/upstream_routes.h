// Starts a sign-in through the upstream provider, and turns the provider's code into a proof (proof.h).
#pragma once

#include "http/api_section.h"
#include "http/call.h"

extern const struct api_section upstream_api; // POST /v1/proofs

// Responds to POST /v1/challenges of the kind `provider`, and works like a step. `mode` is that field, or NULL.
struct value;
enum step_result upstream_issue_challenge(struct call *call, const struct value *mode);
