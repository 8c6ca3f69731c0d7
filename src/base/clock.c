// Asking the system for the time, and writing it down.
#include "base/clock.h"

#include "base/quantity.h"
#include "base/time_text.h"

#include <assert.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

static _Atomic int64_t expected_offset_us, expected_limit_us;

static int64_t now_us(clockid_t id) {
    struct timespec now;
    int rc = clock_gettime(id, &now);
    assert(rc == 0); // only for a clock that does not exist
    return (int64_t)now.tv_sec * 1000000 + now.tv_nsec / 1000;
}

uint64_t clock_monotonic_ms(void) {
    return (uint64_t)now_us(CLOCK_MONOTONIC) / 1000;
}

int64_t clock_wall_ms(void) {
    return clock_wall_us() / 1000;
}

int64_t clock_wall_us(void) {
    int64_t system_us = now_us(CLOCK_REALTIME), offset_us = atomic_load(&expected_offset_us);
    if (offset_us == 0) return system_us;
    int64_t expected_us = now_us(CLOCK_MONOTONIC) + offset_us;
    return llabs(system_us - expected_us) < atomic_load(&expected_limit_us) ? system_us : expected_us;
}

void clock_expect(int64_t offset_ms, int64_t limit_ms) {
    atomic_store(&expected_limit_us, limit_ms * 1000);
    atomic_store(&expected_offset_us, offset_ms * 1000);
}

int64_t clock_system_ms(void) {
    return now_us(CLOCK_REALTIME) / 1000;
}

unsigned clock_backoff(unsigned ms, unsigned first_ms, unsigned most_ms) {
    if (ms > most_ms / 2) return most_ms;
    unsigned next_ms = ms > 0 ? 2 * ms : first_ms;
    return next_ms < most_ms ? next_ms : most_ms;
}

// RFC 3339 has four digits for a year; what lies outside is shown as the nearest that has.
#define YEAR_0000     INT64_C(-62167219200000)
#define YEAR_9999_END INT64_C(253402300799999)

static void put_digits(char *text, int count, int number) {
    for (int i = count - 1; i >= 0; i--, number /= 10) text[i] = (char)('0' + number % 10);
}

static int days_before(int year) {
    return 365 * year + (year + 3) / 4 - (year + 99) / 100 + (year + 399) / 400;
}

// `day` counts from the year 0. gmtime_r takes a lock, so the report of a crash could not use it.
static void put_date(char *text, int day) {
    int year = day / 365, month = 0;
    while (days_before(year) > day) year--;
    int february = 28 + days_before(year + 1) - days_before(year) - 365;
    const int lengths[] = {31, february, 31, 30, 31, 30, 31, 31, 30, 31, 30};
    for (day -= days_before(year); month < 11 && day >= lengths[month]; month++) day -= lengths[month];
    put_digits(text, 4, year);
    put_digits(text + 5, 2, month + 1);
    put_digits(text + 8, 2, day + 1);
}

void clock_rfc3339(int64_t wall_ms, char text[CLOCK_RFC3339_SIZE]) {
    if (wall_ms < YEAR_0000) wall_ms = YEAR_0000;
    if (wall_ms > YEAR_9999_END) wall_ms = YEAR_9999_END;
    // By hand, and the calendar is asked when the day is another: every account that is shown has two of these.
    static _Thread_local int64_t day = -1; // since the year 0
    static _Thread_local char date[CLOCK_RFC3339_SIZE] = "0000-00-00T00:00:00.000Z";
    int ms = (int)((wall_ms - YEAR_0000) % TIME_DAY_MS);
    if ((wall_ms - YEAR_0000) / TIME_DAY_MS != day) {
        day = (wall_ms - YEAR_0000) / TIME_DAY_MS;
        put_date(date, (int)day);
    }
    memcpy(text, date, CLOCK_RFC3339_SIZE);
    put_digits(text + 11, 2, ms / 3600000);
    put_digits(text + 14, 2, ms / 60000 % 60);
    put_digits(text + 17, 2, ms / 1000 % 60);
    put_digits(text + 20, 3, ms % 1000);
}

bool clock_parse(struct str text, int64_t *wall_ms) {
    char again[CLOCK_RFC3339_SIZE];
    struct time_text time;
    if (time_text_parse(text, &time, NULL) != 0) return false;
    *wall_ms = time.utc_ms;
    clock_rfc3339(*wall_ms, again);
    return str_equal_text(text, again);
}

bool clock_parse_since(struct str text, int64_t now_ms, uint64_t *since_ms) {
    char copy[TIME_TEXT_MAX + 1];
    struct time_text time;
    uint64_t ago_ms;
    if (text.len >= 13 && text_parse_u64(text, since_ms)) return true;
    if (quantity_parse_duration(text, &ago_ms)) {
        *since_ms = now_ms > 0 && ago_ms < (uint64_t)now_ms ? (uint64_t)now_ms - ago_ms : 0;
        return true;
    }
    if (!str_copy(text, copy, sizeof copy)) return false;
    // The "+" of an offset in a URL arrives as a space.
    if (text.len >= strlen("2026-01-31T08:00+01:00") && copy[text.len - strlen("+01:00")] == ' ')
        copy[text.len - strlen("+01:00")] = '+';
    if (time_text_parse((struct str){copy, text.len}, &time, NULL) != 0 || !time.has_date) return false;
    *since_ms = time.utc_ms > 0 ? (uint64_t)time.utc_ms : 0;
    return true;
}

bool clock_here(time_t time, struct tm *here) {
    tzset(); // localtime_r need not do it
    return localtime_r(&time, here);
}
