// Warns about the Linux hosts of an application whose secret stops working.
#pragma once

#include "cli/manage/api.h"

// Finds out whether the command removes --unix from an application that has it. Call it before the change. `api` is NULL
// for the control socket. Prints the cause of a failure.
enum exits app_hosts_check_removal(const struct args *args, struct api *api, bool *removes);
void app_hosts_warn_of_removal(void);
void app_hosts_warn_of_new_secret(void);
