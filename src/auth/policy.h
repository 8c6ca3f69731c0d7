// The rules for new logins, and for new passwords: their length (option password_min), and that they are not easy to guess.
#pragma once

#include "base/err.h"
#include "base/text.h"

// Returns 0 if `password` has at least `least` characters, and otherwise -1 with a message for the user in `err`.
// Characters are counted in the form that is hashed (NFC), so the result does not depend on how accents were typed.
int policy_check_password(struct str password, unsigned least, struct err *err);
// Returns 0 unless `password` is `login`, `email`, a common password or only whitespace, ignoring case. Otherwise it
// returns -1 with a message for the user in `err`, whose code is ERR_MEMORY if the check itself failed. All texts must be
// UTF-8, and `email` may be empty.
int policy_check_guessable(struct str password, const char *login, const char *email, struct err *err);

// Returns why an account cannot get this login from now on, or NULL. Accounts that already have such a login keep it.
const char *policy_refuse_new_login(const struct login *login);
