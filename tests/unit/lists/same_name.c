// Which changes of a full name are only corrections of its spelling. All names are invented.
#include "lists/same_name.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void check(const char *const (*pairs)[2], size_t count, bool same) {
    for (size_t i = 0; i < count; i++)
        if (same_name(str_of(pairs[i][0]), str_of(pairs[i][1])) != same ||
            same_name(str_of(pairs[i][1]), str_of(pairs[i][0])) != same)
            fail_msg("%s and %s", pairs[i][0], pairs[i][1]);
}

static void accents_and_punctuation_do_not_count(void **state) {
    static const char *const pairs[][2] = {
        {"Rene Muller", "René Müller"},
        {"Zoe Mueller", "Zoë Müller"},
        {"Jorg Mueller", "Jörg Müller"},
        {"Nöel", "Noël"},
        {"Kaare Haaland", "Kåre Håland"},
        {"Djuric", "Đurić"},
        {"Sören", "Søren"},
        {"Bo", "Bö"},
        {"Bjørn Bø Eriksen", "Bjoern Boe Eriksen"},
        {"Bø Eriksen", "Bo Eriksen"},
        {"Köer", "Koeer"},
        {"René", "Rene\u0301"},
        {"Juergen Goetz", "Jürgen Götz"},
        {"Anna Lena Koch", "Anna-Lena Koch"},
        {"Anna-Lena", "Anna\u2013Lena"},
        {"Anna-Lena", "Anna\u00adLena"},
        {"Sean O'Neill", "Seán O\u2019Neill"},
        {"ONeill", "O\u02bcNeill"},
        {"O`Neill", "O\u00b4Neill"},
        {"Lukasz Duric", "Łukasz Đurić"},
        {"Soren", "Søren"},
        {"Soeren", "SØREN"},
        {"Nguyen Thi", "Nguyễn Thị"},
        {"Ali Yılmaz", "ALİ YILMAZ"},
        {"Weiß", "WEISS"},
        {"J. R. Berg", "J R Berg"},
        {"Νικος", "Νίκος"},
        {"Петр", "Пётр"},
        {"山田\u3000太郎", "山田太郎"},
        {"", ""},
    };
    (void)state;
    check(pairs, sizeof pairs / sizeof *pairs, true);
}

static void other_letters_and_the_marks_of_other_scripts_count(void **state) {
    static const char *const pairs[][2] = {
        {"Jana Meier", "Jonas Meier"},
        {"Jana Meier", "Jana Maier"},
        {"Jana Meier", "Meier Jana"},
        {"Jana Meier", "Jana M. Meier"},
        {"Samuel", "Samul"},
        {"Zoë", "Zoee"},
        {"Bö", "Boa"},
        {"Bö", "B"},
        {"Kim 1", "Kim 2"},
        {"राम", "रमा"},
        {"カトウ", "ガトウ"},
        {"-", "?"},
        {"", "-"},
        {"", "Ida"},
        {"Ida\xff", "Ida"},
    };
    (void)state;
    check(pairs, sizeof pairs / sizeof *pairs, false);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(accents_and_punctuation_do_not_count),
        cmocka_unit_test(other_letters_and_the_marks_of_other_scripts_count),
    };
    return cmocka_run_group_tests_name("same name", tests, NULL, NULL);
}
