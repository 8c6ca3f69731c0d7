// Compares a server's version with the oldest that is supported. See server_version.h.
#include "cli/connect/server_version.h"

#include "cli/say.h"

#include <string.h>

static bool was_refused;

bool server_version_accept(const char *server, struct str version) {
    char text[64];
    if (version.len == 0 || !str_copy(version, text, sizeof text)) return true;
    // A development version precedes the release with its number.
    if (strverscmp(text, SERVER_VERSION_OLDEST) >= 0 && !str_starts_with(version, SERVER_VERSION_OLDEST "-"))
        return true;
    if (!was_refused) say("%s" SERVER_VERSION_REFUSAL, server);
    was_refused = true;
    return false;
}

bool server_version_was_refused(void) {
    return was_refused;
}
