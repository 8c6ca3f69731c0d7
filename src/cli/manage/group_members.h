// The list of members that `herald group list GROUP` and `herald room members` print.
#pragma once

#include "cli/connect/api.h"

// `path` is the address of the members, with PAGES_LIMIT in its query.
enum exits group_print_members(struct api *api, const char *path);
