// Parses and formats the time at which an account or an admin token expires.
//
// Times are milliseconds since 1970, and 0 means never. A date stands for 23:59:59 UTC of that day. Anything that could
// be read in two ways is refused, because a misread date disables a user months too early or too late.
#pragma once

#include "base/clock.h"
#include "base/time_text.h"

#define EXPIRY_MIN_MS    INT64_C(946684800000)    // 2000; other programs write 1970 or 1601 for "never"
#define EXPIRY_MAX_MS    INT64_C(253402300799999) // the end of the year 9999
#define EXPIRY_TEXT_SIZE CLOCK_RFC3339_SIZE

// These functions return 0, or -1 with the cause and the remedy in `err`, which does not quote `text`. They accept times
// in the past.

// For the HTTP API and for files. Accepts a date, or a date with a time and a zone (base/time_text.h).
int expiry_parse_date(struct str text, int64_t *expires_ms, struct err *err);
int expiry_of_time(const struct time_text *time, int64_t *expires_ms,
                   struct err *err); // the same, once parsed
// For the command line. Also accepts a local time, "never" in any case, and a duration after `now_ms` (base/quantity.h),
// whose end is rounded up to a whole second.
int expiry_parse(struct str text, int64_t now_ms, int64_t *expires_ms, struct err *err);

// Writes the shortest of "never", a date and a time in UTC that expiry_parse reads as this time. Returns `text`.
const char *expiry_format(int64_t expires_ms, char text[EXPIRY_TEXT_SIZE]);

bool expiry_has_passed(int64_t expires_ms, int64_t now_ms);
// Returns the earlier time, where 0 is later than any other.
int64_t expiry_earlier(int64_t one_ms, int64_t other_ms);
