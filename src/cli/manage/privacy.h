// Prints the report of GET /v1/privacy, which the control socket also returns.
#pragma once

#include "cli/connect/api.h"

#define PRIVACY_SETTING "herald.private"

// Prints the state of the server on standard output, followed by the accounts and servers to review.
enum exits privacy_show(struct parser *parser, const struct args *args, const struct value *report);
// Fetches the report after a write of the setting. If the server is private, prints the accounts and servers to review.
void privacy_review(struct api *api);
