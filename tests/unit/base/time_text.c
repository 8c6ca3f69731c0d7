// The forms of a date or time, and their meaning in a time zone whose clocks change.
#include "base/time_text.h"

#include "base/clock.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define NOW_MS INT64_C(1772488800000) // 2026-03-02T22:00:00Z
#define BERLIN "CET-1CEST,M3.5.0,M10.5.0/3"
#define HAVANA "CST5CDT,M3.2.0/0,M11.1.0/1" // Its clocks change at midnight.

static int read_local(const char *text, int64_t *wall_ms, struct err *err) {
    struct time_text time;
    return time_text_parse(str_of(text), &time, err) != 0 ? -1 : time_text_local(&time, NOW_MS, wall_ms, err);
}

static void a_time_without_a_zone_is_local(void **state) {
    static const char *const cases[][3] = {
        {"JST-9", "2027-01-05T12:00", "2027-01-05T03:00:00.000Z"},
        {"JST-9", "2027/1/5 9:00:01.5", "2027-01-05T00:00:01.500Z"},
        {"JST-9", "2027.01.05", "2027-01-04T15:00:00.000Z"},
        {"JST-9", "06:15:02", "2026-03-02T21:15:02.000Z"}, // It is already March 3 there.
        {"JST-9", "2027-01-05t12:00z", "2027-01-05T12:00:00.000Z"},
        {"JST-9", "2027-01-05 12:00 UTC", "2027-01-05T12:00:00.000Z"},
        {"JST-9", "2027-01-05T12:00:00.123456789-03:30", "2027-01-05T15:30:00.123Z"},
        {BERLIN, "2027-03-28 01:59:59", "2027-03-28T00:59:59.000Z"},
        {BERLIN, "2027-03-28 03:00", "2027-03-28T01:00:00.000Z"},
        {BERLIN, "2027-10-31 02:30", "2027-10-31T00:30:00.000Z"},
        {BERLIN, "2027-10-31 03:00", "2027-10-31T02:00:00.000Z"},
        {HAVANA, "2027-03-14", "2027-03-14T05:00:00.000Z"},
        {HAVANA, "2027-11-07", "2027-11-07T04:00:00.000Z"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char text[CLOCK_RFC3339_SIZE];
        int64_t wall_ms = 0;
        setenv("TZ", cases[i][0], 1);
        assert_int_equal(read_local(cases[i][1], &wall_ms, NULL), 0);
        clock_rfc3339(wall_ms, text);
        assert_string_equal(text, cases[i][2]);
    }
}

static void every_printed_time_of_a_year_is_accepted_and_never_later(void **state) {
    (void)state;
    setenv("TZ", BERLIN, 1);
    int repeated = 0;
    for (int64_t at_ms = NOW_MS; at_ms < NOW_MS + 365 * TIME_DAY_MS; at_ms += 1800000) {
        char text[32];
        struct tm here;
        int64_t read_ms = 0;
        assert_true(clock_here(at_ms / 1000, &here) && strftime(text, sizeof text, "%F %T", &here) > 0);
        assert_int_equal(read_local(text, &read_ms, NULL), 0);
        assert_true(read_ms == at_ms || read_ms == at_ms - 3600000);
        repeated += read_ms != at_ms;
    }
    assert_int_equal(repeated, 2);
}

static void a_refusal_names_its_cause(void **state) {
    static const char *const cases[][2] = {
        {"", "date format"},
        {" 2027-01-05", "date format"},
        {"2027- 1-05", "date format"},
        {"12027-01-05", "date format"},
        {"2027-01", "date format"},
        {"2027-00-05", "does not exist"},
        {"2027-04-31", "does not exist"},
        {"2027-01-05T", "time of day"},
        {"2027-01-05T08", "time of day"},
        {"2027-01-05  8:00", "time of day"},
        {"08:5", "time of day"},
        {"08:005", "time of day"},
        {"23:59:60", "time of day"},
        {"08:00:00.", "time of day"},
        {"2027-01-05T08:00+25:00", "time zone"},
        {"2027-01-05 08:00 09:00", "time zone"},
        {"08:00Z", "needs a date"},
        {"2027-03-28 02:00", "clocks go forward"},
    };
    (void)state;
    setenv("TZ", BERLIN, 1);
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct err err = {0};
        if (read_local(cases[i][0], &(int64_t){0}, &err) == 0 || !strstr(err.text, cases[i][1]))
            fail_msg("%s: %s", cases[i][0], err.text);
    }
    assert_int_equal(time_text_parse(STR("2027-01-05\0"), &(struct time_text){0}, NULL), -1);
}

static void the_servers_since_is_in_utc(void **state) {
    uint64_t since_ms = 0;
    (void)state;
    setenv("TZ", "JST-9", 1);
    assert_true(clock_parse_since(STR("2026-03-02T22:00"), 0, &since_ms) && since_ms == NOW_MS);
    assert_true(clock_parse_since(STR("2026-03-02T23:00 01:00"), 0, &since_ms) && since_ms == NOW_MS);
    assert_false(clock_parse_since(STR("22:00"), 0, &since_ms));
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_time_without_a_zone_is_local),
        cmocka_unit_test(every_printed_time_of_a_year_is_accepted_and_never_later),
        cmocka_unit_test(a_refusal_names_its_cause), cmocka_unit_test(the_servers_since_is_in_utc)};
    return cmocka_run_group_tests_name("time_text", tests, NULL, NULL);
}
