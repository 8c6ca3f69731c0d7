// The option --expires of accounts and admin tokens, and how commands print an expiry date.
#pragma once

#include "base/expiry_date.h"
#include "cli/args.h"
#include "wire/value.h"

// Reads --expires into *expires_ms, which is 0 for "never" and without the option. A time in the past is refused,
// because it is usually a mistyped year. Returns false after it has printed the error.
bool expires_read(const struct args *args, int64_t *expires_ms);

// Returns the `expires_at` of an account or a token, or 0.
int64_t expires_of(const struct value *object);
// Appends `before`, "expires" or "expired", `between`, the date and `after`, or nothing if the object has no date.
// Returns -1 if out of memory.
int expires_append(struct buf *out, const struct value *object, const char *before, const char *between,
                   const char *after);
