// What other commands use of `herald unix`.
#pragma once

#include "cli/connect/api.h"

// Prints the command to run if hosts admit the group and some members have no Unix account. Ignores all failures.
void unix_remind(struct api *api, const char *group);
