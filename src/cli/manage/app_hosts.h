// Tells an admin that a command locks all users out of the Linux hosts of an application.
#pragma once

#include "cli/connect/api.h"

// Finds out whether the command removes --unix from an application that has it. Call it before the change. `api` is NULL
// for the control socket. Prints the cause of a failure.
enum exits app_hosts_check_removal(const struct args *args, struct api *api, bool *removes);
void app_hosts_report_removal(void);
// Asks before the server generates a secret that no Linux host can have. Prints the cause unless it returns EXIT_DONE.
enum exits app_hosts_confirm_secret(const struct args *args, struct api *api);
