// Reports what a new password has removed from an account.
#pragma once

#include "cli/connect/api.h"

// Replaces `report` with the lines about the credentials that the change will remove. Call it before the change, after
// which the command's own password may be invalid. If the request fails, it silently leaves `report` empty.
void password_report_prepare(struct api *api, const char *uuid, struct buf *report);
// Prints the report to standard error. For an empty report, it names only the kinds of credentials.
void password_report_say(const struct api *api, const struct buf *report);
