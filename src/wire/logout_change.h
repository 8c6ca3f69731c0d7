// The change LOGOUTS_FINISH, with which the sender removes the back-channel logouts that it has delivered or given up.
//
// The change has no event and does not affect access. Its `value` is a sequence of encoded keys.
#pragma once

#include "wire/change.h"
#include "wire/coder.h"

#define LOGOUT_KEY_BYTES 56u

// Names a due logout. A session that becomes due again has another time, so a late change does not remove it.
struct logout_key {
    struct uuid app, account, sid;
    int64_t at_ms;
};

// Encodes or decodes one key.
void logout_key_code(struct coder *coder, struct logout_key *key);
// For change.c: encodes or decodes the value of a LOGOUTS_FINISH.
void logouts_finish_code(struct coder *coder, struct str *value);
