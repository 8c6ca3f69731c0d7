// The rule for new passwords (option password_min), shared by HTTP and the TCP protocol.
#pragma once

#include "base/err.h"
#include "base/text.h"

// Returns 0 if `password` has at least `least` characters, and otherwise -1 with a message for the user in `err`.
// Characters are counted in the form that is hashed (NFC), so the result does not depend on how accents were typed.
int policy_check_password(struct str password, unsigned least, struct err *err);
