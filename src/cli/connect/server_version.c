// Compares a server's version with the oldest that is supported. See server_version.h.
#include "cli/connect/server_version.h"

#include "cli/say.h"

#include <string.h>

static bool was_refused, was_newer;

// Ignores a suffix such as -dev.
static int compare_releases(struct str one, const char *other) {
    char texts[2][64] = {"", ""};
    (void)str_copy(one, texts[0], sizeof texts[0]);
    (void)str_copy(str_of(other), texts[1], sizeof texts[1]);
    for (size_t i = 0; i < 2; i++) texts[i][strcspn(texts[i], "-")] = '\0';
    return strverscmp(texts[0], texts[1]);
}

bool server_version_accept(const char *server, struct str version) {
    if (version.len == 0) version = STR(SERVER_VERSION_UNSTATED);
    was_newer |= compare_releases(version, HERALD_VERSION) > 0;
    // A development version precedes the release with its number.
    if (compare_releases(version, SERVER_VERSION_OLDEST) >= 0 &&
        !str_starts_with(version, SERVER_VERSION_OLDEST "-"))
        return true;
    if (!was_refused)
        say("%s is older than Herald " SERVER_VERSION_OLDEST
            "; upgrade and restart heraldd, or use the herald of the server's release",
            server);
    was_refused = true;
    return false;
}

bool server_version_was_newer(void) {
    return was_newer;
}
