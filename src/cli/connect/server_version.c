// Compares a server's version with the oldest that is supported. See server_version.h.
#include "cli/connect/server_version.h"

#include "cli/say.h"

#include <string.h>

static bool was_refused;

bool server_version_accept(const char *server, struct str version) {
    char text[64] = "";
    (void)str_copy(version.len > 0 ? version : STR(SERVER_VERSION_UNSTATED), text, sizeof text);
    // A development version precedes the release with its number.
    if (strverscmp(text, SERVER_VERSION_OLDEST) >= 0 && !str_starts_with(version, SERVER_VERSION_OLDEST "-"))
        return true;
    if (!was_refused)
        say("%s is older than Herald " SERVER_VERSION_OLDEST
            "; upgrade and restart heraldd, or use the herald of the server's release",
            server);
    was_refused = true;
    return false;
}
