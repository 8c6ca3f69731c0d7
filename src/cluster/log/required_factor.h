// Decides whether the setting herald.second_factor refuses a sign-in that has proved only a password.
//
// The process keeps the setting in memory, so that no request reads it from the database. The value changes before
// the write of the setting is answered, and before the watchers and proposer_access_version learn of that write.
// Applying a change must not use it. Any thread may call these functions.
#pragma once

#include "store/store.h"

// For the replica. Returns -1 if the setting could not be read, which then counts as on.
int required_factor_load(struct store *store);

bool factor_is_required(void);
// Returns whether a password login, session or grant with these FACTOR_... bits gives no access. App passwords, SSH keys,
// admin tokens and the tokens of programs are not subject to this rule.
bool factor_is_missing(bool of_bot, unsigned factors);
