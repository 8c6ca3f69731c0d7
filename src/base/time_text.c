// Parses dates and times. See time_text.h.
#include "base/time_text.h"

#include "base/clock.h"

#include <string.h>
#include <strings.h>
#include <time.h>

#define DIGITS       "0123456789"
#define DATE_MARKS   "-/."
#define WRITE_A_DATE "write the date as YYYY-MM-DD, such as 2027-07-31"
#define UNKNOWN_DATE "this is not a known date format; " WRITE_A_DATE

static int refuse(struct err *err, const char *reason) {
    return err_set(err, ERR_INVALID, "%s", reason);
}

// The functions named take_... advance `rest` past what they have read.
static bool take_one_of(const char **rest, const char *choices) {
    if (**rest == '\0' || strchr(choices, **rest) == NULL) return false;
    ++*rest;
    return true;
}

// strptime alone would skip whitespace, and would read a part of a longer number.
static bool take_field(const char **rest, const char *format, size_t least_digits, struct tm *tm) {
    size_t digits = strspn(*rest, DIGITS);
    const char *start = *rest;
    *rest += digits;
    return digits >= least_digits && strptime(start, format, tm) == *rest;
}

static bool take_hours_and_minutes(const char **rest, size_t hour_digits, struct tm *tm) {
    return take_field(rest, "%H", hour_digits, tm) && take_one_of(rest, ":") && take_field(rest, "%M", 2, tm);
}

static int take_date(const char **rest, int64_t *sum_ms, struct err *err) {
    struct tm tm = {0};
    size_t year_digits = strspn(*rest, DIGITS);
    bool exists = take_field(rest, "%Y", 4, &tm);
    for (const char *const *format = (const char *const[]){"%m", "%d", NULL}; *format != NULL; format++) {
        size_t digits = take_one_of(rest, DATE_MARKS) ? strspn(*rest, DIGITS) : 0;
        if (digits > 0 && (year_digits == 1 || year_digits == 2))
            return refuse(
                err,
                "the date must start with the year, because other orders can be ambiguous; " WRITE_A_DATE);
        if (year_digits != 4 || digits == 0 || digits > 2) return refuse(err, UNKNOWN_DATE);
        exists = take_field(rest, *format, 1, &tm) && exists;
    }
    int day = tm.tm_mday;
    *sum_ms += (int64_t)timegm(&tm) * 1000; // timegm turns February 30 into a day of March.
    if (exists && tm.tm_mday == day) return 0;
    return refuse(err, "this date does not exist; check the month and the day in YYYY-MM-DD");
}

static bool take_time_of_day(const char **rest, int64_t *sum_ms) {
    struct tm tm = {0};
    if (!take_hours_and_minutes(rest, 1, &tm)) return false;
    bool has_seconds = take_one_of(rest, ":");
    if (has_seconds && (!take_field(rest, "%S", 2, &tm) || tm.tm_sec > 59)) return false;
    *sum_ms += ((tm.tm_hour * INT64_C(60) + tm.tm_min) * 60 + tm.tm_sec) * 1000;
    if (!has_seconds || !take_one_of(rest, ".")) return true;
    const char *fraction = *rest;
    for (int64_t unit_ms = 100; take_one_of(rest, DIGITS); unit_ms /= 10)
        *sum_ms += ((*rest)[-1] - '0') * unit_ms;
    return *rest > fraction;
}

static bool read_zone(const char *rest, int64_t *sum_ms) {
    struct tm tm = {0};
    if (strcasecmp(rest, "Z") == 0 || strcasecmp(rest, " UTC") == 0) return true;
    int64_t minute_ms = *rest == '-' ? 60000 : -60000;
    if (!take_one_of(&rest, "+-") || !take_hours_and_minutes(&rest, 2, &tm)) return false;
    *sum_ms += (tm.tm_hour * INT64_C(60) + tm.tm_min) * minute_ms;
    return *rest == '\0';
}

int time_text_parse(struct str text, struct time_text *time, struct err *err) {
    char copy[TIME_TEXT_MAX + 1];
    const char *rest = copy;
    if (!str_copy(text, copy, sizeof copy) || strlen(copy) != text.len) return refuse(err, UNKNOWN_DATE);
    *time = (struct time_text){.has_date = copy[strspn(copy, DIGITS)] != ':'};
    if (time->has_date && take_date(&rest, &time->utc_ms, err) != 0) return -1;
    time->has_time = *rest != '\0';
    if (!time->has_time) return 0;
    if ((time->has_date && !take_one_of(&rest, "Tt ")) || !take_time_of_day(&rest, &time->utc_ms))
        return refuse(
            err, "the time of day is invalid; write the date alone, or a time such as 2027-07-31T17:00:00Z");
    time->has_zone = *rest != '\0';
    if (!time->has_zone) return 0;
    if (!read_zone(rest, &time->utc_ms))
        return refuse(
            err, "the time has no valid time zone; end it with Z for UTC, or with an offset such as +02:00");
    return time->has_date ? 0 : refuse(err, "a time with a time zone needs a date; " WRITE_A_DATE);
}

bool time_text_is_meant(struct str text) {
    size_t marks = 0;
    // One dot is a fraction, as in 1.5d, and two dots are a date.
    for (size_t i = 0; i < text.len && marks < 2; i++) {
        if (text.ptr[i] >= '0' && text.ptr[i] <= '9') continue;
        if (i == 0 || memchr(DATE_MARKS ":", text.ptr[i], sizeof DATE_MARKS) == NULL) break;
        marks += text.ptr[i] == '.' ? 1 : 2;
    }
    return marks >= 2;
}

// --- local time ----------------------------------------------------------------------------------------------

static int64_t local_offset_ms(int64_t wall_ms) {
    struct tm here;
    return clock_here((time_t)(wall_ms / 1000), &here) ? (int64_t)here.tm_gmtoff * 1000 : 0;
}

struct time_text time_text_today(int64_t now_ms, int days) {
    return (struct time_text){
        .has_date = true, .utc_ms = ((now_ms + local_offset_ms(now_ms)) / TIME_DAY_MS + days) * TIME_DAY_MS};
}

// mktime may return either of two equal local times, so this function tries the offsets of the days before and after.
int time_text_local(const struct time_text *time, int64_t now_ms, int64_t *wall_ms, struct err *err) {
    int64_t shown_ms = time->utc_ms + (time->has_date ? 0 : time_text_today(now_ms, 0).utc_ms);
    *wall_ms = shown_ms;
    if (time->has_zone) return 0;
    const int64_t offsets_ms[] = {local_offset_ms(shown_ms - TIME_DAY_MS),
                                  local_offset_ms(shown_ms + TIME_DAY_MS)};
    for (size_t i = 0; i < 2; i++) {
        *wall_ms = shown_ms - offsets_ms[i];
        if (local_offset_ms(*wall_ms) == offsets_ms[i]) return 0;
    }
    *wall_ms = shown_ms - offsets_ms[0]; // A day whose midnight is skipped starts when the clocks change.
    if (!time->has_time) return 0;
    return refuse(err, "this local time does not exist, because the clocks go forward; choose another time, "
                       "or add an offset such as +02:00");
}
