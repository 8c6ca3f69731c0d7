// Mails a password link, for `herald link --mail`.
#pragma once

#include "cli/connect/api.h"

// Prints the recipient's address, or else the cause of the failure.
enum exits mail_invite(struct api *api, const char *login, const char *uuid);
