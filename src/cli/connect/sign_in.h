// Signs in with a second factor. HTTP Basic cannot carry a code, so such a user holds a session for one command.
#pragma once

#include "cli/connect/api.h"

// Replaces the Basic credentials in `api` with a session if --code was given. If the password was typed at a
// prompt, it also finds out whether the account needs a code, and prompts for that. A refusal is left in
// api->failed_sign_in. Returns false after it has printed a usage error.
bool sign_in_with_code(struct api *api, const char *login, bool prompted);
// Opens a session with only the password, with which a server that requires a second factor lets the user enrol. Sets
// the account's UUID, and prints any refusal.
enum exits sign_in_to_enrol(struct api *api, const char *login, char uuid[UUID_TEXT_SIZE]);
// Ends the session, if there is one.
void sign_out(struct api *api);

// Gets a code from its source, or else from the terminal. Returns false after it has printed the cause.
bool code_settle(struct args_password *code, const char *question);
