// Recognizes a server that is too old for this command. No other code of the command considers such a server.
//
// Each response states the server's version, in the header Herald-Version or in the control socket's field `version`.
// Release 0.8.0 and all earlier ones state none, and are all taken for 0.8.0. They have their true version in the bodies of
// /v1/about and of the status, so a command that an older server could mislead or harm reads one of these first.
#pragma once

#include "base/text.h"

#include <stdbool.h>

#define SERVER_VERSION_OLDEST   "0.8.0" // The previous release. Each release raises it.
#define SERVER_VERSION_UNSTATED "0.8.0"

// Returns true if the version is supported. Otherwise it prints the cause and the remedy, once in a process. An empty
// version counts as SERVER_VERSION_UNSTATED.
bool server_version_accept(const char *server, struct str version);
