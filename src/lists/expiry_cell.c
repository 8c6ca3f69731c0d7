// Reads an expiry date from a cell. See expiry_cell.h.
#include "lists/expiry_cell.h"

#define SHADOW_NEVER 99999u // Tools write this number of days for "never".
#define TICKS_PER_S  10000000u
#define TICKS_1970_S INT64_C(11644473600)

static int parse_date(struct str text, int64_t *expires_ms, struct err *err) {
    struct time_text time;
    struct err why;
    if (str_equal_caseless(text, STR("never"))) return 1;
    if (time_text_parse(text, &time, &why) == 0) {
        // Spreadsheets and databases write a date as midnight without a time zone.
        if (time.has_date && !time.has_zone && time.utc_ms % TIME_DAY_MS == 0) time.has_time = false;
        if (expiry_of_time(&time, expires_ms, &why) == 0) return 1;
    }
    return err_set(err, ERR_INVALID, "account_expires_at: %s; date cells in an xlsx or ods file also work",
                   why.text);
}

// In shadowExpire, 0 can mean "never" or "expired", and 1 is the usual way to disable an account.
static int from_shadow_days(uint64_t days, int64_t *expires_ms) {
    if (days == 0) return -1;
    if (days >= SHADOW_NEVER) return 0;
    int64_t ms = (int64_t)days * TIME_DAY_MS - 1000;
    if (ms > EXPIRY_MAX_MS) return 0;
    *expires_ms = ms < EXPIRY_MIN_MS ? EXPIRY_MIN_MS : ms;
    return 1;
}

// Active Directory counts from the year 1601. Both 0 and the largest number mean "never".
static int from_windows_ticks(uint64_t ticks, int64_t *expires_ms) {
    int64_t ms = ((int64_t)(ticks / TICKS_PER_S) - TICKS_1970_S) * 1000;
    if (ticks == 0 || ms > EXPIRY_MAX_MS) return 0;
    if (ms < EXPIRY_MIN_MS) return -1;
    *expires_ms = ms;
    return 1;
}

// A number for "never" is the directory's default, so it must not remove a date that an admin has set in Herald.
static int parse_directory(struct str text, enum candidate_kind kind, int64_t *expires_ms) {
    uint64_t number;
    if (str_equal_text(text, "-1")) return 0;
    if (!text_parse_u64(text, &number)) return parse_date(text, expires_ms, NULL);
    if (kind == CANDIDATE_DAYS) return from_shadow_days(number, expires_ms);
    return from_windows_ticks(number, expires_ms);
}

int expiry_cell_parse(struct str text, enum candidate_kind kind, int64_t *expires_ms, struct err *err) {
    *expires_ms = 0;
    if (text.len == 0) return 0;
    if (kind == CANDIDATE_PLAIN) return parse_date(text, expires_ms, err);
    int result = parse_directory(text, kind, expires_ms);
    if (result >= 0) return result;
    return err_set(err, ERR_INVALID,
                   "the expiry date is unclear; write a date such as 2027-07-31 or -1 for never, or ignore "
                   "the column with --columns account_expires_at=");
}
