// What `herald user` and `herald group` tell an admin about a guest's access.
#pragma once

#include "cli/connect/api.h"

// Returns false after it has refused `--guest yes` or `--guest no` in a command whose --guest takes no value.
bool guest_check_option(const struct args *args);

// These follow a successful change, so a failed request leaves the exit status alone. They discard the parser's values.
void guest_say_change(struct api *api, const struct value *user); // Explains `--guest yes` or `--guest no`.
void guest_say_group(struct api *api, const char *group_uuid, const char *login); // Lists what a group gives.
