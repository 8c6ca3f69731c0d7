// The change LAST_ACTIVE, which reports the days on which accounts were used (store/directory/last_active.h).
//
// The change has no event and does not affect access. Its `value` is a sequence of encoded uses, which may be empty.
#pragma once

#include "wire/change.h"
#include "wire/coder.h"

#define ACCOUNT_USE_BYTES 20u
#define ACCOUNT_USES_MAX  (CHANGE_VALUE_MAX / ACCOUNT_USE_BYTES) // in one change

struct account_use {
    struct uuid account;
    int64_t day; // since 1970, in UTC
};

// Returns the number of days from 1970 to a Unix time, which it limits to the years 1970 to 9999.
int64_t utc_day(int64_t wall_ms);

// Encodes or decodes one use.
void account_use_code(struct coder *coder, struct account_use *use);
// For change.c: encodes or decodes the value of a LAST_ACTIVE.
void last_active_code(struct coder *coder, struct str *value);
