// The forms of an expiry date, and the cause that each refusal names.
#include "base/expiry_date.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define NOW_MS INT64_C(1772452799500) // 2026-03-02T11:59:59.500Z

static void each_form_has_one_meaning(void **state) {
    static const char *const cases[][2] = {
        {"never", "never"},
        {"Never", "never"},
        {"2027-7-31", "2027-07-31"},
        {"2027/03/4", "2027-03-04"},
        {"2028-02-29", "2028-02-29"},
        {"9999-12-31", "9999-12-31"},
        {"2027-07-31T23:59:59.000Z", "2027-07-31"},
        {"2027-07-31 01:00+02:00", "2027-07-30T23:00:00Z"},
        {"2027-07-31t17:00:01.123456-03:30", "2027-07-31T20:30:01.123Z"},
        {"2027-07-31 17:00", "2027-07-31T15:00:00Z"},
        {"2027/7/31 0:00", "2027-07-30T22:00:00Z"},
        {"17:00", "2026-03-02T16:00:00Z"},
        {"5s", "2026-03-02T12:00:05Z"},
        {"90min", "2026-03-02T13:30:00Z"},
        {"12h", "2026-03-03T00:00:00Z"},
        {"30d", "2026-04-01T12:00:00Z"},
        {"2w", "2026-03-16T12:00:00Z"},
        {"1y", "2027-03-02T12:00:00Z"},
        {"1.5 days", "2026-03-04T00:00:00Z"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char text[EXPIRY_TEXT_SIZE];
        int64_t expires_ms;
        assert_int_equal(expiry_parse(str_of(cases[i][0]), NOW_MS, &expires_ms, NULL), 0);
        assert_string_equal(expiry_format(expires_ms, text), cases[i][1]);
    }
}

static void a_refusal_names_its_cause(void **state) {
    static const char *const cases[][2] = {
        {"03/04/2027", "ambiguous"},
        {"3.4.27", "ambiguous"},
        {"27-03-04", "ambiguous"},
        {"31.07.2027", "start with the year"},
        {"7/31/2027", "start with the year"},
        {"2027-3-456", "YYYY-MM-DD"},
        {"2027-02-29", "does not exist"},
        {"2027-31-07", "does not exist"},
        {"2027-03-28 02:30", "clocks go forward"},
        {"2027-07-31 17:00 CET", "time zone"},
        {"2027-07-31T17:00Zx", "time zone"},
        {"2027-07-31T24:00Z", "time of day"},
        {"1970-01-01T00:00Z", "2000 to 9999"},
        {"9999-12-31T23:00-05:00", "2000 to 9999"},
        {"6M", "write min for minutes"},
        {"1 month", "unit"},
        {"30", "unit"},
        {"0d", "now or never"},
        {"999999999999w", "too long"},
        {"-1d", "or never"},
        {"", "or never"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct err err = {0};
        if (expiry_parse(str_of(cases[i][0]), NOW_MS, &(int64_t){0}, &err) == 0 ||
            !strstr(err.text, cases[i][1]))
            fail_msg("%s: %s", cases[i][0], err.text);
    }
}

static void the_api_refuses_a_time_without_a_zone(void **state) {
    struct err err;
    (void)state;
    assert_int_equal(expiry_parse_date(STR("17:00"), &(int64_t){0}, &err), -1);
    assert_int_equal(expiry_parse_date(STR("2027-07-31T17:00"), &(int64_t){0}, &err), -1);
    assert_non_null(strstr(err.text, "time zone"));
}

int main(void) {
    setenv("TZ", "CET-1CEST,M3.5.0,M10.5.0/3", 1);
    const struct CMUnitTest tests[] = {cmocka_unit_test(each_form_has_one_meaning),
                                       cmocka_unit_test(a_refusal_names_its_cause),
                                       cmocka_unit_test(the_api_refuses_a_time_without_a_zone)};
    return cmocka_run_group_tests_name("expiry_date", tests, NULL, NULL);
}
