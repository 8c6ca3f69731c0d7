// Checks that the server has an optional feature before a command uses it.
#pragma once

#include "cli/manage/api.h"

#define FEATURE_LEAVERS "leavers"

// Returns EXIT_DONE if GET /v1/features lists `feature`, and otherwise prints the cause. `what` names the feature for
// the user, such as "user rooms".
enum exits server_features_require(struct api *api, const char *feature, const char *what);
// Returns whether the feature is listed, and prints nothing. A failed request counts as an empty list.
bool server_features_has(struct api *api, const char *feature);
// Returns whether a response of GET /v1/features, which may be NULL, lists the feature.
bool server_features_lists(const struct value *response, const char *feature);
