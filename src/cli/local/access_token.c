// Recognizes access tokens. See access_token.h.
#include "cli/local/access_token.h"

#include "cli/local/place.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define FILE_MAX_BYTES 8192

static bool contains(struct str text, const char *part) {
    return text.len > 0 && memmem(text.ptr, text.len, part, strlen(part)) != NULL;
}

bool access_token_is(struct str text) {
    return contains(text, "herald_at_") || contains(text, "herald_rt_");
}

enum default_token access_token_find_default(void) {
    const char *given = getenv("HERALD_TOKEN");
    char path[PLACE_MAX];
    struct buf saved = {0};
    struct err err;
    if (given != NULL && given[0] != '\0') return GIVEN_TOKEN;
    if (place_config("token", 0, path, NULL) != 0 || access(path, F_OK) != 0) return NO_DEFAULT_TOKEN;
    (void)place_read(path, FILE_MAX_BYTES, 0, &saved,
                     &err); // A command that uses the token reports a failure.
    enum default_token found = access_token_is(buf_str(&saved)) ? SAVED_ACCESS_TOKEN : SAVED_OTHER_TOKEN;
    buf_wipe(&saved);
    return found;
}
