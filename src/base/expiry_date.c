// Parses and formats expiry times. See expiry_date.h.
#include "base/expiry_date.h"

#include "base/quantity.h"

#include <string.h>

#define DAY_MS        INT64_C(86400000)
#define END_OF_DAY_MS (DAY_MS - 1000)
#define DATE_LEN      10
#define WRITE_A_DATE  "write the date as YYYY-MM-DD, such as 2027-07-31"

static int refuse(struct err *err, const char *reason) {
    return err_set(err, ERR_INVALID, "%s", reason);
}

// The functions named take_... remove what they have read from the start of `rest`.
static struct str take_digits(struct str *rest) {
    struct str digits = {rest->ptr, 0};
    for (; rest->len > 0 && *rest->ptr >= '0' && *rest->ptr <= '9'; rest->ptr++, rest->len--) digits.len++;
    return digits;
}

static bool take_one_of(struct str *rest, const char *choices) {
    if (rest->len == 0 || *rest->ptr == '\0' || strchr(choices, *rest->ptr) == NULL) return false;
    *rest = (struct str){rest->ptr + 1, rest->len - 1};
    return true;
}

static bool take_two_digits(struct str *rest, int limit, int64_t unit_ms, int64_t *sum_ms) {
    struct str digits = take_digits(rest);
    if (digits.len != 2) return false;
    int number = (digits.ptr[0] - '0') * 10 + digits.ptr[1] - '0';
    *sum_ms += number * unit_ms;
    return number < limit;
}

static bool take_hours_and_minutes(struct str *rest, int64_t *sum_ms) {
    return take_two_digits(rest, 24, 3600000, sum_ms) && take_one_of(rest, ":") &&
           take_two_digits(rest, 60, 60000, sum_ms);
}

static bool take_time_of_day(struct str *rest, int64_t *sum_ms) {
    if (!take_one_of(rest, "Tt ") || !take_hours_and_minutes(rest, sum_ms)) return false;
    if (!take_one_of(rest, ":")) return true;
    if (!take_two_digits(rest, 60, 1000, sum_ms)) return false;
    if (!take_one_of(rest, ".")) return true;
    struct str fraction = take_digits(rest);
    int64_t unit_ms = 100;
    for (size_t i = 0; i < fraction.len; i++, unit_ms /= 10) *sum_ms += (fraction.ptr[i] - '0') * unit_ms;
    return fraction.len > 0;
}

static bool take_zone(struct str *rest, int64_t *sum_ms) {
    int64_t offset_ms = 0;
    if (take_one_of(rest, "Zz")) return true;
    bool is_west = take_one_of(rest, "-");
    if (!(is_west || take_one_of(rest, "+")) || !take_hours_and_minutes(rest, &offset_ms)) return false;
    *sum_ms += is_west ? offset_ms : -offset_ms;
    return true;
}

static int take_date(struct str *rest, int64_t *midnight_ms, struct err *err) {
    char midnight[] = "0000-00-00T00:00:00.000Z";
    struct str first = take_digits(rest);
    if ((first.len == 1 || first.len == 2) && take_one_of(rest, "/.-") && take_digits(rest).len > 0)
        return refuse(
            err, "the date must start with the year, because other orders can be ambiguous; " WRITE_A_DATE);
    if (first.len != 4 || !take_one_of(rest, "-") || take_digits(rest).len != 2 || !take_one_of(rest, "-") ||
        take_digits(rest).len != 2)
        return refuse(err, "this is not a known date format; " WRITE_A_DATE);
    memcpy(midnight, first.ptr, DATE_LEN);
    if (clock_parse(str_of(midnight), midnight_ms)) return 0;
    return refuse(err, "this date does not exist; check the month and the day in YYYY-MM-DD");
}

static int accept_in_range(int64_t time_ms, int64_t *expires_ms, struct err *err) {
    if (time_ms < EXPIRY_MIN_MS || time_ms > EXPIRY_MAX_MS)
        return refuse(err, "the expiry date must be in the years 2000 to 9999");
    *expires_ms = time_ms;
    return 0;
}

int expiry_parse_date(struct str text, int64_t *expires_ms, struct err *err) {
    int64_t time_ms = 0;
    if (take_date(&text, &time_ms, err) != 0) return -1;
    if (text.len == 0) return accept_in_range(time_ms + END_OF_DAY_MS, expires_ms, err);
    if (!take_time_of_day(&text, &time_ms))
        return refuse(
            err, "the time of day is invalid; write the date alone, or a time such as 2027-07-31T17:00:00Z");
    if (!take_zone(&text, &time_ms) || text.len > 0)
        return refuse(
            err, "the time has no valid time zone; end it with Z for UTC, or with an offset such as +02:00");
    return accept_in_range(time_ms, expires_ms, err);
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

size_t expiry_normalize_date(struct str text, char date[EXPIRY_TEXT_SIZE]) {
    struct str rest = text, year = take_digits(&rest);
    if (year.len != 4) return 0;
    memcpy(date, "0000-00-00", DATE_LEN + 1);
    memcpy(date, year.ptr, year.len);
    for (size_t end = strlen("0000-00"); end <= DATE_LEN; end += strlen("-00")) {
        if (!take_one_of(&rest, "/.-")) return 0;
        struct str digits = take_digits(&rest);
        if (digits.len == 0 || digits.len > 2) return 0;
        memcpy(date + end - digits.len, digits.ptr, digits.len);
    }
    return text.len - rest.len;
}

int expiry_parse(struct str text, int64_t now_ms, int64_t *expires_ms, struct err *err) {
    if (str_equal_caseless(text, STR("never"))) {
        *expires_ms = 0;
        return 0;
    }
    struct str rest = text;
    if (take_digits(&rest).len == 0)
        return refuse(err, "write a date such as 2027-07-31, a duration such as 30d, or never");
    char date[EXPIRY_TEXT_SIZE];
    if (expiry_normalize_date(text, date) == text.len)
        return expiry_parse_date(str_of(date), expires_ms, err);
    // One dot is a fraction, as in 1.5d, and two dots are a date.
    if (take_one_of(&rest, ".")) (void)take_digits(&rest);
    return take_one_of(&rest, "/.-") ? expiry_parse_date(text, expires_ms, err)
                                     : parse_duration(text, now_ms, expires_ms, err);
}

const char *expiry_format(int64_t expires_ms, char text[EXPIRY_TEXT_SIZE]) {
    clock_rfc3339(expires_ms, text);
    if (expires_ms == 0)
        memcpy(text, "never", sizeof "never");
    else if (expires_ms % DAY_MS == END_OF_DAY_MS)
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
