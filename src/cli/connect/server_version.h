// Recognizes a server that is too old for this command. No other code of the command considers such a server.
//
// Neither an HTTP response nor the control socket states the version unasked. The command therefore asks for it once,
// after the server's first response, and before it uses that response (rule 12 in ask/servers.h, and control.c).
#pragma once

#include "base/text.h"

#include <stdbool.h>

#define SERVER_VERSION_OLDEST "0.7.0" // The previous release. Each release raises it.

#define SERVER_VERSION_REFUSAL                                                                               \
    " is older than Herald " SERVER_VERSION_OLDEST                                                           \
    "; upgrade and restart heraldd, or use the herald of the server's release"

// Returns true if the version is supported, or is empty. Otherwise it prints `server` and SERVER_VERSION_REFUSAL, once in a
// process.
bool server_version_accept(const char *server, struct str version);
// Returns true if a version was refused. The command must then send no further request.
bool server_version_was_refused(void);
