// Parses and formats expiry times. See expiry_date.h.
#include "base/expiry_date.h"

#include "base/quantity.h"

#include <string.h>

#define END_OF_DAY_MS (TIME_DAY_MS - 1000)
#define DATE_LEN      10

static int refuse(struct err *err, const char *reason) {
    return err_set(err, ERR_INVALID, "%s", reason);
}

static int accept_in_range(int64_t time_ms, int64_t *expires_ms, struct err *err) {
    if (time_ms < EXPIRY_MIN_MS || time_ms > EXPIRY_MAX_MS)
        return refuse(err, "the date must be in the years 2000 to 9999");
    *expires_ms = time_ms;
    return 0;
}

int expiry_of_time(const struct time_text *time, int64_t *expires_ms, struct err *err) {
    if (time->has_time && !time->has_zone)
        return refuse(err,
                      "the time needs a date and a time zone, as in 2027-07-31T17:00:00Z for UTC, or with "
                      "an offset such as +02:00");
    return accept_in_range(time->utc_ms + (time->has_time ? 0 : END_OF_DAY_MS), expires_ms, err);
}

int expiry_parse_date(struct str text, int64_t *expires_ms, struct err *err) {
    struct time_text time;
    return time_text_parse(text, &time, err) != 0 ? -1 : expiry_of_time(&time, expires_ms, err);
}

static int parse_duration(struct str text, int64_t now_ms, int64_t *expires_ms, struct err *err) {
    uint64_t ms;
    if (!quantity_parse_duration(text, &ms))
        return err_set(err, ERR_INVALID, "write a date such as 2027-07-31, or a duration such as 30d%s",
                       quantity_duration_hint(text));
    if (ms > EXPIRY_MAX_MS) return refuse(err, "the duration is too long; write never for no expiry");
    if (ms == 0) return refuse(err, "a duration of 0 could mean now or never; write a longer one, or never");
    return accept_in_range((now_ms + (int64_t)ms + 999) / 1000 * 1000, expires_ms, err);
}

int expiry_parse(struct str text, int64_t now_ms, int64_t *expires_ms, struct err *err) {
    if (str_equal_caseless(text, STR("never"))) {
        *expires_ms = 0;
        return 0;
    }
    if (text.len == 0 || text.ptr[0] < '0' || text.ptr[0] > '9')
        return refuse(err, "write a date such as 2027-07-31, a duration such as 30d, or never");
    if (!time_text_is_meant(text)) return parse_duration(text, now_ms, expires_ms, err);
    struct time_text time;
    int64_t time_ms;
    if (time_text_parse(text, &time, err) != 0) return -1;
    if (!time.has_time) return expiry_of_time(&time, expires_ms, err);
    return time_text_local(&time, now_ms, &time_ms, err) != 0 ? -1
                                                              : accept_in_range(time_ms, expires_ms, err);
}

const char *expiry_format(int64_t expires_ms, char text[EXPIRY_TEXT_SIZE]) {
    clock_rfc3339(expires_ms, text);
    if (expires_ms == 0)
        memcpy(text, "never", sizeof "never");
    else if (expires_ms % TIME_DAY_MS == END_OF_DAY_MS)
        text[DATE_LEN] = '\0';
    else if (expires_ms % 1000 == 0)
        memcpy(text + EXPIRY_TEXT_SIZE - sizeof ".000Z", "Z", sizeof "Z");
    return text;
}

bool expiry_has_passed(int64_t expires_ms, int64_t now_ms) {
    return expires_ms != 0 && now_ms >= expires_ms;
}

int64_t expiry_earlier(int64_t one_ms, int64_t other_ms) {
    return one_ms == 0 || expiry_has_passed(other_ms, one_ms) ? other_ms : one_ms;
}
