// The grammar of durations and sizes, and how a limit is printed.
#include "base/quantity.h"

#include "base/size_text.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static void a_duration_is_stored_in_the_released_spelling(void **state) {
    static const char *const cases[][2] = {{"1y", "365d"},    {"2 Weeks", "14d"}, {"1.5h", "90m"},
                                           {"90MIN", "90m"},  {"48H", "2d"},      {"5m", "5m"},
                                           {"0.5s", "500ms"}, {"0", "0d"}};
    char text[QUANTITY_TEXT_SIZE];
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        uint64_t typed, stored;
        assert_true(quantity_parse_duration(str_of(cases[i][0]), &typed));
        assert_string_equal(quantity_spell_duration(typed, text), cases[i][1]);
        assert_true(text_parse_duration(str_of(text), &stored) && stored == typed);
        assert_string_equal(quantity_duration_hint(str_of(cases[i][0])), "");
    }
}

static void a_malformed_duration_is_refused_with_the_spellings_to_use(void **state) {
    static const char months[] =
        "; M and months are not units: write min for minutes, or d for days, as in 180d",
                      unit[] = "; the unit is missing: add ms, s, min, h or d";
    static const char *const cases[][2] = {
        {"6M", months},     {"1.5M", months},  {"6 M", months},   {"6M\n", months}, {"1 Month", months},
        {"6mo", months},    {"5", unit},       {"1.5", unit},     {"", ""},         {"s", ""},
        {"M", ""},          {".5s", ""},       {"5.s", ""},       {"-1s", ""},      {"1h30m", ""},
        {"1.1234567s", ""}, {"2027/7/31", ""}, {"2027-07-31", ""}};
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        if (quantity_parse_duration(str_of(cases[i][0]), &(uint64_t){0})) fail_msg("%s", cases[i][0]);
        assert_string_equal(quantity_duration_hint(str_of(cases[i][0])), cases[i][1]);
    }
}

static void an_overflow_gives_the_largest_number(void **state) {
    uint64_t number;
    (void)state;
    assert_true(quantity_parse_duration(STR("999999999999w"), &number) && number == UINT64_MAX);
    assert_true(quantity_parse_size(STR("99999999999999999999 B"), &number) && number == UINT64_MAX);
    assert_true(quantity_parse_size(STR("18446744.9TB"), &number) && number == UINT64_MAX);
}

static void a_limit_is_printed_in_the_unit_that_divides_it(void **state) {
    static const char *const cases[][2] = {{"20MB", "20 MB"},   {"4.5 GiB", "4608 MiB"}, {"64k", "64 KiB"},
                                           {"500kb", "500 KB"}, {"1T", "1 TiB"},         {"1025", "1025 B"},
                                           {"0", "0 B"}};
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char text[SIZE_TEXT_SIZE];
        uint64_t bytes;
        assert_true(quantity_parse_size(str_of(cases[i][0]), &bytes));
        assert_string_equal(size_text_exact(bytes, text), cases[i][1]);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_duration_is_stored_in_the_released_spelling),
        cmocka_unit_test(a_malformed_duration_is_refused_with_the_spellings_to_use),
        cmocka_unit_test(an_overflow_gives_the_largest_number),
        cmocka_unit_test(a_limit_is_printed_in_the_unit_that_divides_it)};
    return cmocka_run_group_tests_name("quantity", tests, NULL, NULL);
}
