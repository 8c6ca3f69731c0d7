// The parser of dates and times. It reports what the text has, and each caller decides what a missing part means.
//
//   2027-07-31    2027/7/31    2027.7.31           a date, which always starts with the year
//   17:00    17:00:05    17:00:05.123              a time of day
//   2027-07-31 17:00    2027-07-31T17:00:05        both
//   ...T17:00Z    ...T17:00+02:00    ... 17:00 UTC  both, with a time zone
#pragma once

#include "base/err.h"
#include "base/text.h"

#include <stdbool.h>
#include <stdint.h>

#define TIME_DAY_MS   INT64_C(86400000)
#define TIME_TEXT_MAX 63 // bytes, which leaves space for a long fraction of a second

struct time_text {
    bool has_date, has_time, has_zone;
    int64_t
        utc_ms; // since 1970, if a missing date is 1970-01-01, a missing time is midnight, and a missing zone is UTC
};

// Returns 0, or -1 with the cause and the remedy in `err`, which may be NULL and does not quote `text`.
int time_text_parse(struct str text, struct time_text *time, struct err *err);

// Reads a time without a zone in this machine's time zone. A missing date is that of `now_ms`, and a missing time is the
// start of the day. A time that occurs twice, because the clocks go back, is the earlier one. Returns -1 and sets `err`
// for a time that the clocks skip.
int time_text_local(const struct time_text *time, int64_t now_ms, int64_t *wall_ms, struct err *err);

// Returns the time_text of the local date that lies `days` after that of `now_ms`.
struct time_text time_text_today(int64_t now_ms, int days);

// Returns true if the text starts like a date or a time of day, and not like a duration.
bool time_text_is_meant(struct str text);
