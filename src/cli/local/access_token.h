// Tells a user's access token from an admin token. The messaging commands use only the former.
#pragma once

#include "base/text.h"

#include <stdbool.h>

// A token is "given" in HERALD_TOKEN, which takes precedence, or "saved" in ~/.config/herald/token.
enum default_token { NO_DEFAULT_TOKEN, GIVEN_TOKEN, SAVED_ACCESS_TOKEN, SAVED_OTHER_TOKEN };

// Also returns true for a refresh token and for an access token with stray text around it. The server then
// refuses the token, whereas ignoring it would post the user's messages anonymously.
bool access_token_is(struct str text);
// Returns the kind of the token in HERALD_TOKEN, or else of the saved token.
enum default_token access_token_find_default(void);
